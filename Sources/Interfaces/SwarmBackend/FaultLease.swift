internal import Primitives
package import Records

/// Network faults that a remote drill injects at one node. They expire unless the drill renews
/// them.
package struct FaultLease: Hashable, Sendable {
  /// A fault on the link between this node and one peer.
  package struct Fault: Hashable, Sendable {
    package var peer = NodeID(key: .zero)
    package var blocksIn = false
    package var blocksOut = false
    package var delayMicroseconds: UInt64 = 0
    package var jitterMicroseconds: UInt64 = 0
    package var lossMillionths: UInt32 = 0

    package init() {}
  }

  /// The reason for rejecting a lease.
  package enum Refusal: Sendable {
    case disabled
    /// Another drill has the lease.
    case held(by: String)
  }

  package var holder = ""
  package var seconds: UInt64 = 0
  package var seed: UInt64 = 0
  package var faults: [Fault] = []

  package init() {}
}
