package import CoreKit
package import Records

/// The node-local index of a hosted swarm.
package struct SwarmIndex: Hashable, Sendable {
  /// The swarm that every node hosts.
  package static let main = SwarmIndex(0)

  package let value: UInt16

  package init(_ value: UInt16) {
    self.value = value
  }
}

/// An input to a node's core.
///
/// Connection, deadline and end-of-iteration events apply to the control plane and `main`. Every
/// other swarm receives its own: not every node hosts it, and its activity costs the others
/// nothing.
package enum NodeEvent: Sendable {
  /// An authenticated connection to a member is up. A node keeps its index permanently.
  case connected(PeerIndex, NodeID)
  /// The connection closed.
  case disconnected(PeerIndex)
  /// An event for the control plane.
  indirect case control(ControlPlaneEvent)
  /// An event for a swarm.
  case swarm(SwarmIndex, SwarmEvent)
  /// The core's deadline has passed.
  case deadline
  /// The driver has no more events ready: flush the batched writes and messages.
  case turnEnded

  /// Whether the event advances the node's clock (N1).
  var advancesClock: Bool {
    if case .swarm(let index, _) = self { index == .main } else { true }
  }
}
