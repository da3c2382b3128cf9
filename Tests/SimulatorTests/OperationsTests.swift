import ScenarioLanguage
import Simulator
import Testing

@Suite struct OperationsTests {
  @Test func `the seeds of the suite run every procedure`() {
    let plans = Shipped.runs.filter { $0.scenario == OperationsPlan.name }
      .map { OperationsPlan(seed: $0.seed) }
    let procedures = plans.flatMap(\.episodes).map(\.procedure)
    #expect(Set(procedures) == Set(OperationsPlan.Procedure.allCases))
  }

  @Test func `the reproduction command for a failure leads to the same failure`() throws {
    var options = Simulation.Options()
    options.mutant = .refuseJoiners
    // Its first episodes must not depend on how many nodes join later.
    let plan = try #require(
      (1...1_000).lazy.map { OperationsPlan(seed: $0, nodes: 3) }.first {
        $0.episodes.prefix(3).map(\.roster.nodeCount) == [3, 4, 5] && $0.episodes[0].isLoaded
      })
    let long = Simulation.run(plan, options: options)
    let short = Simulation.run(
      OperationsPlan(seed: plan.seed, nodes: 3, episodes: long.episodeCount), options: options)
    #expect(long.violation?.checker == .proceduresComplete && long.episodeCount == 2)
    #expect(short.audit == long.audit && short.violation?.detail == long.violation?.detail)
  }
}
