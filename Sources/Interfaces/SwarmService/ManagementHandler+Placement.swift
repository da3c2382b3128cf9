internal import SwarmBackend
internal import ControlCore
internal import ControlService
internal import Records
internal import ServiceKit

/// The choice of a swarm's hosts.
extension ManagementHandler {
  typealias Placement = (hosts: [NodeID], isEncrypted: Bool)

  /// The members that hold the Raft log.
  var eligibleHosts: [MemberStatus] {
    members.filter { $0.role == "voter" || $0.role == "learner" }
  }

  /// Places a swarm on the `named` hosts, or on `count` others. With `encrypted` unset, it is
  /// encrypted if enough of them have a master key.
  func place(on named: [NodeID]?, count: Int?, encrypted: Bool?) throws(APIProblem) -> Deferred<
    Placement
  > {
    let reachable = eligibleHosts.filter(\.isReachable)
    let (nodes, count) = (
      named ?? reachable.map(\.node), named?.count ?? count ?? min(4, eligibleHosts.count)
    )
    guard nodes.count >= max(count, 1) else {
      throw APIProblem(
        .noHosts,
        "\(count) hosts are needed, and \(nodes.count) are reachable; set replicas or hosts")
    }
    return try reports(from: encrypted == false && named != nil ? [] : nodes).then {
      reports throws(APIProblem) in
      let keyed = reports.values.count(where: \.hasMasterKey)
      // A node that does not respond must not turn encryption off.
      guard encrypted ?? (keyed > 0 && keyed + nodes.count - reports.count >= count) else {
        return .now((named ?? spread(count, over: reachable, reports), false))
      }
      guard keyed >= count else { throw missingMasterKeys(among: nodes, reports) }
      return .now(
        (
          named
            ?? spread(
              count, over: reachable.filter { reports[$0.node]?.hasMasterKey == true }, reports),
          true
        ))
    }
  }

  /// Fails unless all of these nodes have a master key.
  func requireMasterKeys(_ nodes: [NodeID]) throws(APIProblem) -> Deferred<Void> {
    try reports(from: nodes).then { reports throws(APIProblem) in
      guard reports.values.count(where: \.hasMasterKey) == nodes.count else {
        throw missingMasterKeys(among: nodes, reports)
      }
      return .now(())
    }
  }

  private func missingMasterKeys(among nodes: [NodeID], _ reports: [NodeID: HostReport])
    -> APIProblem
  {
    let lacking = members.filter {
      nodes.contains($0.node) && reports[$0.node]?.hasMasterKey != true
    }.prefix(8).map {
      "\($0.name) \(reports[$0.node] == nil ? "does not respond" : "has none")"
    }
    return APIProblem(
      .noHosts,
      "an encrypted swarm needs hosts with a master key: \(lacking.joined(separator: ", ")); "
        + "choose other hosts, or see 'swarmoracle keys init --help'")
  }

  /// Spreads writable hosts across regions and zones, preferring those with the fewest swarms.
  private func spread(
    _ count: Int, over candidates: [MemberStatus], _ reports: [NodeID: HostReport]
  ) -> [NodeID] {
    var (free, chosen) = (candidates, [MemberStatus]())
    let swarms = state.swarms
    func rank(_ member: MemberStatus) -> (Int, Int, Int, Int) {
      let sameRegion = chosen.filter { $0.view?.region == member.view?.region }
      return (
        reports[member.node]?.isReadOnly == true ? 1 : 0, sameRegion.count,
        sameRegion.count { $0.view?.zone == member.view?.zone },
        swarms.count { $0.host(member.node) != nil }
      )
    }
    while chosen.count < count, let best = free.indices.min(by: { rank(free[$0]) < rank(free[$1]) })
    { chosen.append(free.remove(at: best)) }
    return chosen.map(\.node)
  }
}
