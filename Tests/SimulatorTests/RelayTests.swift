import Primitives
import ScenarioLanguage
import Simulator
import Testing

@Suite struct RelayTests {
  private static func scenario(_ relays: String, _ network: String = "") throws -> Scenario {
    try Scenario(
      name: "relays",
      parsing: """
        nodes 30
        duration 2s
        network delay 1ms..10ms \(network)
        disk latency 1ms..5ms
        \(relays)
        clients 8 rate 40/s quorum 50%
        expect converged within 30s
        """)
  }

  @Test func `every bundle reaches all nodes within three hops, with few duplicates`() throws {
    let verdict = Simulation.run(try Self.scenario("relays"), seed: 1)
    #expect(verdict.violation == nil, "\(describe(verdict))")
    let spread = verdict.dissemination
    #expect(spread.deliveries == verdict.bundles * 29, "nobody applies a bundle twice")
    #expect(spread.deliveries > 1_000)
    #expect((1...3).contains(spread.hopsMax), "\(spread.hopsMax) hops")
    #expect(spread.duplicates * 5 < spread.deliveries, "\(spread.duplicates) duplicates")
    #expect(spread.relayed * 10 > spread.deliveries * 7, "four in five come by relays")
  }

  @Test func `bundles lost in relaying are repaired by pulls`() throws {
    let scenario = try Self.scenario("relays", "loss 5%")
    let verdict = Simulation.run(scenario, seed: 3)
    #expect(verdict.violation == nil, "\(describe(verdict))")
    #expect(verdict.dissemination.deliveries == verdict.bundles * 29)
    #expect(verdict.probes[.pullRepaired] > 0)
  }

  @Test func `no bundle is forwarded when relays are disabled`() throws {
    let verdict = Simulation.run(try Self.scenario(""), seed: 4)
    #expect(verdict.violation == nil, "\(describe(verdict))")
    #expect(verdict.dissemination.relayed == 0)
    #expect(verdict.dissemination.hopsMax == 0)
  }
}
