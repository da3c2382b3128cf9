internal import Primitives
internal import Records

extension Raft {
  /// Checks a message's addresses and term, then dispatches it.
  mutating func receive(
    _ message: RaftMessage, at now: Instant, into effects: inout RaftEffects
  ) {
    guard message.to == id, message.from != id else {
      return reportViolation(message, .address, into: &effects)
    }
    if message.term > term, message.term - term > RaftLimits.termJumpMax {
      return reportViolation(message, .termLeap, into: &effects)
    }
    switch message.body {
    case .preVote(let lastIndex, let lastTerm):
      handlePreVote(message, lastIndex, lastTerm, at: now, into: &effects)
    case .vote(let lastIndex, let lastTerm, let isTransfer):
      handleVote(
        message, lastIndex, lastTerm, isTransfer: isTransfer, at: now, into: &effects)
    case .preVoteResponse(let isGranted):
      recordVote(message, isGranted: isGranted, as: .preCandidate, at: now, into: &effects)
    case .voteResponse(let isGranted):
      recordVote(message, isGranted: isGranted, as: .candidate, at: now, into: &effects)
    case .append(let append):
      guard acceptLeader(message, at: now, into: &effects) else { return }
      receive(append, message, into: &effects)
    case .heartbeat(let heartbeat):
      guard acceptLeader(message, at: now, into: &effects) else { return }
      receive(heartbeat, from: message.from, at: now, into: &effects)
    case .snapshotOffer(let metadata):
      guard acceptLeader(message, at: now, into: &effects) else { return }
      receive(metadata, message, at: now, into: &effects)
    case .timeoutNow:
      guard acceptLeader(message, at: now, into: &effects), isPromotable else { return }
      campaign(isTransfer: true, at: now, into: &effects)
    case .snapshotChunk(let index, let entryTerm, let chunk, let bytes):
      receive(chunk: chunk, of: (index, entryTerm), bytes, message, at: now, into: &effects)
    case .readIndexResponse(let context, let index):
      guard message.term == term, message.from == leader else { return }
      reads.confirm(context: context, index: index)
    case .appendAccepted, .appendRejected, .heartbeatResponse, .probe, .readIndex, .snapshotPull:
      receiveAsLeader(message, at: now, into: &effects)
    }
  }

  /// Follows the sender and returns `true`, unless it is a stale or second leader.
  private mutating func acceptLeader(
    _ message: RaftMessage, at now: Instant, into effects: inout RaftEffects
  ) -> Bool {
    if message.term < term {
      // Send the current term to the stale leader, so that it steps down.
      send(.heartbeatResponse(round: 0, isBehind: false), to: message.from, into: &effects)
      return false
    }
    if message.term == term, role == .leader || (termLeader ?? message.from) != message.from {
      reportViolation(message, .secondLeader, into: &effects)
      return false
    }
    if message.term > term || role != .follower {
      becomeFollower(inTerm: message.term, of: message.from, at: now, into: &effects)
    } else {
      setLeader(message.from, into: &effects)
    }
    termLeader = message.from
    recordLeaderContact(at: now)
    return true
  }

  /// Handles a message that is addressed to the leader.
  private mutating func receiveAsLeader(
    _ message: RaftMessage, at now: Instant, into effects: inout RaftEffects
  ) {
    if message.term > term {
      guard configuration.member(message.from) != nil else { return }
      becomeFollower(inTerm: message.term, of: nil, at: now, into: &effects)
      return
    }
    guard role == .leader, message.term == term, let slot = progressIndex(of: message.from) else {
      return
    }
    progress[slot].lastContact = now
    switch message.body {
    case .appendAccepted(let index, let entryTerm):
      handleAccepted(slot, index, entryTerm, message, into: &effects)
    case .appendRejected(let previous, let hintIndex, let hintTerm):
      let matchHint = log.lastIndex(through: hintIndex, termAtMost: hintTerm)
      progress[slot].reject(previous, matchHint: matchHint)
    case .heartbeatResponse(let ackedRound, let isBehind):
      guard ackedRound <= round else {
        return reportViolation(message, .acknowledgement, into: &effects)
      }
      progress[slot].round = max(progress[slot].round, ackedRound)
      progress[slot].isPaused = false
      progress[slot].isProbeDue =
        isBehind || progress[slot].match < log.lastIndex || progress[slot].state == .probe
    case .probe:
      progress[slot].isHeartbeatDue = true
    case .readIndex(let context):
      progress[slot].awaitedIndex = log.lastIndex
      reads.enqueue(context, from: message.from, settings)
    case .snapshotPull(let index, let entryTerm, let chunk):
      handlePull(slot, (index, entryTerm), chunk, at: now)
    case .preVote, .preVoteResponse, .vote, .voteResponse, .append, .heartbeat, .timeoutNow,
      .readIndexResponse, .snapshotOffer, .snapshotChunk:
      preconditionFailure("not for leaders: \(message.body)")
    }
  }

  func send(_ body: RaftMessage.Body, to peer: RaftID, into effects: inout RaftEffects) {
    effects.sends.append(RaftMessage(from: id, to: peer, term: term, body: body))
  }

  func reportViolation(
    _ message: RaftMessage, _ violation: RaftViolation, into effects: inout RaftEffects
  ) {
    effects.notices.append(.breach(violation, from: message.from))
  }

  // MARK: As a follower

  private mutating func receive(
    _ heartbeat: RaftMessage.Heartbeat, from sender: RaftID, at now: Instant,
    into effects: inout RaftEffects
  ) {
    heartbeatInterval = .milliseconds(UInt64(heartbeat.intervalMilliseconds))
    if ranks != heartbeat.ranks {
      ranks = heartbeat.ranks
      resetElectionTimer(at: now)
    }
    // The decoder accepts at most 2^62; a sum that overflows is invalid in any case.
    let (latest, overflowed) = heartbeat.commit.addingReportingOverflow(heartbeat.lag)
    if !overflowed { leaderCommit = max(leaderCommit, latest) }
    learnCommit(heartbeat.commit)
    // A restart resets `matchIndex`, so the leader must probe again.
    let isBehind = matchIndex < heartbeat.commit
    send(
      .heartbeatResponse(round: heartbeat.round, isBehind: isBehind), to: sender, into: &effects)
  }

  /// Advances the commit index to the leader's, as far as the logs are known to match.
  private mutating func learnCommit(_ index: UInt64) {
    commit = max(commit, min(index, matchIndex))
  }

  /// Handles AppendEntries: checks the previous entry, truncates any conflict and appends.
  private mutating func receive(
    _ append: RaftMessage.Append, _ message: RaftMessage, into effects: inout RaftEffects
  ) {
    guard isWellFormed(append, inTerm: message.term) else {
      return reportViolation(message, .entries, into: &effects)
    }
    leaderCommit = max(leaderCommit, append.commit)
    var entries = append.entries[...]
    if append.previousIndex < commit {
      // Committed entries match every leader's log.
      entries = entries.dropFirst(Int(min(commit - append.previousIndex, UInt64(entries.count))))
      matchIndex = max(matchIndex, commit)
    } else if log.term(at: append.previousIndex) != append.previousTerm {
      return reject(append, message, into: &effects)
    }
    while let first = entries.first, log.term(at: first.index) == first.term {
      entries.removeFirst()
    }
    let last = append.previousIndex + UInt64(append.entries.count)
    if let first = entries.first {
      // A leader's log only grows within a term. Terms must also not decrease from the local
      // committed prefix, which a message that starts inside that prefix may contradict.
      guard first.index > matchIndex, let priorTerm = log.term(at: first.index - 1),
        first.term >= priorTerm
      else {
        return reportViolation(message, .entries, into: &effects)
      }
      guard let decoded = decodeConfigurations(in: entries) else {
        return reportViolation(message, .content, into: &effects)
      }
      if first.index <= log.lastIndex { truncate(after: first.index - 1, into: &effects) }
      log.append(contentsOf: entries)
      for (index, configuration) in decoded { activate(configuration, index, into: &effects) }
    }
    matchIndex = max(matchIndex, last)
    isAcknowledgementDue = true
    learnCommit(append.commit)
  }

  private func isWellFormed(_ append: RaftMessage.Append, inTerm term: UInt64) -> Bool {
    guard append.previousIndex <= RaftLimits.numberMax else { return false }
    var (index, last) = (append.previousIndex, append.previousTerm)
    for entry in append.entries {
      guard entry.index == index + 1, entry.term >= last, entry.term <= term else {
        return false
      }
      (index, last) = (entry.index, entry.term)
    }
    return true
  }

  private func reject(
    _ append: RaftMessage.Append, _ message: RaftMessage, into effects: inout RaftEffects
  ) {
    let found = log.lastIndex(through: append.previousIndex, termAtMost: append.previousTerm)
    let hint = max(found, commit)
    guard let hintTerm = log.term(at: hint) else {
      preconditionFailure("R8: commit \(commit) of \(log.baseIndex)...\(log.lastIndex)")
    }
    send(
      .appendRejected(
        previousIndex: append.previousIndex, hintIndex: hint, hintTerm: hintTerm),
      to: message.from, into: &effects)
  }

  private mutating func truncate(after index: UInt64, into effects: inout RaftEffects) {
    precondition(
      role == .follower && index >= commit, "R3: truncating after \(index) of \(commit)")
    log.truncate(after: index)
    disk.truncate(after: index)
    if configurations.truncate(after: index) {
      effects.notices.append(.configuration(index: configurationIndex))
    }
  }
}
