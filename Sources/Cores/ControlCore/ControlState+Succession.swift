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
  /// - Returns: a state with no reference to the old nodes.
  package func successor(
    founders: [NodeID], indexGap: UInt64, webhookCursor cursor: String
  ) -> ControlState {
    var next = ControlState(bounds: bounds, founders: founders)
    next.settings = settings.restored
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

  /// Applies an operation to an initial state, before any Raft log exists.
  package mutating func bootstrap(_ operation: ControlOperation) -> ControlResult {
    var notices: [ControlNotice] = []
    return apply(ControlCommand(operation: operation), index: appliedIndex + 1, into: &notices)
  }
}
