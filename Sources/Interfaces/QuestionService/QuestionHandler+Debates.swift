internal import SwarmBackend
internal import ExecutionCore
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
      policy: .write(quota: .disk).needing(.answer),
      problems: debateProblems, QuestionHandler.criticize),
    Endpoint(
      "reviseAnswer", .init(.post, "/v1/questions/{questionId}/revisions", sdk: "debate.revise"),
      "Submits a revised answer, once per debate round.", .agent, .lane,
      policy: .write(quota: .disk).needing(.answer), problems: debateProblems,
      QuestionHandler.revise),
    Endpoint(
      "voteForAnswer", .init(.post, "/v1/questions/{questionId}/votes", sdk: "debate.vote"),
      "Votes for an answer, once per debate round.", .agent, .lane,
      policy: .write(quota: .disk).needing(.answer),
      problems: debateProblems,
      QuestionHandler.vote),
  ]

  private static let debateProblems: [ProblemKind] = [
    .notFound, .forbidden, .noDebate, .questionClosed, .alreadySubmitted, .idempotencyMismatch,
  ]
}

/// Debates: agents with differing answers exchange messages while the ledger has the question in
/// its debate phase.
extension QuestionHandler {
  typealias DebateResponse = Deferred<MergedResponse<PostedDebateMessage, WriteReceipt>>

  fileprivate func criticize(_ request: CritiqueRequest) throws(APIProblem) -> DebateResponse {
    try postOnce("criticize", about: request.answerOf.bytes, in: request.round) {
      call, question, round in
      DebateMessage(
        criticizing: request.answerOf, to: question.question, by: call.agent.agent, round: round,
        text: request.text.paddedScalars(to: OperationLimits.critique.lowerBound))
    }
  }

  fileprivate func vote(_ request: VoteRequest) throws(APIProblem) -> DebateResponse {
    try postOnce("vote", in: request.round) { call, question, round in
      // The key of the voted answer is filled in later, if the vote is new.
      DebateMessage(
        votingFor: request.answerOf, withKey: AnswerKey(high: 0, low: 0), to: question.question,
        by: call.agent.agent, round: round, reasoning: request.reasoning)
    }
  }

  fileprivate func revise(_ request: RevisionRequest) throws(APIProblem) -> DebateResponse {
    if let requestedAgent = request.agent, requestedAgent != agent.agent { throw agentMismatch }
    return try postOnce("revise", in: request.round) { call, question, round throws(APIProblem) in
      let posting = try request.text.posting(
        to: question, by: call.agent.agent, under: call.backend.protocolVersion)
      return DebateMessage(revising: posting, round: round)
    }
  }

  /// Posts a message in the round of the first request with the same idempotency key. Otherwise a
  /// retry without an explicit round would post again in the next round.
  private func postOnce(
    _ action: String, about subject: [UInt8] = [], in requestedRound: UInt32?,
    _ make: @escaping (QuestionHandler, QuestionSummary, UInt8) throws(APIProblem) -> DebateMessage
  ) throws(APIProblem) -> DebateResponse {
    guard requestedRound == nil else { return try post(in: requestedRound, make) }
    let id = try context.questionID()
    return try once(action, about: subject, question: id) { values in
      if let signed = context.signed?.operations.first { return signed }
      guard let round = values.first.flatMap({ UInt8($0) }), let summary = questions.summary(of: id)
      else { return nil }
      // A request that is not valid has no claim, and no record either.
      return (try? make(self, summary, round)).map { .debate($0) }
    } perform: { call throws(APIProblem) in
      try call.post(in: nil, make)
    } replay: { original throws(APIProblem) in
      try post(in: original.values.first.flatMap { UInt8($0) }.map { UInt32($0) }, make)
    }
  }

  /// Posts the agent's message in a round, by default the current one.
  private func post(
    in requestedRound: UInt32?,
    _ make: @escaping (QuestionHandler, QuestionSummary, UInt8) throws(APIProblem) -> DebateMessage
  ) throws(APIProblem) -> DebateResponse {
    let summary = try questions.load(for: context)
    let now = backend.wallMilliseconds
    let lifecycle = questions.presumedLifecycle(of: summary, at: now)
    let debate = lifecycle.phase == .debating ? lifecycle : nil
    // A retry may arrive after the debate has ended.
    let lastRound = summary.terms?.rounds ?? 0
    let rounds =
      (requestedRound.map { UInt8($0) } ?? debate?.round).map { [$0] }
      ?? (lastRound == 0 ? [] : (1...lastRound).reversed())
    var messages: [DebateMessage] = []
    for round in rounds { messages.append(try make(self, summary, round)) }
    let signed: DebateMessage? = try context.statement {
      if case .debate(let body) = $0, body.slot == messages.first?.slot { body } else { nil }
    }
    if let signed { messages = [signed] }
    return try replay(messages[...]).then { existing throws(APIProblem) in
      if let existing { return .now(existing) }
      guard let debate, let message = messages.first, message.round == debate.round,
        now <= debate.ends
      else {
        let problem = noDebate(on: summary, in: requestedRound, at: now)
        guard questions.isMissingFromLedger(summary) else { throw problem }
        return try requireNotRejected(summary).map { _ throws(APIProblem) in throw problem }
      }
      return try requireNoFailure(of: message).then { () throws(APIProblem) in
        try complete(message, summary)
      }.then { message throws(APIProblem) in
        try Self.check(.debate(message))
        return try write(
          [.debate(message)], to: [.debateMessage(message.slot)], result: ["\(message.round)"]
        ) {
          call throws(APIProblem) in
          try call.post(in: requestedRound, make)
        } done: { receipt throws(APIProblem) in
          try acknowledge(message, receipt)
        }
      }
    }
  }

  /// Acknowledges a written message unless it is late.
  ///
  /// Its timestamp follows the fastest peer's clock, a stall can extend the round, and a partition
  /// can hide the round's end. So outside the round, only the ledger knows whether it counts.
  private func acknowledge(
    _ message: DebateMessage, _ receipt: WriteReceipt
  ) throws(APIProblem) -> DebateResponse {
    let response = MergedResponse(PostedDebateMessage(message: message), receipt)
    return try firstExisting(among: [message]).then { written throws(APIProblem) in
      guard let stamp = written?.stamp else { return .now(response) }
      let time = max(stamp.time.milliseconds, backend.wallMilliseconds)
      let debate = questions.ledgerLifecycle(of: message.question)
      let isInRound = debate?.accepts(messageAt: time, in: message.round) ?? false
      if isInRound, !receipt.isReplayed { return .now(response) }
      let decided = isInRound ? .now(()) : try writing.awaitFinality(of: [OperationID(stamp)])
      return try decided.then { () throws(APIProblem) in
        try readFinal(FinalQuery.message(at: message.slot).and(.refusal(of: stamp)))
      }.map { accepted, code throws(APIProblem) in
        if let accepted, !accepted.isSame(as: message) { throw .submittedDifferently(message) }
        guard accepted == nil, let code else { return response }
        guard code == UInt32(ResultCode.closed.rawValue) else {
          throw APIProblem(.refusedFinally, "\(ResultCode.text(of: code)) when it was executed")
        }
        throw noDebate(on: try questions.load(for: context), in: UInt32(message.round), at: time)
      }
    }
  }

  /// Reads the message in a slot that is taken. After a failover, the ledger may have accepted
  /// another copy than the earliest, which the live tables keep.
  private func readMessage(
    at slot: DebateSlot, writtenBy stamp: OperationStamp
  ) throws(APIProblem) -> Deferred<(row: DebateRow, isFinal: Bool)> {
    try readFinal(.message(at: slot)).then { accepted throws(APIProblem) in
      if let accepted { return .now((accepted, true)) }
      return try readRow(.message(at: slot), writtenBy: stamp).map { ($0, false) }
    }
  }

  /// Confirms the first of the messages that the agent has already posted; `nil` if none of their
  /// slots is taken.
  private func replay(
    _ messages: ArraySlice<DebateMessage>
  ) throws(APIProblem) -> Deferred<MergedResponse<PostedDebateMessage, WriteReceipt>?> {
    try firstExisting(among: messages).then { existing throws(APIProblem) in
      guard let existing else { return .now(nil) }
      let message = messages[existing.index]
      return try readMessage(at: message.slot, writtenBy: existing.stamp).then {
        row, isFinal throws(APIProblem) in
        if row.isSame(as: message) {
          return try writing.confirm([OperationID(row.stamp)], as: [.debate(message)]).then {
            receipt throws(APIProblem) in
            guard isFinal else { return try acknowledge(message, receipt).map { $0 } }
            return .now(MergedResponse(PostedDebateMessage(message: message), receipt))
          }
        }
        let others = try replay(messages[(existing.index + 1)...])
        return try others.then { other throws(APIProblem) in
          guard let other else { throw .submittedDifferently(message) }
          return .now(other)
        }
      }
    }
  }

  /// Finds the first of the messages whose slot the agent has already used.
  private func firstExisting(
    among messages: ArraySlice<DebateMessage>
  ) throws(APIProblem) -> Deferred<(index: Int, stamp: OperationStamp)?> {
    try questions.firstTaken(among: messages.map(\.slot)).map { taken in
      taken.map { (messages.startIndex + $0.offset, $0.stamp) }
    }
  }

  // MARK: New messages

  /// Validates a message against its question, and adds the voted answer's key to a vote.
  private func complete(
    _ message: DebateMessage, _ question: QuestionSummary
  ) throws(APIProblem) -> Deferred<DebateMessage> {
    try Self.checkAdmitted(message.agent, of: question)
    if message.kind == .revision {
      try checkValue(of: message.payload, to: question)
      return .now(message)
    }
    return try questions.latestAnswer(
      of: message.answerOf, to: question.question, upTo: message.round
    ).map {
      key throws(APIProblem) in
      guard let key, !key.isPassOrFailure else {
        throw APIProblem(
          field: "answerOf", rule: "unknown",
          "has no answer on this node; see /v1/questions/\(question.question)/answers")
      }
      var message = message
      if message.kind == .vote, context.signed == nil { message.votedKey = key }
      return message
    }
  }

  private func requireNoFailure(of message: DebateMessage) throws(APIProblem) -> Deferred<Void> {
    try questions.latestAnswer(of: message.agent, to: message.question, upTo: message.round).map {
      key throws(APIProblem) in
      guard key == .failure else { return }
      throw APIProblem(.forbidden, "this agent has failed on the question, and so cannot debate it")
    }
  }

  // MARK: No debate

  /// Returns an error that explains why no message is accepted, and until when.
  private func noDebate(
    on question: QuestionSummary, in round: UInt32?, at now: UInt64
  ) -> APIProblem {
    let current = questions.presumedLifecycle(of: question, at: now)
    let end = CalendarTime.text(milliseconds: current.ends)
    let reason =
      switch current.phase {
      case _ where question.terms?.rounds ?? 0 == 0:
        "the question was posted without debate rounds"
      case .open where now <= current.ends:
        "the question accepts initial answers until \(end); if they disagree, a debate follows"
      case .open:
        "the deadline has passed, and the ledger has not yet decided whether a debate follows"
      case .opening: "answers are being revealed until \(end); if they disagree, a debate follows"
      case .debating where now > current.ends:
        "round \(current.round) ended at \(end), and the ledger has not yet decided what follows"
      case .debating where round == UInt32(current.round):
        "the message was late for round \(current.round), before the round was extended"
      case .debating:
        "the debate is in round \(current.round) until \(end), not in round \(round ?? 0)"
      case .consensus, .closed, .verified: "the question has ended"
      }
    return APIProblem(.noDebate, reason).with("phase", current.phase.name)
      .with("round", UInt32(current.round)).with("endsAt", Timestamp(current.ends))
  }
}
