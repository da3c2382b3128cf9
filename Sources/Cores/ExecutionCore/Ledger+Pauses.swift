internal import AnswerCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import SwarmState

/// Windows that a block begins: reveals, debate rounds and steps of consultations. Nobody can act
/// in one before executing that block, which a stall can delay for any time. So a gap between
/// blocks does not count during reveals, nor at the start of a round or step.
extension Ledger {
  /// The part of a gap that counts, and the length of that start, in milliseconds.
  private static let gapMax: UInt64 = 1_000

  /// The time at which a block is due so that idleness is not taken for a stall.
  var pausableBlockTime: UInt64? {
    let (questions, consultations) = pausable(at: timestamp)
    return questions.isEmpty && consultations.isEmpty ? nil : timestamp + Self.gapMax / 2
  }

  /// Extends those windows by the gap before the current block.
  mutating func pauseWindows(since previous: UInt64) {
    guard timestamp > previous + Self.gapMax else { return }
    let (pause, paused) = (timestamp - previous - Self.gapMax, pausable(at: previous))
    for question in paused.questions {
      guard let index = questionIndexes[question] else { continue }
      let life = questions[index].life
      due[Due(time: life.ends, question: question)] = nil
      questions[index].life.extend(byMilliseconds: pause)
      settle(index)
      // The round was announced with an end that had passed.
      if life.phase == .debating, life.ends < timestamp { tellEnd(of: index, with: nil) }
    }
    for id in paused.consultations {
      guard var consultation = summary.panels.open[id] else { continue }
      consultation.postponeStep(byMilliseconds: pause)
      update(consultation)
    }
  }

  private func pausable(at time: UInt64) -> (
    questions: [QuestionID], consultations: [ConsultationID]
  ) {
    guard ruleNumber >= Tick.rules else { return ([], []) }
    let earliest = time - min(time, Self.gapMax)
    let running = summary.questions.underWay.filter { _, life in
      life.ends > time
        && (life.phase == .opening || !life.isClosedEarly && life.ends > earliest + life.window)
    }
    return (running.map(\.key), summary.panels.started(after: earliest))
  }
}
