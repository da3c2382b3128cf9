package import Primitives
package import Records

/// An input of `MemoryReplication`.
package enum ReplicationEvent: Sendable {
  /// The node's view of the cluster. It implies `tick`.
  case cluster(ReplicaView)
  /// Facts have become durable, or the core's deadline has passed.
  case tick
  /// A staged write is to be replicated.
  case write(ReplicaWrite)
  /// A member has sent a request; the token identifies it in the response.
  case request(UInt64, ReplicaRequest, from: NodeID)
  /// A request of this node has ended, with a response or with `nil` for a failure.
  case response(UInt64, [UInt8]?)
}

/// A member of the cluster that is not removed.
package struct ReplicaMember: Hashable, Sendable {
  package let node: NodeID
  /// Its lanes, which carry its labels.
  package let lanes: [LaneID]
  /// Whether it is an edge, which replicates no space.
  package var isEdge: Bool
  /// Whether it is connected and alive.
  package var isReachable: Bool
  /// Whether it replicates a space only if the other members are too few.
  package var isLastResort = false

  package init(node: NodeID, lanes: [LaneID], isEdge: Bool = false, isReachable: Bool = true) {
    self.node = node
    self.lanes = lanes
    self.isEdge = isEdge
    self.isReachable = isReachable
  }
}

/// The state of the cluster and the local node that replication depends on.
package struct ReplicaView: Hashable, Sendable {
  /// The members, ascending, this node included.
  package var members: [ReplicaMember]
  /// The lane that this node writes.
  package var ownLane: LaneID?
  /// The labels in this node's configuration.
  package var labels: [String]
  /// Whether lanes and Raft log have caught up, so that cards and members are current.
  package var isCaughtUp: Bool
  /// An instant such that this node has every bundle that any member had then.
  package var completeAsOf: Instant?

  package init(
    members: [ReplicaMember], ownLane: LaneID? = nil, labels: [String] = [],
    isCaughtUp: Bool = false, completeAsOf: Instant? = nil
  ) {
    self.members = members
    self.ownLane = ownLane
    self.labels = labels
    self.isCaughtUp = isCaughtUp
    self.completeAsOf = completeAsOf
  }
}

/// A write whose card waits until its texts are replicated.
package struct ReplicaWrite: Sendable {
  /// The driver's identifier, which the outcome carries.
  package let id: UInt64
  /// Texts and keys of one space, as `stage` returned them.
  package let batch: ReplicaBatch
  /// Whether a majority of the replicas must store it.
  package let isQuorum: Bool
  package let deadline: Instant

  package init(id: UInt64, batch: ReplicaBatch, isQuorum: Bool, deadline: Instant) {
    self.id = id
    self.batch = batch
    self.isQuorum = isQuorum
    self.deadline = deadline
  }
}

/// The result of replicating a write.
package enum ReplicaOutcome: Hashable, Sendable {
  /// The texts are durable and readable at the requested level: the card may be written.
  case replicated
  /// No reachable replica has the key: encrypt the texts with an additional key and try again.
  case needsKey
  /// Too few replicas stored the texts in time: the card must not be written.
  case unavailable
}

/// A request between replicas.
package struct ReplicaRequest: Hashable, Sendable {
  /// The request type.
  package enum Kind: Hashable, Sendable {
    /// Store a `ReplicaBatch`.
    case keep
    /// Return the items listed in a `ReplicaFetch`.
    case fetch
  }

  package let kind: Kind
  /// The encoded argument.
  package let body: [UInt8]

  package init(_ kind: Kind, body: [UInt8]) {
    self.kind = kind
    self.body = body
  }
}
