/// Where a planted bug shows, and who has to notice it.
package struct MutantHunt: Sendable, CustomStringConvertible {
  /// The bug.
  package let mutant: Mutant
  /// The name of the scenario in which it shows, or `OperationsPlan.name`.
  package let scenario: String
  /// One of these seeds shows it.
  package let seeds: ClosedRange<UInt64>
  /// The checkers whose rules the bug breaks: one of them has to find it.
  package let checkers: Set<Checker>

  private init(
    _ mutant: Mutant, in scenario: String, seeds: ClosedRange<UInt64> = 1...1,
    by checkers: Set<Checker>
  ) {
    self.mutant = mutant
    self.scenario = scenario
    self.seeds = seeds
    self.checkers = checkers
  }

  package var description: String { mutant.rawValue }

  /// The first run in which the bug breaks a rule; `nil` when no seed shows it. `load` finds a
  /// scenario by its name.
  package func run(_ load: (String) throws -> Scenario) rethrows -> Verdict? {
    let file = scenario == OperationsPlan.name ? nil : try load(scenario)
    var options = Simulation.Options()
    options.mutant = mutant
    for seed in seeds {
      let verdict =
        file.map { Simulation.run($0, seed: seed, options: options) }
        ?? Simulation.run(OperationsPlan(seed: seed), options: options)
      if verdict.violation != nil { return verdict }
    }
    return nil
  }

  /// Every bug that can be planted.
  package static let all: [MutantHunt] = [
    .init(.skipFsync, in: "crash-restart", by: [.shownIsDurable, .acknowledgedIsDurable]),
    .init(.acceptUnsigned, in: "forged-input", by: [.authorship, .lanesDoNotFork]),
    .init(.dropGaps, in: "partition-heals", by: [.convergence]),
    .init(.pushBeforeDurable, in: "partition-heals", by: [.shownIsDurable]),
    .init(.acknowledgeBeforeDurable, in: "partition-heals", by: [.acknowledgedIsDurable]),
    .init(.loseControlSync, in: "torn-steps", by: [.saidIsDurable, .durableCommit]),
    .init(.forgetVote, in: "election-storm", seeds: 1...60, by: [.votesBind]),
    .init(.forgetTail, in: "leader-crash", by: [.recoveryIsExact]),
    .init(.voteBeforePersist, in: "election-storm", by: [.saidIsDurable]),
    .init(.doubleVote, in: "election-storm", by: [.electionSafety, .logMatching]),
    .init(.preVoteBinds, in: "returning-node", seeds: 1...20, by: [.leadersStay]),
    .init(.leaseReads, in: "paused-leader", seeds: 1...20, by: [.linearizability]),
    .init(.commitUncounted, in: "leader-crash", by: [.durableCommit]),
    .init(
      .commitOldTerms, in: "three-storm", seeds: 1...200,
      by: [.linearizability, .stateMachineSafety, .leaderCompleteness]),
    .init(.pruneAbsent, in: "finality-history", by: [.historyIsKept]),
    .init(.overstateRules, in: "finality-upgrade", by: [.rulesAreKnown]),
    .init(.tellBeforeDurable, in: "event-feed", seeds: 1...20, by: [.eventsComeOnce]),
    .init(.skipConfigurations, in: "member-replace", by: [.logMatching]),
    .init(.confirmUnsyncedTexts, in: "memories", by: [.memoriesSurvive]),
    .init(.skipForgetting, in: "memories", by: [.erasedStaysErased]),
    .init(.denyTexts, in: "memories", by: [.replicasConverge]),
    .init(
      .confirmAtOnce, in: "moving-swarm", seeds: 1...20,
      by: [.acknowledgedIsDurable, .convergence, .writesAreReportedOnce]),
    .init(.ignoreWatermark, in: "questions-partition", seeds: 1...20, by: [.deadlinesHold]),
    .init(.ignoreBrokenLinks, in: "broken-link", by: [.expectationsHold]),
    .init(.readyAtOnce, in: OperationsPlan.name, seeds: 1...20, by: [.writesSucceed]),
    .init(.refuseJoiners, in: OperationsPlan.name, seeds: 1...20, by: [.proceduresComplete]),
  ]
}
