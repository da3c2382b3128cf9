import Foundation

/// An independent implementation of the rule in `docs/protocol/decision.md`, using libm for
/// logarithms and powers.
struct DecisionOracle {
  /// An answering agent with its track record on all other questions.
  struct Respondent {
    /// The index of its choice.
    let chosen: Int
    /// The number of its verified answers in the category.
    let answers: Int
    let right: Int
    let errorSums: [Int]
    /// Its confusion matrix, indexed by ground truth, then answer; empty if matrices are not used.
    let table: [[Int]]
  }

  private static let one = 65_536

  let choiceCount: Int
  let respondents: [Respondent]
  /// The sum of all agents' confusion matrices, and each choice's ground truth count; empty if
  /// matrices are not used.
  let pooledTable: [[Int]]
  let truths: [Int]

  /// The hash of a wrong answer.
  static func error(question: UInt64, answer: UInt64) -> UInt64 {
    var hash = question &* 0x9e37_79b9_7f4a_7c15 &+ answer
    for (shift, factor) in [(30, 0xbf58_476d_1ce4_e5b9), (27, 0x94d0_49bb_1331_11eb)]
      as [(UInt64, UInt64)]
    {
      hash = (hash ^ (hash >> shift)) &* factor
    }
    return hash ^ (hash >> 31)
  }

  // MARK: Arithmetic

  /// Returns log2 in units of 1/1,024 bit, computed from the 13 most significant bits.
  private static func log(_ number: Int) -> Int {
    var (exponent, mantissa) = (12, number)
    while mantissa >= 8_192 { (exponent, mantissa) = (exponent + 1, mantissa / 2) }
    while mantissa < 4_096 { (exponent, mantissa) = (exponent - 1, mantissa * 2) }
    return exponent * 1_024 + Int((log2(Double(mantissa) / 4_096) * 1_024).rounded(.down))
  }

  private static func power(_ score: Int) -> Int {
    let (whole, fraction) = (-score / 1_024, -score % 1_024)
    return whole > 16 ? 0 : Int((exp2(-Double(fraction) / 1_024) * 65_536).rounded()) >> whole
  }

  private static func softmax(_ scores: [Int?]) -> [Int] {
    let best = scores.compactMap(\.self).max() ?? 0
    let powers = scores.map { $0.map { power($0 - best) } ?? 0 }
    let sum = powers.reduce(0, +)
    return powers.map { $0 * one / sum }
  }

  // MARK: The rule

  private var votes: [Int] {
    (0..<choiceCount).map { choice in respondents.count { $0.chosen == choice } }
  }

  private var factors: [Int] {
    let directions = respondents.map { respondent -> [Int] in
      let root = Double((1 << 24) / (respondent.answers - respondent.right + 2)).squareRoot()
      return respondent.errorSums.map { ($0 * Int(root)) >> 5 }
    }
    return respondents.indices.map { index in
      var product = 0
      var agreeingCount = 0
      for other in respondents.indices
      where other != index && respondents[other].chosen == respondents[index].chosen {
        agreeingCount += 1
        for dimension in 0..<64 {
          product += directions[index][dimension] * directions[other][dimension]
        }
      }
      let independence = Self.one / (256 + max(0, (product >> 6) - 64 * agreeingCount))
      return max(1, 256 * independence / (256 + 32 * (respondents.count - 1)))
    }
  }

  private func odds(_ respondent: Respondent) -> (right: Int, wrong: Int) {
    ((respondent.right + 3) * Self.one, (respondent.answers - respondent.right + 2) * Self.one)
  }

  private func weights(_ factors: [Int]) -> [Int] {
    let distinctCount = min(max(votes.count { $0 > 0 }, 2), 8)
    return zip(respondents, factors).map { respondent, factor in
      let (right, wrong) = odds(respondent)
      let logOdds = min(max(Self.log(right) - Self.log(wrong), -Self.log(63)), Self.log(63))
      return (max(0, logOdds + Self.log(distinctCount - 1)) * factor) >> 8
    }
  }

  /// Returns each answer's weight and each choice's probability.
  func decide() -> (weights: [Int], probabilities: [Int]) {
    guard !respondents.isEmpty else { return ([], Array(repeating: 0, count: choiceCount)) }
    let factors = factors
    let weights = weights(factors)
    let isEqual = weights.allSatisfy { $0 == 0 }
    let records = Self.softmax(
      votes.enumerated().map { choice, votes in
        guard votes > 0 else { return nil }
        let sum = zip(respondents, weights).reduce(0) { $0 + ($1.0.chosen == choice ? $1.1 : 0) }
        return isEqual ? votes * 1_024 : sum
      })
    guard !pooledTable.isEmpty else { return (weights, records) }
    let known = respondents.reduce(0) { $0 + $1.table.joined().reduce(0, +) } / respondents.count
    let weight = 4 * (Self.one * known / (known + 2 * choiceCount * choiceCount + 1))
    let blended = zip(records, confusionPosterior(factors)).map { record, table in
      (record * Self.one + table * weight) / (Self.one + weight)
    }
    return (weights, blended)
  }

  private func confusionPosterior(_ factors: [Int]) -> [Int] {
    let prior = pooledTable.enumerated().map { truth, row in
      row.enumerated().map { chosen, count in
        count * Self.one + Self.one / (2 * choiceCount) + (truth == chosen ? Self.one : 0)
      }
    }
    let all = prior.joined().reduce(0, +)
    let right = prior.indices.reduce(0) { $0 + prior[$1][$1] }
    let same = Self.log(right) - Self.log(all)
    let other = Self.log(max(1, all - right)) - Self.log(all) - Self.log(choiceCount - 1)
    let allTruths = Self.log(truths.reduce(0) { $0 + ($1 + 1) * Self.one })
    return Self.softmax(
      prior.indices.map { truth in
        let row = prior[truth]
        let sum = row.reduce(0, +)
        let parts = row.enumerated().map { $0 == truth ? 0 : max(1, $1 * Self.one / sum) }
        let errors = parts.map { $0 * Self.one / max(1, parts.reduce(0, +)) }
        var score = (Self.log((truths[truth] + 1) * Self.one) - allTruths) >> 1
        for (respondent, factor) in zip(respondents, factors) {
          let (hits, misses) = odds(respondent)
          let accuracy = min(max(hits * Self.one / (hits + misses), 1_024), 64_512)
          let cells = respondent.table[truth].enumerated().map { chosen, count in
            let expected =
              chosen == truth ? accuracy : ((Self.one - accuracy) * errors[chosen]) >> 16
            return count * Self.one + 4 * max(1, expected)
          }
          let chosen = respondent.chosen
          let priorLogLikelihood = Self.log(row[chosen]) - Self.log(sum)
          let correction = ((chosen == truth ? same : other) - priorLogLikelihood) >> 2
          let evidence = Self.log(cells[chosen]) - Self.log(cells.reduce(0, +)) + correction
          score += (evidence * factor) >> 8
        }
        return score
      })
  }
}
