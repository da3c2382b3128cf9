package import Primitives
internal import Records

/// The deadlines and timing state of a member. Fields of other roles are `nil` or ignored.
struct RaftTimers: Sendable {
  /// The time of the last event; `nil` before the first.
  var lastStep: Instant?
  /// The election deadline of a follower or candidate.
  var election: Instant?
  /// The total by which process stalls have extended `election` since it was set.
  var stallExtension = TimeSpan.zero
  /// The time of the leader's last message.
  var leaderContact = Instant.origin
  var lastProbe = Instant.origin
  /// The time of the last accepted hint that the leader is dead.
  var lastHint: Instant?
  /// The campaign rounds without a quorum since the last leader contact.
  var failedRounds = 0
  /// The remaining pre-vote rounds with a short timeout after a hint.
  var fastRounds = 0
  /// The terms begun since an entry of the current one was committed: the exponent of the backoff.
  /// Failed pre-votes do not count, so a partition heals without delay.
  var termsWithoutCommit = 0
  /// The round-trip time to a quorum, as the owner has measured it.
  var roundTrip = TimeSpan.zero
  /// The latency of the last write, including its wait for earlier ones.
  var syncTime = TimeSpan.zero

  /// A leader's next round of heartbeats.
  var heartbeat = Instant.origin
  /// The next heartbeat to learners.
  var learnerHeartbeat = Instant.origin
  /// The deadline for sending the commit index without entries.
  var commitNotice: Instant?
  /// The time of the leader's next CheckQuorum.
  var quorum = Instant.origin
  /// The time of the leader's last append.
  var lastActivity = Instant.origin
}

extension Raft {
  /// The time at which the owner must deliver `RaftEvent.deadline`.
  package var nextDeadline: Instant? {
    guard timers.lastStep != nil else { return .origin }
    var next: Instant? = reads.deadline
    switch role {
    case .leader:
      next = earlier(next, timers.quorum)
      if !progress.isEmpty { next = earlier(next, timers.heartbeat) }
      next = earlier(next, timers.commitNotice)
      next = earlier(next, transfer?.deadline)
      for peer in progress where peer.state == .snapshot {
        next = earlier(next, peer.snapshotActivity + snapshotTimeout)
      }
    case .follower, .preCandidate, .candidate:
      next = earlier(next, timers.election)
      next = earlier(next, candidacy?.retransmissionDue)
      next = earlier(next, probeDue)
      next = earlier(next, incomingSnapshot?.deadline)
    }
    return next
  }

  /// The time of a follower's next liveness probe to the leader.
  private var probeDue: Instant? {
    guard role == .follower, let leader, leader != id else { return nil }
    return max(
      timers.leaderContact + heartbeatInterval.fraction(6, of: 5),
      timers.lastProbe + probeInterval)
  }

  /// Starts the timers on the first event. Afterwards, detects process stalls and extends the
  /// timeouts accordingly, so that queued messages are handled before any peer is suspected.
  mutating func observeTime(_ now: Instant, into effects: inout RaftEffects) {
    guard let last = timers.lastStep else {
      timers.lastStep = now
      resetElectionTimer(at: now)
      if isPromotable, configuration.voters == [id], !configuration.isJoint {
        timers.election = now
      }
      return
    }
    precondition(last <= now, "time went from \(last.nanoseconds) to \(now.nanoseconds)")
    defer { timers.lastStep = now }
    guard let deadline = nextDeadline else { return }
    let delay = now.since(max(deadline, last))
    guard delay > settings.stallThreshold else { return }
    let remaining = settings.electionBase.nanoseconds - timers.stallExtension.nanoseconds
    let shift = TimeSpan(nanoseconds: min(delay.nanoseconds, remaining))
    guard shift > .zero else { return }
    timers.stallExtension = TimeSpan(
      nanoseconds: timers.stallExtension.nanoseconds + shift.nanoseconds)
    timers.leaderContact = timers.leaderContact + shift
    let soonest = now + settings.stallThreshold
    timers.election = timers.election.map { max($0 + shift, soonest) }
    timers.quorum = max(timers.quorum + shift, soonest)
    for slot in progress.indices {
      progress[slot].lastContact = progress[slot].lastContact + shift
    }
    effects.notices.append(.stalled(nanoseconds: delay.nanoseconds))
  }

  /// Sets the election deadline according to the role and the previous rounds.
  mutating func resetElectionTimer(at now: Instant) {
    timers.stallExtension = .zero
    guard isPromotable || leader != nil else {
      timers.election = nil
      return
    }
    let timeout = leader == nil && role != .preCandidate ? campaignTimeout : electionTimeout
    // A learner gets few heartbeats, and its timeout only makes it forget the leader.
    let base = isPromotable ? timeout : max(timeout, settings.heartbeatLearner * 3)
    let deadline: Instant
    switch role {
    case .follower where timers.failedRounds == 0:
      deadline = now + base + rankStep * UInt64(rank)
    case .preCandidate where deference == .waiting:
      deadline = now + preVoteGapMax + rankStep * UInt64(rank + 1)
    case .preCandidate where timers.fastRounds > 0:
      timers.fastRounds -= 1
      deadline = now + rankStep
    case .follower, .preCandidate, .candidate, .leader:
      deadline = now + base + base.randomFraction(with: &random)
    }
    timers.election = deadline + settings.jitter.randomFraction(with: &random)
  }

  /// This member's rank among the successors: as last published by the leader, or else by ID.
  private var rank: Int {
    ranks.firstIndex(of: id) ?? (ranks.isEmpty ? configuration.voters.firstIndex(of: id) : nil)
      ?? ranks.count
  }

  mutating func recordLeaderContact(at now: Instant) {
    timers.leaderContact = now
    timers.failedRounds = 0
    timers.fastRounds = 0
    deference.recordLeaderContact()
    resetElectionTimer(at: now)
  }

  /// Fires the expired timers.
  mutating func handleDeadline(at now: Instant, into effects: inout RaftEffects) {
    reads.expire(at: now, leader: leader, into: &effects)
    switch role {
    case .leader:
      checkQuorum(at: now, into: &effects)
      guard role == .leader else { return }
      if let transfer, transfer.deadline <= now { abortTransfer(into: &effects) }
      if timers.heartbeat <= now { isRoundDue = true }
      for slot in progress.indices
      where progress[slot].state == .snapshot
        && progress[slot].snapshotActivity + snapshotTimeout <= now
      {
        progress[slot].probe()
        progress[slot].isPaused = true
      }
    case .follower, .preCandidate, .candidate:
      if let due = timers.election, due <= now { startPreVote(at: now, into: &effects) }
      if let due = candidacy?.retransmissionDue, due <= now {
        requestVotes(at: now, into: &effects)
      }
      if let due = probeDue, due <= now, let leader {
        timers.lastProbe = now
        send(.probe, to: leader, into: &effects)
      }
      if let due = incomingSnapshot?.deadline, due <= now { retryPull(at: now, into: &effects) }
    }
  }

  /// Acts on a hint that the leader is dead: forgets the leader and schedules a pre-vote by rank.
  /// Term, vote and log are unchanged, so a false hint costs only a few messages.
  mutating func suspect(_ node: NodeID, at now: Instant, into effects: inout RaftEffects) {
    guard role == .follower, let leader, leader != id,
      configuration.member(leader)?.node == node
    else { return }
    if let last = timers.lastHint, now < last + settings.hintInterval { return }
    timers.lastHint = now
    effects.notices.append(.leaderForgotten(leader))
    setLeader(nil, into: &effects)
    guard isPromotable else { return }
    timers.fastRounds = 4
    timers.stallExtension = .zero
    timers.election = now + rankStep.fraction(UInt64(rank), of: 2)
    if rank == 0 { startPreVote(at: now, into: &effects) }
  }

  /// Whether there are recent or uncommitted entries, which shorten the heartbeat interval.
  func isActive(at now: Instant) -> Bool {
    commit < log.lastIndex || now < timers.lastActivity + settings.activeWindow
  }

  /// Records an append and switches to the short heartbeat interval.
  mutating func recordActivity(at now: Instant) {
    timers.lastActivity = now
    timers.heartbeat = min(timers.heartbeat, now + activeHeartbeatInterval)
  }
}
