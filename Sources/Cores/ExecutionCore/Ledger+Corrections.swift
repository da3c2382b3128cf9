internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// Corrections of ground truths. They regrade the answers, and change no decision or verdict.
extension Ledger {
  /// Admits only the next correction of the current value, so concurrent ones have one winner.
  func admit(_ resolution: Resolution, _ correction: Resolution.Correction) -> ResultCode {
    let authorization = authorize(resolution.resolver, .resolve)
    guard authorization == .accepted else { return authorization }
    guard let question = tables.question(resolution.question), let truth = question.resolution,
      !(question.terms?.paysOnResolution ?? false)
    else { return .notAllowed }
    let isNext = Int(correction.number) == truth.corrections.count + 1
    let namesTruth =
      resolution.key(of: correction.replaced) == truth.key
      && correction.declarer == truth.resolver && correction.declaration == truth.stamp
    guard isNext, namesTruth else { return .exists }
    return tables.allowsAnswer(resolution.question, resolution.key) ? .accepted : .notAChoice
  }

  /// Applies an admitted correction to the tables, and to all that the ledger derives from them.
  mutating func correct(by resolution: Resolution, _ prepared: PreparedOperation) {
    guard let index = questionIndexes[resolution.question],
      let old = tables.question(resolution.question)?.resolution
    else { preconditionFailure("\(resolution.question) has no ground truth to correct") }
    precondition(!questions[index].isEvicted, "the answers to \(resolution.question) are evicted")
    var replaced = resolution
    replaced.value = old.value
    replaced.aliases = old.aliases
    updateCalibration(by: replaced, count: -1)
    let before = judgedAnswers(to: index)
    tables.settle(prepared, into: &writtenRows)
    updateCalibration(by: resolution)
    putValue(of: resolution)
    questions[index].lifecycle.verify(resolution.key)
    publishLifecycle(of: index)
    put(Ledger.row(of: questions[index]))
    let answers = judgedAnswers(to: index)
    emitResolution(resolution, judging: answers)
    for (earlier, answer) in zip(before, answers) where answer.isCounted {
      regrade(
        answer.agent, from: Grade(earlier, excluding: old.authors),
        to: Grade(answer, excluding: [old.resolver, resolution.resolver]))
    }
    copyScores(of: answers)
  }

  private enum Grade: Equatable {
    /// The answer of an author of the ground truth.
    case excluded
    case counted(isCorrect: Bool?)

    init(_ answer: JudgedAnswer, excluding authors: [AgentID]) {
      self = authors.contains(answer.agent) ? .excluded : .counted(isCorrect: answer.isCorrect)
    }
  }

  private mutating func regrade(_ agent: AgentID, from old: Grade, to new: Grade) {
    guard old != new else { return }
    updateHistory(of: agent) { history in
      if case .counted(let grade) = old { history.remove(grade: grade) }
      if case .counted(let grade) = new { history.append(grade: grade) }
    }
  }
}
