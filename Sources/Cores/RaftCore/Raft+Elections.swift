internal import Primitives
internal import Records

/// A member's campaign in its current term. It outlasts the election timeout, because votes that
/// arrive during the next pre-vote still elect it. It does not outlast a restart, or the same ID
/// could win a term twice.
struct Candidacy: Sendable {
  let start: Instant
  let request: RaftMessage.Body
  /// The time at which `request` is sent again; `nil` after the election timeout.
  var retransmissionDue: Instant?
  /// The other voters that have granted their vote.
  var votes: [RaftID] = []
}

extension Raft {
  /// Whether this member may campaign: it is a voter in the active configuration, or in the
  /// committed one while its removal is uncommitted. The latter matters when the others need
  /// entries that only this member has (a removed leader that crashed).
  var isPromotable: Bool {
    guard !disk.isInstalling, term < RaftLimits.numberMax else { return false }
    if configuration.isVoter(id) { return true }
    return configurationIndex > commit && committedConfiguration.isVoter(id)
  }

  /// Forgets the leader and starts a pre-vote, if this member may campaign.
  mutating func startPreVote(at now: Instant, into effects: inout RaftEffects) {
    setLeader(nil, into: &effects)
    candidacy?.retransmissionDue = nil
    // A vote that is still being synced cannot have been counted yet.
    let isVoteDurable = disk.term == term && disk.vote == vote
    guard isPromotable, vote == nil || isVoteDurable else {
      resetElectionTimer(at: now)
      return
    }
    switch role {
    case .preCandidate, .candidate: timers.failedRounds += 1
    case .follower, .leader: break
    }
    preVotesGranted.removeAll(keepingCapacity: true)
    deference.recordRound()
    become(.preCandidate, into: &effects)
    resetElectionTimer(at: now)
    broadcast(preVoteRequest, inTerm: term + 1, into: &effects)
    tallyVotes(at: now, into: &effects)
  }

  var preVoteRequest: RaftMessage.Body {
    let (index, entryTerm) = lastDurableEntry
    return .preVote(lastIndex: index, lastTerm: entryTerm)
  }

  /// Starts a new term and requests votes.
  mutating func campaign(isTransfer: Bool, at now: Instant, into effects: inout RaftEffects) {
    precondition(role != .leader && isPromotable, "R1: a campaign as \(role) in term \(term)")
    setLeader(nil, into: &effects)
    advanceTerm(to: term + 1)
    vote = id
    let (index, entryTerm) = lastDurableEntry
    candidacy = Candidacy(
      start: now, request: .vote(lastIndex: index, lastTerm: entryTerm, isTransfer: isTransfer))
    become(.candidate, into: &effects)
    resetElectionTimer(at: now)
    requestVotes(at: now, into: &effects)
  }

  /// Asks the voters that have not granted their vote. Votes are datagrams, and a failed campaign
  /// doubles the timeout, so without retransmission a lossy network could stay without a leader.
  mutating func requestVotes(at now: Instant, into effects: inout RaftEffects) {
    guard var candidacy else { preconditionFailure("R1: a \(role) requests votes") }
    broadcast(candidacy.request, inTerm: term, except: candidacy.votes, into: &effects)
    candidacy.retransmissionDue = now + rankStep
    self.candidacy = candidacy
  }

  /// The last durable entry. Vote requests advertise no later one, because a response can arrive
  /// after a crash has lost the unsynced tail.
  private var lastDurableEntry: (index: UInt64, term: UInt64) {
    let index = disk.persistedIndex
    guard let term = log.term(at: index) else {
      preconditionFailure("R2: nothing is durable of \(log.baseIndex)...\(log.lastIndex)")
    }
    return (index, term)
  }

  private func broadcast(
    _ body: RaftMessage.Body, inTerm term: UInt64, except omitted: [RaftID] = [],
    into effects: inout RaftEffects
  ) {
    let current = configuration
    let voters = current.voters + current.outgoing.filter { !current.voters.contains($0) }
    for voter in voters where voter != id && !omitted.contains(voter) {
      effects.sends.append(RaftMessage(from: id, to: voter, term: term, body: body))
    }
  }

  /// Advances the election if a quorum has granted its votes.
  mutating func tallyVotes(at now: Instant, into effects: inout RaftEffects) {
    // The self-vote must be durable even if the others suffice, or this ID could win a term twice.
    if let candidacy, disk.term == term, disk.vote == id, isQuorum(with: candidacy.votes) {
      return becomeLeader(after: now.since(candidacy.start), at: now, into: &effects)
    }
    guard role == .preCandidate, isQuorum(with: preVotesGranted) else { return }
    // After a crash hint the timeouts are not in doubt, and waiting could only delay the failover.
    if timers.fastRounds == 0 { deference.recordQuorum(at: now, window: preVoteGapMax) }
    if deference == .waiting {
      // Grants of earlier rounds keep arriving for a round trip, and each restarts the wait. It
      // thus follows a delay that has not been measured yet.
      resetElectionTimer(at: now)
    } else {
      campaign(isTransfer: false, at: now, into: &effects)
    }
  }

  private func isQuorum(with others: [RaftID]) -> Bool {
    configuration.isQuorum { $0 == id || others.contains($0) }
  }

  /// Takes over as leader after winning an election that took `campaignTime`.
  private mutating func becomeLeader(
    after campaignTime: TimeSpan, at now: Instant, into effects: inout RaftEffects
  ) {
    precondition(
      termLeader == nil && vote == id && disk.term == term,
      "R1: leading term \(term), durable is \(disk.term)")
    become(.leader, into: &effects)
    candidacy = nil
    termLeader = id
    setLeader(id, into: &effects)
    timers.failedRounds = 0
    timers.fastRounds = 0
    timers.election = nil
    timers.heartbeat = now
    timers.learnerHeartbeat = now
    // The first responses take as long as the votes did, whatever the measured round trip says.
    timers.quorum = now + max(electionTimeout, min(campaignTime * 2, Raft.syncTimeMax))
    timers.stallExtension = .zero
    round = 0
    isRoundDue = true
    incomingSnapshot = nil
    progress.removeAll()
    updateProgress(at: now)
    uncommittedBytes = 0
    if commit < log.lastIndex {
      for entry in log.slice(commit + 1, log.lastIndex) { uncommittedBytes += entry.byteCount }
    }
    termStart = log.lastIndex + 1
    appendAsLeader(.empty, [], at: now, into: &effects)
  }

  // MARK: Votes

  /// Responds to a pre-vote request. Changes no term, vote or timer: a pre-vote is not binding.
  mutating func handlePreVote(
    _ message: RaftMessage, _ lastIndex: UInt64, _ lastTerm: UInt64, at now: Instant,
    into effects: inout RaftEffects
  ) {
    let isGranted =
      message.term > term && isUpToDate(lastIndex, lastTerm)
      && !hasLiveLeader(otherThan: message.from, at: now)
    let isBetter = (lastTerm, lastIndex) > (log.lastTerm, log.lastIndex) || message.from < id
    if isGranted, isBetter { deference.recordRival(at: now) }
    effects.sends.append(
      RaftMessage(
        from: id, to: message.from, term: isGranted ? message.term : term,
        body: .preVoteResponse(isGranted: isGranted)))
  }

  /// Grants or rejects a vote request.
  mutating func handleVote(
    _ message: RaftMessage, _ lastIndex: UInt64, _ lastTerm: UInt64, isTransfer: Bool,
    at now: Instant, into effects: inout RaftEffects
  ) {
    if message.term > term {
      // Leader stickiness: only a transfer may depose a live leader.
      guard isTransfer || !hasLiveLeader(otherThan: message.from, at: now) else { return }
      becomeFollower(inTerm: message.term, of: nil, at: now, into: &effects)
    }
    let canVote = vote == message.from || (vote == nil && termLeader == nil)
    guard message.term == term, canVote, isUpToDate(lastIndex, lastTerm) else {
      send(.voteResponse(isGranted: false), to: message.from, into: &effects)
      return
    }
    voteDue = message.from
    // A retransmission only repeats the response, or a deaf candidate could delay elections.
    guard vote == nil else { return }
    if role != .follower { becomeFollower(inTerm: term, of: nil, at: now, into: &effects) }
    vote = message.from
    resetElectionTimer(at: now)
  }

  private func isUpToDate(_ lastIndex: UInt64, _ lastTerm: UInt64) -> Bool {
    (lastTerm, lastIndex) >= (log.lastTerm, log.lastIndex)
  }

  /// Whether this member recently heard from a leader other than the candidate. The window is
  /// shorter than the minimum election timeout, so that the first member to time out is not
  /// rejected by peers that received the last heartbeat slightly later.
  private func hasLiveLeader(otherThan candidate: RaftID, at now: Instant) -> Bool {
    guard let leader, leader != candidate else { return false }
    return role == .leader || now < timers.leaderContact + electionTimeout.fraction(4, of: 5)
  }

  /// Records a vote or pre-vote response.
  mutating func recordVote(
    _ message: RaftMessage, isGranted: Bool, as expectedRole: RaftRole, at now: Instant,
    into effects: inout RaftEffects
  ) {
    let expectedTerm = expectedRole == .preCandidate && isGranted ? term + 1 : term
    if message.term > expectedTerm {
      // Adopt a rejection's higher term, so that a lagging member is not stuck; ignore a late
      // grant.
      if !isGranted { becomeFollower(inTerm: message.term, of: nil, at: now, into: &effects) }
      return
    }
    let voter = message.from
    guard isGranted, message.term == expectedTerm, configuration.isVoter(voter) else { return }
    if expectedRole == .preCandidate {
      guard role == .preCandidate else { return }
      if !preVotesGranted.contains(voter) { preVotesGranted.append(voter) }
    } else {
      guard let votes = candidacy?.votes, !votes.contains(voter) else { return }
      candidacy?.votes.append(voter)
    }
    tallyVotes(at: now, into: &effects)
  }

  // MARK: Role transitions

  mutating func become(_ role: RaftRole, into effects: inout RaftEffects) {
    self.role = role
    effects.notices.append(.role(role, term: term))
  }

  /// Enters a higher term and resets the per-term state.
  private mutating func advanceTerm(to newTerm: UInt64) {
    precondition(newTerm > term, "R1: from term \(term) to \(newTerm)")
    term = newTerm
    timers.termsWithoutCommit += 1
    vote = nil
    voteDue = nil
    deference = .unneeded
    termLeader = nil
    matchIndex = 0
    leaderCommit = 0
    ackedIndex = 0
    isAcknowledgementDue = false
  }

  /// Becomes a follower in this term or a higher one, and clears any leader state.
  mutating func becomeFollower(
    inTerm newTerm: UInt64, of leader: RaftID?, at now: Instant, into effects: inout RaftEffects
  ) {
    let isNewTerm = newTerm > term
    if isNewTerm { advanceTerm(to: newTerm) }
    let wasLeader = role == .leader
    if wasLeader { clearLeaderState(into: &effects) }
    let isChange = role != .follower || isNewTerm
    role = .follower
    candidacy = nil
    if isChange { effects.notices.append(.role(.follower, term: term)) }
    setLeader(leader, into: &effects)
    // A running election timer continues: only leader contact or a granted vote resets it.
    if wasLeader || timers.election == nil { resetElectionTimer(at: now) }
  }

  /// Clears the leader-only state. Pending proposals may or may not commit.
  private mutating func clearLeaderState(into effects: inout RaftEffects) {
    progress.removeAll()
    uncommittedBytes = 0
    isRoundDue = false
    reads.failUnconfirmed(leader: nil, into: &effects)
    transferTarget = transfer?.to ?? transferTarget
    transfer = nil
  }

  mutating func setLeader(_ new: RaftID?, into effects: inout RaftEffects) {
    guard leader != new else { return }
    leader = new
    effects.notices.append(.leader(new, term: term))
    reads.failForwarded(newLeader: new, into: &effects)
    if let new, let to = transferTarget {
      transferTarget = nil
      effects.notices.append(new == to ? .transferred(to: to) : .transferAborted(to: to))
    }
  }
}
