import ScenarioLanguage
import Simulator
import Testing

@Suite struct SeveralSwarmsTests {
  private static func run(_ fault: String = "") throws -> Verdict {
    var options = Simulation.Options()
    options.isTraced = true
    let scenario = try Scenario(
      name: "several swarms",
      parsing: """
        nodes 4
        swarms 3
        duration 1500ms
        finality epochs 100
        network loss 1% duplicate 1%
        clock skew 200ms drift 100
        clients 4 rate 60/s quorum 40% final 20%
        \(fault)
        expect converged within 10s
        """)
    return Simulation.run(scenario, seed: 1, options: options)
  }

  /// Returns the trace without membership gossip, which carries a node's load across all its
  /// swarms.
  private static func events(_ verdict: Verdict) -> [String] {
    verdict.trace.filter { !$0.contains("membership(") }
  }

  private static let baseline = Task { try run() }

  @Test(arguments: [
    "at 700ms equivocate 2 in swarm 2", "at 700ms equivocate 2 to 4 in swarm 2",
    "at 700ms wipe 3 for 300ms in swarm 2", "at 700ms forge 1 in swarm 2",
  ]) func `a fault in one swarm does not affect the others`(fault: String) async throws {
    let baseline = try await Self.baseline.value
    let faulty = try Self.run(fault)
    #expect(baseline.violation == nil && faulty.violation == nil, "\(describe(faulty))")
    #expect(baseline.writes.final > 3 && baseline.others.allSatisfy { $0.writes.final > 3 })
    #expect(baseline.others[0].trace != faulty.others[0].trace)
    // Compared outside `#expect`, which would print both traces.
    let isMainUnchanged = Self.events(baseline) == Self.events(faulty)
    let isThirdUnchanged = baseline.others[1].trace == faulty.others[1].trace
    #expect(isMainUnchanged && isThirdUnchanged)
    #expect(baseline.others[1].audit == faulty.others[1].audit)
  }
}
