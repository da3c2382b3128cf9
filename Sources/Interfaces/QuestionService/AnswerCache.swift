internal import Records
internal import SwarmState

/// A cache of evicted answers that were loaded to compute outcomes. Any client can list ended
/// questions, each of which may have many answers.
///
/// Caching outcomes is not enough: any new ground truth may change them, even if the answers are
/// unchanged.
struct AnswerCache {
  /// The capacity in answers, of `answerBytes` each. The cache is cleared when it overflows.
  private static let answersMax = 1 << 20
  private static let answerBytes = 24
  /// The fixed cost of a question, in addition to its answers.
  private static let questionCost = 8

  private var entries: [QuestionID: CountedAnswers] = [:]
  private var cost = 0

  /// A question's cached answers, which may be stale.
  subscript(question: QuestionID) -> CountedAnswers? { entries[question] }

  mutating func insert(_ answers: CountedAnswers) {
    let addedCost = AnswerCache.cost(of: answers)
    guard addedCost <= AnswerCache.answersMax else { return }
    if let old = entries.removeValue(forKey: answers.question) {
      cost -= AnswerCache.cost(of: old)
    }
    if cost + addedCost > AnswerCache.answersMax {
      entries.removeAll()
      cost = 0
    }
    entries[answers.question] = answers
    cost += addedCost
  }

  private static func cost(of answers: CountedAnswers) -> Int {
    questionCost + answers.count + answers.valueByteCount / answerBytes
  }
}
