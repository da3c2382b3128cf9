import AnswerCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// The encoding, validation and rows of a question with a bitmap of optional fields.
@Suite struct AskEncodingTests {
  private static let jury = (1...4).map { AgentID(high: 1, low: $0) }
  /// The position of the bitmap: after the tag, the question and the asker.
  private static let bitmapOffset = 33

  private func posting(_ change: (inout QuestionTerms) -> Void = { _ in }) -> QuestionPosting {
    var terms = QuestionTerms(asking: AnswerFormat(.boolean).bare)
    change(&terms)
    return QuestionPosting(
      question: QuestionID(high: 1, low: 1), asker: Samples.alice, terms: terms, text: "Is 7 prime",
      category: .factual, deadlineMilliseconds: 10_000,
      minimumAnswers: UInt32(max(terms.votesRequired ?? 3, 1)), choices: [])
  }

  private func counting(by rule: DecisionRule, _ change: (inout QuestionTerms) -> Void = { _ in })
    -> QuestionPosting
  {
    posting {
      $0.respondents = Self.jury
      $0.rule = rule
      change(&$0)
    }
  }

  @Test(arguments: UInt64(0)..<64)
  func `any combination of fields has one tag, and round-trips`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed)
    let changes: [(inout QuestionTerms) -> Void] = [
      { $0.mode = .bft }, { $0.rounds = 2 }, { $0.rewardMillionths = 300 },
      { $0.isRecurring = true }, { $0.delegates = Self.jury }, { $0.policy?.closeAfterAnswers = 9 },
      { $0.policy?.forfeitMillionths = 500 }, { $0.policy?.limitsNewcomers = true },
      { $0.respondents = Self.jury }, { $0.labels = QuestionLabels(tags: ["job"]) },
      { $0.labels = QuestionLabels(tags: $0.labels?.tags ?? [], metadata: "{}") },
      { $0.rule = .majority }, { $0.rule = .atLeast(200) }, { $0.schema = "{}" },
    ]
    var ask = posting { terms in
      for change in changes where random.next(in: 0...1) == 1 { change(&terms) }
    }
    if seed.isMultiple(of: 2) { ask.choices = ["yes", "no"] }
    let operation = SwarmOperation.ask(ask)
    #expect(operation.encoded[0] == 102 && operation.protocolVersion == 10)
    #expect(try SwarmOperation(decoding: operation.encoded) == operation)
  }

  @Test(
    arguments: [
      ([0x01], [0]), ([0x02], [1]), ([0x04], [0]), ([0x08], [0]), ([0x20], [0]), ([0x40], [0]),
      ([0x80, 0x01], [0]), ([0x80, 0x04], [0]), ([0x80, 0x08], [0]), ([0x80, 0x10], [0]),
      ([0x80, 0x20], [0]), ([0x80, 0x20], [4]), ([0x80, 0x40], [0]), ([0x80, 0x80, 0x01], []),
    ] as [([UInt8], [UInt8])])
  func `a bit with a default value, an unknown rule or an unknown bit is rejected`(
    bitmap: [UInt8], field: [UInt8]
  ) {
    var bytes = SwarmOperation.ask(posting()).encoded + field
    bytes.replaceSubrange(Self.bitmapOffset...Self.bitmapOffset, with: bitmap)
    #expect(throws: WireError.notCanonical) { try SwarmOperation(decoding: bytes) }
  }

  @Test func `a rule needs more than half of the respondents`() {
    let rules: [DecisionRule] = [.weighted, .majority, .all, .atLeast(3)]
    #expect(rules.map { counting(by: $0).terms?.votesRequired } == [nil, 3, 4, 3])
    #expect(rules.allSatisfy { SwarmOperation.ask(counting(by: $0)).validate() == nil })
    for votes: UInt16 in [2, 5] {
      #expect(
        SwarmOperation.ask(counting(by: .atLeast(votes))).validate()
          == OperationFault("rule", .outOfRange(minimum: 3, maximum: 4)))
    }
  }

  @Test func `contradictory terms are invalid, and the fault names the field`() {
    var withMinimum = counting(by: .all)
    withMinimum.minimumAnswers = 1
    let cases: [(QuestionPosting, OperationFault.Field)] = [
      (withMinimum, "minimumAnswers"), (posting { $0.rule = .all }, "rule"),
      (counting(by: .all) { $0.policy?.closeAfterAnswers = 4 }, "closeAfterAnswers"),
      (counting(by: .all) { $0.policy?.limitsNewcomers = true }, "limitNewcomers"),
      (counting(by: .all) { $0.mode = .dpor }, "respondents"),
      (posting { $0.schema = "{}" }, "schema"),
      (posting { $0.form = AnswerFormat(.structured) }, "schema"),
      (posting { $0.form = AnswerFormat(.choice) }, "choices"),
      (posting { $0.form = .failure }, "mode"),
    ]
    for (ask, field) in cases { #expect(SwarmOperation.ask(ask).validate()?.field == field) }
  }

  @Test(arguments: [false, true])
  func `the rows give back the operation`(isPlain: Bool) throws {
    let structured = counting(by: .atLeast(3)) {
      $0.form = AnswerFormat(.structured)
      $0.schema = #"{"type":"object"}"#
    }
    let ask = isPlain ? posting() : structured
    let run = Run([StampedOperation(.ask(ask), at: Samples.stamp(1))])
    let rows = Array(run.stored.values)
    var restored = LiveTables()
    for row in rows { try restored.restore(row) }
    try restored.finishRestore()
    #expect(restored.rowsHash == run.tables.rowsHash)
    #expect(restored.question(ask.question)?.terms == ask.terms)
    #expect(try LiveTables.terms(among: rows) == ask.terms)
    #expect(rows.count { $0.table == LiveTables.ruleSchema.number } == (isPlain ? 0 : 1))
  }

  @Test func `an ask that wins takes the rule of its rival away`() {
    let (first, second) = (posting(), counting(by: .all))
    let winner = StampedOperation(.ask(first), at: Samples.stamp(1, lane: 1))
    let loser = StampedOperation(.ask(second), at: Samples.stamp(2, lane: 2))
    #expect(Run([loser, winner]).tables.rowsHash == Run([winner]).tables.rowsHash)
  }

  // MARK: Answers and ground truths

  private func json(byteCount: Int) -> String {
    "[\"" + String(repeating: "a", count: byteCount - 4) + "\"]"
  }

  private func answer(_ text: String, in form: AnswerFormat) -> AnswerPosting {
    AnswerPosting(
      question: QuestionID(high: 1, low: 1), agent: Samples.bob, form: form, value: text,
      content: text, reasoning: String(repeating: "\u{1f600}", count: 32_000),
      confidenceMillionths: 0, stakeMillionths: 0)
  }

  @Test func `only structured texts may be long, and they need protocol version 10`() {
    func operations(_ text: String, in form: AnswerFormat) -> [SwarmOperation] {
      let posting = answer(text, in: form)
      var truth = Resolution(
        question: posting.question, resolver: Samples.judge, form: form, value: text)
      truth.correction = Resolution.Correction(number: 1, replacing: text)
      return [
        .answer(posting), .reveal(AnswerReveal(posting, salt: AnswerSalt(high: 1, low: 2))),
        .debate(DebateMessage(revising: posting, round: 1)), .resolve(truth),
      ]
    }
    let longest = json(byteCount: OperationLimits.structuredBytesMax)
    for operation in operations(longest, in: AnswerFormat(.structured)) {
      #expect(SwarmOperation.validated(operation.encoded) == operation)
      #expect(operation.protocolVersion == 10)
      #expect(operation.encoded.count <= OperationLimits.operationBytes)
    }
    let tooLong =
      operations(longest, in: AnswerFormat(.exact))
      + operations(
        json(byteCount: OperationLimits.structuredBytesMax + 1), in: AnswerFormat(.structured))
    #expect(tooLong.allSatisfy { $0.validate()?.field == "value" })
  }

  @Test func `a ground truth without details has only its earlier encoding`() {
    var truth = Resolution(form: AnswerFormat(.short))
    truth.value = "Oslo"
    let plain = SwarmOperation.resolve(truth).encoded
    truth.details.reason = "x"
    #expect(SwarmOperation.resolve(truth).encoded == [103] + plain.dropFirst() + [0, 1, 0x78, 0])
    #expect(throws: WireError.notCanonical) {
      try SwarmOperation(decoding: [103] + plain.dropFirst() + [0, 0, 0])
    }
  }
}
