import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests that the ledger's rulings give the live tables its rows, whenever they come (I16).
struct RulingTests {
  private static let form = AnswerFormat(.boolean)
  private static let questions = (1...6).map(Make.question)

  /// A history of lanes that do not know of each other, with the ledger after each block.
  private struct Conflicts {
    private(set) var history: History
    private(set) var states: [History] = []
    private var random: Xoshiro256
    private var commitments: [(reveal: AnswerReveal, lane: Int, stamp: OperationStamp)] = []
    private var truths: [(truth: Resolution, stamp: OperationStamp)] = []

    init(seed: UInt64) throws {
      random = Xoshiro256(seed: seed, purpose: "conflicts")
      history = try History(version: ProtocolVersion.floor)
      _ = try history.run(at: 1_500, (1...5).map { Make.register($0, .all) })
      states.append(history)
      for step in 0..<40 {
        let time = 3_000 + 400 * UInt64(step)
        var bundles: [SignedBundle] = []
        for lane in 0..<4 where random.next(below: 4) > 0 {
          bundles.append(bundle(in: lane, at: time - random.next() % 1_400, step: step))
        }
        _ = try history.run(history.block(at: time, bundles))
        states.append(history)
      }
      for time in stride(from: 20_000, to: 50_000, by: 900) {
        try history.tick(at: UInt64(time))
      }
      states.append(history)
    }

    private mutating func bundle(in lane: Int, at time: UInt64, step: Int) -> SignedBundle {
      let operation = operation(in: lane, at: time, step: step)
      let bundle = history.bundle(lane: lane, at: time, [operation.body])
      let stamp = bundle.stamp(ofOperation: 0)
      if let reveal = operation.hidden { commitments.append((reveal, lane, stamp)) }
      if case .resolve(let truth) = operation.body, truth.correction == nil {
        truths.append((truth, stamp))
      }
      return bundle
    }

    /// Two questions are in use at a time. Every third has hidden answers, and every third debates.
    private mutating func operation(in lane: Int, at time: UInt64, step: Int)
      -> (body: SwarmOperation, hidden: AnswerReveal?)
    {
      let number = UInt64(1 + min(step / 8 + random.next(below: 2), 5))
      let agent = 1 + random.next() % 4
      let value = random.next(below: 2) == 0 ? "yes" : "no"
      let stake: UInt64 = random.next(below: 4) == 0 ? 1 << 39 : 1_000
      let answer = Make.answer(number, by: agent, value, stake: stake, form: form)
      guard case .answer(let posting) = answer else { preconditionFailure("not an answer") }
      switch step.isMultiple(of: 8) ? 0 : random.next(below: 14) {
      case 0: return (ask(number, at: time), nil)
      case 1: return (Make.resolve(max(number - 1, 1), by: 4 + agent % 2, value, form: form), nil)
      case 2, 3: return (correction(to: value) ?? answer, nil)
      case 4, 5: return (reveal(in: lane) ?? answer, nil)
      case 6, 7:
        var revised = posting
        revised.question = Make.question(number < 5 ? 2 : 5)
        revised.stakeMillionths = 0
        return (.debate(DebateMessage(revising: revised, round: 1)), nil)
      default:
        guard number % 3 == 1 else { return (answer, nil) }
        let hidden = AnswerReveal(posting, salt: AnswerSalt(high: 1, low: random.next()))
        return (.commit(hidden.commitment), hidden)
      }
    }

    private mutating func ask(_ number: UInt64, at time: UInt64) -> SwarmOperation {
      let ask = Make.ask(number, by: 5, deadline: time + 3_000, minimum: 1, form: form)
      guard case .ask(var posting) = ask else { preconditionFailure("not an ask") }
      posting.terms?.policy = QuestionPolicy()
      if number % 3 == 1 { posting.terms?.mode = .bft }
      if number % 3 == 2 { posting.terms?.rounds = 1 }
      if random.next(below: 4) == 0 { posting.terms?.rewardMillionths = 1 << 39 }
      return .ask(posting)
    }

    private mutating func correction(to value: String) -> SwarmOperation? {
      guard !truths.isEmpty else { return nil }
      let (declared, stamp) = truths[random.next(below: truths.count)]
      var truth = declared
      truth.value = value
      truth.correction = .init(
        number: UInt8(1 + random.next(below: 2)), replacing: value == "yes" ? "no" : "yes")
      truth.correction?.declarer = declared.resolver
      truth.correction?.declaration = stamp
      return .resolve(truth)
    }

    /// Another lane than the commitment's recovers the answer.
    private mutating func reveal(in lane: Int) -> SwarmOperation? {
      guard !commitments.isEmpty else { return nil }
      let commitment = commitments[
        commitments.count - 1 - random.next(below: min(commitments.count, 4))]
      var reveal = commitment.reveal
      if commitment.lane != lane { reveal.commitStamp = commitment.stamp }
      return .reveal(reveal)
    }
  }

  /// Follows a history with the lanes ahead of the ledger, and stale pages, evictions and restarts.
  private func follow(_ conflicts: Conflicts, seed: UInt64) throws -> Follower {
    var random = Xoshiro256(seed: seed, purpose: "follower")
    var follower = try Follower()
    var waiting = conflicts.history.blocks.flatMap { block in
      block.bundles.map { (height: block.height, bundle: $0) }
    }
    func deliver(through height: UInt64, to follower: inout Follower) throws {
      while let first = waiting.first, first.height <= height {
        let lane = waiting[random.next(below: min(waiting.count, 8))].bundle.header.lane
        let index = try #require(waiting.firstIndex { $0.bundle.header.lane == lane })
        try follower.apply(waiting.remove(at: index).bundle)
      }
    }
    var ruled: Set<Row> = []
    for state in conflicts.states {
      let height = state.ledger.height
      try deliver(through: height + seed % 3, to: &follower)
      let refusals = state.rows(of: Ledger.refusedSchema).filter { ruled.insert($0).inserted }
      let page = try follower.page(refusals, of: state)
      try deliver(through: height + seed % 4, to: &follower)
      follower.evict(Self.questions[random.next(below: Self.questions.count)])
      if height.isMultiple(of: 7) { try follower.restart() }
      try follower.apply(page)
      try follower.followRivals(in: state)
    }
    return follower
  }

  private func isMarked(_ row: Row) throws -> Bool { try row.marked(refusal: nil) != row }

  @Test(arguments: Array(1...12) + [39, 56, 71] as [UInt64])
  func `the unmarked live rows are the ledger's, in any order of events`(seed: UInt64) throws {
    let conflicts = try Conflicts(seed: seed)
    let history = conflicts.history
    var replayed = try Follower(applying: history.blocks.flatMap(\.bundles))
    try replayed.follow(history)
    var joined = try Follower(joining: history)
    try joined.follow(history)
    let followers = try (1...4).map { try follow(conflicts, seed: 4 * seed + $0) }
    for follower in [replayed, joined] + followers {
      try expectRows(of: history, in: follower)
      let answers = [follower, replayed].map { Set($0.storage.rows(of: LiveTables.answerSchema)) }
      let differences = try answers[0].symmetricDifference(answers[1]).map {
        try AnswerRow(columns: $0.values)
      }
      #expect(follower.tables.rowsDigest == replayed.tables.rowsDigest, "\(differences)")
      #expect(follower.dueRivals(in: history).isEmpty)
    }
    let digest = replayed.tables.rowsDigest
    try replayed.follow(history)
    #expect(replayed.tables.rowsDigest == digest)
  }

  private func expectRows(of history: History, in follower: Follower) throws {
    var marked: [Int] = []
    for table in [LiveTables.questionSchema, LiveTables.answerSchema, LiveTables.debateSchema] {
      let live = follower.storage.rows(of: table)
      let markedKeys = try live.filter(isMarked).map { $0.trieKey(table) }
      let accepted = history.rows(of: table)
      // Only a commitment that was never revealed in time has a refused row in its place.
      for row in accepted where markedKeys.contains(row.trieKey(table)) {
        #expect(try AnswerRow(columns: row.values).posting.content.isEmpty)
      }
      #expect(
        try live.filter { try !isMarked($0) }
          == accepted.filter { !markedKeys.contains($0.trieKey(table)) }, "\(table.name)")
      marked.append(markedKeys.count)
    }
    let counts = follower.tables.refusedCounts
    #expect([counts.questions, counts.answers] == Array(marked.prefix(2)))
    for table in [
      LiveTables.resolutionSchema, LiveTables.correctionsSchema, LiveTables.scoreSchema,
      LiveTables.topicRecordSchema, LiveTables.errorsSchema,
    ] {
      #expect(follower.storage.rows(of: table) == history.rows(of: table), "\(table.name)")
    }
  }

  @Test func `the histories accept and refuse every kind of operation`() throws {
    var kinds: Set<String> = []
    for seed in 1...12 as ClosedRange<UInt64> {
      let history = try Conflicts(seed: seed).history
      let refused = Set(history.rows(of: Ledger.refusedSchema).map { $0[5] })
      for bytes in history.blocks.flatMap(\.bundles).flatMap(\.payloads) {
        guard let operation = SwarmOperation.validated(bytes) else { continue }
        var kind = String("\(operation)".prefix { $0 != "(" })
        if case .resolve(let truth) = operation, truth.correction != nil { kind = "correct" }
        kinds.insert(refused.contains(.bytes(bytes)) ? "refused \(kind)" : kind)
      }
    }
    for kind in ["ask", "answer", "commit", "reveal", "debate", "resolve", "correct"] {
      #expect(kinds.isSuperset(of: [kind, "refused \(kind)"]), "\(kind)")
    }
  }

  /// Returns a history with an unfunded answer of agent 2.
  private func unfunded() throws -> History {
    var history = try History(version: ProtocolVersion.floor)
    _ = try history.run(at: 1_500, (1...2).map { Make.register($0, .all) })
    _ = try history.run(at: 2_000, [Make.ask(1, deadline: 9_000, form: Self.form)])
    let answer = Make.answer(1, by: 2, "yes", stake: 1 << 39, form: Self.form)
    #expect(try history.run(at: 3_000, [answer]) == [.insufficientStake])
    return history
  }

  @Test func `an answer that lost to a refused one counts once the ledger accepts it`() throws {
    var history = try unfunded()
    let second = history.bundle(lane: 1, at: 3_100, [Make.answer(1, by: 2, "no", form: Self.form)])
    var follower = try Follower(applying: history.blocks.flatMap(\.bundles) + [second])
    try follower.follow(history)
    #expect(follower.tables.score(Make.agent(2))?.answersCounted == 0)
    try follower.restart()
    _ = try history.run(history.block(at: 3_200, [second]))
    try follower.followRivals(in: history)
    #expect(follower.tables.answerKey(Make.question(1), Make.agent(2)) == Self.form.key(of: "no"))
    #expect(follower.tables.score(Make.agent(2))?.answersCounted == 1)
    #expect(follower.tables.refusedCounts.answers == 0 && !follower.tables.hasRivals)
  }

  @Test func `a refused answer stays refused when its text is erased`() throws {
    var history = try unfunded()
    _ = try history.run(at: 3_500, [Make.resolve(1, by: 1, "yes", form: Self.form)])
    var early = try Follower(applying: history.blocks.flatMap(\.bundles))
    try early.follow(history)
    let row = try #require(early.storage.rows(of: LiveTables.answerSchema).first)
    let redaction = try #require(try Redaction(of: row.marked(refusal: nil)))
    #expect(try history.run(at: 4_000, [redaction.operation]) == [.accepted])
    try early.apply(try #require(history.blocks.last?.bundles.first))
    #expect(early.tables.score(Make.agent(2))?.answersCounted == 0)
    try early.follow(history)
    var joined = try Follower(joining: history)
    try joined.follow(history)
    #expect(joined.tables.score(Make.agent(2))?.answersCounted == 0)
    #expect(joined.tables.rowsDigest == early.tables.rowsDigest)
  }

  @Test func `the numbers of refused rows fall when their question is removed`() throws {
    var history = try unfunded()
    _ = try history.run(at: 3_500, [Make.resolve(1, by: 1, "yes", form: Self.form)])
    var follower = try Follower(applying: history.blocks.flatMap(\.bundles))
    try follower.follow(history)
    #expect(follower.tables.refusedCounts.answers == 1)
    let stale = try follower.page(history.rows(of: Ledger.refusedSchema), of: history)
    _ = try history.run(at: 4_000, [.retention(.erase(Make.question(1)))])
    try follower.apply(ExpiryPage(history.rows(of: LiveTables.tombstoneSchema), nextHeight: 9))
    try follower.apply(stale)
    try follower.restart()
    #expect(follower.tables.refusedCounts.answers == 0 && follower.tables.counts.answers == 0)
  }

  @Test(arguments: [false, true])
  func `a provisional page of rulings stores no progress`(isProvisional: Bool) throws {
    let history = try unfunded()
    var follower = try Follower(applying: history.blocks.flatMap(\.bundles))
    var page = try follower.page([], of: history)
    page.isProvisional = isProvisional
    try follower.apply(page)
    try follower.restart()
    #expect(follower.tables.nextRulingHeight == (isProvisional ? 0 : history.ledger.height + 1))
  }

  @Test func `every result code fits into a row`() throws {
    let follower = try Follower(applying: unfunded().blocks.flatMap(\.bundles))
    let row = try #require(follower.storage.rows(of: LiveTables.answerSchema).first)
    for code in (2...UInt8.max).compactMap(ResultCode.init) {
      let marked = try AnswerRow(columns: row.marked(refusal: code.rawValue).values)
      #expect(marked.refusal == code.rawValue)
      #expect(try marked.stamp == AnswerRow(columns: row.values).stamp)
    }
  }
}
