/// A count sketch of an agent's errors, used to distinguish correlated errors from chance
/// agreement.
///
/// An error is a wrong answer to one question. Its hash selects one of 64 sums and a sign. The
/// cosine similarity of two sketches estimates how many errors the agents share, because other
/// errors cancel out. This takes 256 bytes per agent with errors, and no pairwise state.
package struct ErrorSketch: Sendable {
  /// The number of sums.
  package static let width = 64

  /// The number of errors.
  private(set) var count: Int32 = 0
  /// Empty before the first error. Stored out of line, because decisions copy thousands of
  /// sketches.
  private var sums: [Int32] = []

  init() {}

  init(count: Int32, sums: [Int32]) {
    precondition(
      sums.isEmpty || sums.count == ErrorSketch.width, "a sketch of \(sums.count) sums")
    self.count = count
    self.sums = sums
  }

  /// The sums, zero-filled if there are no errors yet.
  var allSums: [Int32] {
    sums.isEmpty ? [Int32](repeating: 0, count: ErrorSketch.width) : sums
  }

  /// Hashes a wrong answer with the SplitMix64 finalizer. The inputs are the first eight bytes of
  /// the question ID and answer key, or their indices if they have none.
  package static func hash(question: UInt64, answer: UInt64) -> UInt64 {
    var mixed = question &* 0x9e37_79b9_7f4a_7c15 &+ answer
    mixed = (mixed ^ mixed >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    return mixed ^ mixed >> 31
  }

  /// Adds a wrong answer by its hash, or removes it if `times` is −1.
  mutating func record(_ hash: UInt64, times: Int32 = 1) {
    if sums.isEmpty { sums = allSums }
    sums[Int(hash >> 58)] += hash & 1 == 1 ? -times : times
    count += times
  }

  /// The factor that normalizes the sums: about 1 / √count, in 1/4,096.
  private var scale: Int32 {
    let cached = ErrorSketch.scales
    return count < cached.count ? cached[Int(count)] : ErrorSketch.scale(count)
  }

  private static let scales = (0..<1_024).map { scale($0) }

  private static func scale(_ count: Int32) -> Int32 {
    Int32(Score.root((1 << 24) / (Int64(count) + 2)))
  }

  // The arithmetic below cannot overflow: no sum exceeds the number of errors, so a scaled sum
  // stays below 2^28, and the totals fit 64 bits for 2^30 answers.

  /// Adds the normalized error vector to the group sum that starts at `offset`.
  private func add(to groups: inout [Int64], at offset: Int) {
    let scale = scale
    for (index, sum) in sums.enumerated() { groups[offset + index] &+= Int64((sum &* scale) >> 5) }
  }

  /// Returns the dot product of the normalized error vector with the rest of its group's sum.
  private func product(with groups: [Int64], at offset: Int) -> Int64 {
    let scale = scale
    var product: Int64 = 0
    for (index, sum) in sums.enumerated() {
      let component = Int64((sum &* scale) >> 5)
      product &+= component &* (groups[offset + index] &- component)
    }
    return product
  }

  /// Returns the fraction of a vote that each answer counts as, in 1/256.
  ///
  /// The factor is 1 / (1 + x), where x sums the cosine similarities between the agent's errors and
  /// those of each agent with the same answer, minus a quarter each. Agents whose similarity
  /// exceeds a quarter share one vote; others lose nothing. O(answers × `width`).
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
      let similarity = (product >> 6) - 64 * (votes[answer.choice] - 1)
      return 65_536 / (256 + max(0, similarity))
    }
  }

  /// Discounts the factors for an assumed baseline correlation between any two agents. This rarely
  /// changes the winner, but calibrates the confidence. Factors stay positive for any number of
  /// answers, or track records would have no effect.
  static func tempered(_ factors: [Int64]) -> [Int64] {
    let divisor = 256 + 32 * Int64(factors.count - 1)
    return factors.map { max(1, $0 * 256 / divisor) }
  }
}
