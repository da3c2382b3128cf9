internal import AnswerCore
package import ControlCore
package import HandlerKit
internal import JSONText
internal import Operations
internal import Primitives
package import QuestionService
internal import RecordService
package import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// Moves the content of messages between swarms: a host of the source reads it, and a host of the
/// target writes it through the endpoints that clients use, so that the same rules apply.
package struct SwarmExchange {

  let shared: SharedServices
  private let outcomes: OutcomeService
  let pipeline: any EndpointCaller

  package init(_ shared: SharedServices, _ outcomes: OutcomeService, _ pipeline: any EndpointCaller)
  {
    self.shared = shared
    self.outcomes = outcomes
    self.pipeline = pipeline
  }

  func context(
    _ names: [String], by caller: Credentials = Credentials(), level: String? = nil
  ) -> RequestContext {
    var context = RequestContext(by: caller, path: names, since: shared.backend.now)
    context.options.consistency = level
    context.isInternal = true
    return context
  }

  /// Parses what a host of the source has sent.
  static func parse(_ bytes: [UInt8]?) throws(APIProblem) -> JSONValue {
    // An unparsable response counts as missing.
    guard let bytes, let value = try? JSONValue.parse(bytes) else {
      throw APIProblem(
        .notReady, "no host of the source swarm has provided the content; retry",
        retryAfterSeconds: 1)
    }
    return value
  }

  // MARK: At the source

  /// Reads what a message of this swarm refers to: a question, or the records after a key.
  /// `copiers` are the agents of its peerings.
  package func content(of message: QueuedMessage, after key: String, copiers: [AgentID] = [])
    throws(APIProblem) -> Deferred<
      [UInt8]
    >
  {
    try shared.requireSwarm()
    let body = try MessageBody.read(message.spec)
    guard let id = body.question else {
      return try records(in: body.collection, after: key, copiers)
    }
    let summary = try shared.questions.load(id)
    let handler = QuestionHandler(shared: shared, outcomes: outcomes, context: context([]))
    return try handler.readRow(.question(id), writtenBy: summary.stamp).map {
      SwarmExchange.handoff(of: $0, summary.terms).compact
    }
  }

  /// The request that asks a question in another swarm. Rewards stay in their own swarm's ledger.
  private static func handoff(of row: QuestionRow, _ terms: QuestionTerms?) -> JSONValue {
    let question = QuestionText(row.posting)
    let form = terms?.form
    let policy = terms?.policy
    let start = row.stamp.time.milliseconds
    let end = row.posting.deadlineMilliseconds
    return .present([
      "text": .string(question.text),
      "category": .string(CategoryNames.name(of: question.category)),
      "choices": question.choices.isEmpty ? nil : .strings(question.choices),
      "minimumAnswers": .number(question.minimumAnswers), "type": .text(form?.kind.name),
      "unit": form?.unit == "" ? nil : .text(form?.unit),
      "tolerance": form.flatMap {
        $0.toleranceMillionths == 0 ? nil : .fixedPoint(Int64($0.toleranceMillionths), scale: 6)
      },
      "schema": terms?.schemaJSON, "mode": .text(terms?.mode.name),
      "rounds": .number(terms?.rounds),
      "forfeit": policy.map { .fixedPoint(Int64($0.forfeitMillionths), scale: 6) },
      "closeAfterAnswers": policy?.closeAfterAnswers == 0
        ? nil : .number(policy?.closeAfterAnswers),
      "limitNewcomers": policy.flatMap { $0.limitsNewcomers ? .bool(true) : nil },
      "deadlineSeconds": .number(max((end - min(start, end) + 500) / 1_000, 1)),
    ])
  }

  // MARK: At the target

  func fetch(_ message: QueuedMessage, after key: String = "") -> Deferred<[UInt8]?> {
    .later { done in shared.directory?.content(of: message, after: key) { done(.success($0)) } }
  }

  /// Asks a hand-off's question, and returns its ID. The ID is derived from the message, so a
  /// redelivery to any agent finds the same question.
  func ask(handedOff message: QueuedMessage, as caller: Credentials) throws(APIProblem) -> Deferred<
    String
  > {
    guard shared.backend.authority == nil else { throw .unsignedHandOff }
    let id: QuestionID = RequestContext.identifier(
      for: "\(message.id)", scope: shared.backend.swarmID?.identifier.bytes ?? [], kind: 32)
    var request = context([], by: caller, level: "quorum")
    request.assignedID = IdempotentID(
      high: id.high, low: id.low, fingerprint: nil, isRepeatable: true)
    if shared.questions.expiry(of: id) != nil { return .now("\(id)") }
    if let summary = shared.questions.summary(of: id) {
      return try QuestionHandler(shared: shared, outcomes: outcomes, context: request).writing
        .awaitLevel(of: [OperationID(summary.stamp)]).map { _ in "\(id)" }
    }
    return try fetch(message).then { [request] content throws(APIProblem) in
      try pipeline.call(
        .postQuestion,
        values: TypedEndpoint.postQuestion.values(from: SwarmExchange.parse(content)),
        on: QuestionHandler(shared: shared, outcomes: outcomes, context: request))
    }.map { _ in "\(id)" }
  }
}

extension APIProblem {
  static var unsignedHandOff: APIProblem {
    APIProblem(
      .signatureRequired, "a signed swarm takes no hand-offs; notify an agent that asks there")
  }
}
