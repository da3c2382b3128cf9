internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives

/// The weighted tally of the first answers, or of the final votes of a debate.
private struct RoundTally {
  let weighing: AnswerWeighing
  let decision: Decision
  /// Each answer's share of the total weight in 1/65,536, if owners are capped.
  let shares: [Int64]?
}

/// Weighs answers with `Expertise`, for questions with an answer format and without a policy.
extension OutcomeInput {
  /// Decides from the answers, in stamp order, and the final votes of a debate. Both rounds count
  /// equally.
  func weighByExpertise(_ counted: CountedAnswers) -> ExplainedOutcome {
    var castVotes = castVotes(in: counted)
    let count = counted.list.count
    let similarity = group(&castVotes, by: counted.texts).prefix(count)
    var firstRound: RoundTally?
    var finalRound: RoundTally?
    let outcome = TentativeOutcome.decide(
      answers: castVotes.map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      initialCount: count, minimumAnswers: Int(posted.minimumAnswers)
    ) { keys, groupIndices in
      let firstTally = tally(of: castVotes[..<count], in: counted, groupIndices, keys)
      firstRound = firstTally
      guard castVotes.count > count else { return firstTally.weighing }
      let finalTally = tally(of: castVotes[count...], in: counted, groupIndices, keys)
      finalRound = finalTally
      return firstTally.weighing.averaged(with: finalTally.weighing)
    }
    guard let firstRound else { preconditionFailure("an outcome without a decision") }
    let decisions =
      firstRound.decision.weights.indices.map { (firstRound, $0) }
      + (finalRound.map { finalRound in finalRound.decision.weights.indices.map { (finalRound, $0) }
      } ?? [])
    let reasons = zip(castVotes, decisions).map { vote, entry in
      let record = record(of: vote, in: counted)
      return AnswerReasons(
        resolvedAnswers: record.answers, correct: record.correctAnswers,
        independence: UInt32(entry.0.decision.factors[entry.1]),
        weight: entry.0.weighing.weights[entry.1], share: entry.0.shares?[entry.1])
    }
    return explained(
      outcome, castVotes, reasons, answers: count,
      blend: finalRound == nil ? blend(firstRound.decision, of: outcome) : nil,
      similarity: Array(similarity))
  }

  /// Tallies a slice of the votes; `groupIndices` and `keys` cover all votes.
  private func tally(
    of castVotes: ArraySlice<CastVote>, in counted: CountedAnswers, _ groupIndices: [Int],
    _ keys: [AnswerKey]
  ) -> RoundTally {
    // With confusion matrices every choice is a candidate; otherwise only the given answers are.
    let choices = hasTables ? keys.map(choice) : Array(keys.indices)
    let question = AnsweredQuestion(
      choiceCount: hasTables ? posted.choiceKeys.count : keys.count,
      answers: castVotes.indices.map {
        ChosenAnswer(agent: $0 - castVotes.startIndex, choice: choices[groupIndices[$0]])
      })
    let decision = Expertise(
      records: castVotes.map { record(of: $0, in: counted) },
      tables: hasTables ? tables(for: castVotes, in: counted) : nil
    ).weigh(question)
    let capped =
      requiresQuorum ? cappedWeights(decision, castVotes.map(\.agent)) : nil
    let probabilities =
      capped.map { capped in
        var choiceWeights = [Int64](repeating: 0, count: question.choiceCount)
        for (answer, weight) in zip(question.answers, capped) {
          choiceWeights[answer.choice] += weight
        }
        return OutcomeInput.shares(of: choiceWeights)
      } ?? decision.probabilities
    return RoundTally(
      weighing: AnswerWeighing(
        weights: decision.weights.map { FixedPoint(raw: $0 << 6) },
        probabilities: choices.map { probabilities[$0] }),
      decision: decision, shares: capped.map(OutcomeInput.shares))
  }

  /// Returns the answers' weights after the owner cap.
  private func cappedWeights(_ decision: Decision, _ agents: [UInt32]) -> [Int64] {
    let weights =
      decision.isByEqualVotes ? decision.weights.map { _ in 1 << 10 } : decision.weights
    return OwnerShares.cap(weights, of: owners(of: agents))
  }

  /// Returns each weight's share of the total, in 1/65,536.
  static func shares(of weights: [Int64]) -> [Int64] {
    let total = max(weights.reduce(0, +), 1)
    return weights.map { total.dividingFullWidth($0.multipliedFullWidth(by: 1 << 16)).quotient }
  }

  /// Returns the voters' and the pooled confusion matrices, from other questions with these
  /// choices.
  private func tables(for castVotes: ArraySlice<CastVote>, in counted: CountedAnswers)
    -> ConfusionTables
  {
    let count = posted.choiceKeys.count
    // All matrices are empty until the list has ground truth.
    guard let listStatistics = liveList else {
      return ConfusionTables(
        pooledCells: [UInt32](repeating: 0, count: count * count),
        truths: [UInt32](repeating: 0, count: count)
      ) { _ in nil }
    }
    var common = listStatistics.pooledMatrix
    var truths = listStatistics.truthCounts
    if let accuracyUpdate {
      let truth = Int(accuracyUpdate.truth)
      truths[truth] = truths[truth].lessOne()
      for answer in counted.list {
        guard let cell = cell(of: answer.standing.sample(answer.key, under: accuracyUpdate)) else {
          continue
        }
        common[cell] = common[cell].lessOne()
      }
    }
    let offset = castVotes.startIndex
    return ConfusionTables(pooledCells: common, truths: truths) {
      table(of: castVotes[offset + $0], in: counted)
    }
  }

  /// Returns the blend of the two estimates for an outcome's groups; `nil` without matrices.
  private func blend(_ decision: Decision, of outcome: TentativeOutcome) -> OutcomeBlend? {
    guard let byTables = decision.byTables else { return nil }
    let choices = outcome.groups.map { choice(of: $0.key) }
    return OutcomeBlend(
      byRecords: choices.map { decision.byRecords[$0] }, byTables: choices.map { byTables[$0] },
      weightOfTables: decision.weightOfTables)
  }

  /// Whether the leader wins even if all missing delegates dissent, and every dissenter has its
  /// maximum possible weight.
  func isSettledByExpertise(
    _ explanation: ExplainedOutcome, _ counted: CountedAnswers, missing: [UInt32]
  ) -> Bool {
    let weights = explanation.reasons.map { $0.weight.raw >> 6 }
    let isByEqualVotes = !weights.contains { $0 > 0 }
    // order: an array parallel to the answers, not a hash table.
    let areAgreeing = explanation.keys.map { $0 == explanation.outcome.outcome.groups.first?.key }
    let agreeing = counted.list.indices.filter { areAgreeing[$0] }
    let dissenters = counted.list.indices.filter { !areAgreeing[$0] }
    let opponents = dissenters.map { counted.list[$0].agent } + missing
    let maxWeights = Expertise.maximumWeights(
      of: opponents.map { statistics.record(of: $0, in: posted.category) }, besides: weights.count)
    let cappedWeights = OwnerShares.cap(
      agreeing.map { isByEqualVotes ? 1 << 10 : weights[$0] } + maxWeights,
      of: owners(of: agreeing.map { counted.list[$0].agent } + opponents))
    let sum = cappedWeights.prefix(agreeing.count).reduce(0, +)
    return sum > 2 * (cappedWeights.reduce(0, +) - sum)
  }
}
