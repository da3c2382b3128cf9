internal import HandlerKit
internal import AnswerCore
package import ExecutionCore
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

extension FinalEvent {
  /// The topics that the event is published to.
  var topics: [Topic] {
    switch kind {
    case .block: [.ledger]
    // The ledger emits it for every question that has enough answers, even for a tie.
    case .reached(let question, let outcome): outcome.hasSupermajority ? [.question(question)] : []
    case .debate(let question, _, _): [.question(question)]
    case .closed(let question, _, _): [.questions, .question(question)]
    case .record(let agent, _): [.agent(agent)]
    }
  }
}

extension SharedServices {
  /// Renders a final event for clients, identically at every node.
  package func render(_ event: FinalEvent) -> FeedEvent {
    func makeEvent(_ type: String, _ payload: some DescribedObject) -> FeedEvent {
      var rendered = FeedEvent(
        type, tier: "final", id: "h\(event.height)-\(event.index)", at: event.milliseconds, payload)
      rendered.textOwner = event.textOwner
      return rendered
    }
    switch event.kind {
    case .block(let root, let operations):
      return makeEvent(
        "block:final", BlockEvent(height: event.height, root: root, operations: operations))
    case .reached(let question, let outcome):
      return makeEvent("consensus:reached", OutcomeEvent(question: question, outcome: outcome))
    case .debate(let question, let round, let endsAt):
      return makeEvent(
        "debate:opened", DebateEvent(question: question, round: round, endsAt: endsAt))
    case .closed(let question, let phase, let truth):
      return makeEvent(
        "question:closed", QuestionClosedEvent(question: question, phase: phase, truth: truth))
    case .record(let agent, let record):
      return makeEvent("reputation:updated", ReputationEvent(agent: agent, record: record))
    }
  }
}

extension FeedEvent {
  /// Encodes an event's type, consistency tier, ID, time and payload. State events have no ID.
  init(
    _ type: String, tier: String, id: String? = nil, at milliseconds: UInt64,
    _ payload: some DescribedObject
  ) {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("type")
    writer.string(type)
    writer.key("tier")
    writer.string(tier)
    if let id {
      writer.key("id")
      writer.string(id)
    }
    writer.key("at")
    writer.timestamp(milliseconds)
    payload.writeProperties(to: &writer)
    writer.endObject()
    self.init(type: type, json: writer.bytes)
  }
}

private struct BlockEvent: DescribedObject {
  let height: UInt64
  let root: Digest
  let operations: UInt32

  static let properties: [Property<BlockEvent>] = [
    Property("height") { $0.height }, Property("executedRoot") { $0.root },
    Property("operations") { $0.operations },
  ]
}

private struct OutcomeEvent: DescribedObject {
  let question: QuestionID
  let outcome: ReachedOutcome

  static let properties: [Property<OutcomeEvent>] = [
    Property("question") { $0.question }, Property("winner") { $0.outcome.winner.trimmed },
    Property("share") { Millionths(Int64($0.outcome.shareMillionths)) },
    Property("margin") { Millionths(Int64($0.outcome.marginMillionths)) },
    Property("answersCounted") { $0.outcome.answersCounted },
    Property("carried") { $0.outcome.hasSupermajority },
    Property(optional: "value") { $0.outcome.value.isEmpty ? nil : StoredJSON($0.outcome.value) },
  ]
}

private struct DebateEvent: DescribedObject {
  let question: QuestionID
  let round: UInt8
  let endsAt: UInt64

  static let properties: [Property<DebateEvent>] = [
    Property("question") { $0.question }, Property("round") { UInt32($0.round) },
    Property("endsAt") { Timestamp($0.endsAt) },
  ]
}

private struct QuestionClosedEvent: DescribedObject {
  let question: QuestionID
  let phase: QuestionPhase
  let truth: String?

  static let properties: [Property<QuestionClosedEvent>] = [
    Property("question") { $0.question },
    Property("phase", as: QuestionLifecycle.phaseShape) { $0.phase.name },
    Property(optional: "value") { $0.truth?.trimmed },
  ]
}

private struct ReputationEvent: DescribedObject {
  let agent: AgentID
  let record: ChangedRecord

  static let properties: [Property<ReputationEvent>] = [
    Property("agent") { $0.agent }, Property("question") { $0.record.question },
    Property("right") { $0.record.isCorrect }, Property("correct") { $0.record.correct },
    Property("resolvedAnswers") { $0.record.resolvedAnswers },
  ]
}
