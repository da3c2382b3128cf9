import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Rows on a disk.
private struct StoredRows: RowSource {
  var rows: [Row] = []

  func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    for row in rows where row.table == table.number { try body(row) }
  }

  func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    for row in rows where row.table == table.number && row.values[0] == first { try body(row) }
  }

  func firstColumns(of table: TableSchema, where second: ColumnValue) throws -> [ColumnValue] {
    rows.filter { $0.table == table.number && $0.values[1] == second }.map { $0.values[0] }
  }
}

/// Answers that leave the memory, and operations that need them.
@Suite struct RestingTests {
  private static let agent = AgentID(high: 1, low: 1)
  private static let question = QuestionID(high: 2, low: 1)

  private static func registration(_ agent: AgentID) -> SwarmOperation {
    .register(
      AgentRegistration(
        agent: agent, name: "Agent \(agent.low)", description: "", platform: "custom",
        specialties: [], capabilities: .all, tokenDigest: Digest(words: 7, 0, 0, agent.low)))
  }

  /// A swarm whose questions are over, with one answer to each.
  private static func answered(_ questions: [QuestionID] = [question]) throws -> LonelySwarm {
    var swarm = try LonelySwarm()
    let operations = questions.flatMap { question -> [SwarmOperation] in
      [
        .ask(
          QuestionPosting(
            question: question, asker: agent, text: "Is it too late for that question?",
            category: .factual, deadlineMilliseconds: LonelySwarm.time(100), minimumAnswers: 1,
            choices: [])),
        .answer(
          AnswerPosting(
            question: question, agent: agent, value: "yes", content: "It is too late for that.",
            reasoning: "The answer took its time to come.", confidenceMillionths: 500_000,
            stakeMillionths: 0)),
      ]
    }
    swarm.submit([registration(agent)] + operations, at: 0)
    let first = swarm.endTurn(at: 1)
    let written = try #require(first)
    let early = swarm.endTurn(at: 5_000)
    #expect(early == nil)
    // The question is over, and its answer not yet on the disk.
    #expect(questions.allSatisfy { swarm.machine.tables.isAwake($0) })
    swarm.handle(.durable(through: written.sequence), at: 5_001)
    return swarm
  }

  /// The same with the answers at rest.
  private static func rested(_ questions: [QuestionID] = [question]) throws -> LonelySwarm {
    var swarm = try answered(questions)
    let second = swarm.endTurn(at: 5_010)
    let sums = try #require(second)
    #expect(sums.bundles.isEmpty && !sums.rows.isEmpty)
    #expect(!questions.contains { swarm.machine.tables.isAwake($0) })
    swarm.handle(.durable(through: sums.sequence), at: 5_011)
    return swarm
  }

  @Test func `while the clock may be wrong no answers leave the memory`() throws {
    var swarm = try RestingTests.answered()
    swarm.doubt(until: 6_000, at: 5_002)
    for (time, isAwake) in [(5_999, true), (6_000, false)] as [(UInt64, Bool)] {
      let sums = swarm.endTurn(at: time)
      #expect((sums == nil) == isAwake)
      #expect(swarm.machine.tables.isAwake(RestingTests.question) == isAwake)
    }
  }

  @Test func `an operation waits for answers at rest, and all that follows waits for it`() throws {
    var swarm = try RestingTests.rested()
    let question = RestingTests.question
    swarm.submit(
      [.resolve(Resolution(question: question, resolver: RestingTests.agent, value: "yes"))],
      at: 5_020)
    var batch = swarm.endTurn(at: 5_021)
    #expect(batch == nil)
    #expect(swarm.effects.answersWanted == [.to(question)])
    swarm.submit([RestingTests.registration(AgentID(high: 1, low: 2))], at: 5_022)
    batch = swarm.endTurn(at: 5_030)
    #expect(batch == nil)
    // It asks once, and readers see nothing of the operation.
    #expect(swarm.effects.answersWanted.isEmpty)
    #expect(swarm.machine.tables.question(question)?.resolution == nil)
    swarm.handle(.answersFound([try swarm.found(question)]), at: 5_031)
    batch = swarm.endTurn(at: 5_032)
    let resolved = try #require(batch)
    #expect(resolved.bundles.count == 1)
    #expect(swarm.machine.tables.question(question)?.resolution?.value == "yes")
    #expect(!swarm.machine.tables.isAwake(question))
    swarm.handle(.durable(through: resolved.sequence), at: 5_040)
    batch = swarm.endTurn(at: 5_041)
    #expect(batch == nil, "the commit delay waits for the first writer")
    batch = swarm.endTurn(at: 5_051)
    #expect(batch?.bundles.count == 1)
    #expect(swarm.machine.tables.counts.agents == 2)
  }

  @Test func `what many operations need is read in one go`() throws {
    let questions = (1...40).map { QuestionID(high: 3, low: $0) }
    var swarm = try RestingTests.rested(questions)
    swarm.submit(
      questions.map {
        .resolve(Resolution(question: $0, resolver: RestingTests.agent, value: "yes"))
      }, at: 5_020)
    let early = swarm.endTurn(at: 5_021)
    #expect(early == nil)
    #expect(swarm.effects.answersWanted == questions.map { .to($0) })
    swarm.handle(.answersFound(try questions.map { try swarm.found($0) }), at: 5_022)
    let batch = swarm.endTurn(at: 5_023)
    #expect(batch?.bundles.count == 1)
    for question in questions {
      #expect(swarm.machine.tables.question(question)?.resolution?.value == "yes")
    }
  }

  @Test func `operations that have waited for their rules are read and applied`() throws {
    let posting = SwarmOperation.ask(
      QuestionPosting(
        question: RestingTests.question, asker: RestingTests.agent,
        text: "Is it too early for that question?", category: .factual,
        deadlineMilliseconds: LonelySwarm.time(100_000), minimumAnswers: 1, choices: []))
    // The same in the form of a short text: type, unit, tolerance, mode, rounds, reward, recurring,
    // delegates.
    var typed = posting.encoded
    typed[0] = 24
    typed.insert(contentsOf: [6, 0, 0, 1, 0, 0, 0, 0], at: 33)
    var disk = StoredRows()
    var tables = try LiveTables(restoring: disk, rowSet: [])
    let stamp = OperationStamp(
      time: HybridTime(milliseconds: LonelySwarm.time(0), counter: 0),
      lane: LaneID(digest: Digest(words: 5, 0, 0, 0)), number: 1, index: 0)
    tables.apply(typed, at: stamp, into: &disk.rows)
    #expect(tables.question(RestingTests.question) == nil && tables.hasPostponed)
    // A swarm without blocks goes by all rules from the start.
    var swarm = try LonelySwarm(tables)
    var batch = swarm.endTurn(at: 1)
    #expect(batch == nil && swarm.effects.answersWanted == [.postponed(part: 0)])
    swarm.submit([RestingTests.registration(RestingTests.agent)], at: 2)
    swarm.handle(.answersFound(try disk.find([.postponed(part: 0)])), at: 3)
    batch = swarm.endTurn(at: 4)
    #expect(batch?.rows.contains { $0.isRemoval } == true && batch?.bundles.count == 1)
    #expect(swarm.machine.tables.question(RestingTests.question) != nil)
    #expect(swarm.machine.areTablesSettled)
  }

  @Test func `other answers than those that left the memory are told, and nothing is applied`()
    throws
  {
    var swarm = try RestingTests.rested()
    swarm.submit(
      [
        .resolve(
          Resolution(
            question: RestingTests.question, resolver: RestingTests.agent, value: "yes"))
      ], at: 5_020)
    _ = swarm.endTurn(at: 5_021)
    #expect(swarm.effects.answersWanted == [.to(RestingTests.question)])
    swarm.handle(.answersFound([.to(RestingTests.question, StoredAnswers())]), at: 5_022)
    let isTold = swarm.effects.notices.contains {
      if case .answersDamaged = $0 { true } else { false }
    }
    #expect(isTold)
    let batch = swarm.endTurn(at: 5_030)
    #expect(batch == nil)
  }
}
