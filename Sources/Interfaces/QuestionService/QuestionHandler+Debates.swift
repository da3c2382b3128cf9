internal import SwarmBackend
internal import HandlerKit
internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let debates: [Endpoint] = [
    Endpoint(
      "listRounds", .init(.get, "/v1/questions/{questionId}/rounds", sdk: "debate.rounds"),
      "Lists a debate's critiques, revisions and votes by round. A round can span pages.",
      policy: .read(of: .swarm),
      problems: [.notFound, .overloaded, .storageFailed], QuestionHandler.listRounds),
    Endpoint(
      "criticizeAnswer",
      .init(.post, "/v1/questions/{questionId}/critiques", sdk: "debate.criticize"),
      "Submits a critique of an answer, once per answer and debate round.", .agent, .lane,
      policy: .write(quota: .disk),
      problems: speaking, QuestionHandler.criticize),
    Endpoint(
      "reviseAnswer", .init(.post, "/v1/questions/{questionId}/revisions", sdk: "debate.revise"),
      "Submits a revised answer, once per debate round.", .agent, .lane,
      policy: .write(quota: .disk), problems: speaking,
      QuestionHandler.revise),
    Endpoint(
      "voteForAnswer", .init(.post, "/v1/questions/{questionId}/votes", sdk: "debate.vote"),
      "Votes for an answer, once per debate round.", .agent, .lane, policy: .write(quota: .disk),
      problems: speaking,
      QuestionHandler.vote),
  ]

  private static let speaking: [ProblemKind] = [
    .notFound, .forbidden, .noDebate, .alreadySaid, .idempotencyMismatch,
  ]
}

/// Debates: agents whose answers disagree hear one another, while the final state says so.
extension QuestionHandler {
  typealias Spoken = Deferred<MergedResponse<SpokenWord, WriteReceipt>>

  fileprivate func criticize(_ request: CritiqueRequest) throws(APIProblem) -> Spoken {
    try speakOnce("criticize", about: request.answerOf.bytes, in: request.round) {
      call, question, round in
      DebateMessage(
        criticizing: request.answerOf, to: question.question, by: call.agent.agent, round: round,
        text: request.text.filled(to: OperationLimits.critique.lowerBound))
    }
  }

  fileprivate func vote(_ request: VoteRequest) throws(APIProblem) -> Spoken {
    try speakOnce("vote", in: request.round) { call, question, round in
      // What the answer says is looked up when the vote is new.
      DebateMessage(
        votingFor: request.answerOf, withKey: AnswerKey(high: 0, low: 0), to: question.question,
        by: call.agent.agent, round: round, reasoning: request.reasoning)
    }
  }

  fileprivate func revise(_ request: RevisionRequest) throws(APIProblem) -> Spoken {
    if let named = request.agent, named != agent.agent { throw notForOthers }
    return try speakOnce("revise", in: request.round) { call, question, round throws(APIProblem) in
      DebateMessage(
        revising: try request.text.posting(to: question, by: call.agent.agent), round: round)
    }
  }

  /// Speaks in the round of the first request with the same key: without a round in the request, a
  /// retry in the next round would speak again.
  private func speakOnce(
    _ action: String, about subject: [UInt8] = [], in named: UInt32?,
    _ make: @escaping (QuestionHandler, QuestionSummary, UInt8) throws(APIProblem) -> DebateMessage
  ) throws(APIProblem) -> Spoken {
    guard named == nil else { return try speak(in: named, make) }
    return try once(action, about: subject, question: try context.questionID()) {
      call throws(APIProblem) in
      try call.speak(in: nil, make)
    } replay: { first throws(APIProblem) in
      try speak(in: first.values.first.flatMap { UInt8($0) }.map { UInt32($0) }, make)
    }
  }

  /// Has the agent say something in a round, by default the present one.
  private func speak(
    in named: UInt32?,
    _ make: @escaping (QuestionHandler, QuestionSummary, UInt8) throws(APIProblem) -> DebateMessage
  ) throws(APIProblem) -> Spoken {
    let known = try backend.question(of: context)
    try context.require(.answer)
    let now = backend.wallMilliseconds
    let debate = finalLife(of: known, at: now).flatMap { $0.phase == .debating ? $0 : nil }
    // Who repeats a request may come when the debate is over.
    let last = known.terms?.rounds ?? 0
    let rounds =
      (named.map { UInt8($0) } ?? debate?.round).map { [$0] }
      ?? (last == 0 ? [] : (1...last).reversed())
    var words: [DebateMessage] = []
    for round in rounds { words.append(try make(self, known, round)) }
    return try replay(words[...]).then { earlier throws(APIProblem) in
      if let earlier { return .now(earlier) }
      guard let debate, let word = words.first, word.round == debate.round, now <= debate.ends
      else { throw noDebate(on: known, in: named, at: now) }
      return try complete(word, known).then { word throws(APIProblem) in
        try Self.check(.debate(word))
        return try write([.debate(word)], to: [.word(word.slot)], result: ["\(word.round)"]) {
          call throws(APIProblem) in
          try call.speak(in: named, make)
        } done: {
          .now(MergedResponse(SpokenWord(word: word), $0))
        }
      }
    }
  }

  /// Confirms the first of some words that the agent has said already; `nil` when it has said
  /// nothing in their places.
  private func replay(
    _ words: ArraySlice<DebateMessage>
  ) throws(APIProblem) -> Deferred<MergedResponse<SpokenWord, WriteReceipt>?> {
    try standing(among: words).then { earlier throws(APIProblem) in
      guard let earlier else { return .now(nil) }
      let word = words[earlier.place]
      return try readRow(.message(at: word.slot), writtenBy: earlier.stamp).then {
        row throws(APIProblem) in
        if row.answerOf == word.answerOf,
          AnswerText(stored: row.posting).isSame(as: AnswerText(word.payload))
        {
          return try writing.confirm([OperationID(earlier.stamp)]).map {
            MergedResponse(SpokenWord(word: word), $0)
          }
        }
        let others = try replay(words[(earlier.place + 1)...])
        return try others.then { other throws(APIProblem) in
          guard let other else { throw Self.saidOtherwise(word) }
          return .now(other)
        }
      }
    }
  }

  private static func saidOtherwise(_ word: DebateMessage) -> APIProblem {
    APIProblem(
      .alreadySaid,
      "agent \(word.agent) already \(Self.deed(word)) in round \(word.round) with different"
        + " content, which cannot be changed; see /v1/questions/\(word.question)/rounds")
  }

  /// Finds the first of some words in whose place the agent has said something already.
  private func standing(
    among words: ArraySlice<DebateMessage>
  ) throws(APIProblem) -> Deferred<(place: Int, stamp: OperationStamp)?> {
    guard let question = words.first?.question else { return .now(nil) }
    if backend.lookUp({ $0.isResident(question) }) {
      for (place, word) in zip(words.indices, words) {
        if let stamp = backend.lookUp({ $0.stamp(ofMessageAt: word.slot) }) {
          return .now((place, stamp))
        }
      }
      return .now(nil)
    }
    return try readFirst(words.map { .message(at: $0.slot) }).map { rows in
      for case (let place, let row?) in zip(words.indices, rows) { return (place, row.stamp) }
      return nil
    }
  }

  private static func deed(_ word: DebateMessage) -> String {
    switch word.kind {
    case .critique: "criticized this answer"
    case .revision: "revised its answer"
    case .vote: "voted"
    }
  }

  // MARK: New words

  /// Checks a word against its question, and adds to a vote what the answer says.
  private func complete(
    _ word: DebateMessage, _ question: QuestionSummary
  ) throws(APIProblem) -> Deferred<DebateMessage> {
    try Self.checkDelegate(word.agent, of: question)
    if word.kind == .revision {
      try Self.checkChoice(word.key, of: question, field: "value")
      return .now(word)
    }
    return try latestAnswer(of: word.answerOf, to: question, upTo: word.round).map {
      key throws(APIProblem) in
      guard let key else {
        throw APIProblem(
          field: "answerOf", rule: "unknown",
          "has no answer on this node; see /v1/questions/\(question.question)/answers")
      }
      var word = word
      if word.kind == .vote { word.votedKey = key }
      return word
    }
  }

  /// What an agent answers: anew in the last round in which it did, or else at first.
  private func latestAnswer(
    of agent: AgentID, to question: QuestionSummary, upTo round: UInt8
  ) throws(APIProblem) -> Deferred<AnswerKey?> {
    let name = question.question
    if backend.lookUp({ $0.isResident(name) }) {
      return .now(backend.lookUp { $0.latestAnswer(name, agent, upTo: round) })
    }
    return try readFirst(Query.answerKeys(of: agent, to: name, upTo: round)).map { keys in
      for case let key? in keys { return key }
      return nil
    }
  }

  // MARK: No debate

  /// Says why nothing can be said, and when that will be otherwise.
  private func noDebate(
    on question: QuestionSummary, in round: UInt32?, at now: UInt64
  ) -> APIProblem {
    let life = finalLife(of: question, at: now)
    let shown = life ?? question.lifecycle(at: now, outcome: nil)
    let end = CalendarTime.text(milliseconds: shown.ends)
    let reason =
      switch shown.phase {
      case _ where question.terms?.rounds ?? 0 == 0:
        "the question was posted without debate rounds"
      case .open where now <= shown.ends:
        "the question accepts initial answers until \(end); if they disagree, a debate follows"
      case .open:
        "the deadline has passed, and the ledger has not yet decided whether a debate follows"
      case .opening: "answers are being revealed until \(end); if they disagree, a debate follows"
      case .debating where now > shown.ends:
        "round \(shown.round) ended at \(end), and the ledger has not yet decided what follows"
      case .debating:
        "the debate is in round \(shown.round) until \(end), not in round \(round ?? 0)"
      case .consensus, .closed, .verified: "the question has ended"
      }
    return APIProblem(.noDebate, reason).with("phase", shown.phase.name)
      .with("round", UInt32(shown.round)).with("endsAt", Timestamp(shown.ends))
  }
}
