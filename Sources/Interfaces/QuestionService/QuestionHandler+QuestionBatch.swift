internal import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let questionBatch = Endpoint(
    "postQuestions", .init(.post, "/v1/questions/batch", sdk: "questions.askMany"),
    "Posts several questions, each of which is accepted or refused by itself.", .agent, .lane,
    policy: .write(quota: .question).needing(.ask), problems: [.forbidden, .notReady],
    QuestionHandler.askMany)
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
  let index: Int
  let status: BatchItemStatus
  var question: QuestionID?
  var problem: APIProblem?

  static var title: String? { "BatchQuestionResult" }
  static let properties: [Property<QuestionResult>] = [
    Property("index", note: "The item's index in the request.") { $0.index },
    Property("status", as: .choice(BatchItemStatus.allCases.map(\.rawValue))) {
      $0.status.rawValue
    },
    Property(optional: "id") { $0.question },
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

/// A valid item of a batch.
private struct Ask {
  let request: PostingRequest
  var posting: QuestionPosting
  /// In a signed swarm, an idempotency key cannot determine the ID, so a record names it.
  let keyed: KeyedRequest?
  /// Whether such a record exists, and `posting` has its ID.
  var isRecorded = false
}

/// The classified items of a batch.
private struct AskBatch {
  /// The asker's remaining balance.
  var balance: Int64
  var items: [Result<QuestionID, APIProblem>] = []
  var new: [Ask] = []
  var newIDs: Set<QuestionID> = []
  var existing: [(ask: Ask, summary: QuestionSummary)] = []
  /// The new and existing questions that were refused after their classification.
  var refusals: [QuestionID: APIProblem] = [:]
  var written: [OperationID] = []

  var results: [QuestionResult] {
    var unreported = newIDs
    return items.enumerated().map { index, item in
      switch item.flatMap({ id in refusals[id].map { .failure($0) } ?? .success(id) }) {
      case .success(let id):
        let status: BatchItemStatus = unreported.remove(id) == nil ? .replayed : .accepted
        return QuestionResult(index: index, status: status, question: id)
      case .failure(let problem):
        return QuestionResult(index: index, status: .refused, problem: problem)
      }
    }
  }
}

/// Each item is validated independently. The new questions are one write, so a fault of the node
/// fails the whole request, and clients fail over.
extension QuestionHandler {
  private typealias Asks = [Result<Ask, APIProblem>]

  /// The request records that are read at once, so that they do not fill the readers' queue.
  private static let recordReadsMax = 64

  fileprivate func askMany(_ request: QuestionBatch) throws(APIProblem) -> Deferred<
    QuestionBatchResult
  > {
    guard context.signed == nil else { throw .statementMismatch }
    let keys = request.questions.compactMap { $0["key"]?.string }
    guard Set(keys).count == keys.count else {
      throw APIProblem(field: "questions", rule: "repeated", "has two questions with the same key")
    }
    var call = self
    call.context.includesReceipts = false
    if context.options.idempotencyKey == nil, keys.count < request.questions.count {
      call.context.creation = writing.creation(scope: agent.agent.bytes, kind: 2)
    }
    let asks = request.questions.enumerated().map { index, json in
      Result { () throws(APIProblem) in try call.read(json, at: index) }
    }
    // Invalid items keep their problems in `asks`.
    let valid = asks.compactMap { try? $0.get() }
    let respondents = valid.lazy.flatMap { $0.posting.terms?.respondents ?? [] }
    let namesUnknown = respondents.contains { backend.agent($0) == nil }
    let caughtUp = namesUnknown ? try shared.catchUp(context) : .now(())
    return try caughtUp.then { [call] () throws(APIProblem) in
      try call.locking(valid.compactMap { $0.keyed?.object }) { call throws(APIProblem) in
        try call.post(asks)
      }
    }
  }

  private func read(_ json: JSONValue, at index: Int) throws(APIProblem) -> Ask {
    let item = QuestionBatch.Item(
      try QuestionBatch.Item.rule.read(json, at: "questions[\(index)]").get())
    let key = item.key ?? context.options.idempotencyKey.map { "\($0) \(index)" }
    // Equal items without a key are different questions.
    let owner = key == nil ? context.creation?.identifier(IdempotentID.self).bytes : nil
    let id: QuestionID = RequestContext.identifier(
      for: key ?? "\(index)", scope: owner ?? agent.agent.bytes, kind: 2)
    let posting = try draft(item.posting, id: id)
    guard backend.authority != nil else {
      try Self.check(.ask(posting))
      return Ask(request: item.posting, posting: posting, keyed: nil)
    }
    var single = self
    single.context.options.idempotencyKey = key
    single.context.bytes = json.merging(["key": nil]).compact
    return Ask(request: item.posting, posting: posting, keyed: single.writing.keyedRequest("ask"))
  }

  private func post(_ asks: Asks) throws(APIProblem) -> Deferred<QuestionBatchResult> {
    try Deferred.each(of: asks, width: Self.recordReadsMax, withRecordedID).then {
      asks throws(APIProblem) in
      // Invalid items keep their problems in `asks`.
      let postings = asks.compactMap { try? $0.get().posting }
      let paysRewards = postings.contains { $0.reward > 0 }
      let balance = paysRewards ? try finalBalance(of: agent.agent) : .now(0)
      return try balance.then { questions.preload(postings.map(\.question), for: $0) }.then {
        balance throws(APIProblem) in
        try write(classify(asks, balance: balance)) { call throws(APIProblem) in try call.post(asks)
        }
      }
    }
  }

  private func withRecordedID(_ item: Result<Ask, APIProblem>) throws(APIProblem) -> Deferred<
    Result<Ask, APIProblem>
  > {
    guard case .success(var ask) = item, let keyed = ask.keyed else { return .now(item) }
    return try Deferred.attempt { () throws(APIProblem) in try writing.original(of: keyed) }.map {
      lookup throws(APIProblem) in
      if case .failure(let problem) = lookup, problem.kind == .idempotencyMismatch {
        return .failure(problem)
      }
      guard let id = try lookup.get().flatMap({ QuestionID(text: $0.record.result) }) else {
        return item
      }
      ask.posting.question = id
      ask.isRecorded = true
      return .success(ask)
    }
  }

  /// Classifies every item synchronously.
  private func classify(_ asks: Asks, balance: Int64) -> AskBatch {
    var batch = AskBatch(balance: balance)
    for ask in asks {
      do throws(APIProblem) {
        let id = try classify(try ask.get(), into: &batch)
        batch.items.append(.success(id))
      } catch {
        batch.items.append(.failure(error))
      }
    }
    let (admittedCount, refusal) = writing.admit(batch.new.count)
    for ask in batch.new[admittedCount...] { batch.refusals[ask.posting.question] = refusal }
    batch.new.removeSubrange(admittedCount...)
    return batch
  }

  private func classify(_ ask: Ask, into batch: inout AskBatch) throws(APIProblem) -> QuestionID {
    var ask = ask
    if backend.authority != nil, !ask.isRecorded {
      ask.posting = identified(ask.posting, isTimed: ask.request.isTimed, taken: batch.newIDs)
      try Self.check(.ask(ask.posting))
    }
    let id = ask.posting.question
    if batch.newIDs.contains(id) { return id }
    if let summary = questions.summary(of: id) {
      batch.existing.append((ask, summary))
      return id
    }
    guard !ask.isRecorded else { throw questions.unknownQuestion(id) }
    try checkNew(ask.posting)
    try Self.check(ask.posting.reward, as: "reward", within: batch.balance)
    batch.balance -= ask.posting.reward
    batch.new.append(ask)
    batch.newIDs.insert(id)
    return id
  }

  private func write(
    _ batch: AskBatch, retry: @escaping (Self) throws(APIProblem) -> Deferred<QuestionBatchResult>
  ) throws(APIProblem) -> Deferred<QuestionBatchResult> {
    guard !batch.new.isEmpty else { return try confirmExisting(batch) }
    let operations = batch.new.flatMap { ask -> [SwarmOperation] in
      let record = ask.keyed?.record(operationCount: 1, result: ["\(ask.posting.question)"])
      return [.ask(ask.posting)] + (record.map { [$0] } ?? [])
    }
    return try write(
      operations, to: batch.new.map { .question($0.posting.question) }, isLimited: false,
      isBatch: true, retry: retry
    ) { receipt throws(APIProblem) in
      var batch = batch
      batch.written = receipt.operations
      for case (.ask(let posting), let id) in zip(operations, receipt.operations) {
        batch.refusals[posting.question] = receipt.refusals[id]
      }
      return try confirmExisting(batch)
    }
  }

  /// Waits until the existing questions reach the consistency level, and compares the items with
  /// them.
  private func confirmExisting(_ batch: AskBatch) throws(APIProblem) -> Deferred<
    QuestionBatchResult
  > {
    writing.unlock()
    guard !batch.existing.isEmpty else { return .now(result(of: batch)) }
    let ids = batch.existing.map { OperationID($0.summary.stamp) }
    let claims = batch.existing.map { SwarmOperation.ask($0.ask.posting) }
    return try writing.confirm(ids, as: claims, isBatch: true).then { receipt throws(APIProblem) in
      var batch = batch
      for (id, item) in zip(ids, batch.existing) {
        batch.refusals[item.summary.question] = receipt.refusals[id]
      }
      // In a signed swarm, the ID or the record has already vouched for the content.
      guard backend.authority == nil else { return .now(result(of: batch)) }
      let queries = batch.existing.map {
        (query: Query.question($0.summary.question), stamp: $0.summary.stamp)
      }
      return try readRows(queries).map { rows in
        for (row, item) in zip(rows, batch.existing) {
          do throws(APIProblem) {
            try Self.check(item.ask.request, repeats: row.posting, item.summary.terms)
          } catch {
            batch.refusals[item.summary.question] = error
          }
        }
        return result(of: batch)
      }
    }
  }

  private func result(of batch: AskBatch) -> QuestionBatchResult {
    let operations = batch.written + batch.existing.map { OperationID($0.summary.stamp) }
    let level = context.options.level
    let receipt = WriteReceipt(
      operations: operations, requested: level, reached: level, isReplayed: false,
      position: writing.position(after: operations, areNew: false))
    return QuestionBatchResult(results: batch.results, receipt: receipt)
  }
}
