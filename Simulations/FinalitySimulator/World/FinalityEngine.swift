package import BFTCore
package import CoreKit

/// The engine of a chain, as the simulator drives it.
///
/// Being a protocol lets the tests put engines into the world that break a rule on purpose.
package protocol FinalityEngine: ProtocolCore where Event == BFTEvent, Effects == BFTEffects {
  /// Starts from what is durable.
  init(_ configuration: BFTConfiguration, recovery: BFTRecovery, at now: Moment) throws
  /// The view.
  var view: UInt64 { get }
  /// The place of the validator that leads a view.
  func leader(of view: UInt64) -> UInt16
  /// Whether the node lost its journal and has not recovered yet.
  var isRecovering: Bool { get }
  /// The last view in which the node may have voted before it lost its journal, while it abstains.
  var lastDoubtfulView: UInt64? { get }
  /// The invariant that does not hold, if any.
  var brokenInvariant: String? { get }
}

extension BFT: FinalityEngine {}
