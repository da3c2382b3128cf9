internal import AnswerCore
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// The forms of answers that are hidden until their question ends.
enum HiddenAnswers {
  /// What each of them has at stake.
  static let stakeMillionths: UInt64 = 1_000_000

  /// What a node writes into its lane of an operation that it is given.
  static func seal(_ bytes: [UInt8]) -> [UInt8] {
    guard let answer = SwarmOperation.revealedAnswer(bytes) else { return bytes }
    return SwarmOperation.commit(answer.commitment).encoded
  }

  /// An operation of a lane without what only its node can know beforehand.
  static func withoutEscrow(_ bytes: [UInt8]) -> [UInt8] {
    guard case .commit(var answer)? = SwarmOperation.escrowOperation(bytes) else { return bytes }
    answer.escrow = nil
    return SwarmOperation.commit(answer).encoded
  }
}

/// Hidden answers: what lanes show of them, and what becomes of them in the end.
extension World {
  var hidesAnswers: Bool { scenario.questions?.answers == .hidden }

  private func hasEscrows(_ index: Int) -> Bool {
    nodes[index].withSwarm { $0.escrowsHeld } ?? 0 > 0
  }

  /// Tells a node which questions are being opened, as its execution does.
  func tellCourses(_ index: Int) {
    guard hidesAnswers || hasEscrows(index),
      let courses = nodes[index].chain?.ledger.summary.questions
    else { return }
    give(.phases(courses), to: index)
  }

  /// Checks that a node writes down what agents say only when nobody can follow them any more.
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
    for case .share(let share) in bundle.operations.compactMap({ SwarmOperation.escrowOperation($0) })
    where nodes[index].chain?.ledger.question(share.question)?.phase ?? .open == .open {
      report(
        .answersStayHidden, index, "a share for question \(share.question.low) is released early")
    }
  }

  /// Looks in the end whether any answer is still withheld, or anybody has lost a stake.
  func findHiddenAnswersLost() -> (node: Int?, text: String)? {
    guard hidesAnswers else { return nil }
    for node in nodes {
      guard let ledger = node.chain?.ledger else { continue }
      let kept = node.withSwarm { $0.answersPendingReveal + $0.escrowsHeld } ?? 0
      if kept > 0 { return (node.index, "it has not revealed \(kept) answers") }
      for number in 0..<PlannedQuestion.answerCount {
        guard let account = ledger.account(QuestionBook.agent(number)) else { continue }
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
