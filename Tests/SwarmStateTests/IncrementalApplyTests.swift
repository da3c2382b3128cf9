import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

/// Applying an operation in steps produces the same state as applying it at once, and is atomic for
/// readers.
@Suite struct IncrementalApplyTests {
  @Test(arguments: UInt64(0)..<24)
  func `any step size gives the same state and exposes no partial update`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "steps")
    var reference = Run([])
    var stepwise = Run([])
    stepwise.tables.inlineAnswersMax = 0
    for placed in Workload(seed: seed).interleaved(seed: 3) {
      let before = ObservedState(of: stepwise.tables)
      let counts = stepwise.tables.counts
      var snapshots = [Workload.questions.map { stepwise.tables.outcomeInput(of: $0) }]
      reference.apply(placed)
      var rows: [Row] = []
      var effort = 1 + generator.next(below: 20)
      var isComplete = stepwise.tables.apply(
        placed.bytes, at: placed.stamp, within: &effort, into: &rows)
      while !isComplete {
        #expect(ObservedState(of: stepwise.tables) == before)
        #expect(stepwise.tables.counts.agents == counts.agents)
        #expect(stepwise.tables.counts.questions == counts.questions)
        #expect(stepwise.tables.counts.resolutions == counts.resolutions)
        snapshots.append(Workload.questions.map { stepwise.tables.outcomeInput(of: $0) })
        effort = 1 + generator.next(below: 4)
        isComplete = stepwise.tables.resume(within: &effort, into: &rows)
      }
      // A snapshot evaluated later still reflects the state at the time it was read.
      for readings in snapshots { #expect(readings.map { $0?.decide() } == before.outcomes) }
      stepwise.store(rows)
      #expect(ObservedState(of: stepwise.tables) == ObservedState(of: reference.tables))
    }
    #expect(stepwise.stored == reference.stored)
    #expect(stepwise.tables.rowsHash == reference.tables.rowsHash)
    #expect(stepwise.tables.counts == reference.tables.counts)
  }

  @Test func `an operation's cost grows with the strings it compares`() {
    func cost(_ choices: [String]) -> Int {
      var (tables, rows, effort) = (LiveTables(), [Row](), 1_000_000)
      let operation = SwarmOperation.ask(Samples.posting(choices: choices))
      #expect(
        tables.apply(operation.encoded, at: Samples.stamp(1), within: &effort, into: &rows))
      return 1_000_000 - effort
    }
    let long = (10..<74).map { "\($0)" + String(repeating: "ộ", count: 198) }
    #expect(cost(long) > 100 * cost(["yes", "no"]))
    // Even if the last choice duplicates the first, which makes the operation invalid.
    #expect(cost(long.dropLast() + [long[0]]) > 100 * cost(["yes", "no"]))
  }

  @Test func `resolving a question with many answers is split into bounded steps`() {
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
    var isComplete = tables.apply(
      SwarmOperation.resolve(Samples.resolution()).encoded, at: Samples.stamp(9_000),
      within: &effort, into: &rows)
    while !isComplete {
      #expect(effort > -10)
      #expect(tables.question(Samples.question)?.resolution == nil)
      #expect(agents.allSatisfy { tables.score($0)?.correct == 0 })
      effort = 100
      isComplete = tables.resume(within: &effort, into: &rows)
      steps += 1
    }
    #expect(steps > 50)
    #expect(rows.count == 1_001)
    #expect(agents.allSatisfy { tables.score($0)?.correct == 1 })
  }
}
