import AnswerCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Versions of readings: whoever keeps an outcome goes by them.
@Suite struct OutcomeVersionTests {
  /// Every outcome that was ever seen.
  private struct Seen {
    private struct Name: Hashable {
      let question: QuestionID
      let version: OutcomeVersion
    }

    private var outcomes: [Name: ExplainedOutcome] = [:]

    /// Compares the outcomes of all questions with what was seen of the same versions.
    mutating func look(at tables: LiveTables, _ stored: StoredTables = StoredTables()) throws {
      for question in Workload.questions {
        guard let reading = tables.reading(of: question) else { continue }
        var read: [CountedAnswers] = []
        let outcome = try reading.explain(reading: stored, into: &read)
        let name = Name(question: question, version: reading.version)
        #expect(outcomes.updateValue(outcome, forKey: name) ?? outcome == outcome)
      }
    }
  }

  @Test(arguments: Workload.seeds)
  func `one version has one outcome, also while an operation is at work`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "versions")
    var seen = Seen()
    var tables = LiveTables()
    tables.atOnceMax = 0
    for placed in Workload(seed: seed).interleaved(seed: 5) {
      var rows: [Row] = []
      var effort = 1 + generator.next(below: 9)
      var isWhole = tables.apply(placed.bytes, at: placed.stamp, within: &effort, into: &rows)
      try seen.look(at: tables)
      while !isWhole {
        effort = 1 + generator.next(below: 4)
        isWhole = tables.goOn(within: &effort, into: &rows)
        try seen.look(at: tables)
      }
    }
  }

  @Test(arguments: Workload.seeds)
  func `one version has one outcome, wherever the answers are`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed, purpose: "versions at rest")
    var seen = Seen()
    var run = RestingRun()
    run.tables.atOnceMax = seed.isMultiple(of: 2) ? 0 : 256
    for placed in Workload(seed: seed).interleaved(seed: 6) {
      try run.apply(placed, effort: 1 + generator.next(below: 12))
      try seen.look(at: run.tables, run.stored)
      if generator.next(below: 3) > 0 { continue }
      run.rest(endedBefore: Workload.start + generator.next(below: 400))
      try seen.look(at: run.tables, run.stored)
    }
  }

  @Test func `a version stays until something changes that the outcome follows from`() throws {
    var tables = LiveTables()
    var time: UInt64 = 0
    func apply(_ operation: SwarmOperation) {
      var rows: [Row] = []
      time += 1
      tables.apply(operation.encoded, at: Samples.stamp(time), into: &rows)
    }
    func version() throws -> OutcomeVersion {
      try #require(tables.reading(of: Samples.question)).version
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
    // It says something of an agent who has answered this question, too.
    apply(.resolve(Samples.resolution(of: Samples.metal, value: "gold")))
    #expect(try version() != second)
  }

  @Test func `where answers are held to their owners, a version tells whose agents are`() throws {
    var tables = LiveTables()
    var byQuorum = Samples.posting(form: AnswerFormat(.short))
    byQuorum.terms?.mode = .bft
    let operations: [(SwarmOperation, lane: UInt64)] = [
      (.register(Samples.registration()), 1),
      (.register(Samples.registration(Samples.bob, name: "Bob", token: 8)), 2),
      (.ask(byQuorum), 1), (.ask(Samples.posting(Samples.metal)), 1),
    ]
    for (time, (operation, lane)) in operations.enumerated() {
      var rows: [Row] = []
      tables.apply(
        operation.encoded, at: Samples.stamp(UInt64(time) + 1, lane: lane), into: &rows)
    }
    func versions() -> [OutcomeVersion?] {
      [Samples.question, Samples.metal].map { tables.reading(of: $0)?.version }
    }
    let apart = versions()
    let node = NodeID(key: Digest(words: 1, 2, 3, 4))
    tables.note(node, of: Samples.stamp(1, lane: 1).lane)
    #expect(versions() == apart)
    tables.note(node, of: Samples.stamp(1, lane: 2).lane)
    #expect(versions()[0] != apart[0])
    #expect(versions()[1] == apart[1])
  }
}
