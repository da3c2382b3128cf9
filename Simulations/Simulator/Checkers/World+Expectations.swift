internal import Histories
internal import Primitives
internal import ScenarioLanguage

/// Client-side statistics of a run, in the same form as a drill's.
extension World {
  var attempts: [WriteAttempt] {
    ledger.attempts
      + zip(commands.history.records, ledger.commandNodes).compactMap { WriteAttempt($0, node: $1) }
  }

  /// The clients' writes stand in for probes, so an outage here is an upper bound.
  var levels: [LevelProbes] {
    LevelProbes.all(
      in: attempts, phases: ledger.phaseLog.phases, nodeCount: nodes.count,
      end: min(now.nanoseconds, scenario.duration.nanoseconds))
  }

  var workloadReport: WorkloadReport {
    WorkloadReport(Availability(levels, ledger.partitions), questionRecords)
  }

  /// Begins a phase after a fault or a recovery. Only whole nodes report its label.
  func recordPhase(isDisruptive: Bool) {
    var phase = FaultPhase("", from: now.nanoseconds)
    phase.isDisruptive = isDisruptive
    phase.stopped = Set(nodes.indices.filter { !nodes[$0].isAlive })
    ledger.phaseLog.add(phase)
  }

  func checkExpectations() {
    if let unmet = expectations.first(where: { !$0.isMet }) {
      report(.expectationsHold, nil, "expected that \(unmet.text); found: \(unmet.actual)")
    } else if scenario.detection != nil, ledger.detections == 0 {
      report(
        .expectationsHold, nil, "'expect detection' was never exercised: no node was down that long"
      )
    }
  }

  /// Returns the summary for the timeline chart.
  func summary(of verdict: Verdict, faults: [UInt64]) -> ControlVerdict {
    var summary = ControlVerdict(
      scenario: scenario.name,
      command: "swarmoracle simulate \(options.path ?? scenario.name) --seed \(seed)",
      seed: seed)
    summary.nanoseconds = min(scenario.duration, verdict.simulated).nanoseconds
    summary.tiers = WriteGaps.all(levels, calls: attempts, faults: faults)
    summary.leaderChanges = max(0, control.leaders.count - 1)
    summary.hadFaults = !faults.isEmpty
    summary.healNanoseconds = verdict.convergedAfter?.nanoseconds
    summary.workload = verdict.workload
    summary.expectations =
      verdict.violation.map { [.init($0.checker.rawValue, actual: $0.detail, isMet: false)] }
      ?? expectations
    return summary
  }

  private var expectations: [ControlVerdict.Expectation] {
    scenario.expectations(of: levels, calls: attempts, workloadReport)
  }
}
