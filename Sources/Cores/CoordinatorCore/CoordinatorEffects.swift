package import Primitives
package import Records

/// An input to `Coordinator`.
package enum CoordinatorEvent: Sendable {
  /// The live members, including this node, and the instant of their last change.
  case members([CoordinatorMember], stableSince: Instant)
  /// The Raft leadership state changed.
  case leader(CoordinatorLeader)
  /// The rate at which this node produces bundle data.
  case demand(bytesPerSecond: UInt64)
  /// An operator changed the settings.
  case settings(CoordinatorSettings)
  /// A message arrived from a member.
  case received(CoordinatorMessage, from: NodeID)
  /// `nextDeadline` was reached.
  case deadline
}

/// The peer with which a node next compares its full frontier (anti-entropy).
package enum ComparePeer: Hashable, Sendable {
  /// No assignment: the node picks a random peer.
  case random
  /// The partner of the round.
  case node(NodeID)
}

/// A state change to report in logs and metrics.
package enum CoordinatorNotice: Hashable, Sendable {
  /// The coordinator status changed.
  case status(CoordinatorStatus)
  /// This node became the coordinator.
  case tenureBegan(CoordinatorIdentity)
  /// This node stopped being the coordinator.
  case tenureEnded(CoordinatorIdentity)
  /// This node's dissemination mode changed.
  case mode(DisseminationMode)
}

/// The outputs of `Coordinator`, which its driver performs.
package struct CoordinatorEffects: Sendable {
  /// A message for one member.
  package struct Send: Hashable, Sendable {
    package let to: NodeID
    package let message: CoordinatorMessage
  }

  /// Messages, in order per member.
  package var sends: [Send] = []
  /// The new anti-entropy peer, if it changed.
  package var comparePeer: ComparePeer?
  /// The new bundle routes, if they changed.
  package var routes: RelayRoutes?
  package var notices: [CoordinatorNotice] = []

  package init() {}

  /// Removes all effects, keeping capacity.
  package mutating func removeAll() {
    sends.removeAll(keepingCapacity: true)
    comparePeer = nil
    routes = nil
    notices.removeAll(keepingCapacity: true)
  }
}

/// Cumulative coordinator metrics.
package struct CoordinatorCounters: Hashable, Sendable {
  package var tenures: UInt64 = 0
  package var rounds: UInt64 = 0
  package var assignmentsFollowed: UInt64 = 0
  package var assignmentsIgnored: UInt64 = 0
  package var yields: UInt64 = 0
  package var modeChanges: UInt64 = 0

  package init() {}
}

extension CoordinatorCounters: MetricSource {
  package static let metrics: Metrics<CoordinatorCounters> = [
    "swarmoracle_coordinator_tenures_total": Metric(
      "Times this node became the coordinator.", \.tenures),
    "swarmoracle_coordinator_rounds_total": Metric(
      "Pairing rounds run by this node as coordinator.", \.rounds),
    "swarmoracle_coordinator_assignments_followed_total": Metric(
      "Coordinator assignments followed.", \.assignmentsFollowed),
    "swarmoracle_coordinator_assignments_ignored_total": Metric(
      "Assignments ignored because the sender is not the coordinator or no peer is named.",
      \.assignmentsIgnored),
    "swarmoracle_coordinator_yields_total": Metric(
      "Times this node yielded to a higher-ranked coordinator.", \.yields),
    "swarmoracle_coordinator_mode_changes_total": Metric(
      "Changes of the dissemination mode of this node's bundles.", \.modeChanges),
  ]
}
