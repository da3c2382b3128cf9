/// Which errors an agent has made, so that those who err together are told from those who err alike
/// by chance.
///
/// An error is a wrong answer to one question. Its hash says in which of 64 sums of the agent it
/// counts, and with which sign. Two agents' sums, taken as vectors, point the same way as far as
/// their errors are the same ones: other errors cancel out. That takes 256 bytes an agent who has
/// made any, and nothing for pairs of agents.
package struct ErrorSketch: Sendable {
  /// The number of sums.
  package static let width = 64

  /// Errors.
  private(set) var count: Int32 = 0
  /// None before the first error. They are not in the value itself, since decisions copy thousands.
  private var sums: [Int32] = []

  init() {}

  init(count: Int32, sums: [Int32]) {
    precondition(
      sums.isEmpty || sums.count == ErrorSketch.width, "a sketch of \(sums.count) sums")
    self.count = count
    self.sums = sums
  }

  /// All sums.
  var allSums: [Int32] {
    sums.isEmpty ? [Int32](repeating: 0, count: ErrorSketch.width) : sums
  }

  /// The hash of a wrong answer: of the first eight bytes of the names of question and answer, or
  /// of their numbers where they have no names. SplitMix64's finalizer.
  package static func hash(question: UInt64, answer: UInt64) -> UInt64 {
    var mixed = question &* 0x9e37_79b9_7f4a_7c15 &+ answer
    mixed = (mixed ^ mixed >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    return mixed ^ mixed >> 31
  }

  /// Adds a wrong answer by its hash, or takes it back with −1 for `times`.
  mutating func note(_ hash: UInt64, times: Int32 = 1) {
    if sums.isEmpty { sums = allSums }
    sums[Int(hash >> 58)] += hash & 1 == 1 ? -times : times
    count += times
  }

  /// What the sums are multiplied by to be a direction: 1 / the root of the number of errors.
  private var scale: Int32 {
    let known = ErrorSketch.scales
    return count < known.count ? known[Int(count)] : ErrorSketch.scale(count)
  }

  private static let scales = (0..<1_024).map { scale($0) }

  private static func scale(_ count: Int32) -> Int32 {
    Int32(Score.root((1 << 24) / (Int64(count) + 2)))
  }

  // Nothing below can wrap: no sum is above the number of errors, so that times the scale it stays
  // below 2^28; and what is added up fits 64 bits for 2^30 answers.

  /// Adds the direction of the errors to a sum of directions that begins at a place.
  private func add(to groups: inout [Int64], at first: Int) {
    let scale = scale
    for (place, sum) in sums.enumerated() { groups[first + place] &+= Int64((sum &* scale) >> 5) }
  }

  /// The product of the direction of the errors with what others add to such a sum.
  private func product(with groups: [Int64], at first: Int) -> Int64 {
    let scale = scale
    var product: Int64 = 0
    for (place, sum) in sums.enumerated() {
      let part = Int64((sum &* scale) >> 5)
      product &+= part &* (groups[first + place] &- part)
    }
    return product
  }

  /// How much of a vote each answer to a question is, in 1/256.
  ///
  /// It is 1 / (1 + the sum of the cosines between the agent's errors and those of all who say the
  /// same, less a quarter for each): whose errors coincide more than by a quarter share one vote.
  /// Others lose nothing. O(answers × `width`).
  static func independence(of question: AnsweredQuestion, _ records: [AgentRecord]) -> [Int64] {
    let answers = question.answers
    guard answers.contains(where: { records[$0.agent].errors.count > 0 }) else {
      return [Int64](repeating: 256, count: answers.count)
    }
    let votes = question.votes
    var groups = [Int64](repeating: 0, count: question.choiceCount * width)
    for answer in answers {
      records[answer.agent].errors.add(to: &groups, at: answer.choice * width)
    }
    return answers.map { answer in
      let product = records[answer.agent].errors.product(with: groups, at: answer.choice * width)
      let likeness = (product >> 6) - 64 * (votes[answer.choice] - 1)
      return 65_536 / (256 + max(0, likeness))
    }
  }

  /// The same factors, after any two agents are taken to err alike in part: that changes hardly
  /// any winner, and makes the certainty honest. Something is left of each factor, however many
  /// answer: without any, records would count for nothing.
  static func tempered(_ factors: [Int64]) -> [Int64] {
    let divisor = 256 + 32 * Int64(factors.count - 1)
    return factors.map { max(1, $0 * 256 / divisor) }
  }
}
