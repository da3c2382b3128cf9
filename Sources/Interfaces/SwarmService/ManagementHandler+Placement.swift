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

  /// Places a swarm on `requestedHosts`, or else on `count` automatically selected hosts. If
  /// `encrypted` is `nil`, the swarm is encrypted unless no node has a master key.
  func place(on requestedHosts: [NodeID]?, count: Int?, encrypted: Bool?, followsHosts: Bool)
    throws(APIProblem)
    -> Deferred<
      Placement
    >
  {
    let candidates = eligibleHosts.filter(\.isReachable)
    let nodes = requestedHosts ?? candidates.map(\.node)
    let lastResort = state.lastResortMembers
    let regularCount = eligibleHosts.count { !lastResort.contains($0.node) }
    let defaultCount = min(4, regularCount > 0 ? regularCount : eligibleHosts.count)
    let count = requestedHosts?.count ?? count ?? defaultCount
    guard nodes.count >= max(count, 1) else {
      throw APIProblem(
        .noHosts,
        "\(count) hosts are needed, and \(nodes.count) are reachable; set replicas or hosts")
    }
    // A node of a group returns with a new key, which such a swarm cannot accept by itself.
    let needsStableKeys = !followsHosts || count < 4
    let unstable = Set(needsStableKeys ? state.groups.flatMap(state.members).map(\.node) : [])
    let mayEncrypt = encrypted ?? true
    let choosesHosts = requestedHosts == nil
    let needsReports = mayEncrypt || choosesHosts
    let others = encrypted == nil ? candidates.map(\.node).filter { !nodes.contains($0) } : []
    return try reports(from: needsReports ? nodes + others : []).then {
      reports throws(APIProblem) in
      let masterKeyCount = nodes.compactMap { reports[$0] }.count(where: \.hasMasterKey)
      let encryptsByDefault = reports.values.contains(where: \.hasMasterKey)
      guard encrypted ?? encryptsByDefault else {
        return .now(
          (requestedHosts ?? spread(count, over: candidates, avoiding: unstable, reports), false))
      }
      guard masterKeyCount >= count else { throw missingMasterKeys(among: nodes, reports) }
      let keyHolders = candidates.filter { reports[$0.node]?.hasMasterKey ?? false }
      return .now(
        (requestedHosts ?? spread(count, over: keyHolders, avoiding: unstable, reports), true))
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
    let lacking = members.filter { member in
      let hasMasterKey = reports[member.node]?.hasMasterKey ?? false
      return nodes.contains(member.node) && !hasMasterKey
    }
    let reasons = lacking.prefix(8).map {
      "\($0.name) \(reports[$0.node] == nil ? "does not respond" : "has none")"
    }
    return APIProblem(
      .noHosts,
      "an encrypted swarm needs hosts with a master key: \(reasons.joined(separator: ", ")); "
        + "choose other hosts, see 'swarmoracle keys init --help', or set encrypted to false "
        + "(--no-encrypted)")
  }

  /// Spreads writable hosts across regions and zones, preferring those with the fewest swarms.
  /// Members behind NAT come last, after those that are `avoided`.
  private func spread(
    _ count: Int, over candidates: [MemberStatus], avoiding avoided: Set<NodeID>,
    _ reports: [NodeID: HostReport]
  ) -> [NodeID] {
    var pool = candidates
    var selection = [MemberStatus]()
    let swarms = state.swarms
    let lastResort = state.lastResortMembers
    func rank(_ member: MemberStatus) -> (Int, Int, Int, Int, Int) {
      let sameRegion = selection.filter { $0.view?.region == member.view?.region }
      let isReadOnly = reports[member.node]?.isReadOnly ?? false
      let tier = lastResort.contains(member.node) ? 2 : avoided.contains(member.node) ? 1 : 0
      return (
        tier, isReadOnly ? 1 : 0, sameRegion.count,
        sameRegion.count { $0.view?.zone == member.view?.zone },
        swarms.count { $0.host(member.node) != nil }
      )
    }
    while selection.count < count,
      let best = pool.indices.min(by: { rank(pool[$0]) < rank(pool[$1]) })
    { selection.append(pool.remove(at: best)) }
    return selection.map(\.node)
  }
}
