package import BFTCore
package import CoreKit

/// The consensus engine that the simulator drives.
///
/// It is a protocol so that tests can substitute deliberately faulty engines.
package protocol FinalityEngine: ProtocolCore where Event == BFTEvent, Effects == BFTEffects {
  /// Starts from durable state.
  init(_ configuration: BFTConfiguration, recovery: BFTRecovery, at now: Moment) throws
  /// The current view.
  var view: UInt64 { get }
  /// Returns the validator index of a view's leader.
  func leader(of view: UInt64) -> UInt16
  /// Whether the node lost its journal and has not recovered yet.
  var isRecovering: Bool { get }
  /// The last view in which the node may have voted before it lost its journal, while it abstains.
  var lastDoubtfulView: UInt64? { get }
  /// The invariant that does not hold, if any.
  var brokenInvariant: String? { get }
}

extension BFT: FinalityEngine {}
