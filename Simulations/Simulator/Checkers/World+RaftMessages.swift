internal import RaftCore
internal import Records

/// Checks of a Raft member's messages against its disk and its earlier messages.
extension World {
  /// A vote of one member in one term.
  struct Ballot: Hashable {
    let member: RaftID
    let term: UInt64
  }

  /// Checks an outgoing message.
  func checkSent(_ message: RaftMessage, by index: Int) {
    switch message.body {
    case .voteResponse(isGranted: true):
      checkVote(of: message.from, for: message.to, inTerm: message.term, by: index)
      let durable = nodes[index].controlDisk.recovery.hardState
      if durable.term != message.term || durable.vote != message.to {
        report(
          .durableBeforeSend, index,
          "votes in term \(message.term), but its disk is at term \(durable.term)")
      }
    case .appendAccepted(let last, let term):
      checkAccepted(last, term, message, by: index)
    // A vote request promises nothing. A candidate's own vote is checked when it becomes leader.
    case .preVote, .preVoteResponse, .vote, .voteResponse(isGranted: false), .append,
      .appendRejected,
      .heartbeat, .heartbeatResponse, .probe, .timeoutNow, .readIndex, .readIndexResponse,
      .snapshotOffer, .snapshotPull, .snapshotChunk:
      break
    }
  }

  /// Checks that a member votes once per term, even across restarts.
  func checkVote(
    of member: RaftID, for candidate: RaftID, inTerm term: UInt64, by index: Int
  ) {
    let ballot = Ballot(member: member, term: term)
    let previousVote = control.ballots[ballot] ?? candidate
    if previousVote != candidate {
      report(.oneVotePerTerm, index, "votes in term \(term) again, for a different candidate")
    }
    control.ballots[ballot] = candidate
  }

  /// Checks that no write reverts a durable vote or its term.
  func checkHardState(_ write: ControlWrite, by index: Int) {
    let durable = nodes[index].controlDisk.recovery.hardState
    guard let next = write.hardState, let vote = durable.vote, next.term <= durable.term else {
      return
    }
    if next.term < durable.term || next.vote != vote {
      report(.oneVotePerTerm, index, "reverts its durable state of term \(durable.term)")
    }
  }

  private func checkAccepted(
    _ last: UInt64, _ term: UInt64, _ message: RaftMessage, by index: Int
  ) {
    let recovery = nodes[index].controlDisk.recovery
    let isInSnapshot = recovery.snapshot.map { $0.metadata.index >= last } ?? false
    let isOnDisk = isInSnapshot || nodes[index].controlDisk.entry(last)?.term == term
    if last > 0, !isOnDisk {
      report(.durableBeforeSend, index, "accepts entry \(last), which is not on its disk")
    }
    if recovery.hardState.term != message.term {
      report(
        .durableBeforeSend, index,
        "accepts in term \(message.term), but its disk is at term \(recovery.hardState.term)")
    }
  }
}
