internal import Primitives
internal import Records

/// A snapshot that is being fetched, chunk by chunk.
struct IncomingSnapshot: Sendable {
  let metadata: RaftSnapshotMetadata
  var chunks: [[UInt8]?]
  var receivedCount = 0
  /// The chunks that were requested and have not arrived.
  var outstanding: [UInt32] = []
  /// The time of the next retry.
  var deadline: Instant

  init(_ metadata: RaftSnapshotMetadata, deadline: Instant) {
    self.metadata = metadata
    chunks = Array(repeating: nil, count: metadata.chunkDigests.count)
    self.deadline = deadline
  }
}

extension Raft {
  // MARK: Local snapshots

  /// The size of the latest snapshot, which estimates the cost of creating or sending one.
  private var snapshotBytes: Int { Int(snapshot?.metadata.byteCount ?? 0) }

  /// Whether enough was applied since the last snapshot to justify another. Jitter keeps the
  /// members from all snapshotting at once.
  private var isSnapshotDue: Bool {
    let scale = 1_000 + snapshotJitter
    let entries = max(
      settings.snapshotAfterEntries, UInt64(snapshotBytes / settings.snapshotBytesPerEntry))
    let bytes = UInt64(max(settings.snapshotAfterBytes, snapshotBytes))
    return (applied - snapshotIndex) * 1_000 >= entries * scale
      || UInt64(bytesSinceSnapshot) * 1_000 >= bytes * scale
  }

  /// Requests a snapshot from the owner when the log has grown enough since the last one.
  mutating func requestSnapshot(into effects: inout RaftEffects) {
    guard pendingSnapshotIndex == nil, applied > snapshotIndex, !disk.isInstalling, isSnapshotDue,
      disk.persistedIndex >= applied, let entryTerm = log.term(at: applied),
      let configuration = configurations.configuration(at: applied), !configuration.members.isEmpty
    else { return }
    pendingSnapshotIndex = applied
    effects.snapshotRequest = .init(index: applied, term: entryTerm, configuration: configuration)
  }

  /// Stores the owner's snapshot and compacts the log.
  mutating func receive(_ newSnapshot: RaftSnapshot) {
    let index = newSnapshot.metadata.index
    // A snapshot from a leader may have been installed in the meantime.
    guard pendingSnapshotIndex == index else { return }
    pendingSnapshotIndex = nil
    guard index > snapshotIndex, log.term(at: index) == newSnapshot.metadata.term else { return }
    snapshot = newSnapshot
    snapshotJitter = random.next(in: 0...settings.snapshotJitterMax)
    bytesSinceSnapshot = 0
    if applied > index {
      for entry in log.slice(index + 1, applied) { bytesSinceSnapshot += entry.byteCount }
    }
    disk.localSnapshot = newSnapshot
    let firstRetained = firstRetainedIndex(snapshotAt: index)
    if firstRetained > log.baseIndex + 1 {
      log.compact(through: firstRetained - 1)
      disk.compactedThrough = firstRetained - 1
    }
    configurations.compact(through: index)
  }

  /// Returns the first index to retain after compaction. For a peer that lags by less than a
  /// quarter of the snapshot's size, entries are cheaper.
  private func firstRetainedIndex(snapshotAt index: UInt64) -> UInt64 {
    let countMax = max(
      settings.keepEntries, UInt64(snapshotBytes / settings.snapshotBytesPerEntry / 4))
    let bytesMax = max(settings.keepBytes, snapshotBytes / 4)
    var first = index + 1
    var bytes = 0
    while first > log.baseIndex + 1, index + 1 - first < countMax {
      bytes += log.entry(at: first - 1).byteCount
      if bytes > bytesMax { break }
      first -= 1
    }
    return first
  }

  // MARK: As a leader

  /// Offers the latest snapshot to a peer that needs compacted entries.
  mutating func offerSnapshot(_ slot: Int, at now: Instant, into effects: inout RaftEffects) {
    guard let snapshot else {
      preconditionFailure("R3: the log begins at \(log.baseIndex + 1) without a snapshot")
    }
    progress[slot].becomeSnapshot(snapshot, at: now)
    send(.snapshotOffer(snapshot.metadata), to: progress[slot].id, into: &effects)
    effects.notices.append(
      .snapshotOffered(to: progress[slot].id, index: snapshot.metadata.index))
  }

  /// Queues a peer's chunk request.
  mutating func handlePull(
    _ slot: Int, _ snapshotID: (index: UInt64, term: UInt64), _ chunk: UInt32, at now: Instant
  ) {
    guard let offer = progress[slot].snapshot else { return }
    guard offer.metadata.index == snapshotID.index, offer.metadata.term == snapshotID.term,
      Int(chunk) < offer.chunks.count
    else {
      progress[slot].isOfferDue = true
      return
    }
    progress[slot].snapshotActivity = now
    guard progress[slot].chunksDue.count < settings.pullWindow,
      !progress[slot].chunksDue.contains(chunk)
    else { return }
    progress[slot].chunksDue.append(chunk)
  }

  /// Sends the requested chunks, and repeats the offer if the peer seems to have missed it.
  mutating func sendChunks(_ slot: Int, at now: Instant, into effects: inout RaftEffects) {
    guard let offer = progress[slot].snapshot else {
      preconditionFailure("R3: \(progress[slot].id) has nothing to fetch")
    }
    let peer = progress[slot].id
    let isIdle =
      progress[slot].isProbeDue
      && progress[slot].snapshotActivity + pullTimeout <= now
    if progress[slot].isOfferDue || isIdle {
      progress[slot].isOfferDue = false
      send(.snapshotOffer(offer.metadata), to: peer, into: &effects)
    }
    for chunk in progress[slot].chunksDue {
      send(
        .snapshotChunk(
          index: offer.metadata.index, entryTerm: offer.metadata.term, chunk: chunk,
          bytes: offer.chunks[Int(chunk)]),
        to: peer, into: &effects)
    }
    progress[slot].chunksDue.removeAll(keepingCapacity: true)
  }

  // MARK: As a follower

  /// Handles a snapshot offer: fetches the snapshot unless the log already covers it.
  mutating func receive(
    _ metadata: RaftSnapshotMetadata, _ message: RaftMessage, at now: Instant,
    into effects: inout RaftEffects
  ) {
    guard metadata.term <= message.term, !metadata.configuration.voters.isEmpty,
      metadata.index <= RaftLimits.numberMax
    else { return reportViolation(message, .content, into: &effects) }
    if metadata.index <= commit || log.term(at: metadata.index) == metadata.term {
      // Log matching: two logs that share an entry share all earlier ones.
      commit = max(commit, metadata.index)
      // Committed entries match every leader's log; the offered entry may be compacted here.
      matchIndex = max(matchIndex, commit)
      isAcknowledgementDue = true
      incomingSnapshot = nil
      return
    }
    if incomingSnapshot?.metadata != metadata {
      incomingSnapshot = IncomingSnapshot(metadata, deadline: now + pullTimeout)
    }
    retryPull(at: now, into: &effects)
  }

  /// Requests all outstanding chunks again.
  mutating func retryPull(at now: Instant, into effects: inout RaftEffects) {
    incomingSnapshot?.outstanding.removeAll(keepingCapacity: true)
    pull(at: now, into: &effects)
  }

  /// Requests as many chunks as the window allows, and installs the snapshot once complete.
  private mutating func pull(at now: Instant, into effects: inout RaftEffects) {
    guard var download = incomingSnapshot else { return }
    // Keep the reference unique to avoid a copy-on-write of the chunks.
    incomingSnapshot = nil
    if download.metadata.index <= commit { return }
    if download.receivedCount == download.chunks.count {
      return install(download, into: &effects)
    }
    download.deadline = now + pullTimeout
    if role == .follower, let leader {
      for chunk in download.chunks.indices {
        if download.outstanding.count >= settings.pullWindow { break }
        let number = UInt32(chunk)
        guard download.chunks[chunk] == nil, !download.outstanding.contains(number) else {
          continue
        }
        download.outstanding.append(number)
        send(
          .snapshotPull(
            index: download.metadata.index, entryTerm: download.metadata.term, chunk: number),
          to: leader, into: &effects)
      }
    }
    incomingSnapshot = download
  }

  /// Accepts a chunk from any sender, since its digest authenticates it.
  mutating func receive(
    chunk: UInt32, of snapshotID: (index: UInt64, term: UInt64), _ bytes: [UInt8],
    _ message: RaftMessage, at now: Instant, into effects: inout RaftEffects
  ) {
    guard role == .follower, let metadata = incomingSnapshot?.metadata,
      metadata.index == snapshotID.index,
      metadata.term == snapshotID.term,
      Int(chunk) < metadata.chunkDigests.count, incomingSnapshot?.chunks[Int(chunk)] == nil
    else { return }
    guard metadata.verifies(bytes, chunk: Int(chunk)) else {
      return reportViolation(message, .content, into: &effects)
    }
    incomingSnapshot?.chunks[Int(chunk)] = bytes
    incomingSnapshot?.receivedCount += 1
    incomingSnapshot?.outstanding.removeAll { $0 == chunk }
    pull(at: now, into: &effects)
  }

  /// Replaces the log and the state with a complete snapshot.
  private mutating func install(
    _ download: IncomingSnapshot, into effects: inout RaftEffects
  ) {
    let newSnapshot = RaftSnapshot(
      metadata: download.metadata, verified: download.chunks.compactMap(\.self))
    let index = newSnapshot.metadata.index
    let entryTerm = newSnapshot.metadata.term
    precondition(
      role == .follower && index > commit, "R3: \(role) takes snapshot \(index) over \(commit)")
    log.reset(index: index, term: entryTerm)
    disk.install(newSnapshot)
    configurations = ConfigurationHistory(index: index, newSnapshot.metadata.configuration)
    snapshot = newSnapshot
    pendingRestore = newSnapshot
    commit = index
    applied = index
    bytesSinceSnapshot = 0
    pendingSnapshotIndex = nil
    // This holds for any leader: committed entries are in every leader's log.
    matchIndex = max(matchIndex, index)
    isAcknowledgementDue = true
    effects.notices.append(.snapshotInstalled(index: index))
    effects.notices.append(.configuration(index: index))
  }
}
