/// The result of checking one control plane run, simulated or on real processes.
package struct ControlVerdict: Sendable {
  /// The overall result.
  package enum Outcome: String, Sendable {
    /// All guarantees held.
    case pass = "PASS"
    /// A guarantee was violated.
    case fail = "FAIL"
    /// No violation was found, but a check exceeded its limits.
    case undecided = "UNDECIDED"
  }

  /// A scenario-specific assertion, such as a bound on a gap.
  package struct Expectation: Equatable, Sendable {
    /// The expected condition, such as `longest ordered gap at most 1 s`.
    package let text: String
    /// The observed value, such as `312 ms`.
    package let actual: String
    package let isMet: Bool

    package init(_ text: String, actual: String, isMet: Bool) {
      self.text = text
      self.actual = actual
      self.isMet = isMet
    }
  }

  /// Two concurrent writes to one key, found when a partition healed.
  package struct Conflict: Equatable, Sendable {
    package let key: String
    /// The merge policy that resolved the conflict.
    package let policy: String
    /// The result of the merge.
    package let detail: String

    package init(key: String, policy: String, detail: String) {
      self.key = key
      self.policy = policy
      self.detail = detail
    }
  }

  /// The limit on listed losses, and on listed conflicts. The counts are unbounded.
  package static let listedMax = 100

  /// The scenario's name.
  package let scenario: String
  /// The command that reproduces the run.
  package let command: String
  /// The seed, when the run has one.
  package let seed: UInt64?
  /// The duration of the run on its own clock.
  package var nanoseconds: UInt64 = 0
  /// Statistics for each consistency level that had writes.
  package var tiers: [WriteGaps] = []
  /// The number of leader changes.
  package var leaderChanges = 0
  /// The time from the end of the last fault to convergence; `nil` if the nodes never converged.
  package var healNanoseconds: UInt64?
  /// Whether the run had a fault to heal from.
  package var hadFaults = false
  /// The linearizability report; `nil` if there was no history to check.
  package var linearizability: Linearizability.Report?
  /// Violations of the revision, lock and watch guarantees.
  package var violations = HistoryViolations()
  package var expectations: [Expectation] = []
  package var workload: WorkloadReport?
  /// The availability by phase; `nil` in the core simulator, which has no probes.
  package var phases: PhaseReport?
  /// The attempts that agents repeated, and their moves to another node.
  package var retries: (count: Int, failovers: Int)?
  /// The statements of the scenario that had no effect.
  package var skippedStatements: [String] = []
  /// The guarantees of `violations` that the history exercised.
  private(set) var checkedGuarantees: [String] = []
  /// The number of acknowledged writes missing at the end.
  package private(set) var lostCount = 0
  /// Descriptions of the first lost writes.
  package private(set) var lostWrites: [String] = []
  package private(set) var conflictCount = 0
  /// The first conflicts.
  package private(set) var conflicts: [Conflict] = []

  package init(scenario: String, command: String, seed: UInt64? = nil) {
    self.scenario = scenario
    self.command = command
    self.seed = seed
  }

  /// Records the loss of an acknowledged write.
  package mutating func addLost(_ write: String) {
    lostCount += 1
    if lostWrites.count < Self.listedMax { lostWrites.append(write) }
  }

  /// Records a conflict.
  package mutating func addConflict(_ conflict: Conflict) {
    conflictCount += 1
    if conflicts.count < Self.listedMax { conflicts.append(conflict) }
  }

  /// Checks a control plane history: linearizability, revisions, locks and watches.
  package mutating func check(
    _ history: History, limits: Linearizability.Limits = Linearizability.Limits()
  ) {
    linearizability = Linearizability.check(history, limits: limits)
    violations.add(RevisionCheck.check(history))
    violations.add(LockCheck.check(history))
    violations.add(WatchCheck.check(history))
    let results = history.records.map(\.result)
    let exercised = [
      ("revisions", results.contains { if case .written = $0 { true } else { false } }),
      ("locks", results.contains { if case .acquired = $0 { true } else { false } }),
      ("watches", results.contains { if case .observed = $0 { true } else { false } }),
    ]
    checkedGuarantees = exercised.filter(\.1).map(\.0)
  }

  /// The number of acknowledged writes at all levels.
  package var acknowledged: Int { tiers.reduce(0) { $0 + $1.acknowledged } }

  package var outcome: Outcome {
    let hasFailed =
      lostCount > 0 || !violations.isEmpty || expectations.contains { !$0.isMet }
      || linearizability?.outcome == .violated || (hadFaults && healNanoseconds == nil)
    if hasFailed { return .fail }
    return linearizability?.outcome == .undecided ? .undecided : .pass
  }
}
