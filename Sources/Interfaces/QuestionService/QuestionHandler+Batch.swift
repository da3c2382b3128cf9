internal import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// A batch of answers by one agent.
struct AnswersRequest: Request {
  var answers: [JSONValue] = []

  static var title: String? { "AnswerBatch" }
  static let fields: [Field<AnswersRequest>] = [
    Field(
      "answers", .objects(Item.rule, count: 1...1_000), \.answers, isRequired: true,
      "The answers to submit.")
  ]

  /// One answer, which is validated independently.
  fileprivate struct Item: Request {
    var question = QuestionID(high: 0, low: 0)
    var text = AnswerText()

    static var title: String? { "BatchAnswer" }
    static var acceptsNull: Bool { true }
    static let fields: [Field<Item>] =
      [Field("question", .identifier, \.question, isRequired: true, "The ID of the question.")]
      + Field.all(AnswerText.fields, in: \.text)
    static let rule = makeRule()
  }
}

/// The classified items of a batch.
private struct AnswerBatch {
  enum Item {
    /// An index into the new answers, and whether the item duplicates an earlier one in the batch.
    case new(Int, isRepeated: Bool)
    /// An index into the existing answers.
    case existing(Int)
    case refused(APIProblem)
  }

  /// The agent's remaining balance.
  var balance: Int64
  var items: [Item] = []
  var new: [(posting: AnswerPosting, operation: SwarmOperation, question: QuestionSummary)] = []
  var existing: [(posting: AnswerPosting, operation: SwarmOperation, stamp: OperationStamp)] = []
  /// The index of each question's new answer.
  var indexByQuestion: [QuestionID: Int] = [:]

  /// Rejects the new answers from index `firstIndex` on.
  mutating func reject(from firstIndex: Int, _ refusal: APIProblem) {
    new.removeSubrange(firstIndex...)
    items = items.map { item in
      if case .new(let answerIndex, _) = item, answerIndex >= firstIndex {
        .refused(refusal)
      } else {
        item
      }
    }
  }
}

extension Result<AnswerPosting, APIProblem> {
  fileprivate var isNotFound: Bool {
    if case .failure(let problem) = self { problem.kind == .notFound } else { false }
  }
}

/// The fate of one item of a batch.
enum BatchItemStatus: String, CaseIterable {
  case accepted
  case replayed
  case refused

  /// Returns the fields that count the items with each status.
  static func counts<Root>(_ statuses: @escaping @Sendable (Root) -> [Self]) -> [Property<Root>] {
    [
      Property("accepted") { statuses($0).count { $0 == .accepted } },
      Property("replayed", note: "The number of items that repeat an earlier one.") {
        statuses($0).count { $0 == .replayed }
      },
      Property("refused", note: "The number of rejected items.") {
        statuses($0).count { $0 == .refused }
      },
    ]
  }
}

/// The result of one item.
private struct ItemResult: DescribedObject {
  let index: Int
  let status: BatchItemStatus
  var operation: OperationID?
  var problem: APIProblem?
  var isEscrowed: Bool?

  static var title: String? { "BatchItemResult" }
  static let properties: [Property<ItemResult>] = [
    Property("index", note: "The item's index in the request.") { $0.index },
    Property("status", as: .choice(BatchItemStatus.allCases.map(\.rawValue))) {
      $0.status.rawValue
    },
    Property(optional: "operation") { $0.operation }, Property(optional: "problem") { $0.problem },
    Property(optional: "survivesNodeLoss", note: AnswerText.escrowNote) { $0.isEscrowed },
  ]
}

/// The results of a batch.
struct BatchResult: DescribedObject {
  fileprivate let results: [ItemResult]
  fileprivate let receipt: WriteReceipt

  static var title: String? { "BatchResult" }
  static let properties: [Property<BatchResult>] =
    [Property("results") { $0.results }]
    + BatchItemStatus.counts { $0.results.map(\.status) }
    + [Property(all: WriteReceipt.levels) { $0.receipt }]
}

/// Each item is validated independently. New answers are written as one group, and repeated ones
/// are compared with the stored rows. The batch waits for one consistency level.
extension QuestionHandler {
  func answerMany(_ request: AnswersRequest) throws(APIProblem) -> Deferred<BatchResult> {
    guard try context.agentID() == agent.agent else { throw agentMismatch }
    let (items, suspects) = read(request.answers)
    guard items.contains(where: \.isNotFound) else { return try answer(items, suspects, request) }
    return try shared.catchUp(context).then { () throws(APIProblem) in
      let (items, suspects) = read(request.answers)
      return try answer(items, suspects, request)
    }
  }

  private func answer(
    _ items: [Result<AnswerPosting, APIProblem>], _ suspects: [QuestionSummary],
    _ request: AnswersRequest
  ) throws(APIProblem) -> Deferred<BatchResult> {
    guard !suspects.isEmpty else { return try answer(items, request) }
    return try questions.progress(of: suspects, at: backend.wallMilliseconds).then {
      states throws(APIProblem) in
      var rejections: [QuestionID: APIProblem] = [:]
      for state in states { rejections[state.question.question] = state.rejection }
      let checked = items.map { item in
        item.flatMap { posting in rejections[posting.question].map { .failure($0) } ?? item }
      }
      return try answer(checked, request)
    }
  }

  private func answer(
    _ items: [Result<AnswerPosting, APIProblem>], _ request: AnswersRequest
  ) throws(APIProblem) -> Deferred<BatchResult> {
    // A rejected item needs no comparison with an existing answer.
    let postings = items.compactMap { try? $0.get() }
    return try balance(toStake: postings).then { balance throws(APIProblem) in
      try self.questions.storedAnswers(by: agent.agent, to: postings.map(\.question)).then {
        storedAnswers throws(APIProblem) in
        try write(classify(items, storedAnswers, balance: balance), request)
      }
    }
  }

  private func write(
    _ batch: AnswerBatch, _ request: AnswersRequest
  ) throws(APIProblem) -> Deferred<BatchResult> {
    var call = self
    call.context.includesReceipts = false
    var batch = batch
    let (admittedCount, refusal) = writing.admit(batch.new.count)
    if let refusal { batch.reject(from: admittedCount, refusal) }
    guard !batch.new.isEmpty else { return try call.confirmExisting(batch, [], [:]) }
    let answeredAt = backend.wallMilliseconds
    return try call.write(
      batch.new.map(\.operation),
      to: batch.new.map { .answer($0.posting.question, $0.posting.agent) }, isBatch: true
    ) { call throws(APIProblem) in
      try call.answerMany(request)
    } done: { receipt throws(APIProblem) in
      precondition(
        receipt.operations.count == batch.new.count,
        "\(receipt.operations.count) operations for \(batch.new.count) answers")
      for (new, id) in zip(batch.new, receipt.operations) where receipt.refusals[id] == nil {
        metrics.countAnswer(by: new.posting.agent, to: new.question, at: answeredAt)
      }
      return try call.confirmExisting(batch, receipt.operations, receipt.refusals)
    }
  }

  /// Returns the answers, and those of their questions that the ledger may have rejected.
  private func read(_ items: [JSONValue]) -> (
    answers: [Result<AnswerPosting, APIProblem>], suspects: [QuestionSummary]
  ) {
    var suspects: [QuestionSummary] = []
    let answers = items.enumerated().map { index, item in
      Result { () throws(APIProblem) in
        let values = try AnswersRequest.Item.rule.read(item, at: "answers[\(index)]").get()
        let item = AnswersRequest.Item(values)
        let question = try questions.load(item.question)
        if questions.isMissingFromLedger(question) { suspects.append(question) }
        return try posting(item.text, at: index, to: question)
      }
    }
    return (answers, suspects)
  }

  /// Classifies every item synchronously.
  private func classify(
    _ items: [Result<AnswerPosting, APIProblem>], _ storedAnswers: [QuestionID: StoredAnswer],
    balance: Int64
  ) -> AnswerBatch {
    var batch = AnswerBatch(balance: balance)
    batch.items.reserveCapacity(items.count)
    for item in items {
      do throws(APIProblem) {
        batch.items.append(try classify(try item.get(), storedAnswers, into: &batch))
      } catch {
        batch.items.append(.refused(error))
      }
    }
    return batch
  }

  private func classify(
    _ posting: AnswerPosting, _ storedAnswers: [QuestionID: StoredAnswer],
    into batch: inout AnswerBatch
  ) throws(APIProblem) -> AnswerBatch.Item {
    if let firstIndex = batch.indexByQuestion[posting.question] {
      guard batch.new[firstIndex].posting == posting else {
        throw APIProblem(
          .alreadyAnswered, "the batch has two different answers to \(posting.question)")
      }
      return .new(firstIndex, isRepeated: true)
    }
    let question = try questions.load(posting.question)
    let operation = operation(posting, to: question)
    if let existing = try existingAnswer(matching: operation, posting, storedAnswers) {
      batch.existing.append((posting, operation, existing.stamp))
      return .existing(batch.existing.count - 1)
    }
    try checkNew(operation, posting, question)
    try Self.check(Int64(posting.stakeMillionths), as: "stake", within: batch.balance)
    batch.balance -= Int64(posting.stakeMillionths)
    batch.indexByQuestion[posting.question] = batch.new.count
    batch.new.append((posting, operation, question))
    return .new(batch.new.count - 1, isRepeated: false)
  }

  /// Waits until the existing answers reach the consistency level, and compares the items with
  /// them.
  private func confirmExisting(
    _ batch: AnswerBatch, _ operations: [OperationID], _ refusals: [OperationID: APIProblem]
  ) throws(APIProblem) -> Deferred<BatchResult> {
    guard !batch.existing.isEmpty else { return .now(result(batch, operations, refusals, [])) }
    let ids = batch.existing.map { OperationID($0.stamp) }
    return try writing.confirm(ids, as: batch.existing.map(\.operation), isBatch: true).then {
      receipt throws(APIProblem) in
      let queries = batch.existing.map {
        (query: Query.answer($0.posting.question, $0.posting.agent), stamp: $0.stamp)
      }
      return try readRows(queries).map { rows in
        let problems = zip(rows, batch.existing).map { row, item -> APIProblem? in
          guard row.isSame(as: item.operation) else { return .answeredDifferently(item.posting) }
          return receipt.refusals[OperationID(item.stamp)]
        }
        return result(batch, operations, refusals, problems)
      }
    }
  }

  private func lateness(of item: AnswerBatch.Item, in batch: AnswerBatch) -> APIProblem? {
    switch item {
    case .new(let index, _): lateness(of: batch.new[index].posting)
    case .existing(let index):
      lateness(of: batch.existing[index].posting, at: batch.existing[index].stamp)
    case .refused: nil
    }
  }

  private func result(
    _ batch: AnswerBatch, _ operations: [OperationID], _ refusals: [OperationID: APIProblem],
    _ existingProblems: [APIProblem?]
  ) -> BatchResult {
    let existing = batch.existing.map { OperationID($0.stamp) }
    let results = batch.items.enumerated().map { index, item in
      let loss: APIProblem? =
        switch item {
        case .new(let answerIndex, _): refusals[operations[answerIndex]]
        case .existing(let answerIndex): existingProblems[answerIndex]
        case .refused: nil
        }
      let problem = lateness(of: item, in: batch) ?? loss
      return switch problem.map(AnswerBatch.Item.refused) ?? item {
      case .new(let answerIndex, let isRepeated):
        ItemResult(
          index: index, status: isRepeated ? .replayed : .accepted,
          operation: operations[answerIndex],
          isEscrowed: isEscrowed(batch.new[answerIndex].question))
      case .existing(let answerIndex):
        ItemResult(index: index, status: .replayed, operation: existing[answerIndex])
      case .refused(let problem): ItemResult(index: index, status: .refused, problem: problem)
      }
    }
    let position = writing.position(
      after: operations + existing, areNew: existing.isEmpty && !operations.isEmpty)
    let receipt = WriteReceipt(
      operations: operations, requested: context.options.level, reached: context.options.level,
      isReplayed: false,
      position: position)
    return BatchResult(results: results, receipt: receipt)
  }
}
