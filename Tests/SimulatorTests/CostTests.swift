import Simulator
import Testing

/// What was won stays won: counts of what nodes do, in virtual time, so that they are the same on
/// every machine.
@Suite struct `The cost of writes` {
  private func run(
    _ clients: String, seconds: Int, nodes: Int = 4
  ) throws -> (Verdict, ReachBook) {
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
    options.measuresReach = true
    let verdict = Simulation.run(scenario, seed: 1, options: options)
    #expect(verdict.violation == nil)
    return (verdict, try #require(verdict.reach))
  }

  @Test func `is small for a lone write`() throws {
    let (verdict, reach) = try run("clients 1 rate 2/s final 100% patient", seconds: 20)
    let writes = UInt64(verdict.writes.final)
    #expect(writes > 20)
    // At each of four nodes: the block with the write, and at most one that vouches for it.
    #expect(reach.blocks <= writes * 4 * 2)
    #expect(reach.commits <= writes * 4 * 8)
    #expect(reach.agreements <= writes * 90)
    #expect(reach.messages <= writes * 60)
  }

  @Test func `is one block for a lone final write from rules 7 on`() throws {
    let (verdict, reach) = try run(
      "clients 1 rate 2/s final 100% patient\nrules 7\noutdated 1", seconds: 20)
    #expect(verdict.writes.final > 20)
    // Deadlines of questions and the last root take a few more.
    #expect(reach.blocks / 4 <= UInt64(verdict.writes.final) + 10)
  }

  @Test func `does not have every node tell every other one`() throws {
    let (verdict, reach) = try run("clients 1 rate 2/s patient", seconds: 10, nodes: 24)
    let writes = UInt64(verdict.writes.submitted)
    #expect(writes > 10)
    // From every node to every other one would be 23 each.
    #expect(reach.messages <= writes * 24 * 15)
  }

  @Test func `is shared by writes that come together`() throws {
    let (verdict, reach) = try run("clients 16 rate 400/s patient", seconds: 5)
    let writes = UInt64(verdict.writes.submitted)
    #expect(writes > 1_000)
    // Writes that follow each other wait a little for a block that carries more of them.
    #expect(reach.blocks <= writes * 4 / 6)
    #expect(reach.commits <= writes * 6)
  }
}
