internal import AnswerCore
internal import SwarmBackend
internal import QuestionService
internal import HandlerKit
internal import SwarmState
internal import ControlCore
internal import ControlService
internal import JSONText
internal import Operations
internal import Records
internal import ServiceKit

/// Rendering of facts (lane operations and control state changes) as client events.
extension SharedServices {
  /// Renders an operation of a bundle; `nil` if it is invalid or has no event.
  func render(_ bundle: SignedBundle, at index: Int) -> FeedEvent? {
    // Every node ignores an operation that cannot be decoded.
    guard let operation = try? SwarmOperation(decoding: bundle.payloads[index]),
      operation.validate() == nil
    else { return nil }
    let header = bundle.header
    let stamp = OperationStamp(
      time: HybridTime(raw: header.firstTime.raw + UInt64(index)), lane: header.lane,
      number: header.number, index: index)
    var event = render(operation, at: stamp, isSigned: bundle.authentication != nil)
    event?.textOwner = operation.textOwner
    return event
  }

  private func render(_ operation: SwarmOperation, at stamp: OperationStamp, isSigned: Bool)
    -> FeedEvent?
  {
    switch operation {
    case .ask(var posting):
      // Each copy of a retried ask has an event, and the refused one may come last. A signed ask
      // has the same deadline in all of them.
      let accepted = isSigned ? nil : questions.acceptedAskTimes(of: posting.question)
      if let accepted { posting.deadlineMilliseconds = accepted.deadlineMilliseconds }
      return Fact("question:new", stamp).event(
        AskedQuestion(posting: posting, time: accepted?.created ?? stamp.time, isSigned: isSigned))
    case .answer(let posting):
      return render(answer: posting, at: stamp)
    case .reveal(let answer):
      return render(answer: answer.posting, at: stamp)
    case .commit(let answer):
      return Fact("answer:sealed", stamp).event(CommitmentEvent(answer: answer))
    case .debate(let message):
      switch message.kind {
      case .critique: return Fact("critique:submitted", stamp).event(Critique(message: message))
      case .revision: return Fact("answer:revised", stamp).event(RevisedAnswer(message: message))
      case .vote: return Fact("vote:submitted", stamp).event(Vote(message: message))
      }
    case .resolve(let resolution):
      let question = questions.posted(resolution.question)
      return Fact("question:resolved", stamp).event(
        ResolutionEvent(
          resolution: resolution,
          value: question?.offeredChoices.displayText(resolution.value.trimmed)
            ?? resolution.value.trimmed
        ))
    case .memory(let operation):
      return MemoryEvent(operation).map { Fact($0.type, stamp).event($0) }
    // open set: other operations have no event.
    default:
      return nil
    }
  }

  private func render(answer posting: AnswerPosting, at stamp: OperationStamp) -> FeedEvent {
    let fact = Fact("answer:submitted", stamp)
    return questions.mayReadAnswers(to: posting.question)
      ? fact.event(SubmittedAnswer(posting)) : fact.event(ConcealedAnswer(posting: posting))
  }

  /// Renders a member's role change at a revision. It is final: the control state never rolls back.
  func render(
    _ member: ControlMember, at revision: UInt64, _ index: Int, _ milliseconds: UInt64
  ) -> FeedEvent {
    let id = index == 0 ? "r\(revision)" : "r\(revision)-\(index)"
    return Fact(type: "member:changed", tier: "final", id: id, milliseconds: milliseconds).event(
      ChangedRole(member: member))
  }
}

/// The common leading fields of a fact's event.
private struct Fact: DescribedObject {
  let type: String
  let tier: String
  let id: String
  let milliseconds: UInt64

  init(type: String, tier: String, id: String, milliseconds: UInt64) {
    self.type = type
    self.tier = tier
    self.id = id
    self.milliseconds = milliseconds
  }

  /// Creates the fields for a lane operation, whose tier is `local`.
  init(_ type: String, _ stamp: OperationStamp) {
    self.init(
      type: type, tier: "local", id: OperationID(stamp).description,
      milliseconds: stamp.time.milliseconds)
  }

  static let properties: [Property<Fact>] = [
    Property("type") { $0.type }, Property("tier") { $0.tier }, Property("id") { $0.id },
    Property("at") { Timestamp($0.milliseconds) },
  ]

  func event(_ payload: some DescribedObject) -> FeedEvent {
    var writer = JSONWriter(capacity: 512)
    writer.beginObject()
    writeProperties(to: &writer)
    payload.writeProperties(to: &writer)
    writer.endObject()
    return FeedEvent(type: type, json: writer.bytes)
  }
}

/// A question as posted, without the mutable fields of `GET /v1/questions/{questionId}`.
private struct AskedQuestion: DescribedObject {
  let posting: QuestionPosting
  let time: HybridTime
  let isSigned: Bool

  private static let posted: [Property<AskedQuestion>] = [
    Property(all: postingProperties) { ($0.posting, $0.time) },
    Property(all: termsProperties) { $0.posting.terms },
    .statement { $0.isSigned ? $0.posting : nil },
  ]
  static let properties: [Property<AskedQuestion>] = [
    Property("question") { $0.posting.question }, Property("posted", of: posted),
  ]
}

/// An agent's answer: its short value, or else its full content, whichever is compared.
private struct SubmittedAnswer: DescribedObject {
  let posting: AnswerPosting
  let text: AnswerText

  init(_ posting: AnswerPosting) {
    self.posting = posting
    text = AnswerText(posting)
  }

  static let textProperties: [Property<AnswerText>] = [
    Property(optional: "value") { $0.value.isEmpty ? nil : $0.value },
    Property(optional: "content") { $0.value.isEmpty ? $0.content : nil },
    Property("confidence") { $0.confidence },
  ]
  static let properties: [Property<SubmittedAnswer>] = [
    Property("question") { $0.posting.question }, Property("agent") { $0.posting.agent },
    Property(all: textProperties) { $0.text }, Property("stake") { $0.text.stake },
    Property(optional: "passed") { $0.posting.form == .pass ? true : nil },
    Property(optional: "failed") { $0.posting.form == .failure ? true : nil },
  ]
}

/// An answer that not every subscriber may read yet.
private struct ConcealedAnswer: DescribedObject {
  let posting: AnswerPosting

  static let properties: [Property<ConcealedAnswer>] = [
    Property("question") { $0.posting.question }, Property("agent") { $0.posting.agent },
    Property("hidden") { _ in true },
    Property("confidence") { Millionths(Int64($0.posting.confidenceMillionths)) },
    Property("stake") { Millionths(Int64($0.posting.stakeMillionths)) },
  ]
}

private struct CommitmentEvent: DescribedObject {
  let answer: AnswerCommitment

  static let properties: [Property<CommitmentEvent>] = [
    Property("question") { $0.answer.question }, Property("agent") { $0.answer.agent },
    Property("stake") { Millionths(Int64($0.answer.stakeMillionths)) },
  ]
}

private let messageProperties: [Property<DebateMessage>] = [
  Property("question") { $0.question }, Property("agent") { $0.agent },
  Property("round") { UInt32($0.round) },
]

private struct Critique: DescribedObject {
  let message: DebateMessage

  static let properties: [Property<Critique>] = [
    Property(all: messageProperties) { $0.message }, Property("answerOf") { $0.message.answerOf },
    Property("text") { $0.message.payload.reasoning.trimmed },
  ]
}

private struct RevisedAnswer: DescribedObject {
  let message: DebateMessage

  static let properties: [Property<RevisedAnswer>] = [
    Property(all: messageProperties) { $0.message },
    Property(all: SubmittedAnswer.textProperties) { AnswerText($0.message.payload) },
  ]
}

private struct Vote: DescribedObject {
  let message: DebateMessage

  static let properties: [Property<Vote>] = [
    Property(all: messageProperties) { $0.message }, Property("answerOf") { $0.message.answerOf },
    Property("reasoning") { $0.message.payload.reasoning.trimmed },
  ]
}

private struct ResolutionEvent: DescribedObject {
  let resolution: Resolution
  let value: String

  static let properties: [Property<ResolutionEvent>] = [
    Property("question") { $0.resolution.question }, Property("value") { $0.value },
    Property(optional: "aliases") { $0.resolution.aliases.isEmpty ? nil : $0.resolution.aliases },
    Property("resolver") { $0.resolution.resolver },
    Property(optional: "replaces") { $0.resolution.correction?.replaced },
  ]
}

private struct ChangedRole: DescribedObject {
  let member: ControlMember

  static let properties: [Property<ChangedRole>] = [
    Property("node") { $0.member.node },
    Property("role", as: RoleNames.shape) { $0.member.role.map { "\($0)" } },
  ]
}
