internal import JSONText
internal import ProgramKit

/// What a drill of healing found, and whether that is good enough.
struct HealVerdict: DrillVerdict {
  /// What came of one round; times count from when all was given back.
  struct Round {
    /// The node that was killed, from 1.
    let victim: Int
    /// When all nodes had one view, and all that any of them had held; `nil` for never.
    var levelMilliseconds: Int?
    /// When a write sent since then was final through every node; `nil` for never.
    var finalMilliseconds: Int?

    /// Whether all was well in the end.
    var isOver: Bool { levelMilliseconds != nil && finalMilliseconds != nil }

    /// The times in words.
    var text: String {
      "converged after \(HealVerdict.text(levelMilliseconds)), final after "
        + "\(HealVerdict.text(finalMilliseconds))"
    }
  }

  let plan: HealDrillPlan
  /// One round after the other; one that never was over is the last.
  var rounds: [Round] = []
  /// The longest turn of any node's loop.
  var longestTurnMicroseconds = 0
  /// What became of the writes with `final`.
  var finals = FinalityOutcome()
  /// Writes that were confirmed at other levels.
  var otherWrites = 0
  /// Answers to writes at other levels that nothing explains.
  var surprises: [String] = []

  init(_ plan: HealDrillPlan) {
    self.plan = plan
  }

  /// The longest time until nodes were level; `nil` when some round never was over.
  var worstLevelMilliseconds: Int? { HealVerdict.worst(rounds.map(\.levelMilliseconds)) }

  /// The longest time until writes were final; `nil` when some round never was over.
  var worstFinalMilliseconds: Int? { HealVerdict.worst(rounds.map(\.finalMilliseconds)) }

  private static func worst(_ times: [Int?]) -> Int? {
    times.contains(nil) ? nil : times.compactMap(\.self).max()
  }

  private static func text(_ milliseconds: Int?) -> String {
    milliseconds.map { "\($0) ms" } ?? "never"
  }

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures: [String] = []
    for (index, round) in rounds.enumerated() {
      let worst = HealVerdict.worst([round.levelMilliseconds, round.finalMilliseconds])
      if worst.map({ $0 > plan.healMillisecondsMax }) ?? true {
        failures.append(
          "round \(index + 1): \(round.text); the limit is \(plan.healMillisecondsMax) ms")
      }
    }
    failures += surprises.map { "unexpected response: \($0)" }
    return failures + finals.failures(nodes: plan.nodes)
  }

  var table: Table { HealVerdict.rounds.table(of: Array(rounds.enumerated())) }

  private static let rounds: [ReportField<(offset: Int, element: Round)>] = [
    ReportField("round", "ROUND") { .number($0.offset + 1) },
    ReportField("killed", "KILLED") { .number($0.element.victim) },
    ReportField("levelMilliseconds", "CONVERGED, MS") {
      .number($0.element.levelMilliseconds, none: "never")
    },
    ReportField("finalMilliseconds", "FINAL, MS") {
      .number($0.element.finalMilliseconds, none: "never")
    },
  ]

  var figures: [ReportField<HealVerdict>] {
    let course: [ReportField<HealVerdict>] = [
      ReportField("nodes") { .number($0.plan.nodes) },
      ReportField("busyThreads") { .number($0.plan.busyThreads) },
      ReportField("rounds") { .rows(HealVerdict.rounds, Array($0.rounds.enumerated())) },
      ReportField("worstLevelMilliseconds", "worst time to converge, ms") {
        .number($0.worstLevelMilliseconds, none: "never")
      },
      ReportField("worstFinalMilliseconds", "worst time to finality, ms") {
        .number($0.worstFinalMilliseconds, none: "never")
      },
      ReportField("longestTurnMicroseconds", "longest event loop iteration, ms") {
        FigureValue(
          .number($0.longestTurnMicroseconds), "\($0.longestTurnMicroseconds / 1_000)")
      },
    ]
    return course + FinalityOutcome.writes.map { $0.of(\.finals) }
      + [
        ReportField("confirmedAtOtherLevels", "acknowledged at other levels") {
          .number($0.otherWrites)
        }
      ]
      + FinalityOutcome.end.map { $0.of(\.finals) }
  }
}
