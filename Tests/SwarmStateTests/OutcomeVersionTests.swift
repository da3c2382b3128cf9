import AnswerCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Outcome versions, which serve as keys for cached outcomes.
@Suite struct OutcomeVersionTests {
  /// A record of every observed outcome, by question and version.
  private struct OutcomeChecker {
    private struct Key: Hashable {
      let question: QuestionID
      let version: OutcomeVersion
    }

    private var outcomes: [Key: ExplainedOutcome] = [:]

    /// Checks that each question's outcome equals any earlier one with the same version.
    mutating func check(against tables: LiveTables, _ stored: StoredTables = StoredTables()) throws
    {
      for question in Workload.questions {
        guard let reading = tables.outcomeInput(of: question) else { continue }
        var read: [CountedAnswers] = []
        let outcome = try reading.explain(reading: stored, into: &read)
        let key = Key(question: question, version: reading.version)
        #expect(outcomes.updateValue(outcome, forKey: key) ?? outcome == outcome)
      }
    }
  }

  @Test(arguments: Workload.seeds)
  func `a version determines its outcome, even mid-operation`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "versions")
    var checker = OutcomeChecker()
    var tables = LiveTables()
    tables.inlineAnswersMax = 0
    for placed in Workload(seed: seed).interleaved(seed: 5) {
      var rows: [Row] = []
      var effort = 1 + generator.next(below: 9)
      var isComplete = tables.apply(placed.bytes, at: placed.stamp, within: &effort, into: &rows)
      try checker.check(against: tables)
      while !isComplete {
        effort = 1 + generator.next(below: 4)
        isComplete = tables.resume(within: &effort, into: &rows)
        try checker.check(against: tables)
      }
    }
  }

  @Test(arguments: Workload.seeds)
  func `a version determines its outcome, even after eviction`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "versions at rest")
    var checker = OutcomeChecker()
    var run = EvictingRun()
    run.tables.inlineAnswersMax = seed.isMultiple(of: 2) ? 0 : 256
    for placed in Workload(seed: seed).interleaved(seed: 6) {
      try run.apply(placed, effort: 1 + generator.next(below: 12))
      try checker.check(against: run.tables, run.stored)
      if generator.next(below: 3) > 0 { continue }
      run.evict(endedBefore: Workload.start + generator.next(below: 400))
      try checker.check(against: run.tables, run.stored)
    }
  }

  @Test func `a version changes only when an input of the outcome changes`() throws {
    var tables = LiveTables()
    var time: UInt64 = 0
    func apply(_ operation: SwarmOperation) {
      var rows: [Row] = []
      time += 1
      tables.apply(operation.encoded, at: Samples.stamp(time), into: &rows)
    }
    func version() throws -> OutcomeVersion {
      try #require(tables.outcomeInput(of: Samples.question)).version
    }
    apply(.register(Samples.registration()))
    apply(.register(Samples.registration(Samples.bob, name: "Bob", token: 8)))
    apply(.register(Samples.registration(Samples.judge, capabilities: .all, token: 9)))
    apply(.ask(Samples.posting()))
    apply(.ask(Samples.posting(Samples.metal)))
    apply(.answer(Samples.answer()))
    let first = try version()
    apply(.answer(Samples.answer(to: Samples.metal, value: "gold")))
    apply(.register(Samples.registration(AgentID(high: 1, low: 1), token: 10)))
    #expect(try version() == first)
    apply(.answer(Samples.answer(Samples.bob, value: "Lyon")))
    let second = try version()
    #expect(second != first)
    // This changes the track record of an agent that also answered the first question.
    apply(.resolve(Samples.resolution(of: Samples.metal, value: "gold")))
    #expect(try version() != second)
  }

  @Test func `with per-owner weight caps, the version depends on agent ownership`() throws {
    var tables = LiveTables()
    var bftQuestion = Samples.posting(form: AnswerFormat(.short))
    bftQuestion.terms?.mode = .bft
    let operations: [(SwarmOperation, lane: UInt64)] = [
      (.register(Samples.registration()), 1),
      (.register(Samples.registration(Samples.bob, name: "Bob", token: 8)), 2),
      (.ask(bftQuestion), 1), (.ask(Samples.posting(Samples.metal)), 1),
    ]
    for (time, (operation, lane)) in operations.enumerated() {
      var rows: [Row] = []
      tables.apply(
        operation.encoded, at: Samples.stamp(UInt64(time) + 1, lane: lane), into: &rows)
    }
    func versions() -> [OutcomeVersion?] {
      [Samples.question, Samples.metal].map { tables.outcomeInput(of: $0)?.version }
    }
    let before = versions()
    let node = NodeID(key: Digest(words: 1, 2, 3, 4))
    tables.recordOwner(node, of: Samples.stamp(1, lane: 1).lane)
    #expect(versions() == before)
    tables.recordOwner(node, of: Samples.stamp(1, lane: 2).lane)
    #expect(versions()[0] != before[0])
    #expect(versions()[1] == before[1])
  }
}
