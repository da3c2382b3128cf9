internal import AnswerCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import SwarmState

/// Pauses the windows that a block opens: reveals, debate rounds and consultation steps. Agents
/// cannot act in one until their node executes that block, which a stall can delay indefinitely. A
/// gap between blocks therefore does not count during reveals, or at the start of a round or step.
extension Ledger {
  /// The longest gap between blocks, in milliseconds, that counts against a window. It is also the
  /// length of the initial period in which a round or step can be paused.
  private static let gapMax: UInt64 = 1_000

  /// The time at which a block is due so that idleness is not mistaken for a stall.
  var pausableBlockTime: UInt64? {
    let (questions, consultations) = pausableWindows(at: timestamp)
    return questions.isEmpty && consultations.isEmpty ? nil : timestamp + Self.gapMax / 2
  }

  /// Extends the pausable windows by the gap before the current block.
  mutating func pauseWindows(since previous: UInt64) {
    guard timestamp > previous + Self.gapMax else { return }
    let pause = timestamp - previous - Self.gapMax
    let windows = pausableWindows(at: previous)
    for question in windows.questions {
      guard let index = questionIndexes[question] else { continue }
      let lifecycle = questions[index].lifecycle
      deadlines[QuestionDeadline(time: lifecycle.ends, question: question)] = nil
      questions[index].lifecycle.extend(byMilliseconds: pause)
      settle(index)
      // The announced end of the round has already passed, so announce the new one.
      if lifecycle.phase == .debating, lifecycle.ends < timestamp { emitEnd(of: index, with: nil) }
    }
    for id in windows.consultations {
      guard var consultation = summary.panels.open[id] else { continue }
      consultation.postponeStep(byMilliseconds: pause)
      update(consultation)
    }
  }

  private func pausableWindows(at time: UInt64) -> (
    questions: [QuestionID], consultations: [ConsultationID]
  ) {
    guard usesWatermark else { return ([], []) }
    let earliest = time - min(time, Self.gapMax)
    let activeQuestions = summary.questions.inProgress.filter { _, lifecycle in
      guard lifecycle.ends > time else { return false }
      if lifecycle.phase == .opening { return true }
      return !lifecycle.isClosedEarly && lifecycle.ends > earliest + lifecycle.window
    }
    return (activeQuestions.map(\.key), summary.panels.started(after: earliest))
  }
}
