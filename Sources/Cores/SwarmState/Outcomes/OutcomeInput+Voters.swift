internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives

/// The votes on a question, and the track records of the agents that cast them.
extension OutcomeInput {
  /// Merges equivalent texts. Returns each one's similarity to its group's representative, in
  /// millionths; empty unless the question asks for text.
  func group(_ castVotes: inout [CastVote], by texts: [AnswerKey: TextFeatures]?) -> [UInt32] {
    guard let texts else { return [] }
    let groups = TextGroups(castVotes.map(\.key), texts)
    let similarity = castVotes.map { groups.similarityMillionths(of: $0.key) }
    for index in castVotes.indices {
      castVotes[index].key = groups.centre(of: castVotes[index].key)
    }
    return similarity
  }

  /// Returns the first answers, followed by every agent's final vote if there was a debate.
  func castVotes(in counted: CountedAnswers) -> [CastVote] {
    let firstVotes = counted.list.enumerated().map {
      CastVote(agent: $1.agent, key: $1.key, spelling: $1.spelling, answer: $0, words: $1.words)
    }
    let finalVotes = debateVotes(in: counted)
    if finalVotes.isEmpty { return firstVotes }
    // Used only for lookup.
    var byAgent: [UInt32: CastVote] = [:]
    for finalVote in finalVotes { byAgent[finalVote.agent] = finalVote }
    let updatedVotes = firstVotes.map { vote in
      guard var finalVote = byAgent.removeValue(forKey: vote.agent) else { return vote }
      finalVote.answer = vote.answer
      return finalVote
    }
    return firstVotes + updatedVotes + finalVotes.filter { byAgent[$0.agent] != nil }
  }

  /// Returns the agents' owners (the nodes where they registered), numbered by first appearance.
  func owners(of agents: [UInt32]) -> [Int] {
    var numbers: [UInt32: Int] = [:]
    return agents.map { agent in
      let owner = owner(of: agent)
      let number = numbers[owner] ?? numbers.count
      numbers[owner] = number
      return number
    }
  }

  /// Whether confusion matrices exist: only for questions whose choices recur.
  var hasTables: Bool {
    guard let terms = posted.terms else { return false }
    return terms.isRecurring && posted.list != nil
  }

  func choice(of key: AnswerKey) -> Int {
    guard let choice = posted.choiceKeys.firstIndex(of: key) else {
      preconditionFailure("I3: a counted answer is not one of the choices")
    }
    return choice
  }

  /// Returns an agent's track record on other questions.
  func record(of vote: CastVote, in counted: CountedAnswers) -> AgentRecord {
    var record = statistics.record(of: vote.agent, in: posted.category)
    guard let ownSample = sample(by: vote, in: counted) else { return record }
    let wrongAnswers = record.answers - record.correctAnswers
    // Rows from outside a node may lack the statistics.
    guard (ownSample.isCorrect ? record.correctAnswers : wrongAnswers) > 0 else { return record }
    let error = ErrorSketch.hash(question: question.high, answer: ownSample.key.high)
    record.count(error: ownSample.isCorrect ? nil : error, times: -1)
    return record
  }

  /// Whether an agent is established in a category other than the question's.
  func isEstablishedElsewhere(_ agent: UInt32) -> Bool {
    QuestionCategory.allCases.contains {
      $0 != posted.category && statistics.record(of: agent, in: $0).isEstablished
    }
  }

  /// Returns the accuracy sample from an agent's first answer, if its track record has one.
  func sample(by vote: CastVote, in counted: CountedAnswers) -> AccuracySample? {
    vote.answer.flatMap {
      counted.list[$0].standing.sample(counted.list[$0].key, under: accuracyUpdate)
    }
  }

  /// One agent's record on other questions with the same choices; `nil` if there is none.
  func table(of vote: CastVote, in counted: CountedAnswers) -> [UInt32]? {
    guard var cells = liveList?.matrices[vote.agent]?.cells else { return nil }
    if let cell = cell(of: sample(by: vote, in: counted)) { cells[cell] = cells[cell].lessOne() }
    return cells
  }

  /// The live statistics of the question's list of choices, if it has any.
  var liveList: AccuracyStatistics.ChoiceList? {
    guard let list, list < statistics.lists.count else { return nil }
    return statistics.lists[Int(list)]
  }

  /// Returns the matrix cell of an answer to this question, if it has ground truth.
  func cell(of sample: AccuracySample?) -> Int? {
    sample.map { Int($0.update.truth) * posted.choiceKeys.count + choice(of: $0.key) }
  }

  /// Whether the leading answer wins a quorum question however the missing delegates answer.
  ///
  /// Assumes that all of them dissent, and that every dissenter has its maximum possible weight.
  func isSettled(_ explanation: ExplainedOutcome, _ counted: CountedAnswers) -> Bool {
    let outcome = explanation.outcome.outcome
    guard requiresQuorum, outcome.state == .decided, !outcome.groups.isEmpty else { return false }
    let missing = missingDelegates
    if missing.isEmpty { return true }
    return posted.terms?.policy == nil
      ? isSettledByExpertise(explanation, counted, missing: missing)
      : isSettledByVote(explanation, counted, missing: missing)
  }
}
