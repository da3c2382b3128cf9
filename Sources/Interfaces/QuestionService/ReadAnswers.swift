internal import Records
internal import SwarmState

/// Answers at rest that were read to be decided on, for who asks again: anybody can ask for a page
/// of questions that are over, and each may have many answers.
///
/// What they amount to may change with every declared truth, also when they do not.
struct ReadAnswers {
  /// Answers that are kept, of 24 bytes each; with more, it begins anew.
  private static let answersMax = 1 << 20
  /// What a question counts for beside its answers.
  private static let questionCost = 8

  private var known: [QuestionID: CountedAnswers] = [:]
  private var cost = 0

  /// What was read of a question, which may have changed since.
  subscript(question: QuestionID) -> CountedAnswers? { known[question] }

  /// Keeps what was read.
  mutating func keep(_ answers: CountedAnswers) {
    let added = answers.count + ReadAnswers.questionCost
    guard added <= ReadAnswers.answersMax else { return }
    if let old = known.removeValue(forKey: answers.question) {
      cost -= old.count + ReadAnswers.questionCost
    }
    if cost + added > ReadAnswers.answersMax {
      known.removeAll()
      cost = 0
    }
    known[answers.question] = answers
    cost += added
  }
}
