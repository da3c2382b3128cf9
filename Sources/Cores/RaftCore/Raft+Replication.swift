internal import Primitives
internal import Records

/// The entries of one append message, shared among peers with the same next index.
struct Batch {
  var first: UInt64 = 0
  var entries: [RaftEntry] = []
  var byteCount = 0

  init() {}

  init(first: UInt64, entries: [RaftEntry]) {
    self.first = first
    self.entries = entries
    byteCount = entries.reduce(0) { $0 + $1.byteCount }
  }
}

extension Raft {
  /// Appends a command, or reports why it is rejected.
  mutating func propose(
    _ command: [UInt8], _ requestID: UInt64, at now: Instant, into effects: inout RaftEffects
  ) {
    guard role == .leader else {
      effects.responses.append(.init(requestID: requestID, outcome: .notLeader(leader: leader)))
      return
    }
    guard transfer == nil else {
      effects.responses.append(.init(requestID: requestID, outcome: .busy))
      return
    }
    let bytes = command.count + RaftEntry.overheadBytes
    guard uncommittedBytes == 0 || uncommittedBytes + bytes <= settings.uncommittedBytesMax,
      log.lastIndex < RaftLimits.numberMax
    else {
      effects.responses.append(.init(requestID: requestID, outcome: .dropped))
      return
    }
    appendAsLeader(.command, command, at: now, into: &effects)
    effects.responses.append(
      .init(requestID: requestID, outcome: .appended(term: term, index: log.lastIndex)))
  }

  /// Appends an entry of the current term to the leader's log.
  mutating func appendAsLeader(
    _ kind: RaftEntry.Kind, _ payload: [UInt8], at now: Instant, into effects: inout RaftEffects
  ) {
    precondition(role == .leader, "R3: appending as \(role)")
    let entry = RaftEntry(term: term, index: log.lastIndex + 1, kind: kind, payload: payload)
    log.append(entry)
    uncommittedBytes += entry.byteCount
    recordActivity(at: now)
  }

  /// Returns a peer's index in `progress`.
  func progressIndex(of peer: RaftID) -> Int? {
    progress.indices.binarySearch(for: peer) { progress[$0].id }
  }

  /// Returns the largest value that a quorum has reached; in a joint configuration, a majority of
  /// each half.
  mutating func quorumValue(local: UInt64, _ value: (RaftProgress) -> UInt64) -> UInt64 {
    let current = configuration
    let incoming = majorityValue(current.voters, local: local, value)
    guard current.isJoint else { return incoming }
    return min(incoming, majorityValue(current.outgoing, local: local, value))
  }

  private mutating func majorityValue(
    _ voters: [RaftID], local: UInt64, _ value: (RaftProgress) -> UInt64
  ) -> UInt64 {
    guard !voters.isEmpty else { return 0 }
    scratch.removeAll(keepingCapacity: true)
    for voter in voters {
      if voter == id {
        scratch.append(local)
      } else {
        scratch.append(progressIndex(of: voter).map { value(progress[$0]) } ?? 0)
      }
    }
    scratch.sort(by: >)
    return scratch[scratch.count / 2]
  }

  /// Commits the entries that are durable on a quorum, in which the leader counts like any voter.
  /// Only entries of the current term are counted; earlier ones commit with them.
  mutating func advanceCommit() {
    let index = quorumValue(local: disk.persistedIndex) { $0.match }
    guard index > commit, log.term(at: index) == term else { return }
    commit = index
  }

  /// Steps down if no quorum has responded within an election timeout.
  mutating func checkQuorum(at now: Instant, into effects: inout RaftEffects) {
    guard timers.quorum <= now else { return }
    let lastContact = quorumValue(local: now.nanoseconds) { $0.lastContact.nanoseconds }
    let end = Instant(nanoseconds: lastContact) + electionTimeout
    guard end <= now else {
      timers.quorum = end
      timers.stallExtension = .zero
      return
    }
    effects.notices.append(.quorumLost(term: term))
    becomeFollower(inTerm: term, of: nil, at: now, into: &effects)
  }

  /// Records that a peer's log matches through `index`.
  mutating func handleAccepted(
    _ slot: Int, _ index: UInt64, _ entryTerm: UInt64, _ message: RaftMessage,
    into effects: inout RaftEffects
  ) {
    guard index <= log.lastIndex else {
      return reportViolation(message, .acknowledgement, into: &effects)
    }
    // Ignore the acknowledgement of an entry that has since been replaced. A compacted entry is
    // committed, so it cannot have been.
    if let localTerm = log.term(at: index), localTerm != entryTerm { return }
    let before = progress[slot].match
    progress[slot].accept(index)
    precondition(
      progress[slot].match >= before && progress[slot].match < progress[slot].next,
      "R8: match \(progress[slot].match), next \(progress[slot].next)")
    switch progress[slot].state {
    case .probe:
      if index >= before { progress[slot].replicate() }
    case .snapshot:
      if progress[slot].match >= log.baseIndex {
        progress[slot].replicate()
      } else if let sent = progress[slot].snapshot?.metadata.index, progress[slot].match >= sent {
        // The log was compacted meanwhile, so the probe offers the newer snapshot.
        progress[slot].probe()
      }
    case .replicate:
      break
    }
    if let transfer, transfer.to == message.from { advanceTransfer(into: &effects) }
  }

  // MARK: Sending

  /// Sends each peer the entries or snapshot chunks that it lacks.
  mutating func replicate(at now: Instant, into effects: inout RaftEffects) {
    var batch = Batch()
    let noticeAt = timers.commitNotice ?? now + settings.commitNoticeDelay
    timers.commitNotice = nil
    for slot in progress.indices {
      switch progress[slot].state {
      case .probe:
        if !progress[slot].isPaused {
          sendAppend(slot, &batch, at: now, into: &effects)
          progress[slot].isPaused = true
        }
      case .replicate:
        stream(slot, &batch, commitNoticeAt: noticeAt, at: now, into: &effects)
      case .snapshot:
        sendChunks(slot, at: now, into: &effects)
      }
      progress[slot].isProbeDue = false
    }
  }

  private mutating func stream(
    _ slot: Int, _ batch: inout Batch, commitNoticeAt noticeAt: Instant, at now: Instant,
    into effects: inout RaftEffects
  ) {
    var didSend = false
    while progress[slot].state == .replicate, progress[slot].next <= log.lastIndex,
      progress[slot].hasCapacity(settings)
    {
      sendAppend(slot, &batch, at: now, into: &effects)
      didSend = true
    }
    if didSend || progress[slot].state != .replicate { return }
    let sentCommit = progress[slot].sentCommit
    let hasNewCommit = min(commit, progress[slot].next - 1) > sentCommit
    // A commit-only message and its response would be half the cost of a single command, and would
    // delay the next. After a membership change, this may be the last chance to send one.
    let isChanged = sentCommit < configurationIndex && configurationIndex <= commit
    let isUrgent = isChanged || progress[slot].awaitedIndex > sentCommit || noticeAt <= now
    let isNoticeDue = hasNewCommit && isUrgent
    if progress[slot].isProbeDue || isNoticeDue {
      sendEmpty(slot, at: now, into: &effects)
    } else if hasNewCommit {
      timers.commitNotice = noticeAt
    }
  }

  /// Sends one append message, or offers a snapshot if the entries were compacted.
  private mutating func sendAppend(
    _ slot: Int, _ batch: inout Batch, at now: Instant,
    into effects: inout RaftEffects
  ) {
    let next = progress[slot].next
    guard next <= log.lastIndex, log.term(at: next - 1) != nil else {
      return sendEmpty(slot, at: now, into: &effects)
    }
    if batch.first != next {
      let end = log.batchEnd(
        from: next, bytesMax: settings.entriesBytesPerMessageMax,
        countMax: RaftLimits.entriesPerMessageMax)
      batch = Batch(first: next, entries: Array(log.slice(next, end)))
    }
    let last = next + UInt64(batch.entries.count) - 1
    send(slot, next - 1, batch.entries, into: &effects)
    if progress[slot].state == .replicate {
      progress[slot].recordSent(through: last, bytes: batch.byteCount)
    }
  }

  /// Sends an empty append, whose response shows which entries the peer lacks.
  private mutating func sendEmpty(
    _ slot: Int, at now: Instant, into effects: inout RaftEffects
  ) {
    let previous = progress[slot].next - 1
    if log.term(at: previous) == nil {
      offerSnapshot(slot, at: now, into: &effects)
    } else {
      send(slot, previous, [], into: &effects)
    }
  }

  private mutating func send(
    _ slot: Int, _ previous: UInt64, _ entries: [RaftEntry], into effects: inout RaftEffects
  ) {
    guard let previousTerm = log.term(at: previous) else {
      preconditionFailure("R3: entry \(previous) of \(log.baseIndex)...\(log.lastIndex)")
    }
    progress[slot].sentCommit = min(commit, previous + UInt64(entries.count))
    send(
      .append(
        .init(
          previousIndex: previous, previousTerm: previousTerm, commit: commit, entries: entries)),
      to: progress[slot].id, into: &effects)
  }

  /// Starts a heartbeat round if one is due, and responds to liveness probes.
  mutating func sendHeartbeats(at now: Instant, into effects: inout RaftEffects) {
    if isRoundDue {
      isRoundDue = false
      round += 1
      let interval = isActive(at: now) ? activeHeartbeatInterval : settings.heartbeatIdle
      heartbeatInterval = interval
      timers.heartbeat = now + interval
      ranks = rankSuccessors()
      let includesLearners = timers.learnerHeartbeat <= now
      if includesLearners { timers.learnerHeartbeat = now + settings.heartbeatLearner }
      for index in progress.indices
      where includesLearners || configuration.isVoter(progress[index].id) {
        progress[index].isHeartbeatDue = true
      }
    }
    for index in progress.indices where progress[index].isHeartbeatDue {
      progress[index].isHeartbeatDue = false
      let peer = progress[index].id
      // Learners get heartbeats at their own interval, rounded up to a round.
      let nanoseconds =
        configuration.isVoter(peer)
        ? heartbeatInterval.nanoseconds
        : settings.heartbeatLearner.nanoseconds + settings.heartbeatIdle.nanoseconds
      let peerCommit = min(commit, progress[index].match)
      let heartbeat = RaftMessage.Heartbeat(
        commit: peerCommit, lag: commit - peerCommit, round: round,
        intervalMilliseconds: UInt16(clamping: nanoseconds / 1_000_000), ranks: ranks)
      send(.heartbeat(heartbeat), to: peer, into: &effects)
    }
  }

  /// Returns the other voters, best successor first.
  private func rankSuccessors() -> [RaftID] {
    var voters = progress.filter { configuration.voters.contains($0.id) }
    voters.sort { ($1.match, $0.id) < ($0.match, $1.id) }
    return voters.prefix(RaftLimits.ranksMax).map(\.id)
  }
}
