package import ControlCore
package import ExecutionCore
package import Records

/// Hears what is on the node's disk, on the loop thread, in its order.
package protocol FeedWatching: AnyObject {
  /// The position from which a subscriber misses nothing that a read now shows.
  var position: SwarmPosition { get }

  /// Bundles that became durable, in the order in which this node took them up.
  func becameDurable(_ bundles: [SignedBundle])
  /// What final blocks led to, in the order of the blocks; everything through `height` is durable.
  func becameFinal(_ events: [FinalEvent], through height: UInt64)
  /// What members are to be from a revision of the control state on.
  func membersChanged(_ members: [ControlMember], at revision: UInt64)
  /// The instant that `wakeFeed` was asked for has come.
  func timeReached()
}
