package import AnswerCore
package import Operations
internal import Primitives
package import Records

/// Reads: summaries of what the tables hold. O(1) unless said otherwise.
extension LiveTables {
  /// A registered agent.
  package func agent(_ agent: AgentID) -> AgentSummary? {
    indexes.agents[agent].flatMap { summary(ofAgent: $0) }
  }

  /// What a registered agent may do.
  package func capabilities(of agent: AgentID) -> Capabilities? {
    indexes.agents[agent].flatMap { shownRegistration(of: $0)?.capabilities }
  }

  /// A registered agent's score.
  package func score(_ agent: AgentID) -> Score? {
    guard let index = indexes.agents[agent], shownRegistration(of: index) != nil else { return nil }
    return shownScore(of: index)
  }

  /// A posted question.
  package func question(_ question: QuestionID) -> QuestionSummary? {
    guard let index = indexes.questions[question] else {
      return view(of: question)?.question(question)
    }
    guard let posted = shownPosting(of: index) else { return nil }
    let sums = shownSums(of: index)
    return QuestionSummary(
      question: question, asker: agents[Int(posted.asker)].agent,
      askerMayAsk: shownRegistration(of: posted.asker)?.capabilities.contains(.ask) ?? false,
      category: posted.category, deadlineMilliseconds: posted.deadlineMilliseconds,
      minimumAnswers: posted.minimumAnswers, choices: posted.choices, terms: posted.terms,
      answers: questions[Int(index)].answerCount,
      answersSealed: questions[Int(index)].sealedCount, answersCounted: sums.answersCounted,
      resolution: resolution(at: sums.effective), stamp: lanes.expand(posted.stamp))
  }

  /// The number of answers to the questions whose ground truth some operations declare.
  /// O(operations).
  package func answersJudged(by operations: [[UInt8]]) -> Int {
    var count = 0
    for operation in operations {
      if let question = SwarmOperation.resolvedQuestion(of: operation) {
        count += answerCount(of: question)
      }
    }
    return count
  }

  /// The number of answers to a question, evicted or not.
  package func answerCount(of question: QuestionID) -> Int {
    Int(
      indexes.questions[question].map { questions[Int($0)].answerCount } ?? stored(question)?.sums
        .answers ?? 0)
  }

  /// The answers to a question that are in memory, in the order of their stamps. O(n log n).
  package func answersByStamp(to question: QuestionID) -> [JudgedAnswer] {
    guard let index = indexes.questions[question] else { return [] }
    let (lanes, answers) = (lanes, questions[Int(index)].answers)
    var (found, stamps) = ([JudgedAnswer](), [CompactStamp]())
    found.reserveCapacity(answers.count)
    stamps.reserveCapacity(answers.count)
    for (agent, answer) in answers {
      found.append(
        JudgedAnswer(
          agent: agents[Int(agent)].agent, key: answer.key, isCorrect: answer.standing.isCorrect,
          score: agents[Int(agent)].score))
      stamps.append(answer.stamp)
    }
    return stamps.indices.sorted { lanes.precedes(stamps[$0], stamps[$1]) }.map { found[$0] }
  }

  /// The policy of a posted question, if it has one.
  package func policy(of question: QuestionID) -> QuestionPolicy? {
    guard let index = indexes.questions[question] else { return stored(question)?.terms?.policy }
    return shownPosting(of: index)?.terms?.policy
  }

  /// An agent's answer to a question, counted or not; `nil` also while the answers sleep, see
  /// `isResident`.
  package func answer(_ question: QuestionID, _ agent: AgentID) -> AnswerSummary? {
    guard let question = indexes.questions[question], let agent = indexes.agents[agent],
      let entry = shownAnswers(to: question)[agent]
    else { return nil }
    return AnswerSummary(
      key: entry.key, confidenceMillionths: entry.confidenceMillionths, standing: entry.standing,
      stamp: lanes.expand(entry.stamp))
  }

  /// An answer that was read from storage, as the tables judge it.
  package func summary(of answer: StoredAnswer) -> AnswerSummary {
    if indexes.questions[answer.question] == nil, let view = view(of: answer.question) {
      return view.summary(of: answer)
    }
    var standing: AnswerStanding = []
    if let question = indexes.questions[answer.question], let agent = indexes.agents[answer.agent] {
      standing = shownStanding(of: answer, by: agent, under: shownJudgement(of: question))
    }
    return AnswerSummary(
      key: answer.key, confidenceMillionths: answer.confidenceMillionths, standing: standing,
      stamp: answer.stamp)
  }

  /// What an agent's answer to a question says, in canonical form; `nil` also while the answers
  /// sleep.
  package func answerKey(_ question: QuestionID, _ agent: AgentID) -> AnswerKey? {
    guard let question = indexes.questions[question], let agent = indexes.agents[agent] else {
      return nil
    }
    return questions[Int(question)].answers[agent]?.key
  }

  /// Whether an agent has sealed an answer to a question by an operation of a lane, and this is it.
  /// One that was recovered names the operation itself.
  package func isSealed(_ answer: AnswerReveal, in lane: LaneID) -> Bool {
    guard let stamp = answer.commitStamp else { return isSealed(answer.commitment, in: lane) }
    return isSealed(answer.commitment, in: stamp.lane)
      && self.answer(answer.posting.question, answer.posting.agent)?.stamp == stamp
  }

  /// Whether an agent's answer to a question is this sealed one, by an operation of a lane; false
  /// also while the answers sleep.
  package func isSealed(_ answer: AnswerCommitment, in lane: LaneID) -> Bool {
    guard let question = indexes.questions[answer.question],
      let agent = indexes.agents[answer.agent],
      let entry = questions[Int(question)].answers[agent]
    else { return false }
    return entry.isSealed && lanes.ids[Int(entry.stamp.lane)] == lane && entry.key == answer.key
  }

  /// Whether an agent may answer a loaded question that has delegates.
  package func asks(_ agent: AgentID, _ question: QuestionID) -> Bool {
    guard let question = indexes.questions[question], let posted = shownPosting(of: question) else {
      return true
    }
    return indexes.agents[agent].map(posted.asks) ?? (posted.delegates == nil)
  }

  /// Whether a debate has a word of this kind by the same agent, about the same answer if it is a
  /// critique. `nil` also while the answers sleep.
  package func has(_ word: DebateMessage) -> Bool { stamp(ofWordAt: word.place) != nil }

  /// How many words the debate about a question has; none while the answers sleep.
  package func wordCount(in question: QuestionID) -> Int {
    indexes.questions[question].map { questions[Int($0)].words.count } ?? 0
  }

  /// Whether an agent gave an answer, at first or in the debate up to a round; with a key whether
  /// it said this.
  package func hasAnswered(
    _ question: QuestionID, _ agent: AgentID, saying key: AnswerKey? = nil, upTo round: UInt8
  ) -> Bool {
    guard let question = indexes.questions[question], let agent = indexes.agents[agent] else {
      return false
    }
    let entry = questions[Int(question)]
    if let answer = entry.answers[agent], !answer.isSealed, key ?? answer.key == answer.key {
      return true
    }
    return (1...max(round, 1)).contains { round in
      let place = WordPlace(round: round, kind: .revision, agent: agent, target: agent)
      return entry.words[place].map { key ?? $0.key == $0.key } ?? false
    }
  }

  /// Whether a loaded question takes an answer: one that is posted with choices takes only these.
  package func offers(_ question: QuestionID, _ key: @autoclosure () -> AnswerKey) -> Bool {
    guard let index = indexes.questions[question], let posted = shownPosting(of: index),
      !posted.choices.isEmpty
    else { return true }
    return posted.offers(key())
  }

  /// The choice of a loaded question that an answer with a key names; `nil` when it names none.
  package func choice(_ key: AnswerKey, of question: QuestionID) -> String? {
    guard let index = indexes.questions[question], let posted = shownPosting(of: index),
      let place = posted.choiceKeys.firstIndex(of: key)
    else { return nil }
    return posted.choices[place]
  }

  /// Whether a node was announced.
  package func isAnnounced(_ node: NodeID) -> Bool { memberEntries[node] != nil }

  /// Every announced node, in ascending order. O(n).
  package var members: [Member] {
    memberEntries.entries.map { node, entry in
      Member(
        node: node, role: entry.role, transportAddress: entry.transportAddress,
        apiAddress: entry.apiAddress, firstStamp: lanes.expand(entry.firstStamp),
        lastStamp: lanes.expand(entry.lastStamp))
    }
  }

  /// How much the tables hold, and how much they were given.
  package var counts: LiveCounts {
    LiveCounts(
      agents: totals.registeredAgents, questions: totals.postedQuestions, answers: totals.answers,
      resolutions: shownResolutions, members: memberEntries.count,
      collections: recordStore.definedCollections, records: recordStore.records.count,
      operations: totals.appliedOperations, ignored: totals.ignoredOperations)
  }

  func summary(ofAgent index: UInt32) -> AgentSummary? {
    shownRegistration(of: index).map {
      AgentSummary(
        agent: agents[Int(index)].agent, name: $0.name, capabilities: $0.capabilities,
        stamp: lanes.expand($0.stamp))
    }
  }

  private func resolution(at index: UInt32) -> ResolutionSummary? {
    guard index != noIndex else { return nil }
    let entry = shownResolution(index)
    return ResolutionSummary(
      resolver: agents[Int(entry.resolver)].agent, value: entry.value, key: entry.key,
      aliases: entry.aliases, stamp: lanes.expand(entry.stamp))
  }
}
