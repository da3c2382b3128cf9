package import Operations

/// The accuracy of outcomes by confidence, for questions with a form whose ground truth was
/// declared after their outcome.
///
/// Confidence depends on what was known when the question was decided. Calibration therefore needs
/// the order of blocks, and live tables do not have it.
package struct CalibrationTable: Hashable, Sendable {
  /// The lower bound of each confidence bucket, in millionths.
  package static let buckets: [UInt32] = [
    0, 500_000, 600_000, 700_000, 800_000, 900_000, 950_000, 980_000, 990_000, 995_000, 999_000,
    1_000_000,
  ]

  /// The number of questions and of correct outcomes in a confidence range.
  package struct Tally: Hashable, Sendable {
    /// The lower bound of the range.
    package let minimumMillionths: UInt32
    package internal(set) var questions: UInt32 = 0
    package internal(set) var correct: UInt32 = 0
  }

  /// The buckets, ordered by category, then by confidence.
  private var tallies: [Tally] = QuestionCategory.allCases.flatMap { _ in
    buckets.map { Tally(minimumMillionths: $0) }
  }

  package init() {}

  /// The total number of questions.
  var count: Int { tallies.reduce(0) { $0 + Int($1.questions) } }

  /// Returns a category's total over the bucket that contains a confidence and all higher buckets.
  package func tally(from certaintyMillionths: UInt32, in category: QuestionCategory) -> Tally {
    let first = CalibrationTable.index(of: certaintyMillionths, in: category)
    let end = CalibrationTable.index(of: 1_000_000, in: category)
    var sum = Tally(minimumMillionths: tallies[first].minimumMillionths)
    for tally in tallies[first...end] {
      sum.questions += tally.questions
      sum.correct += tally.correct
    }
    return sum
  }

  /// Returns the bucket that contains a confidence.
  package func band(of certaintyMillionths: UInt32, in category: QuestionCategory) -> Tally {
    tallies[CalibrationTable.index(of: certaintyMillionths, in: category)]
  }

  /// Counts a question, or with -1 takes it back, and returns its updated bucket.
  mutating func record(
    _ certaintyMillionths: UInt32, in category: QuestionCategory, isCorrect: Bool, count: Int = 1
  ) -> Tally {
    let index = CalibrationTable.index(of: certaintyMillionths, in: category)
    let questions = UInt32(clamping: Int(tallies[index].questions) + count)
    let correct = UInt32(clamping: Int(tallies[index].correct) + (isCorrect ? count : 0))
    tallies[index].questions = questions
    tallies[index].correct = min(correct, questions)
    return tallies[index]
  }

  /// Restores a stored bucket. Returns `false` if its bound is invalid or it was already restored.
  mutating func restore(_ tally: Tally, in category: QuestionCategory) -> Bool {
    let index = CalibrationTable.index(of: tally.minimumMillionths, in: category)
    guard tallies[index] == Tally(minimumMillionths: tally.minimumMillionths) else { return false }
    tallies[index] = tally
    return true
  }

  private static func index(of certaintyMillionths: UInt32, in category: QuestionCategory) -> Int {
    let bucket = buckets.lastIndex { $0 <= certaintyMillionths } ?? 0
    return Int(category.rawValue - 1) * buckets.count + bucket
  }
}
