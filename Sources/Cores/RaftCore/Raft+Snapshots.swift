internal import Primitives
internal import Records

/// A snapshot that is being fetched, chunk by chunk.
struct IncomingSnapshot: Sendable {
  let head: RaftSnapshotMetadata
  var chunks: [[UInt8]?]
  var received = 0
  /// The chunks that were requested and have not arrived.
  var outstanding: [UInt32] = []
  /// The time of the next retry.
  var deadline: Instant

  init(_ head: RaftSnapshotMetadata, deadline: Instant) {
    self.head = head
    chunks = Array(repeating: nil, count: head.chunkDigests.count)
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
  mutating func receive(_ created: RaftSnapshot) {
    let index = created.metadata.index
    // A snapshot from a leader may have been installed in the meantime.
    guard pendingSnapshotIndex == index else { return }
    pendingSnapshotIndex = nil
    guard index > snapshotIndex, log.term(at: index) == created.metadata.term else { return }
    snapshot = created
    snapshotJitter = random.next(in: 0...settings.snapshotJitterMax)
    bytesSinceSnapshot = 0
    if applied > index {
      for entry in log.slice(index + 1, applied) { bytesSinceSnapshot += entry.byteCount }
    }
    disk.localSnapshot = created
    let firstRetained = firstRetainedIndex(snapshotAt: index)
    if firstRetained > log.baseIndex + 1 {
      log.compact(through: firstRetained - 1)
      disk.compacted = firstRetained - 1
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
    guard let offered = progress[slot].snapshot else { return }
    guard offered.metadata.index == snapshotID.index, offered.metadata.term == snapshotID.term,
      Int(chunk) < offered.chunks.count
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
    guard let offered = progress[slot].snapshot else {
      preconditionFailure("R3: \(progress[slot].id) is to fetch nothing")
    }
    let peer = progress[slot].id
    let isIdle =
      progress[slot].isProbeDue
      && progress[slot].snapshotActivity + pullTimeout <= now
    if progress[slot].isOfferDue || isIdle {
      progress[slot].isOfferDue = false
      send(.snapshotOffer(offered.metadata), to: peer, into: &effects)
    }
    for chunk in progress[slot].chunksDue {
      send(
        .snapshotChunk(
          index: offered.metadata.index, entryTerm: offered.metadata.term, chunk: chunk,
          bytes: offered.chunks[Int(chunk)]),
        to: peer, into: &effects)
    }
    progress[slot].chunksDue.removeAll(keepingCapacity: true)
  }

  // MARK: As a follower

  /// Handles a snapshot offer: fetches the snapshot unless the log already covers it.
  mutating func receive(
    _ head: RaftSnapshotMetadata, _ message: RaftMessage, at now: Instant,
    into effects: inout RaftEffects
  ) {
    guard head.term <= message.term, !head.configuration.voters.isEmpty,
      head.index <= RaftLimits.numberMax
    else { return reportViolation(message, .content, into: &effects) }
    if head.index <= commit || log.term(at: head.index) == head.term {
      // Log matching: two logs that share an entry share all earlier ones.
      commit = max(commit, head.index)
      // Committed entries match every leader's log; the offered entry may be compacted here.
      matched = max(matched, commit)
      isAcknowledgementDue = true
      incoming = nil
      return
    }
    if incoming?.head != head {
      incoming = IncomingSnapshot(head, deadline: now + pullTimeout)
    }
    retryPull(at: now, into: &effects)
  }

  /// Requests all outstanding chunks again.
  mutating func retryPull(at now: Instant, into effects: inout RaftEffects) {
    incoming?.outstanding.removeAll(keepingCapacity: true)
    pull(at: now, into: &effects)
  }

  /// Requests as many chunks as the window allows, and installs the snapshot once complete.
  private mutating func pull(at now: Instant, into effects: inout RaftEffects) {
    guard var fetching = incoming else { return }
    // Keep the reference unique to avoid a copy-on-write of the chunks.
    incoming = nil
    if fetching.head.index <= commit { return }
    if fetching.received == fetching.chunks.count {
      return install(fetching, into: &effects)
    }
    fetching.deadline = now + pullTimeout
    if role == .follower, let leader {
      for chunk in fetching.chunks.indices {
        if fetching.outstanding.count >= settings.pullWindow { break }
        let number = UInt32(chunk)
        guard fetching.chunks[chunk] == nil, !fetching.outstanding.contains(number) else {
          continue
        }
        fetching.outstanding.append(number)
        send(
          .snapshotPull(
            index: fetching.head.index, entryTerm: fetching.head.term, chunk: number),
          to: leader, into: &effects)
      }
    }
    incoming = fetching
  }

  /// Accepts a chunk from any sender, since its digest authenticates it.
  mutating func receive(
    chunk: UInt32, of snapshotID: (index: UInt64, term: UInt64), _ bytes: [UInt8],
    _ message: RaftMessage, at now: Instant, into effects: inout RaftEffects
  ) {
    guard role == .follower, let head = incoming?.head, head.index == snapshotID.index,
      head.term == snapshotID.term,
      Int(chunk) < head.chunkDigests.count, incoming?.chunks[Int(chunk)] == nil
    else { return }
    guard head.verifies(bytes, chunk: Int(chunk)) else {
      return reportViolation(message, .content, into: &effects)
    }
    incoming?.chunks[Int(chunk)] = bytes
    incoming?.received += 1
    incoming?.outstanding.removeAll { $0 == chunk }
    pull(at: now, into: &effects)
  }

  /// Replaces the log and the state with a complete snapshot.
  private mutating func install(
    _ fetched: IncomingSnapshot, into effects: inout RaftEffects
  ) {
    let complete = RaftSnapshot(metadata: fetched.head, verified: fetched.chunks.compactMap(\.self))
    let (index, entryTerm) = (complete.metadata.index, complete.metadata.term)
    precondition(
      role == .follower && index > commit, "R3: \(role) takes snapshot \(index) over \(commit)")
    log.reset(index: index, term: entryTerm)
    disk.install(complete)
    configurations = ConfigurationHistory(index: index, complete.metadata.configuration)
    snapshot = complete
    toRestore = complete
    commit = index
    applied = index
    bytesSinceSnapshot = 0
    pendingSnapshotIndex = nil
    // This holds for any leader: committed entries are in every leader's log.
    matched = max(matched, index)
    isAcknowledgementDue = true
    effects.notices.append(.snapshotInstalled(index: index))
    effects.notices.append(.configuration(index: index))
  }
}
