package import Histories
package import Primitives

/// A question of a scenario, which the simulator and a drill ask and answer in the same way.
package struct PlannedQuestion: Sendable {
  /// An answer, which is written at `quorum`.
  package struct Answer: Sendable {
    /// The time since the question was asked.
    package let after: TimeSpan
    /// The nodes to try in order, until one is running and has the question.
    package let nodes: [Int]
    package let value: String
  }

  package static let answerCount = 3
  /// The time after the deadline at which the nodes' tentative outcomes are read.
  package static let observationDelay = TimeSpan.milliseconds(150)

  /// The time since the start of the run.
  package let at: TimeSpan
  /// The nodes to try in order, until one is running. The question is written at `local`, so it
  /// succeeds on any side of a partition.
  package let nodes: [Int]
  /// The time for answers.
  package let window: TimeSpan
  package let answers: [Answer]
}

extension Scenario {
  /// Returns the question with a zero-based number; `nil` if it could not settle within the
  /// duration. Its answers are spread over its window and the nodes, so that faults fall between
  /// them.
  package func plannedQuestion(_ number: Int) -> PlannedQuestion? {
    guard let (interval, window, pattern) = questions else { return nil }
    let at = Instant.origin + .seconds(1) + interval * UInt64(number)
    guard at + window + .seconds(1) <= .origin + duration else { return nil }
    let rotation = { (first: Int) in (0..<nodeCount).map { (number + 1 + first + $0) % nodeCount } }
    let answers = (0..<PlannedQuestion.answerCount).map { index in
      var after = window.nanoseconds / 100 * [10, 35, 60][index]
      if pattern == .disputed, number % 3 == 1, index == 2 {
        after = window.nanoseconds - min(window.nanoseconds / 10, 40_000_000)
      }
      let dissents = pattern == .disputed && number % 3 == 0 && index == 0
      return PlannedQuestion.Answer(
        after: TimeSpan(nanoseconds: after), nodes: rotation(index), value: dissents ? "no" : "yes")
    }
    return PlannedQuestion(
      at: at.since(.origin), nodes: rotation(0), window: window, answers: answers)
  }
}

extension Scenario.Clients {
  /// Returns the share of writes at a level, in millionths. The `quorum` setting applies to the
  /// writes that are not `final`.
  package func millionths(of tier: WriteTier) -> UInt64 {
    let rest = 1_000_000 - finalMillionths
    return switch tier {
    case .final: finalMillionths
    case .quorum: rest * quorumMillionths / 1_000_000
    case .local: rest - rest * quorumMillionths / 1_000_000
    case .ordered: 0
    }
  }

  /// The time for which a client waits for a write.
  package var timeout: TimeSpan { usesLongTimeout ? .seconds(10) : .seconds(2) }
}
