import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Rows on a simulated disk.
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

/// Eviction of answers from memory, and operations that need evicted answers.
@Suite struct AnswerEvictionTests {
  private static let agent = AgentID(high: 1, low: 1)
  private static let question = QuestionID(high: 2, low: 1)

  private static func registration(_ agent: AgentID) -> SwarmOperation {
    .register(
      AgentRegistration(
        agent: agent, name: "Agent \(agent.low)", description: "", platform: "custom",
        specialties: [], capabilities: .all, tokenDigest: Digest(words: 7, 0, 0, agent.low)))
  }

  /// Returns a swarm whose questions have ended, with one answer each.
  private static func answered(_ questions: [QuestionID] = [question]) throws -> SingleNodeSwarm {
    var swarm = try SingleNodeSwarm()
    let operations = questions.flatMap { question -> [SwarmOperation] in
      [
        .ask(
          QuestionPosting(
            question: question, asker: agent, text: "Is it too late for that question?",
            category: .factual, deadlineMilliseconds: SingleNodeSwarm.time(100), minimumAnswers: 1,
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
    // The question has ended, but its answer is not durable yet.
    #expect(questions.allSatisfy { swarm.machine.tables.isResident($0) })
    swarm.handle(.durable(through: written.sequence), at: 5_001)
    return swarm
  }

  /// Returns a swarm as `answered` does, with the answers evicted.
  private static func evicted(_ questions: [QuestionID] = [question]) throws -> SingleNodeSwarm {
    var swarm = try answered(questions)
    let second = swarm.endTurn(at: 5_010)
    let summaries = try #require(second)
    #expect(summaries.bundles.isEmpty && !summaries.rows.isEmpty)
    #expect(!questions.contains { swarm.machine.tables.isResident($0) })
    swarm.handle(.durable(through: summaries.sequence), at: 5_011)
    return swarm
  }

  @Test func `no answers are evicted while the clock may be wrong`() throws {
    var swarm = try AnswerEvictionTests.answered()
    swarm.distrustClock(until: 6_000, at: 5_002)
    for (time, isResident) in [(5_999, true), (6_000, false)] as [(UInt64, Bool)] {
      let summaries = swarm.endTurn(at: time)
      #expect((summaries == nil) == isResident)
      #expect(swarm.machine.tables.isResident(AnswerEvictionTests.question) == isResident)
    }
  }

  @Test func `an operation waits for evicted answers, and later operations wait for it`() throws {
    var swarm = try AnswerEvictionTests.evicted()
    let question = AnswerEvictionTests.question
    swarm.submit(
      [.resolve(Resolution(question: question, resolver: AnswerEvictionTests.agent, value: "yes"))],
      at: 5_020)
    var batch = swarm.endTurn(at: 5_021)
    #expect(batch == nil)
    #expect(swarm.effects.loadRequests == [.answersTo(question)])
    swarm.submit([AnswerEvictionTests.registration(AgentID(high: 1, low: 2))], at: 5_022)
    batch = swarm.endTurn(at: 5_030)
    #expect(batch == nil)
    // The answers are requested only once, and readers do not see the operation yet.
    #expect(swarm.effects.loadRequests.isEmpty)
    #expect(swarm.machine.tables.question(question)?.resolution == nil)
    swarm.handle(.answersLoaded([try swarm.storedAnswers(question)]), at: 5_031)
    batch = swarm.endTurn(at: 5_032)
    let resolved = try #require(batch)
    #expect(resolved.bundles.count == 1)
    #expect(swarm.machine.tables.question(question)?.resolution?.value == "yes")
    #expect(!swarm.machine.tables.isResident(question))
    swarm.handle(.durable(through: resolved.sequence), at: 5_040)
    batch = swarm.endTurn(at: 5_041)
    #expect(batch == nil, "the commit delay waits for the first writer")
    batch = swarm.endTurn(at: 5_051)
    #expect(batch?.bundles.count == 1)
    #expect(swarm.machine.tables.counts.agents == 2)
  }

  @Test func `the answers that many operations need are loaded in one batch`() throws {
    let questions = (1...40).map { QuestionID(high: 3, low: $0) }
    var swarm = try AnswerEvictionTests.evicted(questions)
    swarm.submit(
      questions.map {
        .resolve(Resolution(question: $0, resolver: AnswerEvictionTests.agent, value: "yes"))
      }, at: 5_020)
    let early = swarm.endTurn(at: 5_021)
    #expect(early == nil)
    #expect(swarm.effects.loadRequests == questions.map { .answersTo($0) })
    swarm.handle(.answersLoaded(try questions.map { try swarm.storedAnswers($0) }), at: 5_022)
    let batch = swarm.endTurn(at: 5_023)
    #expect(batch?.bundles.count == 1)
    for question in questions {
      #expect(swarm.machine.tables.question(question)?.resolution?.value == "yes")
    }
  }

  @Test func `operations deferred until their protocol version are loaded and applied`() throws {
    let posting = SwarmOperation.ask(
      QuestionPosting(
        question: AnswerEvictionTests.question, asker: AnswerEvictionTests.agent,
        text: "Is it too early for that question?", category: .factual,
        deadlineMilliseconds: SingleNodeSwarm.time(100_000), minimumAnswers: 1, choices: []))
    // The same question, typed as short text: type, unit, tolerance, mode, rounds, reward,
    // recurring, delegates.
    var typed = posting.encoded
    typed[0] = 24
    typed.insert(contentsOf: [6, 0, 0, 1, 0, 0, 0, 0], at: 33)
    var disk = StoredRows()
    var tables = try LiveTables(restoring: disk, rowsHash: [])
    let stamp = OperationStamp(
      time: HybridTime(milliseconds: SingleNodeSwarm.time(0), counter: 0),
      lane: LaneID(digest: Digest(words: 5, 0, 0, 0)), number: 1, index: 0)
    tables.apply(typed, at: stamp, into: &disk.rows)
    #expect(tables.question(AnswerEvictionTests.question) == nil && tables.hasPostponed)
    // A swarm without blocks has every protocol version active from the start.
    var swarm = try SingleNodeSwarm(tables)
    var batch = swarm.endTurn(at: 1)
    #expect(batch == nil && swarm.effects.loadRequests == [.postponed(part: 0)])
    swarm.submit([AnswerEvictionTests.registration(AnswerEvictionTests.agent)], at: 2)
    swarm.handle(.answersLoaded(try disk.find([.postponed(part: 0)])), at: 3)
    batch = swarm.endTurn(at: 4)
    #expect(batch?.rows.contains { $0.isRemoval } == true && batch?.bundles.count == 1)
    #expect(swarm.machine.tables.question(AnswerEvictionTests.question) != nil)
    #expect(swarm.machine.areTablesSettled)
  }

  @Test func `loaded answers that differ from the evicted ones are reported and not applied`()
    throws
  {
    var swarm = try AnswerEvictionTests.evicted()
    swarm.submit(
      [
        .resolve(
          Resolution(
            question: AnswerEvictionTests.question, resolver: AnswerEvictionTests.agent,
            value: "yes"))
      ], at: 5_020)
    _ = swarm.endTurn(at: 5_021)
    #expect(swarm.effects.loadRequests == [.answersTo(AnswerEvictionTests.question)])
    swarm.handle(
      .answersLoaded([.answersTo(AnswerEvictionTests.question, StoredAnswers())]), at: 5_022)
    let isReported = swarm.effects.notices.contains {
      if case .answersCorrupt = $0 { true } else { false }
    }
    #expect(isReported)
    let batch = swarm.endTurn(at: 5_030)
    #expect(batch == nil)
  }
}
