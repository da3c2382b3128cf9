/// A linearizability checker for histories of the control plane.
///
/// Each key is checked independently: a history is linearizable if its part for every key is
/// (Herlihy and Wing 1990, locality; Horn and Kroening, "Faster linearizability checking via
/// P-compositionality", 2015, as Porcupine does). The search within a key is that of Wing and Gong
/// (1993) with the memoization of Lowe ("Testing for linearizability", 2017). The model is a
/// register whose writes have increasing versions.
///
/// Unknown outcomes may have taken effect at any time after their call, or never. Keys are
/// initially absent. Operations whose return equals another's call count as concurrent.
///
/// Deviation: where versions are known they decide the order of writes, which makes the search
/// linear for histories without unknown outcomes.
package enum Linearizability {
  /// The verdict on all keys.
  package enum Outcome: String, Sendable {
    /// Every key has a linearization.
    case linearizable
    /// At least one key has none.
    case violated = "not linearizable"
    /// No violation was found, but the search exceeded its limits for some key.
    case undecided
  }

  /// The work budget of a check.
  package struct Limits: Sendable {
    /// Steps for one key; a step examines one candidate in one configuration.
    package var stepsPerKeyMax = 20_000_000
    /// Steps for all keys.
    package var stepsMax = 200_000_000

    package init() {}
  }

  /// The result of a check.
  package struct Report: Sendable {
    package var outcome = Outcome.linearizable
    /// The number of keys checked.
    package var keyCount = 0
    /// The number of operations checked, excluding rejected ones and reads without a response.
    package var operationCount = 0
    /// Steps that the search took.
    package var stepCount = 0
    /// The non-linearizable keys, fewest operations first.
    package var violatedKeys: [String] = []
    /// The keys whose search exceeded the limits.
    package var undecidedKeys: [String] = []
    /// The counterexample for the first of `violatedKeys`.
    package var explanation: OrderFailure?
  }

  /// Checks all keys of the history.
  package static func check(_ history: History, limits: Limits = Limits()) -> Report {
    let records = history.records
    var report = Report()
    for group in groups(of: records) {
      report.keyCount += 1
      report.operationCount += group.count
      let keyHistory = KeyHistory(group, of: records)
      var search = PlacementSearch(keyHistory)
      let stepsLeft = max(0, limits.stepsMax - report.stepCount)
      let outcome = search.run(stepsMax: min(limits.stepsPerKeyMax, stepsLeft))
      report.stepCount += search.steps
      let key = records[group[0]].key
      switch outcome {
      case .placed: break
      case .exhausted: report.undecidedKeys.append(key)
      case .stuck(let deadEnd):
        report.violatedKeys.append(key)
        if report.explanation == nil {
          report.explanation = OrderFailure(deadEnd, of: keyHistory, in: records)
        }
      }
    }
    if !report.violatedKeys.isEmpty {
      report.outcome = .violated
    } else if !report.undecidedKeys.isEmpty {
      report.outcome = .undecided
    }
    return report
  }

  /// Groups the indices of register operations by key, smallest group first.
  private static func groups(of records: [HistoryRecord]) -> [[Int]] {
    var groupIndices: [[UInt8]: Int] = [:]
    var groups: [[Int]] = []
    for (index, record) in records.enumerated() where record.constrainsRegister {
      let key = Array(record.key.utf8)
      if let groupIndex = groupIndices[key] {
        groups[groupIndex].append(index)
      } else {
        groupIndices[key] = groups.count
        groups.append([index])
      }
    }
    return groups.sorted { ($0.count, $0[0]) < ($1.count, $1[0]) }
  }
}

extension HistoryRecord {
  /// Whether the record constrains the value of its key.
  var constrainsRegister: Bool {
    switch operation {
    case .get: result != .unknown && result != .refused
    case .put, .compareAndSet, .delete: result != .refused
    case .lock, .unlock, .watch: false
    }
  }
}
