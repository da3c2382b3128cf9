import BFTCore
import FinalitySimulator
import Primitives
import Testing

@Suite struct FinalityWorldTests {
  typealias Campaign = FinalityCampaign<TextbookEngine>

  /// The mutants that apply to the textbook engine, each with a run that kills it.
  static let kills: [MutantKill] = [
    (.finalizeAfterNullify, "lossy-links", 4, 2, .voteExclusivity),
    (.skipJustification, "skipper", 4, 2, .justification),
    (.forgetJournal, "crash-points", 4, 13, .voteExclusivity),
    (.ignoreNotarizationAfterNullify, "lossy-links", 4, 2, .growth),
    (.smallQuorum, "happy-path", 7, 1, .certificateValidity),
    (.skipEvidence, "conflicter", 4, 1, .evidenceIsFound),
    (.skipLeaderCheck, "usurper", 4, 1, .leadership),
    (.naiveAmnesia, "lost-journal", 4, 2, .voteExclusivity),
  ]

  /// The killing runs without their mutants, plus other scenarios.
  static let runs: [(scenario: String, validators: Int, seed: UInt64)] =
    kills.map { (scenario: $0.scenario, validators: $0.validators, seed: $0.seed) }
    + [
      "half-partition", "hidden-notarization", "silent-leader", "equivocating-leader",
      "withheld-votes", "nuller", "chaos", "twins", "all-crash",
    ].map { (scenario: $0, validators: 4, seed: 1) }

  @Test(arguments: runs)
  func `the textbook engine preserves all invariants`(name: String, validators: Int, seed: UInt64)
    throws
  {
    let scenario = try #require(FinalityScenario.named(name))
    let row = Campaign.scenario(scenario, validators: validators, seeds: seed...seed)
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

  @Test func `a run is determined by its seed`() throws {
    let scenario = try #require(FinalityScenario.named("crashes-and-chaos"))
    let first = Campaign.run(scenario, validators: 4, seed: 1)
    let replay = Campaign.run(scenario, validators: 4, seed: 1)
    let other = Campaign.run(scenario, validators: 4, seed: 2)
    #expect(first.traceHash == replay.traceHash && first.events == replay.events)
    #expect(first.traceHash != other.traceHash)
  }

  @Test func `unreported execution divergence is detected`() throws {
    let scenario = try #require(FinalityScenario.named("divergent-execution"))
    let run = Campaign.run(scenario, validators: 4, seed: 1)
    #expect(run.violations.contains { $0.rule == .divergenceIsFound })
  }

  @Test func `an engine that sends messages while idle is detected`() throws {
    let scenario = try #require(FinalityScenario.named("idle"))
    let run = Campaign.run(scenario, validators: 4, seed: 1)
    #expect(run.violations.contains { $0.rule == .quiescence })
  }
}
