internal import Primitives
internal import Records

extension Raft {
  /// Flushes the work batched in one event loop iteration, ordered so that no step must be
  /// repeated.
  mutating func endTurn(at now: Instant, into effects: inout RaftEffects) {
    precondition(
      effects.write == nil && effects.committed.isEmpty && effects.restored == nil,
      "R5: the effects of the last turn are still pending")
    if role == .leader {
      advanceCommit()
      leaveJoint(at: now, into: &effects)
    }
    emitCommitted(into: &effects)
    processReads(at: now, into: &effects)
    requestSnapshot(into: &effects)
    if role == .leader {
      replicate(at: now, into: &effects)
      sendHeartbeats(at: now, into: &effects)
      finishRemovals(at: now, into: &effects)
    }
    effects.write = disk.nextWrite(term: term, vote: vote, commit: commit, log: log, at: now)
    sendDurableResponses(into: &effects)
  }

  /// Emits the newly committed entries, preceded by any snapshot to restore.
  private mutating func emitCommitted(into effects: inout RaftEffects) {
    if let pendingRestore {
      effects.restored = pendingRestore
      self.pendingRestore = nil
    }
    guard applied < commit else { return }
    let entries = log.slice(applied + 1, commit)
    effects.committed.append(contentsOf: entries)
    if entries.last?.term == term { timers.termsWithoutCommit = 0 }
    var bytes = 0
    for entry in entries {
      bytes += entry.byteCount
      if entry.kind == .configuration {
        effects.notices.append(.configurationCommitted(index: entry.index))
      }
    }
    bytesSinceSnapshot += bytes
    uncommittedBytes = max(0, uncommittedBytes - bytes)
    applied = commit
  }

  /// Records that the writes through `sequence` are durable.
  mutating func markPersisted(
    through sequence: UInt64, at now: Instant, into effects: inout RaftEffects
  ) {
    if let start = disk.oldestStart { timers.syncTime = min(now.since(start), Raft.syncTimeMax) }
    let before = (disk.term, disk.vote)
    disk.markPersisted(through: sequence)
    // The election timer restarts once this member's vote is durable and can count.
    let hasVoted = leader == nil && disk.vote != nil && before != (disk.term, disk.vote)
    tallyVotes(at: now, into: &effects)
    if role != .leader, timers.election == nil || hasVoted { resetElectionTimer(at: now) }
  }

  /// Sends the pending vote and append acknowledgement once they are durable.
  private mutating func sendDurableResponses(into effects: inout RaftEffects) {
    guard disk.term == term else { return }
    if let candidate = voteDue, disk.vote == candidate {
      precondition(vote == candidate, "R1: a vote for \(candidate) in place of another")
      voteDue = nil
      send(.voteResponse(isGranted: true), to: candidate, into: &effects)
    }
    guard role == .follower, let leader, !disk.isInstalling else { return }
    let index = min(matchIndex, disk.persistedIndex)
    guard index > ackedIndex || (isAcknowledgementDue && index == matchIndex),
      let entryTerm = log.term(at: index)
    else { return }
    ackedIndex = index
    if index == matchIndex { isAcknowledgementDue = false }
    send(.appendAccepted(index: index, entryTerm: entryTerm), to: leader, into: &effects)
  }

  /// Resumes replication or the pre-vote when a peer becomes reachable.
  mutating func connect(_ peer: RaftID, at now: Instant, into effects: inout RaftEffects) {
    if role == .preCandidate, peer != id, configuration.isVoter(peer) {
      effects.sends.append(RaftMessage(from: id, to: peer, term: term + 1, body: preVoteRequest))
    }
    if let slot = progressIndex(of: peer) {
      if progress[slot].state == .snapshot {
        progress[slot].isOfferDue = true
      } else {
        progress[slot].probe()
      }
    }
    if peer == leader { incomingSnapshot?.deadline = now }
  }

  /// Handles a lost connection by treating in-flight messages to the peer as lost.
  mutating func disconnect(_ peer: RaftID, into effects: inout RaftEffects) {
    if let slot = progressIndex(of: peer), progress[slot].state != .snapshot {
      progress[slot].probe()
      progress[slot].isPaused = true
    }
    if peer == leader { reads.failForwarded(newLeader: leader, into: &effects) }
  }
}
