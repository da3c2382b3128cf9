/// Replays of voting rules on the samples. Each is O(samples · members²).
extension TrackRecord {
  /// A way to choose an answer from first drafts.
  package enum Strategy: String, CaseIterable, Sendable {
    /// Only the member with the best record is asked.
    case best
    case adaptive
    /// Everyone is asked, and counts by its record.
    case weighted
    /// Everyone is asked, and counts equally. Ballots cannot be replayed, so panel order breaks
    /// ties.
    case vote
  }

  private static let foldCount = 5

  /// Returns the members' accuracy, and that of a strategy with the resulting weights. `minimum` is
  /// the number of drafts that an adaptive vote needs.
  package func calibration(for strategy: Strategy, minimum: Int) -> Calibration {
    var calibration = weights(from: samples)
    replay(strategy, minimum, on: samples, by: calibration) { vote, isRight in
      calibration.levels[vote.agreement.rawValue].add(isRight: isRight)
    }
    return calibration
  }

  /// Cross-validates a strategy: no sample is judged by weights that it has influenced.
  package func evaluate(_ strategy: Strategy, minimum: Int) -> (accuracy: Accuracy, calls: Int) {
    var result = (accuracy: Accuracy(), calls: 0)
    for fold in 0..<Self.foldCount {
      let subset = { isHeldOut in
        samples.indices.filter { ($0 % Self.foldCount == fold) == isHeldOut }.map { samples[$0] }
      }
      replay(strategy, minimum, on: subset(true), by: weights(from: subset(false))) {
        vote, isRight in
        result.accuracy.add(isRight: isRight)
        result.calls += vote.askedCount
      }
    }
    return result
  }

  private func weights(from samples: [[UInt8]]) -> Calibration {
    var calibration = Calibration(memberCount: members.count)
    for sample in samples {
      for (index, grade) in sample.enumerated() where grade >= Grade.unanswered {
        calibration.members[index].add(isRight: Grade.isRight(grade))
      }
    }
    return calibration
  }

  private func replay(
    _ strategy: Strategy, _ minimum: Int, on samples: [[UInt8]], by weights: Calibration,
    _ body: (WeightedVote<UInt8>, _ isRight: Bool) -> Void
  ) {
    let order = strategy == .vote ? Array(members.indices) : weights.order
    for sample in samples where !sample.isEmpty && !sample.contains(Grade.absent) {
      let votes = order.prefix(strategy == .best ? 1 : .max).map {
        index -> WeightedVote<UInt8>.Vote? in
        guard sample[index] >= Grade.right else { return nil }
        return (nil, sample[index], strategy == .vote ? 1 : weights.members[index].weight)
      }
      let vote = WeightedVote(votes, stoppingAfter: strategy == .adaptive ? minimum : .max)
      body(vote, vote.winner.map { Grade.isRight(sample[order[$0]]) } ?? false)
    }
  }
}
