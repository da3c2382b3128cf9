internal import ControlCore
package import CoordinatorCore
package import MembershipCore
package import Primitives
package import RaftCore
package import Records

/// The identity, settings and limits of a node's control plane.
package struct ControlPlaneConfiguration: Sendable {
  package var node: NodeID
  package var cluster: ClusterID
  /// The initial members, from the genesis file.
  package var founders: [NodeID]
  /// The attributes that the node advertises.
  package var attributes: MemberAttributes
  package var raft: RaftSettings
  package var membership = MembershipLimits()
  /// The coordinator's intervals and limits, except those that operators set.
  package var coordinator = CoordinatorSettings()
  /// This node's priority as a partition coordinator.
  package var priority: UInt32 = 0
  /// The limit on local commands that are not yet applied.
  package var commandsMax = 4_000
  /// The limit on pending local reads.
  package var readsMax = 16_384
  /// The minimum time before an unapplied command is resent to the leader.
  package var resendTimeout = TimeSpan.seconds(1)
  /// The minimum time for which the cluster retains clients' idempotency keys.
  package var idempotencyRetention = TimeSpan.seconds(600)
  /// The seed for all random choices and session ids; never shared by two incarnations of a node.
  package var seed: UInt64
  /// The control state's initial protocol version, which the genesis determines.
  package var initialVersion = ProtocolVersion.latest
  /// Whether applied entries are emitted, for checkers.
  package var emitsApplied = false

  /// Creates a configuration with default limits.
  package init(
    node: NodeID, cluster: ClusterID, founders: [NodeID], attributes: MemberAttributes,
    seed: UInt64
  ) {
    precondition(!founders.isEmpty, "a cluster without initial members")
    self.node = node
    self.cluster = cluster
    self.founders = founders.sorted()
    self.attributes = attributes
    self.seed = seed
    raft = RaftSettings(seed: seed)
  }

  /// The initial Raft configuration: the first initial members are voters, the others learners.
  package var bootstrap: RaftConfiguration { ControlPlaneConfiguration.bootstrap(of: founders) }

  /// Returns the initial Raft configuration for `founders`, which must be in ascending order.
  static func bootstrap(of founders: [NodeID]) -> RaftConfiguration {
    let members = founders.map { RaftMember(node: $0, incarnation: 0) }
    let votersMax = Int(ControlSetting.votersMax.defaultValue)
    return RaftConfiguration(
      members: members, voters: members.prefix(votersMax).map(\.id),
      learners: members.dropFirst(votersMax).map(\.id))
  }
}
