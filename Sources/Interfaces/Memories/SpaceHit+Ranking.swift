internal import Records
internal import Retrieval

extension SpaceHit {
  /// Ranks the hits of several spaces, with an age penalty if a half-life is given.
  package static func ranked(
    _ responses: [SpaceResponse], halfLifeMilliseconds: UInt64?, atMilliseconds now: UInt64
  ) -> [SpaceHit] {
    var hits = responses.flatMap(\.hits)
    if let halfLife = halfLifeMilliseconds {
      for (index, hit) in hits.enumerated() {
        let age = UInt64(clamping: Int64(min(now, 1 << 48)) - hit.position.time)
        let factor = Ranking.unit - penalty(ofAge: age, halfLife: halfLife)
        hits[index].number = UInt32(Int64(hit.number) * factor / Ranking.unit)
      }
    }
    return hits.sorted { $0.isBetter(than: $1) }
  }

  /// The order of a recall: by score, then newest first.
  func isBetter(than other: SpaceHit) -> Bool {
    (number, position, memory) > (other.number, other.position, other.memory)
  }

  /// The maximum age penalty, in millionths of the score.
  private static let penaltyMax: Int64 = 300_000
  /// 2^(-n/8) in millionths.
  private static let eighths: [Int64] = [
    1_000_000, 917_004, 840_896, 771_105, 707_107, 648_420, 594_604, 545_254,
  ]

  /// The penalty for age: half of the maximum after one half-life, three quarters after two.
  private static func penalty(ofAge age: UInt64, halfLife: UInt64) -> Int64 {
    let steps = min(age, 1 << 50) * 8 / max(halfLife, 1)
    guard steps < 8 * 20 else { return penaltyMax }
    let remaining = eighths[Int(steps % 8)] >> Int64(steps / 8)
    return penaltyMax - penaltyMax * remaining / 1_000_000
  }
}
