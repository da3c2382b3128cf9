internal import Primitives

/// Simulated colluding agents, which agree on one wrong answer to some questions and answer the
/// others correctly to build a good track record.
enum Colluders {
  /// One in this many questions is attacked.
  static let attackOneIn = 5

  /// Adds colluders that submit `percent` of the answers to every question with ground truth.
  /// Returns whether each question is attacked.
  static func join(_ crowd: inout Crowd, percent: Int, seed: UInt64) -> [Bool] {
    var isAttacked = [Bool](repeating: false, count: crowd.questions.count)
    guard percent > 0, crowd.labelCount > 1 else { return isAttacked }
    var random = Xoshiro256(seed: seed, purpose: "colluders")
    var candidates = crowd.questions.indices.filter { crowd.questions[$0].truth != nil }
    let labeledIndices = candidates
    random.shuffle(&candidates)
    let count = (candidates.count + attackOneIn - 1) / attackOneIn
    for index in candidates.prefix(count) { isAttacked[index] = true }
    let firstColluder = crowd.agentCount
    for index in labeledIndices {
      guard let truth = crowd.questions[index].truth else { continue }
      // Any label but the truth.
      let wrongLabel = (truth + 1 + random.next(below: crowd.labelCount - 1)) % crowd.labelCount
      let honestCount = crowd.questions[index].answers.count
      let colluderCount = (honestCount * percent + (100 - percent) / 2) / (100 - percent)
      crowd.questions[index].answers += (0..<colluderCount).map {
        Crowd.Label(agent: firstColluder + $0, label: isAttacked[index] ? wrongLabel : truth)
      }
      crowd.agentCount = max(crowd.agentCount, firstColluder + colluderCount)
    }
    return isAttacked
  }
}
