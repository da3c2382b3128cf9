internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Simulator

/// Looks at what the nodes of a drill hold in the end.
struct ScenarioJudge {
  /// How long the nodes may take to become equal before the drill stops waiting, in milliseconds.
  private static let patienceMilliseconds = 60_000

  let scenario: Scenario
  let stage: DrillStage
  let monitor: DrillMonitor
  let ground: DrillGround
  let questions: QuestionClients

  /// The nodes that count in the end.
  private var members: [Int] { stage.ids.indices.filter { !stage.removed.contains($0) } }

  /// Fills a verdict, and stops local nodes.
  func judge(
    _ verdict: inout ControlVerdict, of clients: ScenarioClients, from start: UInt64,
    to end: UInt64,
    silence: UInt64
  ) throws -> ScenarioBooks {
    verdict.nanoseconds = end - start
    verdict.hadFaults = stage.marks.contains(where: \.isHarm)
    try judgeHealing(&verdict, silence: silence)
    try questions.finish(at: members, ground.signals)
    var books = clients.books.value
    // Reads every key once through every node: what was acknowledged and is gone shows up in the
    // history.
    books.history = FinalReader(books.history).read(members, of: stage.target)
    let harms = stage.marks.filter(\.isHarm).map(\.at)
    verdict.tiers = WriteGaps.ofAllTiers(in: books.attempts, faults: harms, from: start, to: end)
    verdict.leaderChanges = max(0, monitor.reigns.count - 1)
    verdict.judge(books.history)
    for write in try missing(books.acknowledged) { verdict.addLost(write) }
    try listConflicts(&verdict)
    judgeWorkload(&verdict, books, during: start...end)
    judgeExpectations(&verdict, books)
    if stage.remote == nil { try judgeStorage(&verdict) }
    return books
  }

  // MARK: Healing

  private func judgeHealing(_ verdict: inout ControlVerdict, silence: UInt64) throws {
    let healed = stage.healedAt ?? silence
    let level = try waitUntilLevel()
    // While clients write nobody can be equal: the time counts from when they are silent, when
    // everything was given back before.
    verdict.healNanoseconds = level.map { $0 - min(max(healed, silence), $0) }
    let limit = scenario.convergence
    verdict.expectations.append(
      .init(
        "all nodes converge within \(text(limit.nanoseconds))",
        found: verdict.healNanoseconds.map(text) ?? "never",
        isMet: verdict.healNanoseconds.map { $0 <= limit.nanoseconds } ?? false))
    let view = monitor.agreedAt.map { $0 - min(healed, $0) }
    verdict.expectations.append(
      .init(
        "one leader, all nodes alive, no partition within \(text(limit.nanoseconds)) of healing",
        found: view.map(text) ?? "never", isMet: view.map { $0 <= limit.nanoseconds } ?? false))
  }

  /// Waits until lanes, rows and control state are the same everywhere and there is one view; when
  /// that was.
  private func waitUntilLevel() throws -> UInt64? {
    let target = stage.target
    let looks = members.map { target.manager($0, target.polling) }
    let check = DrillCheck(
      endpoints: members.map { target.endpoints[$0] },
      credentials: APICredentials(token: target.adminToken, authorityFile: target.authorityFile))
    let deadline = SystemClock.milliseconds + ScenarioJudge.patienceMilliseconds
    while SystemClock.milliseconds < deadline {
      stage.tellNodes()
      // Other clients may keep the Raft log of a deployed cluster moving.
      let areLevel =
        stage.remote != nil || ControlView.areLevel(looks.map { ControlView(asking: $0) })
      if monitor.agreedAt != nil, areLevel,
        check.waitUntilEqual(milliseconds: 0) != nil
      {
        return SystemClock.nanoseconds
      }
      try ground.signals.pause(milliseconds: 5)
    }
    return nil
  }

  // MARK: Lanes

  /// Acknowledged writes that some node lacks; the nodes are asked at once.
  private func missing(_ writes: [ScenarioBooks.LaneWrite]) throws -> [String] {
    ground.console.error("looking for \(writes.count) acknowledged writes on every node")
    return try Threads.map(members) { [target = stage.target] node in
      // A node that is asked for much says so, and is asked again.
      let client = target.client(node, .untilConfirmed(attemptTimeoutMilliseconds: 5_000))
      var missing: [String] = []
      for write in writes {
        for operation in write.operations {
          do {
            _ = try client.get("/v1/operations/\(operation)/proof")
          } catch let refusal as APIRefusal where refusal.status == 404 {
            missing.append(
              "node \(node + 1) is missing \(operation), acknowledged at \(write.tier.rawValue)")
          }
        }
      }
      return missing
    }.flatMap(\.self)
  }

  private func listConflicts(_ verdict: inout ControlVerdict) throws {
    guard let first = members.first else { return }
    let client = stage.target.client(first, .once)
    for status in ["open", "resolved"] {
      try client.forEachPage(of: "conflicts", at: "/v1/conflicts?status=\(status)") { page in
        for entry in page {
          let writes = entry["writes"]?.array?.count ?? 0
          let name = "\(entry["collection"]?.string ?? "?")/\(entry["key"]?.string ?? "?")"
          verdict.addConflict(
            .init(
              key: name, policy: entry["policy"]?.string ?? "?",
              detail: status == "open"
                ? "\(writes) concurrent writes remain" : "\(writes) writes, resolved by a later one"
            ))
        }
        return true
      }
    }
  }

  // MARK: Expectations

  private func judgeWorkload(
    _ verdict: inout ControlVerdict, _ books: ScenarioBooks, during run: ClosedRange<UInt64>
  ) {
    let availability = Availability(books.attempts, stage.partitions, nodeCount: stage.ids.count)
    let report = WorkloadReport(availability, questions.records)
    verdict.workload = report
    verdict.expectations += scenario.expectations(of: books.attempts, report, during: run)
    guard report.timely > 0, doQuorumsIntersect else { return }
    verdict.expectations.append(
      .init(
        "answers acknowledged at quorum before the deadline count",
        found: "\(report.timely - report.timelyRefused) of \(report.timely)",
        isMet: report.timelyRefused == 0))
  }

  /// Whether every majority of voters meets every quorum of validators. Of ten validators three may
  /// be missing, which is a majority of five voters; a scratch swarm's hosts are both.
  private var doQuorumsIntersect: Bool {
    let changesRoles = scenario.steps.contains {
      switch $0.fault {
      case .setRole, .remove, .changeValidators: true
      // open set: all other faults leave the roles alone.
      default: false
      }
    }
    return stage.remote != nil || stage.ids.count < 10 && !changesRoles
  }

  private func judgeExpectations(
    _ verdict: inout ControlVerdict, _ books: ScenarioBooks
  ) {
    if let limit = scenario.orderedGap {
      let longest = verdict.tiers.first { $0.tier == .ordered && $0.acknowledged > 0 }?.pauseMax
      verdict.expectations.append(
        .init(
          "no gap of \(text(limit.nanoseconds)) without a confirmed command",
          found: longest.map(text) ?? "never exercised: none was acknowledged",
          isMet: longest.map { $0 <= limit.nanoseconds } ?? false))
    }
    if let limit = scenario.leadersMax {
      let count = monitor.reigns.count
      verdict.expectations.append(
        .init("at most \(limit) leaders", found: "\(count)", isMet: count <= limit))
    }
    let (count, some) = (
      books.unexpected.count, books.unexpected.prefix(10).joined(separator: "; ")
    )
    verdict.expectations.append(
      .init(
        "no unexpected responses", found: count == 0 ? "none" : "\(count): \(some)",
        isMet: count == 0))
  }

  private func judgeStorage(_ verdict: inout ControlVerdict) throws {
    let ending = try DrillEnding(stopping: stage.cluster)
    let bad = ending.endedBadly.filter { !stage.removed.contains($0 - 1) }
    verdict.expectations.append(
      .init(
        "no node exits unexpectedly",
        found: bad.isEmpty ? "as expected" : "failed on nodes \(bad)", isMet: bad.isEmpty))
    let findings = ending.findings
    let first = findings.prefix(3).joined(separator: "; ")
    verdict.expectations.append(
      .init(
        "the stored data of \(ending.verified) nodes is valid",
        found: findings.isEmpty ? "as expected" : "\(findings.count) findings: \(first)",
        isMet: findings.isEmpty && ending.verified == stage.ids.count))
  }

  private func text(_ nanoseconds: UInt64) -> String { "\(nanoseconds / 1_000_000) ms" }

  // MARK: Picture

  /// The picture of a run.
  func timeline(
    _ verdict: ControlVerdict, _ books: ScenarioBooks, from start: UInt64, to end: UInt64
  ) -> Timeline {
    var timeline = Timeline(title: scenario.name, start: start, end: end)
    timeline.subtitle = "\(stage.ids.count) processes, \(text(end - start))"
    timeline.verdict = verdict
    for index in stage.ids.indices { _ = timeline.addNode("node \(index + 1)") }
    for reign in monitor.reigns {
      timeline.add(
        .leader(term: UInt64(clamping: reign.term)), node: reign.node, from: reign.start,
        to: reign.end)
    }
    for spell in stage.spells {
      let end = spell.end ?? end
      switch spell.kind {
      case .down: timeline.add(.down, node: spell.node, from: spell.start, to: end)
      case .paused: timeline.add(.paused, node: spell.node, from: spell.start, to: end)

      }
    }
    for span in stage.partitions {
      timeline.addPartition(span.groups, from: span.start, to: span.end)
    }
    timeline.questions = questions.records
    for mark in stage.marks { timeline.addFault(mark.label, at: mark.at, node: mark.node) }
    timeline.addWrites(books.attempts)
    return timeline
  }
}
