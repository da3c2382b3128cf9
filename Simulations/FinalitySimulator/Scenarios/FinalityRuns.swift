internal import BFTCore

/// The command line's entry point to campaigns on the production engine.
package enum FinalityRuns {
  /// The names of campaigns, besides single scenarios.
  package static let campaigns = ["matrix", "mutants", "twins", "crash-points"]

  /// The names of all scenarios.
  package static var scenarios: [String] {
    (FinalityScenario.all + FinalityScenario.long).map { argument(forScenario: $0.name) }
  }

  /// Returns the name that `run` accepts for a scenario; some scenarios share theirs with a
  /// campaign.
  package static func argument(forScenario name: String) -> String {
    campaigns.contains(name) ? "\(name)-scenario" : name
  }

  /// Runs a campaign or a scenario; `nil` when there is none of that name, or it needs more
  /// validators.
  package static func run(
    _ name: String, validators: Int, seeds: ClosedRange<UInt64>, rounds: Int = 4,
    executor: ParallelFor? = nil
  ) -> FinalityReport? {
    typealias Campaign = FinalityCampaign<BFT>
    typealias Twins = TwinsCampaign<BFT>
    // Every campaign has a Byzantine validator.
    if validators < 4, campaigns.contains(name) { return nil }
    switch name {
    case "matrix":
      return FinalityReport(
        Campaign.matrix(validators: [validators], seeds: seeds, executor: executor))
    case "mutants":
      return FinalityReport(
        Campaign.mutants(validators: validators, seeds: seeds, executor: executor),
        replayWith: "mutants --validators \(validators) "
          + "--seeds \(seeds.lowerBound)..\(seeds.upperBound)")
    case "twins" where validators == 4:
      return FinalityReport(
        Twins.exhaustive(rounds: rounds, executor: executor), replayWith: "twins --rounds \(rounds)"
      )
    case "twins":
      return FinalityReport(
        [Twins.sampled(validators: validators, rounds: rounds, seeds: seeds, executor: executor)],
        replayWith: "twins --validators \(validators) --rounds \(rounds)")
    case "crash-points":
      return FinalityReport(
        CrashCampaign<BFT>.exhaustive(validators: validators, executor: executor),
        replayWith: "crash-points --validators \(validators)")
    // open set: names of scenarios
    default:
      let all = FinalityScenario.all + FinalityScenario.long
      guard let scenario = all.first(where: { argument(forScenario: $0.name) == name }),
        scenario.sizes.contains(where: { $0 <= validators })
      else { return nil }
      return FinalityReport([
        Campaign.scenario(scenario, validators: validators, seeds: seeds, executor: executor)
      ])
    }
  }
}
