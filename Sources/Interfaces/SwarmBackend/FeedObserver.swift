package import ControlCore
package import ExecutionCore
package import Records

/// An observer of a node's durable changes, called in order on the loop thread.
package protocol FeedObserver: AnyObject {
  /// The position from which a subscriber misses nothing that a read now shows.
  var position: SwarmPosition { get }

  /// Reports bundles that became durable, in the order in which this node accepted them.
  func becameDurable(_ bundles: [SignedBundle])
  /// Reports the events of final blocks, in block order; everything through `height` is durable.
  func becameFinal(_ events: [FinalEvent], through height: UInt64)
  /// Reports the intended membership as of a revision of the control state.
  func membersChanged(_ members: [ControlMember], at revision: UInt64)
  /// Reports that the instant scheduled with `wakeFeed` has arrived.
  func timeReached()
}
