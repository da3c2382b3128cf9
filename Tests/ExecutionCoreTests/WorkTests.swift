import AllocationCounter
import AnswerCore
import ExecutionCore
import Operations
import Records
import SwarmState
import Testing

/// Tests of the per-operation cost of the live tables and the ledger.
@Suite struct WorkTests {
  private var history: History
  private var tables = LiveTables()
  private var time: UInt64 = 2_000
  private let agents = UInt64(2)...101, questions = UInt64(1)...100

  init() throws {
    history = try History(version: ProtocolVersion.latest)
    tables.defersScores = true
    _ = try run(
      [Make.register(1, .all)] + agents.map { Make.register($0) }
        + questions.map { Make.ask($0, deadline: 900_000) })
  }

  /// Applies and executes a bundle as a node does; returns the live rows.
  private mutating func run(_ operations: [SwarmOperation]) throws -> [Row] {
    time += 1_000
    let bundle = history.bundle(lane: 0, at: time, operations)
    var (next, budget, rows, prepared) = (0, Int.max, [Row](), [PreparedOperation]())
    let isComplete = tables.apply(
      bundle, from: &next, within: &budget, into: &rows, prepared: &prepared)
    #expect(isComplete)
    tables.writeScores(into: &rows)
    let block = history.block(at: time, [bundle])
    let executed = try history.run(
      BlockToExecute(
        epoch: block.epoch, height: block.height, timestamp: time, endsEpoch: false,
        body: block.body, prepared: [PreparedBundle(bundle, prepared)]))
    #expect(executed.results.allSatisfy { $0.code == .accepted })
    return rows
  }

  @Test mutating func `the ledger shares row buffers with the live tables`() throws {
    let live = try run([Make.answer(1, by: 2, "Paris"), Make.ask(101, deadline: 900_000)])
    for schema in [LiveTables.answerSchema, LiveTables.questionSchema] {
      let buffers = (live + history.lastChanges.rows).filter { $0.table == schema.number }
        .map { $0.encoded.withUnsafeBytes { Int(bitPattern: $0.baseAddress) } }
      withExtendedLifetime(live) { #expect(buffers.count == 2 && buffers[0] == buffers[1]) }
    }
  }

  @Test mutating func `cached canonical forms equal computed ones, even after eviction`() {
    let forms = [AnswerFormat(.short), AnswerFormat(.free), AnswerFormat(.exact)]
    let common = ["Paris", "paris.", "Caf\u{e9}", "Cafe\u{301}", "I don't know", "8 May 1945"]
    for round in 0..<12 {
      let texts = common + (0..<50).map { "City \(round) \($0)" }
      let answers = (forms + forms.map(\.lenient)).flatMap { form in
        texts.map { Make.answer(1, by: 2, $0, form: form) }
      }
      time += 1_000
      let bundle = history.bundle(lane: 0, at: time, answers)
      var (next, budget, rows, cached) = (0, Int.max, [Row](), [PreparedOperation]())
      _ = tables.apply(bundle, from: &next, within: &budget, into: &rows, prepared: &cached)
      let computed = PreparedBundle(bundle).operations.compactMap(\.answerKey)
      #expect(computed.count == answers.count && cached.map(\.answerKey) == computed)
    }
  }

  @Test mutating func `batched resolutions write each score once, and count their answers as load`()
    throws
  {
    for question in questions.prefix(20) {
      _ = try run(agents.map { Make.answer(question, by: $0, "Paris", stake: 0) })
    }
    let truths = questions.map { Make.resolve($0, by: 1, "Paris") }
    #expect(tables.answersJudged(by: truths.map(\.encoded)) == 2_000)
    #expect(try run(truths).count == questions.count + agents.count)
  }

  @Test mutating func `answers are evicted when the ledger settles their question early`() throws {
    _ = try run([
      Make.answer(1, by: 2, "Paris"), Make.answer(2, by: 2, "Paris"),
      .close(QuestionClosing(question: Make.question(1), closer: nil)),
    ])
    try history.tick(at: time + 501)
    var budget = Int.max
    tables.sweepSettled(history.ledger.summary.questions, at: time)
    _ = tables.evict(endedBefore: time + 1, stored: .max, within: &budget)
    #expect(!tables.isResident(Make.question(1)) && tables.isResident(Make.question(2)))
  }

  @Test mutating func `preparing an answer costs few allocations`() throws {
    let bundle = history.bundle(
      lane: 0, at: time + 1_000, questions.map { Make.answer($0, by: 2, "Paris", stake: 0) })
    let before = allocation_count()
    let prepared = PreparedBundle(bundle)
    #expect(allocation_count() - before <= 30 * prepared.operations.count)
  }
}
