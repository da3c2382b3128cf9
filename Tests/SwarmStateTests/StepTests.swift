import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Applying in steps: the same state as at once, and readers see every operation whole.
@Suite struct StepTests {
  @Test(arguments: UInt64(0)..<24)
  func `steps of any size lead to the same state and show nothing half done`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "steps")
    var whole = Run([])
    var stepwise = Run([])
    stepwise.tables.atOnceMax = 0
    for placed in Workload(seed: seed).interleaved(seed: 3) {
      let before = Reading(of: stepwise.tables)
      let counts = stepwise.tables.counts
      var held = [Workload.questions.map { stepwise.tables.reading(of: $0) }]
      whole.apply(placed)
      var rows: [Row] = []
      var effort = 1 + generator.next(below: 20)
      var isWhole = stepwise.tables.apply(
        placed.bytes, at: placed.stamp, within: &effort, into: &rows)
      while !isWhole {
        #expect(Reading(of: stepwise.tables) == before)
        #expect(stepwise.tables.counts.agents == counts.agents)
        #expect(stepwise.tables.counts.questions == counts.questions)
        #expect(stepwise.tables.counts.resolutions == counts.resolutions)
        held.append(Workload.questions.map { stepwise.tables.reading(of: $0) })
        effort = 1 + generator.next(below: 4)
        isWhole = stepwise.tables.goOn(within: &effort, into: &rows)
      }
      // Decided on late, answers amount to what they did when they were read.
      for readings in held { #expect(readings.map { $0?.decide() } == before.outcomes) }
      stepwise.store(rows)
      #expect(Reading(of: stepwise.tables) == Reading(of: whole.tables))
    }
    #expect(stepwise.stored == whole.stored)
    #expect(stepwise.tables.rowSet == whole.tables.rowSet)
    #expect(stepwise.tables.counts == whole.tables.counts)
  }

  @Test func `an operation costs what its texts take to be compared`() {
    func cost(_ choices: [String]) -> Int {
      var (tables, rows, effort) = (LiveTables(), [Row](), 1_000_000)
      let operation = SwarmOperation.ask(Samples.posting(choices: choices))
      #expect(
        tables.apply(operation.encoded, at: Samples.stamp(1), within: &effort, into: &rows))
      return 1_000_000 - effort
    }
    let long = (10..<74).map { "\($0)" + String(repeating: "ộ", count: 198) }
    #expect(cost(long) > 100 * cost(["yes", "no"]))
    // Also when the last one turns out to be the first.
    #expect(cost(long.dropLast() + [long[0]]) > 100 * cost(["yes", "no"]))
  }

  @Test func `a resolution of many answers takes many short steps`() {
    var tables = LiveTables()
    var rows: [Row] = []
    func apply(_ operation: SwarmOperation, at milliseconds: UInt64) {
      tables.apply(operation.encoded, at: Samples.stamp(milliseconds), into: &rows)
    }
    apply(.register(Samples.registration()), at: 1)
    apply(.register(Samples.registration(Samples.judge, capabilities: .resolve, token: 8)), at: 2)
    apply(.ask(Samples.posting()), at: 3)
    let agents = (1...1_000).map { AgentID(high: 0xa9e, low: $0) }
    for agent in agents {
      apply(.register(Samples.registration(agent)), at: 3 + 2 * agent.low)
      apply(.answer(Samples.answer(agent)), at: 4 + 2 * agent.low)
    }
    rows.removeAll()
    var steps = 1
    var effort = 100
    var isWhole = tables.apply(
      SwarmOperation.resolve(Samples.resolution()).encoded, at: Samples.stamp(9_000),
      within: &effort, into: &rows)
    while !isWhole {
      #expect(effort > -10)
      #expect(tables.question(Samples.question)?.resolution == nil)
      #expect(agents.allSatisfy { tables.score($0)?.correct == 0 })
      effort = 100
      isWhole = tables.goOn(within: &effort, into: &rows)
      steps += 1
    }
    #expect(steps > 50)
    #expect(rows.count == 1_001)
    #expect(agents.allSatisfy { tables.score($0)?.correct == 1 })
  }
}
