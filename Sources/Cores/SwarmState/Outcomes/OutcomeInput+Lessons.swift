internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives

/// What the rule makes of the first answers, or of the last words.
private struct Opinion {
  let weighing: AnswerWeighing
  let decision: Decision
  /// The part that each answer has of all weight in 1/65,536, where owners are held to theirs.
  let parts: [Int64]?
}

/// The rule of `Expertise`, for questions with a form and without a policy.
extension OutcomeInput {
  /// Decides on answers in the order of their stamps, and on what agents said after a debate, which
  /// counts as much as the first answers do.
  func weighByLessons(_ counted: CountedAnswers) -> ExplainedOutcome {
    var voices = voices(in: counted)
    let count = counted.list.count
    let nearness = group(&voices, by: counted.texts).prefix(count)
    var first: Opinion?
    var last: Opinion?
    let outcome = TentativeOutcome.decide(
      answers: voices.map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      firstCount: count, minimumAnswers: Int(posted.minimumAnswers)
    ) { keys, places in
      let before = opinion(of: voices[..<count], in: counted, places, keys)
      first = before
      guard voices.count > count else { return before.weighing }
      let after = opinion(of: voices[count...], in: counted, places, keys)
      last = after
      return before.weighing.averaged(with: after.weighing)
    }
    guard let first else { preconditionFailure("an outcome without a decision") }
    let decisions =
      first.decision.weights.indices.map { (first, $0) }
      + (last.map { last in last.decision.weights.indices.map { (last, $0) } } ?? [])
    let reasons = zip(voices, decisions).map { voice, place in
      let record = record(of: voice, in: counted)
      return AnswerReasons(
        resolvedAnswers: record.answers, correct: record.correctAnswers,
        independence: UInt32(place.0.decision.factors[place.1]),
        weight: place.0.weighing.weights[place.1], part: place.0.parts?[place.1])
    }
    return explained(
      outcome, voices, reasons, answers: count,
      blend: last == nil ? blend(first.decision, of: outcome) : nil, nearness: Array(nearness))
  }

  /// Has texts that say the same count as one; gives how near each is to the one that stands for
  /// them, in millionths, and nothing when the question asks for no texts.
  func group(_ voices: inout [Voice], by texts: [AnswerKey: TextFeatures]?) -> [UInt32] {
    guard let texts else { return [] }
    let groups = TextGroups(voices.map(\.key), texts)
    let nearness = voices.map { groups.similarityMillionths(of: $0.key) }
    for place in voices.indices { voices[place].key = groups.centre(of: voices[place].key) }
    return nearness
  }

  /// The first answers, and then, if there was a debate, what everybody held to be right in the
  /// end.
  func voices(in counted: CountedAnswers) -> [Voice] {
    let first = counted.list.enumerated().map {
      Voice(agent: $1.agent, key: $1.key, spelling: $1.spelling, answer: $0)
    }
    let lastWords = lastWords(in: counted)
    if lastWords.isEmpty { return first }
    // For lookup alone.
    var words: [UInt32: Voice] = [:]
    for word in lastWords { words[word.agent] = word }
    let last = first.map { voice in
      guard var word = words.removeValue(forKey: voice.agent) else { return voice }
      word.answer = voice.answer
      return word
    }
    return first + last + lastWords.filter { words[$0.agent] != nil }
  }

  /// Decides on the answers of some of the voices; `places` and `keys` are those of all.
  private func opinion(
    of voices: ArraySlice<Voice>, in counted: CountedAnswers, _ places: [Int], _ keys: [AnswerKey]
  ) -> Opinion {
    // With tables every choice is possible; without them only what was answered matters.
    let choices = hasTables ? keys.map(choice) : Array(keys.indices)
    let question = AnsweredQuestion(
      choiceCount: hasTables ? posted.choiceKeys.count : keys.count,
      answers: voices.indices.map {
        ChosenAnswer(agent: $0 - voices.startIndex, choice: choices[places[$0]])
      })
    let decision = Expertise(
      records: voices.map { record(of: $0, in: counted) },
      tables: hasTables ? tables(for: voices, in: counted) : nil
    ).weigh(question)
    let held = posted.terms?.requiresQuorum == true ? held(decision, voices.map(\.agent)) : nil
    let probabilities =
      held.map { held in
        var sums = [Int64](repeating: 0, count: question.choiceCount)
        for (answer, weight) in zip(question.answers, held) { sums[answer.choice] += weight }
        return OutcomeInput.parts(of: sums)
      } ?? decision.probabilities
    return Opinion(
      weighing: AnswerWeighing(
        weights: decision.weights.map { FixedPoint(raw: $0 << 6) },
        probabilities: choices.map { probabilities[$0] }),
      decision: decision, parts: held.map(OutcomeInput.parts))
  }

  /// What answers weigh when they are held to what their owners may weigh.
  private func held(_ decision: Decision, _ agents: [UInt32]) -> [Int64] {
    let weights =
      decision.isByEqualVotes ? decision.weights.map { _ in 1 << 10 } : decision.weights
    return OwnerShares.cap(weights, of: owners(of: agents))
  }

  /// The part that each weight is of all, in 1/65,536.
  static func parts(of weights: [Int64]) -> [Int64] {
    let total = max(weights.reduce(0, +), 1)
    return weights.map { total.dividingFullWidth($0.multipliedFullWidth(by: 1 << 16)).quotient }
  }

  /// The owners of agents, numbered as they come: the nodes at which they registered.
  func owners(of agents: [UInt32]) -> [Int] {
    var numbers: [UInt32: Int] = [:]
    return agents.map { agent in
      let owner = owner(of: agent)
      let number = numbers[owner] ?? numbers.count
      numbers[owner] = number
      return number
    }
  }

  /// Whether there are tables of what agents confuse: for questions whose choices recur.
  var hasTables: Bool { posted.terms?.isRecurring == true && posted.list != nil }

  func choice(of key: AnswerKey) -> Int {
    guard let choice = posted.choiceKeys.firstIndex(of: key) else {
      preconditionFailure("I3: an answer counts that is none of the choices")
    }
    return choice
  }

  /// What other questions say of an agent.
  func record(of voice: Voice, in counted: CountedAnswers) -> AgentRecord {
    var record = lessons.record(of: voice.agent, in: posted.category)
    if let own = taught(by: voice, in: counted) {
      let error = ErrorSketch.hash(question: question.high, answer: own.key.high)
      record.count(error: own.isRight ? nil : error, times: -1)
    }
    return record
  }

  /// What the first answer of an agent has taught, when the question's truth is declared.
  func taught(by voice: Voice, in counted: CountedAnswers) -> TaughtAnswer? {
    voice.answer.flatMap { counted.list[$0].standing.taught(counted.list[$0].key, under: lesson) }
  }

  /// What other questions with the same choices say of the agents who speak, and of all.
  private func tables(for voices: ArraySlice<Voice>, in counted: CountedAnswers) -> ConfusionTables
  {
    let count = posted.choiceKeys.count
    // While no truth was declared for the list, all are empty.
    guard let list, list < lessons.lists.count else {
      return ConfusionTables(
        common: [UInt32](repeating: 0, count: count * count),
        truths: [UInt32](repeating: 0, count: count)
      ) { _ in nil }
    }
    let known = lessons.lists[Int(list)]
    var (common, truths) = (known.common, known.truths)
    if let lesson { truths[Int(lesson.truth)] -= 1 }
    for answer in counted.list {
      if let cell = cell(of: answer.standing.taught(answer.key, under: lesson)) {
        common[cell] -= 1
      }
    }
    let first = voices.startIndex
    return ConfusionTables(common: common, truths: truths) {
      table(of: voices[first + $0], in: counted)
    }
  }

  /// One agent's record on other questions with the same choices; `nil` if there is none.
  func table(of voice: Voice, in counted: CountedAnswers) -> [UInt32]? {
    guard let list, list < lessons.lists.count,
      var cells = lessons.lists[Int(list)].tables[voice.agent]?.cells
    else { return nil }
    if let cell = cell(of: taught(by: voice, in: counted)) { cells[cell] -= 1 }
    return cells
  }

  /// The cell in which an answer to this question counts, when its truth is declared.
  private func cell(of taught: TaughtAnswer?) -> Int? {
    taught.map { Int($0.lesson.truth) * posted.choiceKeys.count + choice(of: $0.key) }
  }

  /// How the two opinions were blended, for the groups of an outcome; `nil` without tables.
  private func blend(_ decision: Decision, of outcome: TentativeOutcome) -> OutcomeBlend? {
    guard let byTables = decision.byTables else { return nil }
    let choices = outcome.groups.map { choice(of: $0.key) }
    return OutcomeBlend(
      byRecords: choices.map { decision.byRecords[$0] }, byTables: choices.map { byTables[$0] },
      weightOfTables: decision.weightOfTables)
  }
}

// MARK: - Before all have spoken

extension OutcomeInput {
  /// Whether the first answer carries a question that is decided by a quorum, whatever those
  /// delegates say from whom an answer is still to come.
  ///
  /// Each of them is taken to contradict, and whoever does to weigh as much as it ever can.
  func isSettled(_ found: ExplainedOutcome, _ counted: CountedAnswers) -> Bool {
    let outcome = found.outcome.outcome
    guard posted.terms?.requiresQuorum == true, outcome.state == .decided,
      let first = outcome.groups.first
    else { return false }
    let missing = missing
    if missing.isEmpty { return true }
    if posted.terms?.policy != nil { return isSettledByVote(found, counted, missing: missing) }
    let weights = found.reasons.map { $0.weight.raw >> 6 }
    let isByEqualVotes = !weights.contains { $0 > 0 }
    // order: an array beside that of the answers, no hash table.
    let areAgreeing = found.keys.map { $0 == first.key }
    let agreeing = counted.list.indices.filter { areAgreeing[$0] }
    let dissenters = counted.list.indices.filter { !areAgreeing[$0] }
    let others = dissenters.map { counted.list[$0].agent } + missing
    let most = Expertise.maximumWeights(
      of: others.map { lessons.record(of: $0, in: posted.category) }, besides: weights.count)
    let held = OwnerShares.cap(
      agreeing.map { isByEqualVotes ? 1 << 10 : weights[$0] } + most,
      of: owners(of: agreeing.map { counted.list[$0].agent } + others))
    let sum = held.prefix(agreeing.count).reduce(0, +)
    return sum > 2 * (held.reduce(0, +) - sum)
  }
}
