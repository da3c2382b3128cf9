internal import SwarmBackend
internal import HandlerKit
internal import AnswerCore
internal import ControlService
internal import Crypto
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let answers: [Endpoint] = [
    Endpoint(
      "listAnswers", .init(.get, "/v1/questions/{questionId}/answers", sdk: "answers.list"),
      "Lists the answers to a question, ordered by agent ID.", policy: .read(of: .swarm),
      problems: [.notFound, .overloaded, .storageFailed], QuestionHandler.listAnswers),
    Endpoint(
      "submitAnswer", .init(.post, "/v1/questions/{questionId}/answers", sdk: "answers.submit"),
      "Submits an answer. Each agent can answer a question once.", .agent, .lane,
      policy: .write(quota: .disk),
      problems: [.notFound, .forbidden, .alreadyAnswered, .questionClosed], QuestionHandler.answer),
    Endpoint(
      "submitAnswers",
      .init(.post, "/v1/agents/{agentId}/answers/batch", sdk: "answers.submitMany", status: 200),
      "Submits a batch of answers at one consistency level, with a result for each.", .agent, .lane,
      policy: .write(quota: .disk),
      problems: [.forbidden], QuestionHandler.answerMany),
  ]
}

private struct AnswerRequest: Request {
  var text = AnswerText()
  var agent: AgentID?

  static var title: String? { "AnswerSubmission" }
  static var takesNull: Bool { true }
  static let fields: [Field<AnswerRequest>] =
    Field.all(AnswerText.fields, in: \.text) + [
      Field(
        "agent", .identifier, \.agent,
        "The ID of the answering agent. If set, it must be the authenticated agent.")
    ]
}

private struct PostedAnswer: DescribedObject {
  let posting: AnswerPosting
  /// Whether a hidden answer outlives its node; `nil` for others.
  let isEscrowed: Bool?

  private var said: String { posting.value.isEmpty ? posting.content : posting.value }

  static var title: String? { "AnswerPosted" }
  static let properties: [Property<PostedAnswer>] = [
    Property("question") { $0.posting.question }, Property("agent") { $0.posting.agent },
    Property("comparedAs", note: "The canonical form in which the answer is compared.") { answer in
      answer.posting.form?.text(of: answer.said) ?? CanonicalAnswer.text(of: answer.said)
    },
    Property(optional: "abstained", note: "True if the answer is an abstention. It does not count.")
    {
      $0.posting.form?.isLenient == true && $0.posting.key == .abstention ? true : nil
    },
    Property(optional: "survivesNodeLoss", note: AnswerText.escrowNote) { $0.isEscrowed },
    Property(optional: "ambiguous", note: "True if the answer has several possible readings.") {
      answer in
      answer.posting.form?.isAmbiguous(answer.said) == true ? true : nil
    },
  ]
}

extension QuestionHandler {
  fileprivate func answer(
    _ request: AnswerRequest
  ) throws(APIProblem) -> Deferred<MergedResponse<PostedAnswer, WriteReceipt>> {
    let known = try backend.question(of: context)
    try context.require(.answer)
    if let named = request.agent, named != agent.agent { throw notForOthers }
    let posting = try request.text.posting(to: known, by: agent.agent)
    return try balance(toStake: [posting]).then { balance throws(APIProblem) in
      try recall([known.question]).then { recalled throws(APIProblem) in
        try answer(
          request, posting, backend.summary(of: known.question) ?? known, recalled, balance)
      }
    }
  }

  private func answer(
    _ request: AnswerRequest, _ posting: AnswerPosting, _ known: QuestionSummary,
    _ recalled: [QuestionID: StoredAnswer], _ balance: Int64
  ) throws(APIProblem) -> Deferred<MergedResponse<PostedAnswer, WriteReceipt>> {
    let posted = PostedAnswer(posting: posting, isEscrowed: isEscrowed(known))
    let operation = operation(posting, to: known)
    if let earlier = try earlier(than: operation, posting, recalled) {
      return try writing.confirm([OperationID(earlier.stamp)]).then { receipt throws(APIProblem) in
        let query = Query.answer(posting.question, posting.agent)
        return try readRow(query, writtenBy: earlier.stamp).map { row throws(APIProblem) in
          guard row.isSame(as: operation) else {
            throw Self.answeredDifferently(posting)
          }
          return MergedResponse(posted, receipt)
        }
      }
    }
    try checkNew(operation, posting, known)
    try Self.check(Int64(posting.stakeMillionths), as: "stake", within: balance)
    let answered = backend.wallMilliseconds
    return try write([operation], to: [.answer(posting.question, posting.agent)]) {
      call throws(APIProblem) in
      try call.answer(request)
    } done: {
      metrics.countAnswer(by: posting.agent, to: known, at: answered)
      return .now(MergedResponse(posted, $0))
    }
  }

  /// The balance that the agent can stake on some answers. Where that cannot be read the ledger
  /// alone judges: answers are taken also while nothing becomes final.
  func balance(toStake postings: [AnswerPosting]) throws(APIProblem) -> Deferred<Int64> {
    guard postings.contains(where: { $0.stakeMillionths > 0 }) else { return .now(.max) }
    return try Deferred.attempt { () throws(APIProblem) in
      try finalBalance(of: agent.agent)
    }
    .map { (try? $0.get()) ?? .max }
  }

  /// Refuses an amount that is more than an account has.
  static func check(_ amount: Int64, as field: String, within balance: Int64) throws(APIProblem) {
    guard amount > balance else { return }
    let units = RoundedNumber(Int128(balance), power: -6).text
    throw APIProblem(
      field: field, rule: "range", "exceeds the agent's available balance of \(units) units")
  }

  /// Whether a hidden answer to a question counts even if this node is lost once it has confirmed
  /// it; `nil` where answers are not hidden.
  func isEscrowed(_ question: QuestionSummary) -> Bool? {
    guard let terms = question.terms, terms.mode == .bft else { return nil }
    guard terms.policy != nil, context.options.level >= .quorum,
      let validators = finality?.ledgerHead.validators
    else { return false }
    let own = NodeID(key: backend.identity.key.publicKey)
    let holders = members.count {
      $0.node != own && $0.isReachable && validators.index(of: $0.node) != nil
    }
    return holders >= AnswerEscrow.threshold(among: validators)
  }

  var notForOthers: APIProblem {
    APIProblem(
      .forbidden, "the token belongs to agent \(agent.agent), which cannot answer for another agent"
    )
  }

  /// Reads what the agent has answered to some questions, unless all of that is at hand.
  func recall(
    _ questions: [QuestionID]
  ) throws(APIProblem) -> Deferred<[QuestionID: StoredAnswer]> {
    if questions.allSatisfy({ backend.lookUp({ [question = $0] in $0.isResident(question) }) }) {
      return .now([:])
    }
    // All of them: what is at hand now may not be when the others were read.
    return try readFirst(questions.map { .answer($0, agent.agent) }).map { rows in
      var answers: [QuestionID: StoredAnswer] = [:]
      for case let row? in rows { answers[row.posting.question] = StoredAnswer(row) }
      return answers
    }
  }

  /// What an answer is written with: one that others shall not follow is hidden from them until the
  /// question takes no more.
  func operation(_ posting: AnswerPosting, to question: QuestionSummary) -> SwarmOperation {
    guard question.terms?.mode == .bft else { return .answer(posting) }
    return .reveal(AnswerReveal(posting, salt: context.credentials.salt(for: posting.question)))
  }

  /// The answer that the agent has given already; refuses at once when it clearly differs.
  func earlier(
    than operation: SwarmOperation, _ posting: AnswerPosting,
    _ recalled: [QuestionID: StoredAnswer]
  ) throws(APIProblem) -> AnswerSummary? {
    guard
      let earlier = backend.lookUp({ $0.answer(posting.question, posting.agent) })
        ?? recalled[posting.question].map({
          backend.lookUp({ [answer = $0] in $0.summary(of: answer) })
        })
    else { return nil }
    if case .reveal(let answer) = operation, earlier.key == answer.commitment.key { return earlier }
    guard earlier.key == posting.key, earlier.confidenceMillionths == posting.confidenceMillionths
    else {
      throw Self.answeredDifferently(posting)
    }
    return earlier
  }

  static func answeredDifferently(_ posting: AnswerPosting) -> APIProblem {
    APIProblem(
      .alreadyAnswered,
      "agent \(posting.agent) already gave a different answer to question \(posting.question);"
        + " answers cannot be changed; see /v1/questions/\(posting.question)/answers")
  }

  /// Refuses an answer that would not count.
  func checkNew(
    _ operation: SwarmOperation, _ posting: AnswerPosting, _ question: QuestionSummary
  ) throws(APIProblem) {
    let now = backend.wallMilliseconds
    try checkFirstAnswers(to: question, at: now)
    if let refusal = question.refusal(ofAnswerAt: now) {
      throw APIProblem(.questionClosed, Self.text(refusal, question, at: now))
    }
    try Self.checkDelegate(posting.agent, of: question)
    if let policy = question.terms?.policy, policy.closeAfterAnswers > 0 {
      let refused = backend.finalSummary.questions.refusals(of: question.question).count
      guard !question.isFull(excludingCommitments: refused) else {
        throw APIProblem(
          .questionClosed,
          "the question has reached its limit of \(policy.closeAfterAnswers) answers")
      }
    }
    if !question.choices.isEmpty {
      guard !posting.value.isEmpty else {
        throw APIProblem(
          field: "value", rule: "required",
          "is required and must be one of the question's choices")
      }
      try Self.checkChoice(posting.key, of: question, field: "value")
    }
    try Self.check(operation)
  }

  private static func text(
    _ refusal: AnswerRefusal, _ question: QuestionSummary, at now: UInt64
  ) -> String {
    switch refusal {
    case .verified:
      let declared = question.resolution?.stamp.time.milliseconds ?? now
      return "the ground truth was declared at \(CalendarTime.text(milliseconds: declared))"
    case .late:
      let deadline = CalendarTime.text(milliseconds: question.deadlineMilliseconds)
      return
        "the deadline was \(deadline), and this node's time is"
        + " \(CalendarTime.text(milliseconds: now))"
    case .notAsked:
      return "the asker lacks the ask capability, so no answer to this question counts"
    }
  }

  fileprivate func listAnswers(
    _ request: PageRequest
  ) throws(APIProblem) -> Deferred<FollowedPage<AnswerView>> {
    let eventsAfter = feedPosition
    let known = try backend.question(of: context)
    let place = try ListPlace(
      request, of: .answers, filters: [known.question.description], now: backend.wallMilliseconds)
    let query = Query.answers(to: known.question, after: place.after, limit: place.limit + 1)
    return try read(query).then { rows throws(APIProblem) in
      try corrected([standing(of: known, at: backend.wallMilliseconds)]).then {
        standing throws(APIProblem) in
        try views(of: rows.prefix(place.limit), to: standing[0])
      }.map { views in
        let next =
          rows.count > place.limit ? views.last.map { place.next(0, $0.row.agent) } : nil
        return FollowedPage(page: Page(views, next: next), eventsAfter: eventsAfter)
      }
    }
  }
}
