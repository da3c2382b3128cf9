internal import Primitives
package import Records

/// Disaster recovery: carries the state of a lost cluster over to a new one.
extension ControlState {
  /// Returns the initial state of a successor cluster. It keeps keys, settings, suspensions,
  /// webhooks and idempotency keys. It drops members, node sessions, and leases with their attached
  /// keys and locks.
  ///
  /// - Parameters:
  ///   - founders: the initial voters.
  ///   - indexGap: more commands than the old cluster can have applied after this state, so that
  ///     every version and token it issued is below those of the new cluster.
  ///   - cursor: the cursor at which webhooks resume.
  ///   - protocolVersion: the version in the new cluster's genesis. The state's version never
  ///     decreases, and is at least the floor.
  /// - Returns: a state with no reference to the old nodes.
  package func successor(
    founders: [NodeID], indexGap: UInt64, webhookCursor cursor: String, protocolVersion: UInt16
  ) -> ControlState {
    var next = emptied(founders: founders)
    next.settings = settings.restored
    next.settings[.rules] = max(
      settings.protocolVersion, UInt64(max(protocolVersion, ProtocolVersion.floor)))
    next.suspensions = suspensions
    next.appliedIndex = appliedIndex + indexGap
    next.revision = next.appliedIndex
    for (key, record) in keyTable where record.lease == nil {
      next.storeBytes += key.bytes.count + record.value.count
      next.keyTable.append(key, record)
    }
    next.idempotencyTable = idempotencyTable
    for (id, webhook) in webhookTable {
      var moved = webhook
      // Event IDs consist of heights and lanes, which are meaningless in the new cluster.
      if !webhook.isPaused { moved.progress.cursor = cursor }
      moved.progress.failure = nil
      moved.progress.dead = []
      next.webhookTable.append(id, moved)
    }
    next.webhooksChanged = next.revision
    next.history = EventHistory(floor: next.revision)
    return next
  }

  /// Adds restored swarms to a successor state, each with its scope, peerings and messages.
  package mutating func add(
    _ swarms: [(plan: SwarmPlan, original: ArchivedSwarm)], isCopy: Bool
  ) throws(SuccessionRefusal) {
    guard let version = swarms.map(\.plan.genesis.protocolVersion).max() else { return }
    _ = bootstrap(.setSetting(.rules, value: max(settings.protocolVersion, UInt64(version))))
    _ = bootstrap(.setSetting(.swarmsMax, value: max(settings[.swarmsMax], UInt64(swarms.count))))
    for (plan, original) in swarms {
      try bootstrap([.createSwarm(plan)], for: plan)
      try bootstrap(original.scopeOperations(for: revision, isCopy: isCopy), for: plan)
    }
    let newestFirst = swarms.sorted { $0.original.state.revision > $1.original.state.revision }
    var linked: [String] = []
    for (plan, archived) in newestFirst {
      guard let record = swarm(plan.genesis) else { continue }
      var original = archived
      original.newerPeers = linked
      linked.append(record.name)
      try bootstrap(original.peeringOperations(for: record, in: self), for: plan)
      try bootstrap(original.messageOperations(for: record, in: self), for: plan)
    }
  }

  private mutating func bootstrap(
    _ operations: [ControlOperation], for plan: SwarmPlan
  ) throws(SuccessionRefusal) {
    for operation in operations {
      // A peer's settings come from its own archive, and may not allow the peering.
      if case .refused(let reason) = bootstrap(operation).outcome, reason != .swarm(.isolation) {
        throw SuccessionRefusal(swarm: plan.genesis.name, reason: reason)
      }
    }
  }

  /// Applies an operation to an initial state, before any Raft log exists.
  package mutating func bootstrap(_ operation: ControlOperation) -> ControlResult {
    var notices: [ControlNotice] = []
    return apply(ControlCommand(operation: operation), index: appliedIndex + 1, into: &notices)
  }
}

/// The error that a successor state cannot take a restored swarm.
package struct SuccessionRefusal: Error, CustomStringConvertible {
  let swarm: String
  let reason: ControlRefusal

  package var description: String { "the new control state refuses \(swarm): \(reason)" }
}
