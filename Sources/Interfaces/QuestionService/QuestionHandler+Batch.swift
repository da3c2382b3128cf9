internal import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// Many answers of one agent in one request.
struct AnswersRequest: Request {
  var answers: [JSONValue] = []

  static var title: String? { "AnswerBatch" }
  static let fields: [Field<AnswersRequest>] = [
    Field(
      "answers", .objects(Item.rule, count: 1...1_000), \.answers, isRequired: true,
      "The answers to submit.")
  ]

  /// One of them, which is judged by itself.
  fileprivate struct Item: Request {
    var question = QuestionID(high: 0, low: 0)
    var text = AnswerText()

    static var title: String? { "BatchAnswer" }
    static var takesNull: Bool { true }
    static let fields: [Field<Item>] =
      [Field("question", .identifier, \.question, isRequired: true, "The ID of the question.")]
      + Field.all(AnswerText.fields, in: \.text)
    static let rule = makeRule()
  }
}

/// The items of a batch, judged.
private struct AnswerBatch {
  enum Item {
    /// The place among the new answers, and whether an earlier item of the batch said the same.
    case new(Int, isRepeated: Bool)
    /// The place among the answers that were given before.
    case earlier(Int)
    case refused(APIProblem)
  }

  /// The agent's remaining balance.
  var balance: Int64
  var items: [Item] = []
  var new: [(posting: AnswerPosting, operation: SwarmOperation, question: QuestionSummary)] = []
  var earlier: [(posting: AnswerPosting, operation: SwarmOperation, stamp: OperationStamp)] = []
  /// The places of the new answers by question.
  var places: [QuestionID: Int] = [:]

  /// Refuses the new answers from a place on.
  mutating func refuse(from first: Int, _ refusal: APIProblem) {
    new.removeSubrange(first...)
    items = items.map { item in
      if case .new(let place, _) = item, place >= first { .refused(refusal) } else { item }
    }
  }
}

/// What became of one item.
private struct ItemResult: DescribedObject {
  enum Status: String, CaseIterable {
    case accepted
    case replayed
    case refused
  }

  let index: Int
  let status: Status
  var operation: OperationID?
  var problem: APIProblem?
  var isEscrowed: Bool?

  static var title: String? { "BatchItemResult" }
  static let properties: [Property<ItemResult>] = [
    Property("index", note: "The item's index in the request.") { $0.index },
    Property("status", as: .word(Status.allCases.map(\.rawValue))) { $0.status.rawValue },
    Property(optional: "operation") { $0.operation }, Property(optional: "problem") { $0.problem },
    Property(optional: "survivesNodeLoss", note: AnswerText.escrowNote) { $0.isEscrowed },
  ]
}

/// What became of all of them.
struct BatchResult: DescribedObject {
  fileprivate let results: [ItemResult]
  fileprivate let receipt: WriteReceipt

  private func count(_ status: ItemResult.Status) -> Int { results.count { $0.status == status } }

  static var title: String? { "BatchResult" }
  static let properties: [Property<BatchResult>] = [
    Property("results") { $0.results }, Property("accepted") { $0.count(.accepted) },
    Property("replayed", note: "The number of items that repeat an earlier answer.") {
      $0.count(.replayed)
    },
    Property("refused", note: "The number of rejected items.") { $0.count(.refused) },
    Property(all: WriteReceipt.levels) { $0.receipt },
  ]
}

/// Each item is judged by itself; those that are new go out as one group, and what was given before
/// is compared with what is stored. The whole waits for one write level.
extension QuestionHandler {
  func answerMany(_ request: AnswersRequest) throws(APIProblem) -> Deferred<BatchResult> {
    guard try context.agentID() == agent.agent else { throw notForOthers }
    try context.require(.answer)
    let items = read(request.answers)
    // What is refused has no earlier answer to be compared with.
    let postings = items.compactMap { try? $0.get() }
    return try balance(toStake: postings).then { balance throws(APIProblem) in
      try recall(postings.map(\.question)).then { recalled throws(APIProblem) in
        try write(sort(items, recalled, balance: balance), request)
      }
    }
  }

  private func write(
    _ batch: AnswerBatch, _ request: AnswersRequest
  ) throws(APIProblem) -> Deferred<BatchResult> {
    var call = self
    call.context.showsReceipts = false
    var batch = batch
    let (admitted, refusal) = writing.admit(batch.new.count)
    if let refusal { batch.refuse(from: admitted, refusal) }
    guard !batch.new.isEmpty else { return try call.settleEarlier(batch, []) }
    let answered = backend.wallMilliseconds
    return try call.write(
      batch.new.map(\.operation),
      to: batch.new.map { .answer($0.posting.question, $0.posting.agent) }
    ) { call throws(APIProblem) in
      try call.answerMany(request)
    } done: { receipt throws(APIProblem) in
      precondition(
        receipt.operations.count == batch.new.count,
        "\(receipt.operations.count) operations for \(batch.new.count) answers")
      for new in batch.new {
        metrics.countAnswer(by: new.posting.agent, to: new.question, at: answered)
      }
      return try call.settleEarlier(batch, receipt.operations)
    }
  }

  private func read(_ items: [JSONValue]) -> [Result<AnswerPosting, APIProblem>] {
    items.enumerated().map { index, item in
      Result { () throws(APIProblem) in
        let values = try AnswersRequest.Item.rule.read(item, at: "answers[\(index)]").get()
        let item = AnswersRequest.Item(values)
        guard let question = backend.summary(of: item.question) else {
          throw backend.unknownQuestion(item.question)
        }
        return try item.text.posting(to: question, by: agent.agent)
      }
    }
  }

  /// Judges every item without waiting for anything.
  private func sort(
    _ items: [Result<AnswerPosting, APIProblem>], _ recalled: [QuestionID: StoredAnswer],
    balance: Int64
  ) -> AnswerBatch {
    var batch = AnswerBatch(balance: balance)
    batch.items.reserveCapacity(items.count)
    for item in items {
      do throws(APIProblem) {
        batch.items.append(try sort(try item.get(), recalled, into: &batch))
      } catch {
        batch.items.append(.refused(error))
      }
    }
    return batch
  }

  private func sort(
    _ posting: AnswerPosting, _ recalled: [QuestionID: StoredAnswer],
    into batch: inout AnswerBatch
  ) throws(APIProblem) -> AnswerBatch.Item {
    if let first = batch.places[posting.question] {
      guard batch.new[first].posting == posting else {
        throw APIProblem(
          .alreadyAnswered, "the batch has two different answers to \(posting.question)")
      }
      return .new(first, isRepeated: true)
    }
    guard let question = backend.summary(of: posting.question) else {
      throw backend.unknownQuestion(posting.question)
    }
    let operation = operation(posting, to: question)
    if let earlier = try earlier(than: operation, posting, recalled) {
      batch.earlier.append((posting, operation, earlier.stamp))
      return .earlier(batch.earlier.count - 1)
    }
    try checkNew(operation, posting, question)
    try Self.check(Int64(posting.stakeMillionths), as: "stake", within: batch.balance)
    batch.balance -= Int64(posting.stakeMillionths)
    batch.places[posting.question] = batch.new.count
    batch.new.append((posting, operation, question))
    return .new(batch.new.count - 1, isRepeated: false)
  }

  /// Waits for what was given before, and compares it with what is stored.
  private func settleEarlier(
    _ batch: AnswerBatch, _ operations: [OperationID]
  ) throws(APIProblem) -> Deferred<BatchResult> {
    guard !batch.earlier.isEmpty else { return .now(result(batch, operations, [])) }
    return try writing.confirm(batch.earlier.map { OperationID($0.stamp) }).then {
      _ throws(APIProblem) in
      let queries = batch.earlier.map {
        (query: Query.answer($0.posting.question, $0.posting.agent), stamp: $0.stamp)
      }
      return try readRows(queries).map { rows in
        result(batch, operations, zip(rows, batch.earlier).map { $0.isSame(as: $1.operation) })
      }
    }
  }

  private func result(
    _ batch: AnswerBatch, _ operations: [OperationID], _ matches: [Bool]
  ) -> BatchResult {
    let earlier = batch.earlier.map { OperationID($0.stamp) }
    let results = batch.items.enumerated().map { index, item in
      switch item {
      case .new(let place, let isRepeated):
        ItemResult(
          index: index, status: isRepeated ? .replayed : .accepted, operation: operations[place],
          isEscrowed: isEscrowed(batch.new[place].question))
      case .earlier(let place) where matches[place]:
        ItemResult(index: index, status: .replayed, operation: earlier[place])
      case .earlier(let place):
        ItemResult(
          index: index, status: .refused,
          problem: Self.answeredDifferently(batch.earlier[place].posting))
      case .refused(let problem): ItemResult(index: index, status: .refused, problem: problem)
      }
    }
    let position = writing.position(
      after: operations + earlier, areNew: earlier.isEmpty && !operations.isEmpty)
    let receipt = WriteReceipt(
      operations: operations, requested: context.options.level, reached: context.options.level,
      isReplayed: false,
      position: position)
    return BatchResult(results: results, receipt: receipt)
  }
}
