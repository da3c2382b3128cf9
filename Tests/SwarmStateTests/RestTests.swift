import Crypto
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Rows as storage holds them.
struct StoredTables: RowSource {
  /// Counts what is asked for by name.
  final class Queries {
    var count = 0
  }

  var rows: [[ColumnValue]: Row] = [:]
  let queries = Queries()

  mutating func store(_ changed: [Row]) {
    for row in changed {
      guard let schema = LiveTables.storedSchemas.first(where: { $0.number == row.table }) else {
        preconditionFailure("a row of table \(row.table)")
      }
      let key = [.integer(Int64(row.table))] + row.values.prefix(schema.keyColumnCount)
      rows[key] = row.isRemoval ? nil : row
    }
  }

  private func rows(of table: TableSchema, where column: Int, _ value: ColumnValue) -> [Row] {
    rows.values.filter { $0.table == table.number && $0.values[column] == value }
  }

  func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    for row in rows.values where row.table == table.number { try body(row) }
  }

  func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    queries.count += 1
    for row in rows(of: table, where: 0, first) { try body(row) }
  }

  func firstColumns(of table: TableSchema, where second: ColumnValue) throws -> [ColumnValue] {
    rows(of: table, where: 1, second).map { $0.values[0] }
  }
}

/// Answers at rest that were read before.
final class KnownAnswers {
  var answers: [QuestionID: CountedAnswers] = [:]
}

/// Tables whose answers rest now and then, beside their storage.
struct RestingRun {
  var tables = LiveTables()
  var stored = StoredTables()
  var known = KnownAnswers()
  private(set) var batch = StorageBatch(sequence: 1)
  /// Whether all that sleeps is read when something is wanted.
  var readsAhead = false
  /// How often answers that slept were read.
  private(set) var reads = 0

  /// Applies an operation in steps of some effort.
  mutating func apply(_ placed: Placed, effort: Int) throws {
    var left = effort
    var isWhole = tables.apply(
      placed.bytes, at: placed.stamp, within: &left, into: &batch.rows)
    while !isWhole {
      #expect(!tables.areAnswersDamaged)
      if let wanted = tables.wanted {
        reads += 1
        let sleeping = Workload.questions.filter { !tables.isAwake($0) }
        tables.load(
          try stored.find([wanted] + (readsAhead ? sleeping.map { AnswersWanted.to($0) } : [])))
      }
      left = effort
      isWhole = tables.goOn(within: &left, into: &batch.rows)
    }
  }

  /// Lets answers to questions go that ended before a time, in steps of some effort.
  mutating func rest(endedBefore milliseconds: UInt64, effort: Int = .max) {
    store()
    var left = effort
    while !tables.rest(
      endedBefore: milliseconds, stored: tables.counts.operations, within: &left)
    {
      left = effort
    }
    store()
  }

  /// Stores what the operations since the last time have led to.
  mutating func store() {
    tables.complete(&batch)
    stored.store(batch.rows)
    batch = StorageBatch(sequence: batch.sequence + 1)
  }

  /// What the tables say, with the answers at rest read from storage.
  func reading() throws -> Reading {
    var reading = Reading(of: tables, deciding: false)
    reading.answers = try Workload.questions.flatMap { question in
      guard !tables.isAwake(question) else {
        return Workload.agents.map { tables.answer(question, $0) }
      }
      let answers = try stored.answers(to: question).list
      return Workload.agents.map { agent in
        answers.first { $0.agent == agent }.map { tables.summary(of: $0) }
      }
    }
    reading.outcomes = try Workload.questions.map { question in
      var read: [CountedAnswers] = []
      defer { for answers in read { known.answers[question] = answers } }
      return try tables.reading(of: question)?.knowing(known.answers[question])
        .decide(reading: stored, into: &read)
    }
    return reading
  }
}

/// Answers that rest and wake: the tables say what those say whose answers never do.
@Suite struct RestTests {
  @Test(arguments: Workload.seeds)
  func `tables that rest and wake in any order equal tables that never do`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "rest")
    let operations = Workload(seed: seed).interleaved(seed: 4)
    var plain = Run([])
    var resting = RestingRun()
    resting.tables.atOnceMax = seed.isMultiple(of: 2) ? 0 : 256
    resting.readsAhead = seed.isMultiple(of: 3)
    for placed in operations {
      plain.apply(placed)
      try resting.apply(placed, effort: 1 + generator.next(below: 12))
      #expect(try resting.reading() == Reading(of: plain.tables))
      if generator.next(below: 3) == 0 {
        resting.rest(
          endedBefore: Workload.start + generator.next(below: 400),
          effort: 1 + generator.next(below: 12))
      } else if generator.next(below: 4) == 0 {
        resting.store()
        for question in Workload.questions where generator.next(below: 2) == 0 {
          resting.tables.rest(question)
        }
        #expect(try resting.reading() == Reading(of: plain.tables))
      }
      if generator.next(below: 8) == 0 {
        resting.rest(endedBefore: 0)
        resting.tables = try LiveTables(
          restoring: resting.stored, rowSet: resting.tables.rowSet.bytes)
        resting.tables.follow(.all)
        resting.tables.atOnceMax = 0
        resting.known = KnownAnswers()
        #expect(try resting.reading() == Reading(of: plain.tables))
      }
    }
    resting.rest(endedBefore: 1 << 48)
    for question in Workload.questions where resting.tables.isAwake(question) {
      #expect(resting.tables.question(question)?.answers ?? 0 == 0)
    }
    #expect(resting.tables.rowSet == plain.tables.rowSet)
    #expect(resting.stored.rows.filter { !(24...26).contains($0.value.table) } == plain.stored)
  }

  @Test func `the workload wakes answers for every reason`() throws {
    var reads = 0
    for seed in UInt64(0)..<40 {
      var resting = RestingRun()
      var time: UInt64 = 1 << 46
      for placed in Workload(seed: seed).interleaved(seed: 4) {
        try resting.apply(placed, effort: 5)
        time += 20_000
        resting.rest(endedBefore: time)
      }
      reads += resting.reads
    }
    #expect(reads > 300)
  }

  /// Three agents and a question that two have answered.
  private static func answered() throws -> RestingRun {
    var run = RestingRun()
    let operations: [SwarmOperation] = [
      .register(Samples.registration()),
      .register(Samples.registration(Samples.bob, name: "Bob", token: 8)),
      .register(Samples.registration(Samples.judge, name: "Judge", capabilities: .all, token: 9)),
      .ask(Samples.posting()), .answer(Samples.answer()),
      .answer(Samples.answer(Samples.bob, value: "Lyon")),
    ]
    for (index, operation) in operations.enumerated() {
      try run.apply(Placed(operation, at: Samples.stamp(UInt64(index) + 1)), effort: 100)
    }
    run.store()
    return run
  }

  @Test func `answers that were read are known again until what they count for changes`() throws {
    var run = try RestTests.answered()
    run.rest(endedBefore: 1 << 40)
    var read: [CountedAnswers] = []
    for (time, value) in [(20, "Lyon"), (19, "Paris")] as [(UInt64, String)] {
      let reading = try #require(run.tables.reading(of: Samples.question))
      #expect(reading.knowing(read.last).isEvicted)
      let outcome = try reading.decide(reading: run.stored, into: &read)
      let again = reading.knowing(read.last)
      #expect(!again.isEvicted)
      #expect(again.decide() == outcome)
      // The earlier one takes the place of the other.
      let resolution = Samples.resolution(value: value)
      try run.apply(Placed(.resolve(resolution), at: Samples.stamp(time)), effort: 5)
    }
    #expect(run.tables.reading(of: Samples.question)?.knowing(read.last).isEvicted == true)
    #expect(read.map(\.count) == [2, 2])
  }

  @Test func `answers stay until they are stored and their question is over`() throws {
    var run = try RestTests.answered()
    let end = Samples.deadline
    for (time, stored, effort, isDone, isAwake) in [
      (end, 6, 100, true, true), (end + 1, 5, 100, true, true), (end + 2, 6, 0, false, true),
      (end + 2, 6, 100, true, false),
    ] {
      var left = effort
      let isDoneNow = run.tables.rest(endedBefore: time, stored: stored, within: &left)
      #expect(isDoneNow == isDone)
      #expect(run.tables.isAwake(Samples.question) == isAwake)
    }
    #expect(run.tables.answer(Samples.question, Samples.alice) == nil)
    #expect(run.tables.question(Samples.question)?.answersCounted == 2)
  }

  @Test func `other answers than those that were let go of are refused`() throws {
    var run = try RestTests.answered()
    run.tables.rest(Samples.question)
    let answers = try run.stored.answers(to: Samples.question).list
    for (given, isRight) in [([], false), ([answers[0], answers[0]], false), (answers, true)] {
      var stored = StoredAnswers()
      for answer in given { stored.append(answer) }
      let isTaken = run.tables.wake(Samples.question, with: stored)
      #expect(isTaken == isRight)
      #expect(run.tables.isAwake(Samples.question) == isRight)
    }
    #expect(run.tables.answer(Samples.question, Samples.bob)?.isCounted == true)
  }

  @Test func `a recent truth does not bring evicted answers back for good`() throws {
    var run = try RestTests.answered()
    run.tables.rest(Samples.question)
    run.store()
    try run.apply(Placed(.resolve(Samples.resolution()), at: Samples.stamp(20)), effort: 5)
    #expect(run.reads == 1 && !run.tables.hasUnwrittenSums)
    #expect(run.tables.score(Samples.bob)?.resolvedAnswers == 1)
    run.store()
    try RestTests.expect(run, isAwake: false)
  }

  @Test func `rows of one size and different layouts are read as each is alone`() throws {
    let run = try RestTests.answered()
    let row = try #require(
      run.stored.rows.values.first { $0.table == LiveTables.answerSchema.number })
    let rows = [("abc", "d"), ("a", "bcd"), ("b", "cde"), ("abcd", "")].map { first, second in
      var values = row.values
      (values[4], values[5]) = (.text(first), .text(second))
      return Row(LiveTables.answerSchema, values)
    }
    #expect(
      rows.map { $0.hasLayout(Array(rows[1].fields), of: rows[1]) } == [false, true, true, false])
    var answers = StoredAnswers()
    for row in rows { try answers.append(answer: row) }
    #expect(try answers.list == rows.map { try StoredAnswer($0) })
  }

  @Test func `a start finds sums and marks that were changed`() throws {
    var run = try RestTests.answered()
    run.rest(endedBefore: 1 << 48)
    let rowSet = run.tables.rowSet.bytes
    _ = try LiveTables(restoring: run.stored, rowSet: rowSet)
    for (key, row) in run.stored.rows where row.table != LiveTables.answerSchema.number {
      var damaged = run.stored
      damaged.rows[key] = nil
      #expect(throws: RestoreError.self) {
        _ = try LiveTables(restoring: damaged, rowSet: rowSet)
      }
    }
  }

  @Test func `a start reads the answers to open questions alone`() throws {
    var run = try RestTests.answered()
    for number in UInt64(2)...20 {
      let question = QuestionID(high: 0x90, low: number)
      try run.apply(
        Placed(.ask(Samples.posting(question)), at: Samples.stamp(100 + number)), effort: 100)
    }
    run.store()
    for queries in [2, 0] {
      run.stored.queries.count = 0
      let tables = try LiveTables(restoring: run.stored, rowSet: run.tables.rowSet.bytes)
      #expect(run.stored.queries.count == queries)
      #expect(tables.isAwake(Samples.question) == (queries > 0))
      #expect(tables.question(Samples.question)?.answersCounted == 2)
      run.rest(endedBefore: 1 << 48)
    }
  }

  @Test func `an open question stays awake, however early it was answered`() throws {
    var run = RestingRun()
    let deadline: UInt64 = 200_000
    for (time, operation) in [
      (1, .register(Samples.registration())), (2, .register(Samples.registration(Samples.bob))),
      (3, .answer(Samples.answer(Samples.bob))),
    ] as [(UInt64, SwarmOperation)] {
      try run.apply(Placed(operation, at: Samples.stamp(time)), effort: 100)
    }
    run.rest(endedBefore: 70_000)
    #expect(!run.tables.isAwake(Samples.question))
    try run.apply(
      Placed(.ask(Samples.posting(deadline: deadline)), at: Samples.stamp(130_000)), effort: 100)
    for (time, isAwake) in [(70_001, true), (deadline, true), (deadline + 1, false)] {
      run.rest(endedBefore: time)
      try RestTests.expect(run, isAwake: isAwake)
    }
  }

  /// Checks whether the answers to the question are in memory, also after a start.
  private static func expect(_ run: RestingRun, isAwake: Bool) throws {
    let restored = try LiveTables(restoring: run.stored, rowSet: run.tables.rowSet.bytes)
    for tables in [run.tables, restored] {
      #expect(tables.isAwake(Samples.question) == isAwake)
    }
  }

  @Test(arguments: [1, 2, 100])
  func `a question rests with its true answer, and rises when that is none`(effort: Int) throws {
    var run = try RestTests.answered()
    try run.apply(
      Placed(.resolve(Samples.resolution()), at: Samples.stamp(20)), effort: effort)
    for (time, isAwake) in [(20, true), (21, false)] as [(UInt64, Bool)] {
      run.rest(endedBefore: time, effort: effort)
      try RestTests.expect(run, isAwake: isAwake)
    }
    // An earlier registration, by which the judge may not resolve.
    let registration = Samples.registration(Samples.judge, capabilities: .answer, token: 9)
    try run.apply(
      Placed(.register(registration), at: Samples.stamp(1, lane: 2)), effort: effort)
    run.store()
    try RestTests.expect(run, isAwake: true)
    #expect(run.tables.question(Samples.question)?.answersCounted == 2)
    for (time, isAwake) in [(Samples.deadline, true), (Samples.deadline + 1, false)] {
      run.rest(endedBefore: time, effort: effort)
      try RestTests.expect(run, isAwake: isAwake)
    }
  }

  @Test func `an open question that a wrong clock laid to rest rises with its next answer`() throws
  {
    var run = try RestTests.answered()
    run.rest(endedBefore: Samples.deadline + 5_000_000)
    #expect(!run.tables.isAwake(Samples.question))
    for time in 20...23 as ClosedRange<UInt64> {
      run.rest(endedBefore: time)
      let answer = Samples.answer(AgentID(high: 0xa9e, low: time))
      try run.apply(Placed(.answer(answer), at: Samples.stamp(time)), effort: 1)
      run.rest(endedBefore: Samples.deadline)
      try RestTests.expect(run, isAwake: true)
    }
    #expect(run.reads == 1)
    run.rest(endedBefore: Samples.deadline + 1)
    try RestTests.expect(run, isAwake: false)
  }

  @Test func `answers that follow each other wake the others once, however late they are`() throws {
    var run = try RestTests.answered()
    var now = Samples.deadline + 5_000_000
    run.rest(endedBefore: now)
    #expect(!run.tables.isAwake(Samples.question))
    for (time, pause, isAwake) in [
      (20, 9_000, true), (21, 9_000, true), (22, 10_000, true), (23, 10_001, false),
      (24, 1, true),
    ] as [(UInt64, UInt64, Bool)] {
      let answer = Samples.answer(AgentID(high: 0xa9e, low: time))
      try run.apply(Placed(.answer(answer), at: Samples.stamp(time)), effort: 1)
      now += pause
      run.rest(endedBefore: now)
      #expect(run.tables.isAwake(Samples.question) == isAwake)
    }
    #expect(run.reads == 2)
  }

  @Test func `a question that is over when it comes waits for its answers`() throws {
    var run = RestingRun()
    run.rest(endedBefore: Samples.deadline + 5_000_000)
    let operations: [SwarmOperation] = [
      .ask(Samples.posting()), .answer(Samples.answer()), .answer(Samples.answer(Samples.bob)),
    ]
    for (index, operation) in operations.enumerated() {
      try run.apply(Placed(operation, at: Samples.stamp(UInt64(index) + 1)), effort: 1)
      run.rest(endedBefore: Samples.deadline + 5_000_001)
    }
    #expect(run.tables.isAwake(Samples.question))
    #expect(run.reads == 0)
    run.rest(endedBefore: Samples.deadline + 5_020_000)
    #expect(!run.tables.isAwake(Samples.question))
  }

  @Test func `a question of many answers rests and wakes in many short steps`() throws {
    var run = RestingRun()
    func apply(_ operation: SwarmOperation, at time: UInt64) throws {
      try run.apply(Placed(operation, at: Samples.stamp(time)), effort: .max)
    }
    try apply(.register(Samples.registration()), at: 1)
    try apply(
      .register(Samples.registration(Samples.judge, capabilities: .resolve, token: 8)), at: 2)
    try apply(.ask(Samples.posting()), at: 3)
    let agents = (1...1_000).map { AgentID(high: 0xa9e, low: $0) }
    for agent in agents {
      try apply(.register(Samples.registration(agent)), at: 3 + 2 * agent.low)
      try apply(.answer(Samples.answer(agent)), at: 4 + 2 * agent.low)
    }
    run.store()
    var steps = 0
    var isDone = false
    while !isDone {
      var effort = 100
      isDone = run.tables.rest(
        endedBefore: Samples.deadline + 1, stored: run.tables.counts.operations, within: &effort)
      #expect(effort > -10)
      #expect(run.tables.isAwake(Samples.question) != isDone)
      steps += 1
    }
    #expect(steps > 10)
    run.store()
    steps = 0
    let resolution = SwarmOperation.resolve(Samples.resolution()).encoded
    var effort = 100
    var rows: [Row] = []
    isDone = run.tables.apply(
      resolution, at: Samples.stamp(20_000), within: &effort, into: &rows)
    while !isDone {
      #expect(effort > -10)
      #expect(run.tables.question(Samples.question)?.resolution == nil)
      if let wanted = run.tables.wanted { run.tables.load(try run.stored.find([wanted])) }
      effort = 100
      isDone = run.tables.goOn(within: &effort, into: &rows)
      steps += 1
    }
    #expect(steps > 70)
    #expect(agents.allSatisfy { run.tables.score($0)?.correct == 1 })
  }
}
