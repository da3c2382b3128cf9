package import CoreKit
package import Operations
package import Primitives
package import Records

/// The replication protocol for the encrypted texts of memories and the keys of their spaces.
///
/// Lanes carry the cards, and `Placement` names the replicas of each space. This core moves texts
/// and keys there and keeps them there: quorum writes, anti-entropy and handover as in Dynamo
/// (DeCandia et al., 2007). Texts are immutable and cards name their digests, so there are no
/// versions to reconcile.
///
/// ```
/// write ── keep ──► replicas                           +Writes, +Transfers, +Intake
/// cards ── scan ──► missing list ── fetch ──► members  +Audit, +Repair
/// surplus ── keep ──► replicas, then deleted           +Handover
/// forgotten, expired, never named ──► deleted          +Cleanup
/// ```
///
/// A step is a function of the state, the event, the time and the `ReplicaStore`, which the core
/// uses synchronously because a node stores more than fits in RAM. The driver syncs the store
/// before it performs the effects. The state is rebuilt from the store after a restart.
///
/// Invariants:
/// - **R1** A write is `replicatedSpaces` only if some node durably has its texts with their key;
///   for a quorum write, a majority of the replicas.
/// - **R2** A node deletes surplus only after a majority of the replicas, each of which regarded
///   itself as one, has stored it, and only if it was no replica itself in the meantime.
/// - **R3** Nothing forgotten is stored again, whatever arrives later.
/// - **R4** The status is ready only after a complete check that began when the node was caught up
///   under the present placement.
/// - **R5** A text or key is lost only if every member has twice reported not to have it.
/// - **R6** A text without a card is deleted only when no member can still have the card.
///
/// The simulator checks R1 (`memories-survive`) and R3 (`erased-stays-erased`).
/// `ReplicaRepairTests` checks R2, R4 and R5, and `ReplicatedWriteTests` checks R6.
package struct MemoryReplication: Sendable {
  /// The interval of periodic work that no event triggers.
  private static let idleInterval = TimeSpan.seconds(5)

  /// This node.
  package let node: NodeID
  /// All spaces.
  package private(set) var directory = SpaceDirectory()
  /// The cluster as last reported.
  package private(set) var view = ReplicaView(members: [])
  /// Counts for metrics.
  package internal(set) var counters = ReplicationCounters()
  /// The members that can be replicas.
  private(set) var candidates: [PlacedNode] = []
  /// The time of the latest step.
  private(set) var now = Moment(instant: .origin, wallMilliseconds: 0)
  private var idleDue = Instant.origin

  var audit = Audit()
  var repair = Repair()
  var transfers = Transfers()
  var writes = SortedMap<UInt64, PendingWrite>()
  var handover = Handover()
  var cleanup: Cleanup

  /// Creates the core of a node that has just started. A text without a card is kept for at least
  /// `orphanGrace`, which must exceed the longest timeout of a write.
  package init(
    node: NodeID, view: ReplicaView = ReplicaView(members: []),
    orphanGrace: TimeSpan = .seconds(120)
  ) {
    self.node = node
    cleanup = Cleanup(orphanGrace: orphanGrace)
    adopt(view)
  }

  /// Applies a durable operation about a whole space or a node. A `tick` must follow.
  package mutating func apply(_ operation: MemoryOperation, at stamp: OperationStamp) {
    guard let space = operation.space else {
      directory.apply(operation, at: stamp)
      return updateCandidates()
    }
    let before = directory.space(space)?.description
    directory.apply(operation, at: stamp)
    audit.uncheckedSpaces.insert(space)
    if before == nil, audit.cursor != nil, case .describe = operation {
      audit.newSpaces.insert(space)
    }
    if directory.isForgotten(space) { cleanup.forgottenSpaces.insert(space) }
    guard let before, let after = directory.space(space)?.description,
      before.label != after.label || before.replicas != after.replicas
    else { return }
    cancelHandover(of: space)
    if isReplica(of: space), !audit.replicatedSpaces.contains(space) { repair.restart() }
  }

  /// Handles one event. After a store error the effects must be discarded, and the core rechecks
  /// everything.
  package mutating func handle(
    _ event: ReplicationEvent, at now: Moment, store: inout some ReplicaStore,
    into effects: inout ReplicationEffects
  ) throws {
    self.now = now
    do {
      switch event {
      case .cluster(let view):
        adopt(view)
        try maintain(&store, &effects)
      case .tick: try maintain(&store, &effects)
      case .write(let write): begin(write, &effects)
      case .request(let token, let request, let member):
        effects.responses.append((token, try serve(request, of: member, &store, &effects)))
      case .response(let id, let body): try endRequest(id, body, &store, &effects)
      }
      try continueRound(&store, &effects)
      try continueWrites(store, &effects)
      try continueHandover(store)
      flushOutboxes(&effects)
    } catch {
      audit = Audit()
      repair.restart()
      throw error
    }
  }

  /// The latest time for the next `tick`.
  package var nextDeadline: Instant {
    if !audit.isComplete || repair.canContinue { return now.instant }
    let deadlines = [
      repair.nextDeadline, transfers.nextDeadline, handover.nextDeadline, cleanup.nextDeadline,
      writes.entries.lazy.map(\.value.due).min(),
    ]
    return max(now.instant, deadlines.compactMap(\.self).reduce(idleDue, min))
  }

  /// The completeness of this node's replicas as of the latest step.
  package var status: ReplicaStatus {
    var status = ReplicaStatus()
    status.isChecked = repair.isVerified && view.isCaughtUp && areLabelsAnnounced
    status.missingCount = repair.missingCount
    status.unavailableCount = repair.unavailableTexts.count + repair.unavailableKeys.count
    if status.unavailableCount > 0 {
      status.absentMembers = otherMembers.filter {
        !$0.isReachable || repair.unresponsiveNodes.contains($0.node)
      }
      .map(\.node)
    }
    status.lostCount = repair.lostTexts.count + repair.undecryptableTexts.count
    status.isLeaving = isEdge
    status.surplusCount = handover.surplus.count
    return status
  }

  // MARK: Placement

  /// The replicas of a space, in the order of preference.
  package func replicaSet(of space: SpaceID) -> [NodeID] {
    let description = directory.space(space)?.description
    return Placement.replicas(
      of: space, label: description?.label ?? "", count: Int(description?.replicas ?? 0),
      among: candidates)
  }

  /// Whether this node is a replica of a space.
  package func isReplica(of space: SpaceID) -> Bool {
    let description = directory.space(space)?.description
    return Placement.isReplica(
      node, of: space, label: description?.label ?? "", count: Int(description?.replicas ?? 0),
      among: candidates)
  }

  /// Whether a space is described, not forgotten, and placed on this node.
  func replicates(_ space: SpaceID) -> Bool {
    directory.space(space) != nil && isReplica(of: space)
  }

  /// The public keys of a space, the earliest first.
  func publicKeys(of space: SpaceID) -> [Digest] {
    directory.space(space)?.keys ?? []  // order: an array
  }

  var otherMembers: [ReplicaMember] { view.members.filter { $0.node != node } }

  var isEdge: Bool { view.members.contains { $0.node == node && $0.isEdge } }

  func isReachable(_ member: NodeID) -> Bool {
    view.members.contains { $0.node == member && $0.isReachable }
  }

  private mutating func adopt(_ next: ReplicaView) {
    let hasReturned = next.members.contains { $0.isReachable && !isReachable($0.node) }
    let mustRecheck =
      next.isCaughtUp != view.isCaughtUp || next.members.map(\.node) != view.members.map(\.node)
    view = next
    if mustRecheck { repair.restart() }
    if hasReturned { repair.retryAll(at: now.instant) }
    updateCandidates()
  }

  private mutating func updateCandidates() {
    let next = view.members.filter { !$0.isEdge }.map { member in
      PlacedNode(
        node: member.node, labels: member.lanes.flatMap { directory.labels(of: $0) },
        isLastResort: member.isLastResort)
    }
    guard next != candidates else { return }
    candidates = next
    audit.isPlacementStale = true
    for entry in handover.activeBatches.entries { cancelHandover(of: entry.key) }
    repair.restart()
  }

  // MARK: Background work

  /// Performs a bounded amount of background work.
  private mutating func maintain(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    let isIdleDue = idleDue <= now.instant
    if isIdleDue { idleDue = now.instant + MemoryReplication.idleInterval }
    try expireRequests(&store, &effects)
    try eraseForgotten(&store, &effects)
    try continueAudit(&store, &effects)
    if !cleanup.strayCopies.isEmpty { try eraseForgotten(&store, &effects) }
    guard audit.isComplete else { return }
    if isIdleDue { try compareMissingList(store) }
    beginRound()
    try collectGarbage(&store, &effects)
  }
}
