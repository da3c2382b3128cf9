internal import Histories
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import RaftCore
internal import Records
internal import Wire

/// Rules of the control log, restated over what nodes apply and what their disks hold.
extension World {
  /// Election safety: a term has one leader. Leader completeness: who leads has everything that
  /// was committed before.
  func noteLeader(_ index: Int, _ term: UInt64) {
    probes[.leaderElected] += 1
    if let other = control.leaders[term], other != index {
      report(.electionSafety, index, "leads term \(term), which node \(other + 1) led")
    }
    control.leaders[term] = index
    checkVote(of: nodes[index].memberID, for: nodes[index].memberID, inTerm: term, by: index)
    // Whoever wakes up to lead a term that is long over need not know what came later.
    let lastEarlier = control.committedIn.lastIndex { $0 < term }
    let committed = control.base + UInt64(lastEarlier.map { $0 + 1 } ?? 0)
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
    for entry in log.entries where entry != control.entries[control.place(of: entry)] {
      report(.leaderCompleteness, index, "leads term \(term) with a different entry \(entry.index)")
    }
  }

  /// State machine safety: every node applies the same entry at an index. Durable commit: whatever
  /// is applied is on the disks of a quorum.
  func checkApplied(_ entry: RaftEntry, at index: Int) {
    audit.mix(0xca, UInt64(index), entry.index)
    let place = control.place(of: entry)
    if place < control.entries.count {
      if control.entries[place] != entry {
        report(
          .stateMachineSafety, index,
          "applies a different entry \(entry.index): term \(entry.term) instead of term "
            + "\(control.entries[place].term)")
      }
      return
    }
    guard place == control.entries.count else {
      report(.stateMachineSafety, index, "applies entry \(entry.index) that no node applied before")
      return
    }
    control.entries.append(entry)
    control.committedIn.append(
      nodes[index].withMachine { $0.control.raft.term } ?? entry.term)
    if entry.kind == .configuration {
      noteConfiguration(entry, at: index)
    }
    checkDurable(entry, at: index)
    checkLease(entry, at: index)
  }

  private func noteConfiguration(_ entry: RaftEntry, at index: Int) {
    do throws(WireError) {
      control.configurations.append((now, try RaftConfiguration(decoding: entry.payload)))
    } catch {
      report(.stateMachineSafety, index, "entry \(entry.index) names no voters: \(error)")
    }
  }

  /// A disk counts that had the entry and was lost since: whoever counted it could not know.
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

  /// Log matching, step by step: whoever takes up an entry of an index and term takes up the same
  /// one, behind an entry of the same term. So logs that share an entry agree up to there.
  func checkLogged(_ entries: [RaftEntry], at index: Int) {
    guard let first = entries.first else { return }
    var previous =
      first.index == 1
      ? 0 : nodes[index].withMachine { $0.control.raft.entryTerm(at: first.index - 1) } ?? nil
    for entry in entries {
      defer { previous = entry.term }
      // What was compacted already cannot be compared.
      guard let previousTerm = previous else { continue }
      let place = control.place(of: entry)
      while control.logged.count <= place { control.logged.append([]) }
      guard let known = control.logged[place].first(where: { $0.entry.term == entry.term }) else {
        control.logged[place].append(.init(entry: entry, previousTerm: previousTerm))
        continue
      }
      if known.entry != entry || known.previousTerm != previousTerm {
        report(
          .logMatching, index,
          "appends a conflicting entry \(entry.index) of term \(entry.term), or after one")
      }
    }
  }

  /// Log matching over whole logs: two with an entry of one index and term agree up to there.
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
    let least = max(first.firstIndex, second.firstIndex)
    while index >= least, index > 0, first.entryTerm(at: index) != second.entryTerm(at: index) {
      index -= 1
    }
    guard index >= least, index > 0 else { return }
    let from = index > 128 + least ? index - 128 : least
    if first.entries(from, through: index) != second.entries(from, through: index) {
      report(
        .logMatching, one.index,
        "differs from node \(other.index + 1) below entry \(index) of one term")
    }
  }

  // MARK: Commands

  /// Notes the end of a client's operation: how long nothing was confirmed.
  func noteCommandEnd(_ result: HistoryResult) {
    switch result {
    case .written, .deleted, .conflict, .acquired, .held, .released, .lost:
      if let last = control.lastConfirmed, !isHealing {
        control.longestGap = max(control.longestGap, now.since(last))
      }
      control.lastConfirmed = now
      control.figures.confirmed += 1
    case .absent, .value: control.figures.read += 1
    case .unknown:
      control.figures.unknown += 1
      probes[.commandUnknown] += 1
    case .refused: control.figures.refused += 1
    case .observed: break
    }
  }

  /// The end of the first phase: the gap that is still open counts too.
  func checkCommandGap() {
    if let most = scenario.leadersMax, control.leaders.count > most {
      report(
        .leadersStay, nil, "\(control.leaders.count) terms had a leader; the limit is \(most)")
    }
    let open = now.since(control.lastConfirmed ?? .origin)
    let longest = max(control.longestGap, open)
    control.figures.longestGap = longest
    if let bound = scenario.orderedGap, longest > bound {
      report(
        .commandsGoOn, nil,
        "nothing was acknowledged for \(longest.nanoseconds / 1_000_000) ms; "
          + "\(control.figures.confirmed) commands in all")
    }
  }

  /// At the end: the clients' history is that of one register per key.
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
    if let fault = RevisionCheck.check(commands.history).kept.first {
      report(.linearizability, nil, fault.line)
    }
    if let fault = LockCheck.check(commands.history).kept.first {
      report(.locksExclude, nil, fault.line)
    }
    if let fault = WatchCheck.check(commands.history).kept.first {
      report(.watchesAreWhole, nil, fault.line)
    }
  }

  // MARK: Membership

  /// A node changed its mind about another.
  func noteBelief(_ change: MembershipEffects.Change, at index: Int) {
    guard change.new == .down, let subject = nodes.firstIndex(where: { $0.id == change.node })
    else { return }
    probes[.memberDown] += 1
    guard scenario.forbidsFalseDown, nodes[subject].isAlive, !isHealing else { return }
    report(.nobodyIsBuriedAlive, index, "marks the live node \(subject + 1) as down")
  }

  /// A crash must be known everywhere within the scenario's bound.
  func checkDetection(of index: Int, _ life: UInt64) {
    guard !nodes[index].isAlive, nodes[index].life == life else { return }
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
