internal import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let questionBatch = Endpoint(
    "postQuestions", .init(.post, "/v1/questions/batch", sdk: "questions.askMany"),
    "Posts several questions, each of which is accepted or refused by itself.", .agent, .lane,
    policy: .write(quota: .question), problems: [.forbidden, .notReady], QuestionHandler.askMany)
}

private struct QuestionBatch: Request {
  var questions: [JSONValue] = []

  static var title: String? { "QuestionBatch" }
  static let fields: [Field<QuestionBatch>] = [
    Field(
      "questions", .objects(Item.rule, count: 1...256), \.questions, isRequired: true,
      "The questions to post.")
  ]

  struct Item: Request {
    var posting = PostingRequest()
    var key: String?

    static var title: String? { "BatchQuestion" }
    static var acceptsNull: Bool { true }
    static let fields: [Field<Item>] =
      Field.all(PostingRequest.fields, in: \.posting) + [
        Field(
          "key", .token(1...128), \.key,
          "The question's own Idempotency-Key. By default it derives from the request's.")
      ]
    static let rule = makeRule()
  }
}

private struct QuestionResult: DescribedObject {
  typealias Posted = MergedResponse<PostedQuestion, WriteReceipt>

  let index: Int
  let posted: Posted?
  var problem: APIProblem?

  var status: BatchItemStatus {
    guard let posted else { return .refused }
    return posted.second.isReplayed ? .replayed : .accepted
  }

  static var title: String? { "BatchQuestionResult" }
  static let properties: [Property<QuestionResult>] = [
    Property("index", note: "The item's index in the request.") { $0.index },
    Property("status", as: .choice(BatchItemStatus.allCases.map(\.rawValue))) {
      $0.status.rawValue
    },
    Property(optional: "id") { $0.posted?.first.question },
    Property(optional: "problem") { $0.problem },
  ]
}

private struct QuestionBatchResult: DescribedObject {
  let results: [QuestionResult]
  let receipt: WriteReceipt

  static var title: String? { "QuestionBatchResult" }
  static let properties: [Property<QuestionBatchResult>] =
    [Property("results") { $0.results }]
    + BatchItemStatus.counts { $0.results.map(\.status) }
    + [Property(all: WriteReceipt.levels) { $0.receipt }]
}

/// Each item is handled as a request of its own, and group commit joins their writes.
extension QuestionHandler {
  /// The items in progress at once. A retried one reads its row.
  private static let batchWidth = 64

  private typealias Call = (handler: QuestionHandler, request: PostingRequest)

  fileprivate func askMany(_ batch: QuestionBatch) throws(APIProblem) -> Deferred<
    QuestionBatchResult
  > {
    try context.require(.ask)
    guard context.signed == nil else { throw .statementMismatch }
    let keys = batch.questions.compactMap { $0["key"]?.string }
    guard Set(keys).count == keys.count else {
      throw APIProblem(field: "questions", rule: "repeated", "has two questions with the same key")
    }
    let calls = batch.questions.enumerated().map { index, json in
      Result { () throws(APIProblem) in try call(for: json, at: index) }
    }
    // Invalid items have their problem in `calls`.
    let ids = calls.compactMap { try? $0.get().handler.keyedQuestion }
    let isRepeatable = ids.count == calls.count { (try? $0.get()) != nil }
    return try questions.preload(ids, for: calls).then { calls throws(APIProblem) in
      try Deferred.each(of: withinAllowance(calls), width: Self.batchWidth) { call in
        Deferred.attempt { () throws(APIProblem) in
          let (handler, request) = try call.get()
          return try handler.ask(request)
        }
      }
    }.map { outcomes throws(APIProblem) in
      try result(of: outcomes, isRepeatable: isRepeatable)
    }
  }

  /// The ID that the idempotency key gives a question outside a signed swarm.
  private var keyedQuestion: QuestionID? {
    context.options.idempotencyKey.map {
      RequestContext.identifier(for: $0, scope: agent.agent.bytes, kind: 2)
    }
  }

  private func call(for json: JSONValue, at index: Int) throws(APIProblem) -> Call {
    let item = QuestionBatch.Item(
      try QuestionBatch.Item.rule.read(json, at: "questions[\(index)]").get())
    var handler = self
    handler.context.includesReceipts = false
    handler.context.options.idempotencyKey =
      item.key ?? context.options.idempotencyKey.map { "\($0) \(index)" }
    // Equal items without a key are different questions.
    let position = handler.context.options.idempotencyKey == nil ? JSONValue.number(index) : nil
    handler.context.bytes = json.merging(["key": position]).compact
    return (handler, item.posting)
  }

  /// Refuses the new questions beyond the rate limit, which counts only what is already written.
  private func withinAllowance(_ calls: [Result<Call, APIProblem>]) -> [Result<Call, APIProblem>] {
    let new = calls.indices.filter { index in
      guard case .success(let call) = calls[index] else { return false }
      return call.handler.keyedQuestion.flatMap(questions.summary) == nil
    }
    let (admittedCount, refusal) = writing.admit(new.count)
    guard let refusal else { return calls }
    var calls = calls
    for index in new.dropFirst(admittedCount) { calls[index] = .failure(refusal) }
    return calls
  }

  /// A fault of the node fails the whole request if it can be repeated, so that clients fail over.
  private func result(of outcomes: [Result<QuestionResult.Posted, APIProblem>], isRepeatable: Bool)
    throws(APIProblem) -> QuestionBatchResult
  {
    let results = try outcomes.enumerated().map { index, outcome throws(APIProblem) in
      switch outcome {
      case .success(let posted): return QuestionResult(index: index, posted: posted)
      case .failure(let problem):
        if isRepeatable, problem.kind.status >= 500 { throw problem }
        return QuestionResult(index: index, posted: nil, problem: problem)
      }
    }
    let operations = results.flatMap { $0.posted?.second.operations ?? [] }
    let level = context.options.level
    let receipt = WriteReceipt(
      operations: operations, requested: level, reached: level, isReplayed: false,
      position: writing.position(after: operations, areNew: false))
    return QuestionBatchResult(results: results, receipt: receipt)
  }
}
