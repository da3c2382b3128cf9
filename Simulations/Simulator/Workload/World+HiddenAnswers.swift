internal import AnswerCore
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState
internal import Wire

/// Helpers for commit-reveal answers, which are hidden until their question ends.
enum HiddenAnswers {
  /// The stake of each hidden answer.
  static let stakeMillionths: UInt64 = 1_000_000

  /// Returns a submitted operation as it appears in the lane: a hidden answer becomes its
  /// commitment.
  static func commitment(_ bytes: [UInt8]) -> [UInt8] {
    guard let answer = SwarmOperation.revealedAnswer(bytes) else { return bytes }
    return SwarmOperation.commit(answer.commitment).encoded
  }

  /// Strips an operation's escrow, which the client cannot predict.
  static func withoutEscrow(_ bytes: [UInt8]) -> [UInt8] {
    guard case .commit(var answer)? = SwarmOperation.escrowOperation(bytes) else { return bytes }
    answer.escrow = nil
    return SwarmOperation.commit(answer).encoded
  }
}

/// Checks that hidden answers are revealed eventually, and never early.
extension World {
  var hidesAnswers: Bool { scenario.questions?.answers == .hidden }

  private func hasEscrows(_ index: Int) -> Bool {
    nodes[index].withSwarm { $0.escrowsHeld } ?? 0 > 0
  }

  /// Notifies a node of the questions in their reveal phase, as its executor does.
  func notifyQuestionPhases(_ index: Int) {
    guard hidesAnswers || hasEscrows(index),
      let summary = nodes[index].chain?.ledger.summary.questions
    else { return }
    enqueue(.phases(summary), to: index)
  }

  /// Checks that a node reveals an answer only once other agents can no longer copy it.
  func checkHidden(_ bundle: SignedBundle, at index: Int) {
    guard hidesAnswers else { return }
    let time = bundle.header.firstTime.milliseconds
    for answer in bundle.operations.compactMap(SwarmOperation.revealedAnswer) {
      let question = answer.posting.question
      let deadline = nodes[index].withSwarm { $0.tables.question(question)?.deadlineMilliseconds }
      let phase = nodes[index].chain?.ledger.question(question)?.phase
      if time <= (deadline ?? nil) ?? .max, phase ?? .open == .open {
        report(.answersStayHidden, index, "an answer to question \(question.low) is revealed early")
      }
    }
    for case .share(let share) in bundle.operations.compactMap({
      SwarmOperation.escrowOperation($0)
    })
    where nodes[index].chain?.ledger.question(share.question)?.phase ?? .open == .open {
      report(
        .answersStayHidden, index, "a share for question \(share.question.low) is released early")
    }
  }

  /// Finds an answer that is still withheld, or an agent that lost a stake, at the end of the run.
  func findLostHiddenAnswers() -> (node: Int?, text: String)? {
    guard hidesAnswers else { return nil }
    for node in nodes {
      guard let ledger = node.chain?.ledger else { continue }
      let withheld = node.withSwarm { $0.answersPendingReveal + $0.escrowsHeld } ?? 0
      if withheld > 0 { return (node.index, "it has not revealed \(withheld) answers") }
      for number in 0..<PlannedQuestion.answerCount {
        guard let account = ledger.account(QuestionTracker.agent(number)) else { continue }
        if account.available != ExecutionLimits.grantMillionths {
          return (
            node.index,
            "agent \(number) has \(account.locked) staked and \(account.available) available"
          )
        }
      }
    }
    return nil
  }
}
