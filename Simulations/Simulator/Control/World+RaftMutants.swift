internal import NodeCore
internal import RaftCore
internal import Records

/// Raft mutants, emulated by altering a correct member's incoming messages or recovered state.
extension World {
  /// Returns the messages to deliver in place of `message`.
  func mutate(_ message: RaftMessage, from: Int, at index: Int) -> [RaftMessage.Body] {
    switch (options.mutant, message.body) {
    case (.preVoteBumpsTerm, .preVote):
      // A vote request for an empty log is always denied, but advances the receiver's term.
      return [message.body, .vote(lastIndex: 0, lastTerm: 0, isTransfer: true)]
    case (.doubleVote, .voteResponse): return [.voteResponse(isGranted: true)]
    case (.commitUncounted, .append(let append)):
      return [append.with(commit: append.previousIndex + UInt64(append.entries.count))]
    case (.commitOldTerms, .append(let append)):
      let last = append.previousIndex + UInt64(append.entries.count)
      return [append.with(commit: min(last, max(append.commit, quorumIndex(at: from))))]
    case (.skipConfigurations, .append(let append)):
      let entries = append.entries.map { entry in
        entry.kind == .configuration
          ? RaftEntry(term: entry.term, index: entry.index, kind: .empty, payload: []) : entry
      }
      return [
        .append(
          RaftMessage.Append(
            previousIndex: append.previousIndex, previousTerm: append.previousTerm,
            commit: append.commit, entries: entries))
      ]
    default: return [message.body]
    }
  }

  /// The last entry of a leader's log that a quorum has on disk, whatever its term.
  private func quorumIndex(at leader: Int) -> UInt64 {
    let view = nodes[leader].withMachine { machine in
      (
        machine.control.raft.configuration, machine.control.raft.lastIndex,
        machine.control.raft.commit
      )
    }
    guard let (configuration, last, commit) = view else { return 0 }
    var index = last
    while index > commit {
      let term = nodes[leader].withMachine { $0.control.raft.entryTerm(at: index) } ?? nil
      let isOnQuorum = configuration.isQuorum { id in
        guard let node = nodes.first(where: { $0.memberID == id }) else { return false }
        return node.controlDisk.entry(index)?.term == term
      }
      if isOnQuorum { return index }
      index -= 1
    }
    return commit
  }

  /// Returns whether the mutant reports a write durable as soon as it is submitted.
  func isReportedEarly(_ write: ControlWrite, isDiskIdle: Bool) -> Bool {
    switch options.mutant {
    case .loseControlSync: true
    case .voteBeforePersist: isDiskIdle && write.entries.isEmpty && write.hardState != nil
    default: false
    }
  }

  /// Alters the state that a mutated member recovers.
  func mutate(_ recovery: inout ControlRecovery) {
    switch options.mutant {
    case .forgetVote: recovery.hardState.vote = nil
    case .forgetTail: recovery.entries.removeLast(min(3, recovery.entries.count))
    default: break
    }
  }
}

extension RaftMessage.Append {
  fileprivate func with(commit: UInt64) -> RaftMessage.Body {
    .append(
      RaftMessage.Append(
        previousIndex: previousIndex, previousTerm: previousTerm, commit: commit, entries: entries))
  }
}
