import BFTCore
import FinalitySimulator
import Testing

/// A run that exposes a mutant, with the invariant that it violates.
typealias MutantKill = (
  mutant: FinalityMutant, scenario: String, validators: Int, seed: UInt64, rule: FinalityRule
)

@Suite struct EngineTests {
  typealias Campaign = FinalityCampaign<BFT>

  /// Every mutant, with a run that kills it.
  static let kills: [MutantKill] = [
    (.finalizeAfterNullify, "lossy-links", 4, 1, .voteExclusivity),
    (.skipJustification, "skipper", 4, 1, .justification),
    (.forgetJournal, "turncoat-leader", 4, 1, .voteExclusivity),
    (.ownVoteNotCounted, "all-crash-after-nullify", 4, 2, .growth),
    (.ignoreNotarizationAfterNullify, "lossy-links", 4, 1, .growth),
    (.smallQuorum, "half-partition", 7, 1, .certificateValidity),
    (.skipEvidence, "conflicter", 4, 1, .evidenceIsFound),
    (.skipLeaderCheck, "usurper", 4, 1, .leadership),
    (.pruneAboveFloor, "hailstorm", 4, 4, .voteExclusivity),
    (.naiveAmnesia, "lost-journal", 4, 1, .voteExclusivity),
    (.nullifyInDoubt, "late-votes", 4, 2, .abstention),
    (.ignoreBreach, "two-chains", 4, 1, .breachIsFound),
  ]

  /// The killing runs without their mutants, plus one run of each remaining scenario.
  static let runs: [(scenario: String, validators: Int, seed: UInt64)] =
    kills.map { (scenario: $0.scenario, validators: $0.validators, seed: $0.seed) }
    + FinalityScenario.all.filter { scenario in
      scenario.sizes.contains { $0 <= 4 }
        && !kills.contains { $0.scenario == scenario.name && $0.validators == 4 }
    }.map { (scenario: $0.name, validators: 4, seed: 1) }

  @Test(arguments: runs)
  func `the engine preserves all invariants`(name: String, validators: Int, seed: UInt64) throws {
    let scenario = try #require(FinalityScenario.named(name))
    let row = Campaign.scenario(scenario, validators: validators, seeds: seed...seed)
    #expect(row.isPassed, "\(FinalityRow.table([row]))")
  }

  @Test(arguments: ["replaced-disks-idle", "replaced-disks-busy"], 3...7)
  func `finality resumes after every disk was replaced in turn`(name: String, validators: Int)
    throws
  {
    let scenario = try #require(FinalityScenario.named(name))
    // Three validators are a special case, and the cheapest to run.
    let row = Campaign.scenario(
      scenario, validators: validators, seeds: validators == 3 ? 1...8 : 2...2)
    #expect(row.isPassed, "\(FinalityRow.table([row]))")
  }

  @Test func `a proof based on an old notarization also halts the other chain`() throws {
    let scenario = try #require(FinalityScenario.named("two-chains"))
    let row = Campaign.scenario(scenario, validators: 7, seeds: 26...26)
    #expect(row.isPassed, "\(FinalityRow.table([row]))")
  }

  @Test(arguments: kills)
  func `each mutant violates the expected invariant`(
    mutant: FinalityMutant, name: String, validators: Int, seed: UInt64, rule: FinalityRule
  ) throws {
    let scenario = try #require(FinalityScenario.named(name))
    let mutated = Campaign.run(scenario, validators: validators, seed: seed, mutant: mutant)
    #expect(mutated.violations.first?.rule == rule)
  }

  @Test func `a nullify that contradicts a finalize from before a wipe is detected`() throws {
    let scenario = try #require(FinalityScenario.named("late-votes"))
    let isFound = (1...20).contains { seed in
      Campaign.run(scenario, validators: 4, seed: seed, mutant: .nullifyInDoubt).violations.contains
      {
        $0.rule == .voteExclusivity && $0.detail.contains("nullifies what it finalized")
      }
    }
    #expect(isFound)
  }

  @Test func `every mutant has a killing run`() {
    #expect(Set(EngineTests.kills.map(\.mutant)) == Set(FinalityMutant.allCases))
  }
}
