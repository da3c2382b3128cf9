package import Primitives
package import Records

/// The coordinator's view of a live member.
package struct CoordinatorMember: Hashable, Sendable {
  /// A member's role in the cluster.
  package enum Role: UInt8, Hashable, Sendable {
    /// A Raft voter.
    case voter = 1
    /// A full replica without a vote.
    case learner = 2
    /// A read-only member, which coordinates or relays only if no other member can.
    case edge = 3
  }

  package let node: NodeID
  /// The name of its region in UTF-8; empty when regions are not set.
  package let region: [UInt8]
  /// The name of its zone in UTF-8; empty when zones are not set.
  package let zone: [UInt8]
  package let role: Role
  /// The rank for becoming partition coordinator; the highest wins.
  package let priority: UInt32

  package init(
    node: NodeID, region: String = "", zone: String = "", role: Role = .voter,
    priority: UInt32 = 0
  ) {
    self.node = node
    self.region = Array(region.utf8)
    self.zone = Array(zone.utf8)
    self.role = role
    self.priority = priority
  }
}

/// The identity of one coordinator's tenure.
///
/// Not a Raft term: it is unordered, only describes the state when the tenure began, and never
/// affects the control log.
package struct CoordinatorIdentity: Hashable, Sendable {
  /// The first word of the hash of the members it coordinates.
  package let viewHash: UInt64
  /// The last Raft term that the coordinator had seen.
  package let baseTerm: UInt64
  /// The last Raft commit index that the coordinator had seen.
  package let baseCommitIndex: UInt64
  /// The number of the node's tenures since startup.
  package let sequence: UInt64
  package let node: NodeID

  package init(
    viewHash: UInt64, baseTerm: UInt64, baseCommitIndex: UInt64, sequence: UInt64, node: NodeID
  ) {
    self.viewHash = viewHash
    self.baseTerm = baseTerm
    self.baseCommitIndex = baseCommitIndex
    self.sequence = sequence
    self.node = node
  }
}

/// The coordination state of this node's connected component.
package enum CoordinatorStatus: Hashable, Sendable {
  /// The leader of the control log, which has a quorum.
  case led(by: NodeID)
  /// No leader is reachable: `ordered` and `final` writes wait, everything else continues.
  case partitioned(coordinator: NodeID)
  /// The members or the leader changed recently.
  case settling

  /// The coordinator, if there is one.
  package var coordinator: NodeID? {
    switch self {
    case .led(let node), .partitioned(let node): node
    case .settling: nil
    }
  }

  /// Whether a partition coordinator stands in for a missing leader.
  package var isPartitioned: Bool {
    switch self {
    case .partitioned: true
    case .led, .settling: false
    }
  }
}

/// The topology over which an origin sends its bundles.
package enum DisseminationMode: UInt8, CaseIterable, Hashable, Sendable {
  /// Directly to every member.
  case direct = 1
  /// Directly within the origin's region, and through a gateway to each other region.
  case gateways = 2
  /// Through relays in every region, besides the gateways.
  case relays = 3
}

/// This node's view of Raft leadership.
package struct CoordinatorLeader: Hashable, Sendable {
  /// The leader; `nil` when none is known.
  package var node: NodeID?
  /// Whether the live members include a quorum of the voters.
  package var isQuorumAlive: Bool
  /// The term of the control log.
  package var term: UInt64
  /// The index up to which the control log is committed.
  package var commitIndex: UInt64

  package init(node: NodeID?, isQuorumAlive: Bool, term: UInt64, commitIndex: UInt64) {
    self.node = node
    self.isQuorumAlive = isQuorumAlive
    self.term = term
    self.commitIndex = commitIndex
  }
}

/// The coordinator's egress budget and timing.
package struct CoordinatorSettings: Hashable, Sendable {
  /// The egress budget for a node's own bundles, above which it uses relays.
  package var egressBytesPerSecond: UInt64 = 40_000_000
  /// The protocol period of the membership.
  package var protocolPeriod = TimeSpan.milliseconds(500)
  /// The number of protocol periods for which members and leader must be unchanged.
  package var stablePeriods: UInt64 = 3
  /// The interval between pairing rounds.
  package var roundInterval = TimeSpan.seconds(1)
  /// The number of rounds for which an assignment stays valid unless replaced.
  package var assignmentRounds: UInt64 = 3
  /// The time for which demand must stay well below the budget before relays are dropped.
  package var relayCooldown = TimeSpan.seconds(5)
  /// The interval at which a node that uses relays or gateways announces its mode again.
  package var refreshInterval = TimeSpan.seconds(3)

  package init() {}

  /// The time for which members and leader must be unchanged.
  var settleDelay: TimeSpan { protocolPeriod * stablePeriods }
  var assignmentLifetime: TimeSpan { roundInterval * assignmentRounds }
  /// The time for which a mode announcement stays valid.
  var modeLifetime: TimeSpan { refreshInterval * 3 }
}
