package import Operations
package import Primitives
package import Records
package import ServiceKit

/// A node's queue depths and lag, cheap enough to poll every second.
package struct NodeHealth: Sendable {
  /// The binary's version.
  package var version: String
  /// Operations that wait to become durable.
  package var pendingWrites: Int
  /// Reads that wait for a reader.
  package var pendingReads: Int
  /// Received bundles that wait for their causal dependencies.
  package var pendingBundles: Int
  /// The highest replication lag of any connected peer.
  package var lagBundles: UInt64

  package init(
    version: String, pendingWrites: Int, pendingReads: Int, pendingBundles: Int,
    lagBundles: UInt64
  ) {
    self.version = version
    self.pendingWrites = pendingWrites
    self.pendingReads = pendingReads
    self.pendingBundles = pendingBundles
    self.lagBundles = lagBundles
  }
}

/// A node's self-reported status.
package struct NodeStatus: Sendable {
  package var node: NodeID
  /// The configured name.
  package var name = ""
  package var cluster: ClusterID
  /// The name of its swarm.
  package var swarm: String
  /// The binary's version.
  package var version: String
  /// The start time, in milliseconds since 1970.
  package var startedMilliseconds: UInt64
  /// The applied frontier.
  package var frontier: Frontier
  /// The frontier that is synced to disk.
  package var syncedFrontier: Frontier
  /// The root over all lanes.
  package var lanesRoot: Digest
  /// The digest of the set of all rows.
  package var rowsDigest: Digest
  /// The number of applied operations.
  package var operations: UInt64
  /// The nodes that this node exchanges bundles with.
  package var peers: [PeerStatus]
  /// The number of Raft voters.
  package var voters: Int
  /// The number of voters that this node sees as alive and connected, including itself.
  package var votersReachable: Int
  /// Whether the reachable voters form a quorum; in both configurations during joint consensus.
  package var isQuorumReachable: Bool
  /// The active health conditions.
  package var conditions: [ConditionReport]
  /// The offset of the host's clock from cluster time; positive if it is ahead.
  package var clockOffsetMilliseconds: Int64 = 0
  /// Operations that wait to become durable.
  package var pendingWrites: Int
  /// Reads that wait for a reader.
  package var pendingReads: Int
  /// Received bundles that wait for their causal dependencies.
  package var pendingBundles: Int
  /// Bytes of the database and its log.
  package var storageBytes: UInt64

  package init(
    node: NodeID, cluster: ClusterID, swarm: String, version: String, startedMilliseconds: UInt64,
    frontier: Frontier, syncedFrontier: Frontier, lanesRoot: Digest, rowsDigest: Digest,
    operations: UInt64, peers: [PeerStatus], voters: Int, votersReachable: Int,
    isQuorumReachable: Bool, conditions: [ConditionReport], pendingWrites: Int, pendingReads: Int,
    pendingBundles: Int,
    storageBytes: UInt64
  ) {
    self.node = node
    self.cluster = cluster
    self.swarm = swarm
    self.version = version
    self.startedMilliseconds = startedMilliseconds
    self.frontier = frontier
    self.syncedFrontier = syncedFrontier
    self.lanesRoot = lanesRoot
    self.rowsDigest = rowsDigest
    self.operations = operations
    self.peers = peers
    self.voters = voters
    self.votersReachable = votersReachable
    self.isQuorumReachable = isQuorumReachable
    self.conditions = conditions
    self.pendingWrites = pendingWrites
    self.pendingReads = pendingReads
    self.pendingBundles = pendingBundles
    self.storageBytes = storageBytes
  }

  /// The number of voters that form a majority.
  package var quorum: Int { voters / 2 + 1 }

  /// A sentence that reports the number of reachable voters.
  package var reachabilitySummary: String {
    NodeStatus.describeReachable(votersReachable, ofVoters: voters)
  }

  /// Describes the number of reachable voters and the quorum.
  package static func describeReachable(_ count: Int, ofVoters voters: Int) -> String {
    "\(count) of \(voters) voters are reachable, a quorum is \(voters / 2 + 1)"
  }
}

/// A peer as this node sees it.
package struct PeerStatus: Sendable {
  package var node: NodeID
  /// The peer's listen address.
  package var address: String
  /// Whether a connection is up.
  package var isConnected: Bool
  /// The number of bundles by which the peer's synced frontier trails this node's frontier.
  package var lagBundles: UInt64
  /// The last round-trip time in microseconds; `nil` before the first.
  package var roundTripMicroseconds: UInt64?

  package init(
    node: NodeID, address: String, isConnected: Bool, lagBundles: UInt64,
    roundTripMicroseconds: UInt64?
  ) {
    self.node = node
    self.address = address
    self.isConnected = isConnected
    self.lagBundles = lagBundles
    self.roundTripMicroseconds = roundTripMicroseconds
  }
}

/// A lane as this node holds it.
package struct LaneStatus: Sendable {
  package var lane: LaneID
  /// The lane's owner.
  package var node: NodeID
  /// The number of the last bundle applied.
  package var number: UInt64
  /// The number of the last bundle synced to disk.
  package var syncedNumber: UInt64
  /// The number after which this node holds the lane; 0 when it holds all of it.
  package var base: UInt64
  /// The number of operations in the lane.
  package var operations: UInt64
  /// The timestamp of the last operation.
  package var lastTime: HybridTime
  /// The root over the lane's headers.
  package var root: Digest
  /// Whether two different bundles with one number are known.
  package var isForked: Bool

  package init(
    lane: LaneID, node: NodeID, number: UInt64, syncedNumber: UInt64, base: UInt64 = 0,
    operations: UInt64, lastTime: HybridTime, root: Digest, isForked: Bool
  ) {
    self.lane = lane
    self.node = node
    self.number = number
    self.syncedNumber = syncedNumber
    self.base = base
    self.operations = operations
    self.lastTime = lastTime
    self.root = root
    self.isForked = isForked
  }
}

/// An operator's request for a join token.
package struct JoinTokenRequest: Hashable, Sendable {
  package var role: MemberRole
  /// The token's lifetime.
  package var validSeconds: Int
  /// A retry with the same key returns the same token while that is valid.
  package var idempotencyKey: String?

  package init(role: MemberRole, validSeconds: Int, idempotencyKey: String? = nil) {
    self.idempotencyKey = idempotencyKey
    self.role = role
    self.validSeconds = validSeconds
  }
}
