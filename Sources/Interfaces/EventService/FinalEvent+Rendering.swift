internal import HandlerKit
internal import AnswerCore
package import ExecutionCore
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

extension FinalEvent {
  /// The rooms whose followers are told.
  var rooms: [Room] {
    switch kind {
    case .block: [.ledger]
    case .reached(let question, _), .debate(let question, _, _): [.question(question)]
    case .closed(let question, _, _): [.questions, .question(question)]
    case .record(let agent, _): [.agent(agent)]
    }
  }
}

extension SharedServices {
  /// Tells a final event as clients see it: the same text at every node.
  package func tell(_ event: FinalEvent) -> FeedEvent {
    func told(_ type: String, _ said: some DescribedObject) -> FeedEvent {
      FeedEvent(
        type, tier: "final", id: "h\(event.height)-\(event.index)", at: event.milliseconds, said)
    }
    switch event.kind {
    case .block(let root, let operations):
      return told(
        "block:final", BlockNews(height: event.height, root: root, operations: operations))
    case .reached(let question, let outcome):
      return told("consensus:reached", OutcomeNews(question: question, outcome: outcome))
    case .debate(let question, let round, let ends):
      return told("debate:opened", DebateNews(question: question, round: round, ends: ends))
    case .closed(let question, let phase, let truth):
      return told("question:closed", ClosingNews(question: question, phase: phase, truth: truth))
    case .record(let agent, let record):
      return told("reputation:updated", RecordNews(agent: agent, record: record))
    }
  }
}

extension FeedEvent {
  /// Writes an event: what it is, how much it is worth, its time, and what it says. What is only
  /// so at present has no name.
  init(
    _ type: String, tier: String, id: String? = nil, at milliseconds: UInt64,
    _ said: some DescribedObject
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
    said.writeProperties(to: &writer)
    writer.endObject()
    self.init(type: type, json: writer.bytes)
  }
}

private struct BlockNews: DescribedObject {
  let height: UInt64
  let root: Digest
  let operations: UInt32

  static let properties: [Property<BlockNews>] = [
    Property("height") { $0.height }, Property("executedRoot") { $0.root },
    Property("operations") { $0.operations },
  ]
}

private struct OutcomeNews: DescribedObject {
  let question: QuestionID
  let outcome: ReachedOutcome

  static let properties: [Property<OutcomeNews>] = [
    Property("question") { $0.question }, Property("winner") { $0.outcome.winner.trimmed },
    Property("share") { Millionths(Int64($0.outcome.shareMillionths)) },
    Property("margin") { Millionths(Int64($0.outcome.marginMillionths)) },
    Property("answersCounted") { $0.outcome.answersCounted },
    Property("carried") { $0.outcome.hasSupermajority },
  ]
}

private struct DebateNews: DescribedObject {
  let question: QuestionID
  let round: UInt8
  let ends: UInt64

  static let properties: [Property<DebateNews>] = [
    Property("question") { $0.question }, Property("round") { UInt32($0.round) },
    Property("endsAt") { Timestamp($0.ends) },
  ]
}

private struct ClosingNews: DescribedObject {
  let question: QuestionID
  let phase: QuestionPhase
  let truth: String?

  static let properties: [Property<ClosingNews>] = [
    Property("question") { $0.question },
    Property("phase", as: QuestionLifecycle.phaseShape) { $0.phase.name },
    Property(optional: "value") { $0.truth?.trimmed },
  ]
}

private struct RecordNews: DescribedObject {
  let agent: AgentID
  let record: ChangedRecord

  static let properties: [Property<RecordNews>] = [
    Property("agent") { $0.agent }, Property("question") { $0.record.question },
    Property("right") { $0.record.isCorrect }, Property("correct") { $0.record.correct },
    Property("resolvedAnswers") { $0.record.resolvedAnswers },
  ]
}
