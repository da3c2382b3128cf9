internal import Primitives
package import Records

/// A state that goes over to another cluster, because its own is gone.
extension ControlState {
  /// What the nodes of another cluster begin with: keys, settings, suspensions and webhooks, and
  /// the names of operations that clients may repeat. Leases, with the keys and locks that hang on
  /// them, members and the sessions of nodes end.
  ///
  /// - Parameters:
  ///   - founders: the nodes that vote unless something else is agreed on.
  ///   - leap: more commands than the old cluster can have carried out after this state. Versions
  ///     and tokens that it gave out since are below all that the new one gives out.
  ///   - cursor: where webhooks go on.
  /// - Returns: the state, and nothing of the nodes that led to it.
  package func succeeded(
    by founders: [NodeID], leap: UInt64, webhookCursor cursor: String
  ) -> ControlState {
    var next = ControlState(bounds: bounds, founders: founders)
    next.settings = settings.restored
    next.suspensions = suspensions
    next.appliedIndex = appliedIndex + leap
    next.revision = next.appliedIndex
    for (key, record) in keyTable where record.lease == nil {
      next.storeBytes += key.bytes.count + record.value.count
      next.keyTable.append(key, record)
    }
    next.idempotencyTable = idempotencyTable
    for (id, webhook) in webhookTable {
      var moved = webhook
      // Events are named by heights and lanes: those of the old cluster are no names in the new.
      moved.progress.cursor = cursor
      moved.progress.failure = nil
      moved.progress.dead = []
      next.webhookTable.append(id, moved)
    }
    next.webhooksChanged = next.revision
    next.history = EventHistory(floor: next.revision)
    return next
  }
}
