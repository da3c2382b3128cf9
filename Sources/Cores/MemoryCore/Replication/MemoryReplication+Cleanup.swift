internal import CoreKit
internal import Operations
internal import Primitives
internal import Records

/// The state of erasure and garbage collection. An orphan is a stored text without a card
/// (metadata); the sweep is a periodic scan of all stored texts.
struct Cleanup: Sendable {
  let orphanGrace: TimeSpan
  /// Forgotten spaces whose erasure this node's lane does not confirm yet.
  var forgottenSpaces: Set<SpaceID> = []
  /// Forgotten spaces that are erased from the store.
  var erasedSpaces: Set<SpaceID> = []
  /// The erasures still to be written for copies of forgotten memories, by copy.
  var strayCopies: [MemoryID: MemoryDeletion] = [:]
  /// The time at which unapplied operations are resubmitted.
  var announcementDue = Instant.origin
  /// Stored texts without a card, and when they last arrived.
  var orphans: [MemoryID: Instant] = [:]
  /// No orphan is older than this.
  var oldestOrphan: Instant?
  /// The time of the next step of the sweep over all stored texts; `nil` before the first.
  var sweepDue: Instant?
  /// The last text that the current sweep has visited.
  var sweepCursor: MemoryID?
  /// The time at which to resume a deletion that did not fit one step.
  var due: Instant?

  var nextDeadline: Instant? { [sweepDue, due].compactMap(\.self).min() }
}

/// Erasure, expiry, and the collection of texts whose write was rejected or never finished.
extension MemoryReplication {
  private static let announcementInterval = TimeSpan.seconds(5)
  /// The maximum number of operations that one step submits.
  private static let announcementsMax = 1_000
  /// The maximum number of tracked orphans; the next sweep finds the rest.
  private static let orphansMax = 262_144
  /// The sweep finds orphans from before startup. It is throttled to keep its load negligible.
  private static let sweepBatch = 32
  private static let sweepBatchDelay = TimeSpan.milliseconds(250)
  private static let sweepDelay = TimeSpan.seconds(10)
  private static let sweepInterval = TimeSpan.seconds(86_400)

  /// Whether the other members can know this node's labels, and so which spaces it replicates.
  var areLabelsAnnounced: Bool { view.ownLane.map(directory.labels) ?? [] == view.labels }

  /// Erases forgotten spaces, and only then confirms that in this node's lane.
  mutating func eraseForgotten(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    var operations: [MemoryOperation] = areLabelsAnnounced ? [] : [.label(NodeLabels(view.labels))]
    for space in cleanup.forgottenSpaces.sorted() {
      if !cleanup.erasedSpaces.contains(space) {
        try store.erase(space)
        cleanup.erasedSpaces.insert(space)
        cleanup.announcementDue = .origin
        handover.surplus.remove(space)
        effects.changedKeys.append(space)
      }
      if view.ownLane.map(directory.erasures(of: space).contains) == true {
        cleanup.forgottenSpaces.remove(space)
      } else {
        operations.append(.erase(SpaceErasure(space: space)))
      }
    }
    for copy in cleanup.strayCopies.keys.sorted() {
      if let deletion = cleanup.strayCopies[copy] { operations.append(.forget(deletion)) }
    }
    guard !operations.isEmpty, view.ownLane != nil, cleanup.announcementDue <= now.instant
    else { return }
    cleanup.announcementDue = now.instant + MemoryReplication.announcementInterval
    effects.operations += operations.prefix(MemoryReplication.announcementsMax)
  }

  /// Records the copies of a forgotten memory that its deletion did not list, as after a concurrent
  /// restore on another node. Replicas and backups evaluate a copy only by its own facts.
  mutating func recordStrayCopies(of memory: MemorySummary, _ store: some ReplicaStore) throws {
    let card = memory.card
    guard memory.isForgotten, audit.replicatedSpaces.contains(card.space) else { return }
    for copy in memory.copies {
      let isErased = try store.facts(about: MemoryReference(copy, in: card.space)).contains {
        if case .forget? = $0.operation { true } else { false }
      }
      if isErased || cleanup.strayCopies[copy] != nil { continue }
      cleanup.announcementDue = .origin
      cleanup.strayCopies[copy] = MemoryDeletion(agent: card.agent, space: card.space, memory: copy)
    }
  }

  mutating func suspectOrphan(_ text: MemoryReference) {
    guard
      cleanup.orphans.count < MemoryReplication.orphansMax || cleanup.orphans[text.memory] != nil
    else { return }
    cleanup.orphans[text.memory] = now.instant
    cleanup.oldestOrphan = cleanup.oldestOrphan ?? now.instant
  }

  /// Requires a complete audit.
  mutating func collectGarbage(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    cleanup.due = nil
    let retention = MemorySummary.retentionMilliseconds
    if now.wallMilliseconds > retention,
      try store.dropExpired(before: now.wallMilliseconds - retention, limit: ReplicaFetch.countMax)
    {
      cleanup.due = now.instant
    }
    try continueSweep(&store, &effects)
    try deleteOrphans(&store, &effects)
  }

  private mutating func continueSweep(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    let due = cleanup.sweepDue ?? now.instant + MemoryReplication.sweepDelay
    cleanup.sweepDue = due
    guard due <= now.instant else { return }
    if cleanup.sweepCursor == nil {
      // Expiry deletes texts without reporting their ids.
      repair.undecryptableTexts = try repair.undecryptableTexts.filter {
        try store.text(of: $0.key) != nil
      }
    }
    var findings = Findings()
    let texts = try store.references(
      after: cleanup.sweepCursor, limit: MemoryReplication.sweepBatch)
    for text in texts {
      if let lookup = try lookUp(text, store) {
        if isObsolete(lookup.summary) { try examine(text, store, &findings) }
      } else if cleanup.orphans[text.memory] == nil {
        suspectOrphan(text)
      }
    }
    try commit(findings, &store, &effects)
    let isDone = texts.count < MemoryReplication.sweepBatch
    cleanup.sweepCursor = isDone ? nil : texts.last?.memory
    cleanup.sweepDue =
      now.instant + (isDone ? MemoryReplication.sweepInterval : MemoryReplication.sweepBatchDelay)
  }

  /// Deletes texts whose write had timed out before this node caught up with every member (R6).
  private mutating func deleteOrphans(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    let grace = cleanup.orphanGrace
    guard view.isCaughtUp, let completeAsOf = view.completeAsOf, let oldest = cleanup.oldestOrphan,
      oldest + grace <= completeAsOf
    else { return }
    let expired = cleanup.orphans.filter { $0.value + grace <= completeAsOf }.keys.sorted()
    var changes = TextChanges()
    for memory in expired.prefix(MemoryReplication.auditBatch) {
      cleanup.orphans[memory] = nil
      guard let text = try store.text(of: memory), try lookUp(text.reference, store) == nil else {
        continue
      }
      changes.deletions.append(text.reference)
    }
    try changes.commit(to: &store)
    counters.orphansDeleted += UInt64(changes.deletions.count)
    // order: the minimum does not depend on it
    cleanup.oldestOrphan = cleanup.orphans.values.min()
    if expired.count > MemoryReplication.auditBatch { cleanup.due = now.instant }
  }
}
