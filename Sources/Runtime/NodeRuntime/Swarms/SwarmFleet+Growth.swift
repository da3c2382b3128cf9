internal import Telemetry
internal import SwarmRuntime
internal import Primitives
internal import NodeCore
internal import Configuration
internal import BFTCore
internal import ControlCore
internal import ExecutionCore
internal import JSONText
internal import Records
internal import SwarmBackend

/// The growth of a restored swarm from its first host. Each call takes one step and keeps no state,
/// so the operator's process repeats it until it is done, also after an interruption.
extension SwarmFleet {
  /// The reachable members whose role lets them host a swarm.
  var hostCandidates: [NodeID] {
    node.members.filter { ($0.role == "voter" || $0.role == "learner") && $0.isReachable }
      .map(\.node)
  }

  /// Replies with `waiting`, which is null once no step is left, and the counts of hosts and
  /// validators. Beyond the `preferred` hosts, it adds others up to `count`.
  func grow(
    _ tenant: Tenant, to count: Int, preferring preferred: [NodeID],
    reply: @escaping (String) -> Void
  ) {
    let candidates = hostCandidates
    reports(on: tenant.record.number, from: candidates, withHistory: false) { [self] reports in
      let swarm = tenant.record
      let validators = tenant.swarm.machine.finality?.engine.validators.members ?? []
      func respond(waiting reason: String?) {
        let fields: JSONValue = [
          "waiting": reason.map { .string($0) } ?? .null,
          "hosts": .integer(Int64(swarm.activeHosts.count)),
          "validators": .integer(Int64(validators.count)),
        ]
        reply(String(decoding: fields.compact, as: UTF8.self))
      }
      let next = nextHost(of: swarm, among: candidates, preferring: preferred, reports)
        .flatMap { swarm.hosts.count < count ? $0 : nil }
      if let host = swarm.changingHost, !host.isLeaving, !candidates.contains(host.node) {
        return change(host.node, .evict, of: swarm) { respond(waiting: "another host") }
      }
      let lagging = swarm.activeHosts.first { !(reports[$0]?.isReady ?? false) }
      // A node that has just failed is still listed as reachable, so it must respond first.
      let silent = next.flatMap { reports[$0] == nil ? $0 : nil }
      if let host = swarm.changingHost?.node ?? lagging ?? silent {
        let name = node.links.names[host] ?? host.key.short
        return respond(waiting: "\(name) to \(reports[host] == nil ? "respond" : "catch up")")
      }
      if let next { return change(next, .add, of: swarm) { respond(waiting: "the next host") } }
      let added = swarm.activeHosts.filter { !validators.contains($0) }
      guard !added.isEmpty, validators == [node.configuration.node] else {
        let isKnown = validators.allSatisfy { reports[$0]?.isValidator ?? false }
        guard isKnown, !validators.isEmpty else { return respond(waiting: "the validators") }
        return tenant.swarm.escrowRecoveredAnswers { isDone in
          respond(waiting: isDone ? nil : "the escrows of hidden answers")
        }
      }
      audit("add \(added.count) validators", of: swarm)

      // The local operator's command is the consent of the sole validator. A refusal is retried.
      node.consent(to: ValidatorChange(added: added, removed: []), in: tenant.swarm) { _ in
        respond(waiting: "the validators")
      }
    }
  }

  private func nextHost(
    of swarm: SwarmRecord, among candidates: [NodeID], preferring preferred: [NodeID],
    _ reports: [NodeID: HostReport]
  ) -> NodeID? {
    let rank = { [swarms = controlState.swarms] (node: NodeID) in
      let isReadOnly = reports[node]?.isReadOnly ?? true
      let load = swarms.count { $0.host(node) != nil }
      let isEncrypted = reports[node]?.hasMasterKey ?? false
      return (preferred.contains(node) ? 0 : 1, isReadOnly ? 1 : 0, isEncrypted ? 0 : 1, load)
    }
    return candidates.filter {
      let mayHaveMasterKey = reports[$0]?.hasMasterKey ?? true
      return swarm.host($0) == nil && (mayHaveMasterKey || !swarm.settings.isEncrypted)
    }.min { rank($0) < rank($1) }
  }

  /// A refusal is retried by the next step.
  private func change(
    _ host: NodeID, _ change: SwarmCommand.HostChange, of swarm: SwarmRecord,
    completion: @escaping () -> Void
  ) {
    audit("\(change) host \(host.key.short)", of: swarm)
    propose(.swarm(swarm.number, .changeHost(host, change))) { _ in completion() }
  }

  private func audit(_ step: String, of swarm: SwarmRecord) {
    node.logger.audit([
      LogField("operation", "grow"), LogField("subject", swarm.name), LogField("body", step),
    ])
  }

}
