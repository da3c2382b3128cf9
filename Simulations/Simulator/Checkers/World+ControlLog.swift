internal import Histories
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import ScenarioLanguage
internal import Wire

/// Raft invariants, checked independently against applied entries and disk contents.
extension World {
  /// Checks election safety (one leader per term) and leader completeness (the leader has all
  /// previously committed entries).
  func recordLeader(_ index: Int, _ term: UInt64) {
    probes[.leaderElected] += 1
    if let other = control.leaders[term], other != index {
      report(.electionSafety, index, "leads term \(term), which node \(other + 1) led")
    }
    control.leaders[term] = index
    checkVote(of: nodes[index].memberID, for: nodes[index].memberID, inTerm: term, by: index)
    // A paused node that resumes as leader of a stale term need not have later entries.
    let lastOffset = control.commitTerms.lastIndex { $0 < term }
    let committed = control.base + UInt64(lastOffset.map { $0 + 1 } ?? 0)
    let log = nodes[index].withMachine {
      let first = max($0.control.raft.firstIndex, 1)
      return (
        last: $0.control.raft.lastIndex, entries: $0.control.raft.entries(first, through: committed)
      )
    }
    guard let log else { return }
    if log.last < committed {
      report(
        .leaderCompleteness, index,
        "leads term \(term) with a log up to \(log.last), but \(committed) is committed")
      return
    }
    for entry in log.entries where entry != control.entries[control.offset(of: entry)] {
      report(.leaderCompleteness, index, "leads term \(term) with a different entry \(entry.index)")
    }
  }

  /// State machine safety: every node applies the same entry at an index. Durable commit: every
  /// applied entry is on the disks of a quorum.
  func checkApplied(_ entry: RaftEntry, at index: Int) {
    audit.mix(0xca, UInt64(index), entry.index)
    let offset = control.offset(of: entry)
    if offset < control.entries.count {
      if control.entries[offset] != entry {
        report(
          .stateMachineSafety, index,
          "applies a different entry \(entry.index): term \(entry.term) instead of term "
            + "\(control.entries[offset].term)")
      }
      return
    }
    guard offset == control.entries.count else {
      report(.stateMachineSafety, index, "applies entry \(entry.index) that no node applied before")
      return
    }
    control.entries.append(entry)
    control.commitTerms.append(
      nodes[index].withMachine { $0.control.raft.term } ?? entry.term)
    if entry.kind == .configuration {
      recordConfiguration(entry, at: index)
    }
    checkDurable(entry, at: index)
    checkLease(entry, at: index)
  }

  private func recordConfiguration(_ entry: RaftEntry, at index: Int) {
    do throws(WireError) {
      control.configurations.append((now, try RaftConfiguration(decoding: entry.payload)))
    } catch {
      report(.stateMachineSafety, index, "entry \(entry.index) names no voters: \(error)")
    }
  }

  /// A disk that had the entry and was later wiped still counts: the leader could not know.
  private func checkDurable(_ entry: RaftEntry, at index: Int) {
    guard let configuration = nodes[index].withMachine({ $0.control.raft.configuration }) else {
      return
    }
    let isOnQuorum = configuration.isQuorum { id in
      if let node = nodes.first(where: { $0.memberID == id }) {
        return node.controlDisk.holds(entry)
      }
      return control.lostDisks.contains { $0.member.id == id && $0.holds(entry) }
    }
    if !isOnQuorum {
      report(.durableCommit, index, "applies entry \(entry.index), which no quorum has on disk")
    }
  }

  /// Checks log matching inductively: entries with the same index and term are equal, and so are
  /// their predecessors' terms. Logs that share an entry therefore agree up to it.
  func checkLogged(_ entries: [RaftEntry], at index: Int) {
    guard let first = entries.first else { return }
    var previous =
      first.index == 1
      ? 0 : nodes[index].withMachine { $0.control.raft.entryTerm(at: first.index - 1) } ?? nil
    for entry in entries {
      defer { previous = entry.term }
      // Compacted entries cannot be compared.
      guard let previousTerm = previous else { continue }
      let offset = control.offset(of: entry)
      while control.loggedEntries.count <= offset { control.loggedEntries.append([]) }
      guard
        let existing = control.loggedEntries[offset].first(where: { $0.entry.term == entry.term })
      else {
        control.loggedEntries[offset].append(.init(entry: entry, previousTerm: previousTerm))
        continue
      }
      if existing.entry != entry || existing.previousTerm != previousTerm {
        report(
          .logMatching, index,
          "appends a conflicting entry \(entry.index) of term \(entry.term), or after one")
      }
    }
  }

  /// Checks log matching pairwise: two logs that share an index and term agree up to it.
  func checkLogMatching() {
    for (left, one) in nodes.enumerated() {
      for other in nodes.dropFirst(left + 1) {
        checkMatching(one, other)
      }
    }
  }

  private func checkMatching(_ one: SimulatedNode, _ other: SimulatedNode) {
    guard let first = one.withMachine({ $0.control.raft }),
      let second = other.withMachine({ $0.control.raft })
    else { return }
    var index = min(first.lastIndex, second.lastIndex)
    let lowest = max(first.firstIndex, second.firstIndex)
    while index >= lowest, index > 0, first.entryTerm(at: index) != second.entryTerm(at: index) {
      index -= 1
    }
    guard index >= lowest, index > 0 else { return }
    let from = index > 128 + lowest ? index - 128 : lowest
    if first.entries(from, through: index) != second.entries(from, through: index) {
      report(
        .logMatching, one.index,
        "differs from node \(other.index + 1) below entry \(index) of one term")
    }
  }

  // MARK: Commands

  /// Records a client operation's result and the gap since the last acknowledgement.
  func recordCommandResult(_ result: HistoryResult) {
    switch result {
    case .written, .deleted, .conflict, .acquired, .held, .released, .lost:
      if let last = control.lastConfirmed, !isHealing {
        control.longestGap = max(control.longestGap, now.since(last))
      }
      control.lastConfirmed = now
      control.statistics.confirmed += 1
    case .absent, .value: control.statistics.read += 1
    case .unknown:
      control.statistics.unknown += 1
      probes[.commandUnknown] += 1
    case .refused: control.statistics.refused += 1
    case .observed: break
    }
  }

  /// Checks the leader and gap limits at the end of the fault phase, including the ongoing gap.
  func checkCommandGap() {
    if let limit = scenario.leadersMax, control.leaders.count > limit {
      report(
        .leaderStability, nil, "\(control.leaders.count) terms had a leader; the limit is \(limit)")
    }
    let currentGap = now.since(control.lastConfirmed ?? .origin)
    control.statistics.longestGap = max(control.longestGap, currentGap)
    guard scenario.orderedGap != nil, let expectation = scenario.commandExpectation(of: levels),
      !expectation.isMet
    else { return }
    report(.commandLiveness, nil, "expected that \(expectation.text); found: \(expectation.actual)")
  }

  /// Checks the client history at the end of the run: linearizability, revisions, locks and
  /// watches.
  func checkHistory() {
    guard !commands.clients.isEmpty else { return }
    let verdict = Linearizability.check(commands.history)
    switch verdict.outcome {
    case .linearizable: break
    case .violated:
      report(
        .linearizability, nil,
        verdict.explanation.map { $0.lines.joined(separator: "; ") } ?? "no linearization exists")
    case .undecided:
      report(.linearizability, nil, "undecided for \(verdict.undecidedKeys.count) keys")
    }
    if let violation = RevisionCheck.check(commands.history).entries.first {
      report(.linearizability, nil, violation.line)
    }
    if let violation = LockCheck.check(commands.history).entries.first {
      report(.mutualExclusion, nil, violation.line)
    }
    if let violation = WatchCheck.check(commands.history).entries.first {
      report(.watchCompleteness, nil, violation.line)
    }
  }

  // MARK: Membership

  /// Checks that a node does not mark a live peer as down.
  func checkMembershipChange(_ change: MembershipEffects.Change, at index: Int) {
    guard change.new == .down, let subject = nodes.firstIndex(where: { $0.id == change.node })
    else { return }
    probes[.memberDown] += 1
    guard scenario.forbidsFalseDown, nodes[subject].isAlive, !isHealing else { return }
    report(.noFalseDown, index, "marks the live node \(subject + 1) as down")
  }

  /// Checks that all nodes detected a crash within the scenario's bound.
  func checkDetection(of index: Int, _ incarnation: UInt64) {
    guard !nodes[index].isAlive, nodes[index].incarnation == incarnation else { return }
    ledger.detections += 1
    for node in nodes where node.isAlive && node.pausedUntil <= now {
      let subject = nodes[index].id
      let member = node.withMachine { $0.control.membership.member(subject) } ?? nil
      if member?.state.isPresent == true {
        report(
          .crashesAreDetected, node.index,
          "sees the crashed node \(index + 1) as \(member.map { "\($0.state)" } ?? "")")
      }
    }
  }
}
