internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives

/// The rule of `WeightedVote`, for questions with a policy.
extension OutcomeInput {
  /// Some voices, and what they come to.
  private struct Ballot {
    let voters: [Voter]
    let vote: WeightedVote
    /// The part of each voice in 1/65,536, where owners are capped.
    let parts: [Int64]?

    func reasons(_ index: Int) -> AnswerReasons {
      AnswerReasons(
        resolvedAnswers: voters[index].answers, correct: voters[index].correct,
        independence: UInt32(max(vote.independence[index] >> 8, 1)),
        weight: FixedPoint(raw: vote.weights[index]), part: parts?[index])
    }
  }

  /// Decides on answers in the order of their stamps; after a debate, on the last words.
  func weighByVote(_ counted: CountedAnswers, _ terms: QuestionTerms) -> ExplainedOutcome {
    let count = counted.list.count
    // An agent that abstains in a debate withdraws its answer.
    var voices = voices(in: counted).filter { $0.key != .abstention }
    let said = voices.map(\.key)
    let nearness = match(&voices, in: counted, terms.form)
    // order: an array of the keys of groups, no hash table.
    var (ballots, choices): ([Ballot], [AnswerKey: Int]) = ([], [:])
    let outcome = TentativeOutcome.decide(
      answers: zip(voices, said).map {
        WrittenAnswer(key: $0.key, spelling: $0.spelling, isAbsorbed: $0.key != $1)
      }, firstCount: count, minimumAnswers: Int(posted.minimumAnswers)
    ) { keys, _ in
      for (index, key) in keys.enumerated() { choices[key] = usesTables ? choice(of: key) : index }
      ballots = [voices[..<count], voices[count...]].prefix(voices.count > count ? 2 : 1).map {
        ballot(of: $0, in: counted, terms, choices)
      }
      let last = ballots[ballots.count - 1]
      let superseded = [Int64](repeating: 0, count: voices.count - last.voters.count)
      return AnswerWeighing(
        weights: (superseded + last.vote.weights).map { FixedPoint(raw: $0) },
        sharesMillionths: keys.map { last.vote.sharesMillionths[choices[$0] ?? 0] },
        usesEqualVotes: last.voters.allSatisfy { $0.answers == 0 })
    }
    let last = ballots[ballots.count - 1]
    let groups = outcome.groups.compactMap { choices[$0.key] }
    let blend = last.vote.estimates.map { opinions in
      OutcomeBlend(
        byRecords: groups.map { opinions.byRecords[$0] },
        byTables: groups.map { opinions.byTables[$0] }, weightOfTables: opinions.weightOfTables)
    }
    var result = explained(
      outcome, voices, ballots.flatMap { $0.voters.indices.map($0.reasons) }, answers: count,
      blend: blend, nearness: Array(nearness.prefix(count)))
    result.capChangedWinner = terms.requiresQuorum ? last.vote.capChangedWinner : nil
    if terms.form.isEstimated, outcome.state == .decided {
      result.estimate = NumericEstimate(
        said.suffix(last.voters.count), in: terms.form,
        weights: last.vote.numericWeights(of: last.voters, capsOwners: terms.requiresQuorum))
    }
    return result
  }

  /// Has answers that a reader would count as one do so; gives how near each is to the one that
  /// stands for them, in millionths, and nothing when only equal keys are one answer.
  private func match(
    _ voices: inout [Voice], in counted: CountedAnswers, _ form: AnswerFormat
  ) -> [UInt32] {
    guard form.isLenient else { return [] }
    let near = group(&voices, by: counted.texts)
    let written =
      counted.list.map { ($0.key, $0.words) } + counted.words.map { ($0.1.key, $0.1.words) }
    let matching = AnswerMatching(
      voices.map(\.key), wordings: written.compactMap { key, words in words.map { (key, $0) } },
      in: form, to: posted.words)
    let nearness = voices.indices.map { index in
      min(matching.similarityMillionths(of: voices[index].key), near.isEmpty ? .max : near[index])
    }
    for index in voices.indices { voices[index].key = matching.centre(of: voices[index].key) }
    return form.kind.isNumber ? [] : nearness
  }

  /// Whether tables of what agents confuse count. Not under a quorum, where it must be known
  /// beforehand what a missing answer can weigh.
  private var usesTables: Bool { hasTables && posted.terms?.requiresQuorum == false }

  /// The number of choices; `nil` for an open one.
  private var offeredCount: Int? {
    posted.choiceKeys.isEmpty
      ? (posted.terms?.form.kind == .boolean ? 2 : nil) : posted.choiceKeys.count
  }

  private func ballot(
    of voices: ArraySlice<Voice>, in counted: CountedAnswers, _ terms: QuestionTerms,
    _ choices: [AnswerKey: Int]
  ) -> Ballot {
    let owners = terms.requiresQuorum ? owners(of: voices.map(\.agent)) : []
    let voters = voices.enumerated().map { index, voice in
      var voter = voter(voice, in: counted)
      voter.choice = choices[voice.key] ?? 0
      voter.owner = owners.isEmpty ? 0 : owners[index]
      if usesTables { voter.table = table(of: voice, in: counted) }
      return voter
    }
    let vote = WeightedVote(
      voters, choiceCount: usesTables ? posted.choiceKeys.count : choices.count,
      offeredCount: offeredCount, capsOwners: terms.requiresQuorum)
    return Ballot(
      voters: voters, vote: vote,
      parts: terms.requiresQuorum ? WeightedVote.proportions(of: vote.cappedWeights, in: 1 << 16) : nil)
  }

  /// An agent's track record on other questions.
  private func voter(_ voice: Voice, in counted: CountedAnswers) -> Voter {
    var voter = Voter()
    let record = record(of: voice, in: counted)
    (voter.answers, voter.correct) = (record.answers, record.correctAnswers)
    let errors = lessons.errors[AccuracyStatistics.place(of: voice.agent, in: posted.category)]
    voter.errors = errors?.record ?? ErrorRecord()
    taught(by: voice, in: counted)?.count(in: &voter.errors, question: question, times: -1)
    return voter
  }

  /// Whether the first answer carries the question even if all missing delegates contradict it, and
  /// whoever contradicts weighs as much as it ever can.
  func isSettledByVote(
    _ found: ExplainedOutcome, _ counted: CountedAnswers, missing: [UInt32]
  ) -> Bool {
    // An estimate moves with every answer.
    guard posted.terms?.form.isEstimated == false else { return false }
    let leader = found.outcome.outcome.groups.first?.key
    let agents = counted.list.map(\.agent) + missing
    // order: an array beside that of the answers, no hash table.
    let agrees = found.keys.map { $0 == leader } + missing.map { _ in false }
    let voters = zip(agents, owners(of: agents)).map { agent, owner in
      var voter = voter(Voice(agent: agent, key: .abstention, spelling: 0), in: counted)
      voter.owner = owner
      return voter
    }
    let weights = voters.indices.map { index in
      agrees[index]
        ? found.reasons[index].weight.raw
        : WeightedVote.maximumWeight(of: voters[index], offeredCount: offeredCount)
    }
    let held = OwnerShares.cap(weights, of: voters)
    let sum = zip(held, agrees).reduce(0) { $0 + ($1.1 ? $1.0 : 0) }
    return found.outcome.outcome.hasSupermajority && sum > 2 * (held.reduce(0, +) - sum)
  }
}

extension NumericEstimate {
  /// Estimates from weighted answers; `nil` without any number. Of answers that name different
  /// units, only those in the unit with the most weight count. O(n log n).
  fileprivate init?(_ answers: ArraySlice<AnswerKey>, in form: AnswerFormat, weights: [Int64]) {
    let all = zip(answers, weights).compactMap { answer, weight in
      form.number(of: answer).map { (number: $0, unit: answer.unit, weight: max(weight, 1)) }
    }
    var units = ChunkedMap<UInt32, Int64>()
    for answer in all {
      if let unit = answer.unit { units[unit] = (units[unit] ?? 0) + answer.weight }
    }
    let usual = units.max { $0.value < $1.value }?.key
    let sorted = all.filter { $0.unit == nil || $0.unit == usual }.sorted { $0.number < $1.number }
    guard !sorted.isEmpty else { return nil }
    let total = sorted.reduce(0) { $0 + $1.weight }
    // The first number by which more than so many quarters of the weight are reached, from below
    // and from above. They differ where the weight divides exactly between two numbers.
    func bounds(_ quarters: Int64) -> (lower: RoundedNumber, upper: RoundedNumber) {
      var (index, sum) = (0, sorted[0].weight)
      while sum * 4 < total * quarters {
        index += 1
        sum += sorted[index].weight
      }
      return (sorted[index].number, sorted[sum * 4 == total * quarters ? index + 1 : index].number)
    }
    let middle = bounds(2)
    self.init(
      median: middle.lower.midpoint(to: middle.upper), low: bounds(1).lower, high: bounds(3).upper)
  }
}
