internal import Primitives

/// Agents who have agreed on one wrong answer to some of the questions, and are right in the
/// others, so that their records are good.
enum Gang {
  /// They attack one question of so many.
  static let attackedPart = 5

  /// Lets a gang give `percent` of all answers to every question whose truth is known. Returns
  /// whether each question is attacked.
  static func join(_ crowd: inout Crowd, percent: Int, seed: UInt64) -> [Bool] {
    var attacked = [Bool](repeating: false, count: crowd.questions.count)
    guard percent > 0, crowd.labelCount > 1 else { return attacked }
    var random = Xoshiro256(seed: seed, purpose: "colluders")
    var known = crowd.questions.indices.filter { crowd.questions[$0].truth != nil }
    let all = known
    random.shuffle(&known)
    let count = (known.count + attackedPart - 1) / attackedPart
    for place in known.prefix(count) { attacked[place] = true }
    let first = crowd.agentCount
    for place in all {
      guard let truth = crowd.questions[place].truth else { continue }
      // Any label but the truth.
      let lie = (truth + 1 + random.next(below: crowd.labelCount - 1)) % crowd.labelCount
      let honest = crowd.questions[place].answers.count
      let members = (honest * percent + (100 - percent) / 2) / (100 - percent)
      crowd.questions[place].answers += (0..<members).map {
        Crowd.Label(agent: first + $0, label: attacked[place] ? lie : truth)
      }
      crowd.agentCount = max(crowd.agentCount, first + members)
    }
    return attacked
  }
}
