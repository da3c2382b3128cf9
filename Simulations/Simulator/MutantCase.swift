package import ScenarioLanguage

/// A mutation test: the scenario that exposes a mutant, and the checkers that must detect it.
package struct MutantCase: Sendable, CustomStringConvertible {
  package let mutant: Mutant
  /// The name of the scenario that exposes the mutant, or `OperationsPlan.name`.
  package let scenario: String
  /// At least one of these seeds exposes the mutant.
  package let seeds: ClosedRange<UInt64>
  /// One of these checkers must detect the mutant.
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

  /// Returns the first run with a violation; `nil` if the mutant survives all seeds. `load` looks
  /// up a scenario by name.
  package func run(_ load: (String) throws -> Scenario) rethrows -> Verdict? {
    let file =
      [OperationsPlan.name, Simulation.membershipName].contains(scenario) ? nil : try load(scenario)
    var options = Simulation.Options()
    options.mutant = mutant
    for seed in seeds {
      let verdict =
        if let file {
          Simulation.run(file, seed: seed, options: options)
        } else if scenario == OperationsPlan.name {
          Simulation.run(OperationsPlan(seed: seed), options: options)
        } else {
          Simulation.runMembership(seed: seed, options: options)
        }
      if verdict.violation != nil { return verdict }
    }
    return nil
  }

  /// One case per mutant.
  package static let all: [MutantCase] = [
    .init(.skipFsync, in: "crash-restart", by: [.publishedIsDurable, .acknowledgedIsDurable]),
    .init(.acceptUnsigned, in: "forged-input", by: [.authorship, .lanesDoNotFork]),
    .init(.dropGaps, in: "partition-heals", by: [.convergence]),
    .init(.pushBeforeDurable, in: "partition-heals", by: [.publishedIsDurable]),
    .init(.acknowledgeBeforeDurable, in: "partition-heals", by: [.acknowledgedIsDurable]),
    .init(.loseControlSync, in: "torn-steps", by: [.durableBeforeSend, .durableCommit]),
    .init(.forgetVote, in: "election-storm", seeds: 1...60, by: [.oneVotePerTerm]),
    .init(.forgetTail, in: "leader-crash", by: [.recoveryIsExact]),
    .init(.voteBeforePersist, in: "election-storm", by: [.durableBeforeSend]),
    .init(.doubleVote, in: "election-storm", by: [.electionSafety, .logMatching]),
    .init(.preVoteBumpsTerm, in: "returning-node", seeds: 1...20, by: [.leaderStability]),
    .init(.leaseReads, in: "paused-leader", seeds: 1...20, by: [.linearizability]),
    .init(.commitUncounted, in: "leader-crash", by: [.durableCommit]),
    .init(
      .commitOldTerms, in: "three-storm", seeds: 1...200,
      by: [.linearizability, .stateMachineSafety, .leaderCompleteness]),
    .init(.pruneAbsent, in: "finality-history", by: [.safePruning]),
    .init(.overstateVersion, in: "finality-upgrade", by: [.versionCompatibility]),
    .init(.publishBeforeDurable, in: "event-feed", seeds: 1...20, by: [.exactlyOnceEvents]),
    .init(.skipConfigurations, in: "member-replace", by: [.logMatching]),
    .init(.confirmUnsyncedContent, in: "memories", by: [.memoriesSurvive]),
    .init(.skipErasure, in: "memories", by: [.erasedStaysErased]),
    .init(.denyContent, in: "memories", by: [.replicasConverge]),
    .init(
      .confirmAtOnce, in: "moving-swarm", seeds: 1...20,
      by: [.acknowledgedIsDurable, .convergence, .writesAreReportedOnce]),
    .init(.ignoreWatermark, in: "questions-partition", seeds: 1...20, by: [.deadlinesHold]),
    .init(.ignoreBrokenLinks, in: "broken-link", by: [.expectationsHold]),
    .init(.readyAtOnce, in: OperationsPlan.name, seeds: 1...20, by: [.writesSucceed]),
    .init(
      .trustControlState, in: Simulation.membershipName, seeds: 1...2,
      by: [.validatorsAreAuthorized]),
    .init(.refuseJoiners, in: OperationsPlan.name, seeds: 1...20, by: [.proceduresComplete]),
  ]
}
