import Foundation

/// The rule of `docs/protocol/decision.md` in arithmetic of its own; logarithms and powers are
/// those of the C library.
struct DecisionOracle {
  /// One who answers, by what all other questions have shown.
  struct Witness {
    /// Which of the choices it says.
    let said: Int
    /// Its verified answers of the category.
    let answers: Int
    let right: Int
    let errorSums: [Int]
    /// How often it said each choice, by what was true; nothing without tables.
    let table: [[Int]]
  }

  private static let one = 65_536

  let choiceCount: Int
  let witnesses: [Witness]
  /// The sum of all agents' tables, and how often each choice was true; nothing without tables.
  let common: [[Int]]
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

  /// In 1/1,024 bit, of the thirteen highest bits.
  private static func log(_ number: Int) -> Int {
    var (place, mantissa) = (12, number)
    while mantissa >= 8_192 { (place, mantissa) = (place + 1, mantissa / 2) }
    while mantissa < 4_096 { (place, mantissa) = (place - 1, mantissa * 2) }
    return place * 1_024 + Int((log2(Double(mantissa) / 4_096) * 1_024).rounded(.down))
  }

  private static func power(_ score: Int) -> Int {
    let (whole, rest) = (-score / 1_024, -score % 1_024)
    return whole > 16 ? 0 : Int((exp2(-Double(rest) / 1_024) * 65_536).rounded()) >> whole
  }

  private static func shares(_ scores: [Int?]) -> [Int] {
    let best = scores.compactMap(\.self).max() ?? 0
    let powers = scores.map { $0.map { power($0 - best) } ?? 0 }
    let sum = powers.reduce(0, +)
    return powers.map { $0 * one / sum }
  }

  // MARK: The rule

  private var votes: [Int] {
    (0..<choiceCount).map { choice in witnesses.count { $0.said == choice } }
  }

  private var factors: [Int] {
    let directions = witnesses.map { witness -> [Int] in
      let root = Double((1 << 24) / (witness.answers - witness.right + 2)).squareRoot()
      return witness.errorSums.map { ($0 * Int(root)) >> 5 }
    }
    return witnesses.indices.map { index in
      var product = 0
      var company = 0
      for other in witnesses.indices
      where other != index && witnesses[other].said == witnesses[index].said {
        company += 1
        for place in 0..<64 { product += directions[index][place] * directions[other][place] }
      }
      let alone = Self.one / (256 + max(0, (product >> 6) - 64 * company))
      return max(1, 256 * alone / (256 + 32 * (witnesses.count - 1)))
    }
  }

  private func odds(_ witness: Witness) -> (right: Int, wrong: Int) {
    ((witness.right + 3) * Self.one, (witness.answers - witness.right + 2) * Self.one)
  }

  private func weights(_ factors: [Int]) -> [Int] {
    let different = min(max(votes.count { $0 > 0 }, 2), 8)
    return zip(witnesses, factors).map { witness, factor in
      let (right, wrong) = odds(witness)
      let held = min(max(Self.log(right) - Self.log(wrong), -Self.log(63)), Self.log(63))
      return (max(0, held + Self.log(different - 1)) * factor) >> 8
    }
  }

  /// How much each answer weighs, and how likely each choice is.
  func decide() -> (weights: [Int], probabilities: [Int]) {
    guard !witnesses.isEmpty else { return ([], Array(repeating: 0, count: choiceCount)) }
    let factors = factors
    let weights = weights(factors)
    let isEqual = weights.allSatisfy { $0 == 0 }
    let records = Self.shares(
      votes.enumerated().map { choice, votes in
        guard votes > 0 else { return nil }
        let sum = zip(witnesses, weights).reduce(0) { $0 + ($1.0.said == choice ? $1.1 : 0) }
        return isEqual ? votes * 1_024 : sum
      })
    guard !common.isEmpty else { return (weights, records) }
    let known = witnesses.reduce(0) { $0 + $1.table.joined().reduce(0, +) } / witnesses.count
    let weight = 4 * (Self.one * known / (known + 2 * choiceCount * choiceCount + 1))
    let blended = zip(records, byTables(factors)).map { record, table in
      (record * Self.one + table * weight) / (Self.one + weight)
    }
    return (weights, blended)
  }

  private func byTables(_ factors: [Int]) -> [Int] {
    let usual = common.enumerated().map { truth, row in
      row.enumerated().map { said, count in
        count * Self.one + Self.one / (2 * choiceCount) + (truth == said ? Self.one : 0)
      }
    }
    let all = usual.joined().reduce(0, +)
    let right = usual.indices.reduce(0) { $0 + usual[$1][$1] }
    let same = Self.log(right) - Self.log(all)
    let other = Self.log(max(1, all - right)) - Self.log(all) - Self.log(choiceCount - 1)
    let allTruths = Self.log(truths.reduce(0) { $0 + ($1 + 1) * Self.one })
    return Self.shares(
      usual.indices.map { truth in
        let row = usual[truth]
        let sum = row.reduce(0, +)
        let parts = row.enumerated().map { $0 == truth ? 0 : max(1, $1 * Self.one / sum) }
        let errors = parts.map { $0 * Self.one / max(1, parts.reduce(0, +)) }
        var score = (Self.log((truths[truth] + 1) * Self.one) - allTruths) >> 1
        for (witness, factor) in zip(witnesses, factors) {
          let (hits, misses) = odds(witness)
          let accuracy = min(max(hits * Self.one / (hits + misses), 1_024), 64_512)
          let cells = witness.table[truth].enumerated().map { said, count in
            let expected = said == truth ? accuracy : ((Self.one - accuracy) * errors[said]) >> 16
            return count * Self.one + 4 * max(1, expected)
          }
          let said = witness.said
          let habit = Self.log(row[said]) - Self.log(sum)
          let doubt = ((said == truth ? same : other) - habit) >> 2
          let evidence = Self.log(cells[said]) - Self.log(cells.reduce(0, +)) + doubt
          score += (evidence * factor) >> 8
        }
        return score
      })
  }
}
