package import Operations
package import Records

/// The outputs of `MemoryReplication`. The driver syncs the store before it performs them.
package struct ReplicationEffects: Sendable {
  /// Requests to send. One that gets no response times out in the core.
  package var requests: [(id: UInt64, node: NodeID, request: ReplicaRequest)] = []
  /// Responses to members' requests; `nil` rejects the request.
  package var responses: [(token: UInt64, body: [UInt8]?)] = []
  /// Results of writes.
  package var outcomes: [(write: UInt64, outcome: ReplicaOutcome)] = []
  /// Operations for this node's lane. They are resubmitted until they have been applied.
  package var operations: [MemoryOperation] = []
  /// Spaces whose stored keys changed.
  package var changedKeys: [SpaceID] = []

  package init() {}
}

/// The completeness of a node's replicas.
package struct ReplicaStatus: Hashable, Sendable {
  /// Whether the node has checked for all its texts and keys since it caught up and since the
  /// placement last changed.
  package var isChecked = false
  /// Texts that the node should store and does not, for whatever reason.
  package var missingCount = 0
  /// Texts and keys that no reachable member has and an absent one may have.
  package var unavailableCount = 0
  /// Members that are unreachable or did not respond.
  package var absentMembers: [NodeID] = []
  /// Memories of this node's spaces whose text or key no member has.
  package var lostCount = 0
  /// Whether the node is an edge, so that it hands over everything.
  package var isLeaving = false
  /// Spaces with local data that belongs on other nodes.
  package var surplusCount = 0

  /// The status of a node that has not checked anything.
  package init() {}

  /// Whether the node stores everything that it should and that still exists anywhere.
  package var isReady: Bool {
    isChecked && unavailableCount == 0 && !(isLeaving && surplusCount > 0)
  }

  /// Whether the node can be removed without losing a text or key.
  package var isHandedOver: Bool { isLeaving && isChecked && surplusCount == 0 }
}

/// Counts since the node started.
package struct ReplicationCounters: Hashable, Sendable {
  /// Texts that were fetched from other members.
  package var textsFetched: UInt64 = 0
  /// Texts that other members confirmed to have stored.
  package var textsSent: UInt64 = 0
  /// Texts that were deleted because no card names them.
  package var orphansDeleted: UInt64 = 0
  /// Batches dropped because a member's send queue was full.
  package var batchesDropped: UInt64 = 0

  package init() {}
}
