internal import Records
internal import Retrieval

extension SpaceFinding {
  /// Ranks what several spaces found, with less for what is old if that matters.
  package static func ranked(
    _ answers: [SpaceAnswer], halfLifeMilliseconds: UInt64?, atMilliseconds now: UInt64
  ) -> [SpaceFinding] {
    var findings = answers.flatMap(\.findings)
    if let half = halfLifeMilliseconds {
      for (index, finding) in findings.enumerated() {
        let age = UInt64(clamping: Int64(min(now, 1 << 48)) - finding.position.time)
        let kept = Ranking.unit - loss(ofAge: age, half: half)
        findings[index].number = UInt32(Int64(finding.number) * kept / Ranking.unit)
      }
    }
    return findings.sorted { $0.isBetter(than: $1) }
  }

  /// The order of a recall: by score, and of equal scores the newer first.
  func isBetter(than other: SpaceFinding) -> Bool {
    (number, position, memory) > (other.number, other.position, other.memory)
  }

  /// The greatest share of a score that age takes off, in millionths.
  private static let lossMax: Int64 = 300_000
  /// 2^(-n/8) in millionths.
  private static let eighths: [Int64] = [
    1_000_000, 917_004, 840_896, 771_105, 707_107, 648_420, 594_604, 545_254,
  ]

  /// The penalty for age: half of the maximum after one half-life, three quarters after two.
  private static func loss(ofAge age: UInt64, half: UInt64) -> Int64 {
    let steps = min(age, 1 << 50) * 8 / max(half, 1)
    guard steps < 8 * 20 else { return lossMax }
    let left = eighths[Int(steps % 8)] >> Int64(steps / 8)
    return lossMax - lossMax * left / 1_000_000
  }
}
