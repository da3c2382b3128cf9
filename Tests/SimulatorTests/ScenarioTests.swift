import ScenarioLanguage
import Simulator
import TestTier
import Testing

@Suite struct ScenarioTests {
  /// One run of each case, shared by the tests: they take most of the time. They are tasks, so that
  /// a test that waits for one blocks no thread that could run another.
  private static let runs: [Shipped.Case: Task<Verdict?, Never>] = {
    var runs: [Shipped.Case: Task<Verdict?, Never>] = [:]
    for entry in Shipped.selected { runs[entry] = Task { Shipped.run(entry) } }
    return runs
  }()

  /// Fallback scenarios and seeds for probes that no shared run hits. The first seed is known to
  /// hit it.
  private static let rareProbes: [Probe: (scenario: String, seeds: [UInt64])] = [
    .versionLost: ("finality-fork-lost", [5] + Array(1...20)),
    .headerLoaded: ("fork-across-restarts", [5, 9, 11] + Array(1...20)),
  ]

  @Test func `every scenario file and regression seed is covered`() throws {
    let names = try Shipped.names() + [OperationsPlan.name]
    #expect(names.count > 50 && Shipped.long.isSubset(of: names))
    let corpus = try Shipped.corpus()
    #expect(corpus.count >= 14 && corpus.allSatisfy { names.contains($0.scenario) })
    #expect(Set(Shipped.runs.map(\.scenario)).union(Shipped.long) == Set(names))
    #expect(Set(corpus).isSubset(of: Shipped.runs))
    #expect(Set(Shipped.sample).isSubset(of: Shipped.selected.map(\.scenario)))
  }

  @Test(arguments: Shipped.selected) func `a scenario violates no invariant`(
    entry: Shipped.Case
  ) async throws {
    // A scenario that does not parse is missing here.
    let verdict = try #require(await Self.runs[entry]?.value)
    #expect(verdict.violation == nil, "\(describe(verdict)) (once: \(entry.reason))")
    if entry.scenario == OperationsPlan.name {
      #expect(verdict.episodeCount == OperationsPlan.defaultEpisodeCount)
    } else {
      #expect(verdict.convergedAfter != nil)
    }
    // A run in which nothing happens proves nothing.
    let writes = verdict.writes
    #expect(writes.submitted == 0 || writes.local > 50 || writes.quorum > 50)
    let commands = verdict.commands
    #expect(writes.submitted > 0 || (commands.confirmed > 20 && commands.read > 10))
  }

  @Test(.enabled(if: Tier.isFull, "needs FULL_TESTS=1"), arguments: Probe.allCases)
  func `the scenarios hit every coverage probe`(
    probe: Probe
  ) async throws {
    for run in Self.runs.values {
      if let verdict = await run.value, verdict.probes[probe] > 0 { return }
    }
    let fallback = try #require(Self.rareProbes[probe], "\(probe.rawValue) never happened")
    let scenario = try Shipped.scenario(fallback.scenario)
    let found = fallback.seeds.first { Simulation.run(scenario, seed: $0).probes[probe] > 0 }
    #expect(found != nil, "\(probe.rawValue) never happened")
  }
}
