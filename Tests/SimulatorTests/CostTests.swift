import ScenarioLanguage
import Simulator
import Testing

/// Performance regression tests. They count the nodes' work in virtual time, so results are the
/// same on every machine.
@Suite struct CostTests {
  private func run(
    _ clients: String, seconds: Int, nodes: Int = 4
  ) throws -> (Verdict, PropagationStatistics) {
    let scenario = try Scenario(
      name: "cost",
      parsing: """
        nodes \(nodes)
        duration \(seconds)s
        network delay 1ms..1ms
        disk latency 1ms..1ms
        \(clients)
        finality epochs 1000
        expect converged within 10s
        """)
    var options = Simulation.Options()
    options.measuresPropagation = true
    let verdict = Simulation.run(scenario, seed: 1, options: options)
    #expect(verdict.violation == nil)
    return (verdict, try #require(verdict.propagation))
  }

  @Test func `is small for an isolated write`() throws {
    let (verdict, counts) = try run("clients 1 rate 2/s final 100% patient", seconds: 20)
    let writes = UInt64(verdict.writes.final)
    #expect(writes > 20)
    // At each of four nodes: the block with the write, and at most one that certifies it.
    #expect(counts.blocks <= writes * 4 * 2)
    #expect(counts.commits <= writes * 4 * 8)
    #expect(counts.consensusMessages <= writes * 90)
    #expect(counts.messages <= writes * 60)
  }

  @Test func `is one block for an isolated final write`() throws {
    let (verdict, counts) = try run("clients 1 rate 2/s final 100% patient", seconds: 20)
    #expect(verdict.writes.final > 20)
    // Deadlines of questions and the last root take a few more.
    #expect(counts.blocks / 4 <= UInt64(verdict.writes.final) + 10)
  }

  @Test func `involves no all-to-all messaging`() throws {
    // Long enough that the handshakes of all pairs do not dominate.
    let (verdict, counts) = try run("clients 1 rate 2/s patient", seconds: 20, nodes: 24)
    let writes = UInt64(verdict.writes.submitted)
    #expect(writes > 10)
    // All-to-all would be 23 messages per node.
    #expect(counts.messages <= writes * 24 * 15)
  }

  @Test func `is amortized over concurrent writes`() throws {
    let (verdict, counts) = try run("clients 16 rate 400/s patient", seconds: 5)
    let writes = UInt64(verdict.writes.submitted)
    #expect(writes > 1_000)
    // Back-to-back writes wait briefly so that one block batches more of them.
    #expect(counts.blocks <= writes * 4 / 6)
    #expect(counts.commits <= writes * 6)
  }
}
