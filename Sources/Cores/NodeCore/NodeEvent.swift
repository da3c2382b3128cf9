package import CoreKit
package import Records

/// A swarm as its node knows it: a small number.
package struct SwarmIndex: Hashable, Sendable {
  /// The swarm that every node hosts.
  package static let main = SwarmIndex(0)

  /// The number.
  package let value: UInt16

  package init(_ value: UInt16) {
    self.value = value
  }
}

/// What happened to a node.
///
/// Connections, deadlines and the ends of turns are those of the control plane and of `main`. Every
/// other swarm is told of its own: not every node hosts it, and what happens in it costs the others
/// nothing.
package enum NodeEvent: Sendable {
  /// An authenticated connection to a member is up. A node keeps its index for good.
  case connected(PeerIndex, NodeID)
  /// The connection is gone.
  case disconnected(PeerIndex)
  /// Something happened to the control plane.
  indirect case control(ControlPlaneEvent)
  /// Something happened to a swarm.
  case swarm(SwarmIndex, SwarmEvent)
  /// An instant that the core asked for has come.
  case deadline
  /// The driver has no more events at hand: what was gathered is to be written and sent.
  case turnEnded

  /// Whether the node's clock goes on with it (N1).
  var movesClock: Bool {
    if case .swarm(let index, _) = self { index == .main } else { true }
  }
}
