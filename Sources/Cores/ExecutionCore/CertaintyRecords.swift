package import Operations

/// How often outcomes were right, by how certain they were: of questions with a form whose true
/// answer was declared after an outcome was there.
///
/// A certainty depends on what was known when the question was decided on. So this needs the order
/// of blocks, and live tables have no such records.
package struct CertaintyRecords: Hashable, Sendable {
  /// The least certainty of each step, in millionths.
  package static let steps: [UInt32] = [
    0, 500_000, 600_000, 700_000, 800_000, 900_000, 950_000, 980_000, 990_000, 995_000, 999_000,
    1_000_000,
  ]

  /// Questions of some certainty, and how many of them had the right outcome.
  package struct Tally: Hashable, Sendable {
    /// The least certainty, in millionths.
    package let leastMillionths: UInt32
    /// Questions.
    package internal(set) var questions: UInt32 = 0
    /// Those with the right outcome.
    package internal(set) var correct: UInt32 = 0
  }

  /// Step by step for one category after the other.
  private var tallies: [Tally] = QuestionCategory.allCases.flatMap { _ in
    steps.map { Tally(leastMillionths: $0) }
  }

  package init() {}

  /// Questions counted.
  var count: Int { tallies.reduce(0) { $0 + Int($1.questions) } }

  /// Questions of a category whose outcome was about as certain or more: from the step on in which
  /// a certainty is.
  package func tally(from certaintyMillionths: UInt32, in category: QuestionCategory) -> Tally {
    let first = CertaintyRecords.place(of: certaintyMillionths, in: category)
    let end = CertaintyRecords.place(of: 1_000_000, in: category)
    var sum = Tally(leastMillionths: tallies[first].leastMillionths)
    for tally in tallies[first...end] {
      sum.questions += tally.questions
      sum.correct += tally.correct
    }
    return sum
  }

  /// Counts a question; gives what its step has then.
  mutating func note(
    _ certaintyMillionths: UInt32, in category: QuestionCategory, isRight: Bool
  ) -> Tally {
    let place = CertaintyRecords.place(of: certaintyMillionths, in: category)
    tallies[place].questions += 1
    if isRight { tallies[place].correct += 1 }
    return tallies[place]
  }

  /// Takes a tally as it was kept; `false` when it is none or was taken before.
  mutating func restore(_ tally: Tally, in category: QuestionCategory) -> Bool {
    let place = CertaintyRecords.place(of: tally.leastMillionths, in: category)
    guard tallies[place] == Tally(leastMillionths: tally.leastMillionths) else { return false }
    tallies[place] = tally
    return true
  }

  private static func place(of certaintyMillionths: UInt32, in category: QuestionCategory) -> Int {
    let step = steps.lastIndex { $0 <= certaintyMillionths } ?? 0
    return Int(category.rawValue - 1) * steps.count + step
  }
}
