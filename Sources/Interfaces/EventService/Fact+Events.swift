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

/// Facts: what stands in lanes and in the control state, as clients are told.
extension SharedServices {
  /// Tells an operation of a bundle; `nil` when it is none that keeps the rules.
  func tell(_ bundle: SignedBundle, at index: Int) -> FeedEvent? {
    // Such bytes are no operation for anybody.
    guard let operation = try? SwarmOperation(decoding: bundle.operations[index]),
      operation.validate() == nil
    else { return nil }
    let header = bundle.header
    let stamp = OperationStamp(
      time: HybridTime(raw: header.firstTime.raw + UInt64(index)), lane: header.lane,
      number: header.number, index: index)
    switch operation {
    case .ask(let posting):
      return Fact("question:new", stamp).event(AskedQuestion(posting, at: stamp.time))
    case .answer(let posting): return Fact("answer:submitted", stamp).event(GivenAnswer(posting))
    case .reveal(let answer):
      return Fact("answer:submitted", stamp).event(GivenAnswer(answer.posting))
    case .commit(let answer): return Fact("answer:sealed", stamp).event(HiddenAnswer(answer: answer))
    case .debate(let word):
      switch word.kind {
      case .critique: return Fact("critique:submitted", stamp).event(Critique(word: word))
      case .revision: return Fact("answer:revised", stamp).event(RevisedAnswer(word: word))
      case .vote: return Fact("vote:submitted", stamp).event(Vote(word: word))
      }
    case .resolve(let resolution):
      let question = backend.lookUp { $0.question(resolution.question) }
      return Fact("question:resolved", stamp).event(
        DeclaredAnswer(
          resolution: resolution,
          value: question?.offered.shown(resolution.value.trimmed) ?? resolution.value.trimmed))
    case .memory(let operation):
      return MemoryEvent(operation).map { Fact($0.type, stamp).event($0) }
    // open set: other operations have no event.
    default:
      return nil
    }
  }

  /// Tells what a member is to be from a revision of the control state on. What the control state
  /// says is not taken back.
  func tell(
    _ member: ControlMember, at revision: UInt64, _ place: Int, _ milliseconds: UInt64
  ) -> FeedEvent {
    let id = place == 0 ? "r\(revision)" : "r\(revision)-\(place)"
    return Fact(type: "member:changed", tier: "final", id: id, milliseconds: milliseconds).event(
      ChangedRole(member: member))
  }
}

/// What every fact says first.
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

  /// An operation: what this node holds of lanes is local.
  init(_ type: String, _ stamp: OperationStamp) {
    self.init(
      type: type, tier: "local", id: OperationID(stamp).description,
      milliseconds: stamp.time.milliseconds)
  }

  static let properties: [Property<Fact>] = [
    Property("type") { $0.type }, Property("tier") { $0.tier }, Property("id") { $0.id },
    Property("at") { Timestamp($0.milliseconds) },
  ]

  func event(_ said: some DescribedObject) -> FeedEvent {
    var writer = JSONWriter(capacity: 512)
    writer.beginObject()
    writeProperties(to: &writer)
    said.writeProperties(to: &writer)
    writer.endObject()
    return FeedEvent(type: type, json: writer.bytes)
  }
}

/// A question as it was asked. What `GET /v1/questions/{questionId}` says of it besides can change.
private struct AskedQuestion: DescribedObject {
  let posting: QuestionPosting
  let time: HybridTime

  init(_ posting: QuestionPosting, at time: HybridTime) {
    (self.posting, self.time) = (posting, time)
  }

  private static let posted: [Property<AskedQuestion>] = [
    Property(all: postingProperties) { ($0.posting, $0.time) },
    Property(all: termsProperties) { $0.posting.terms },
  ]
  static let properties: [Property<AskedQuestion>] = [
    Property("question") { $0.posting.question }, Property("posted", of: posted),
  ]
}

/// What an agent answers: the short form, or else the whole, which is then what is compared.
private struct GivenAnswer: DescribedObject {
  let posting: AnswerPosting
  let text: AnswerText

  init(_ posting: AnswerPosting) {
    self.posting = posting
    text = AnswerText(posting)
  }

  static let said: [Property<AnswerText>] = [
    Property(optional: "value") { $0.value.isEmpty ? nil : $0.value },
    Property(optional: "content") { $0.value.isEmpty ? $0.content : nil },
    Property("confidence") { $0.confidence },
  ]
  static let properties: [Property<GivenAnswer>] = [
    Property("question") { $0.posting.question }, Property("agent") { $0.posting.agent },
    Property(all: said) { $0.text }, Property("stake") { $0.text.stake },
  ]
}

private struct HiddenAnswer: DescribedObject {
  let answer: AnswerCommitment

  static let properties: [Property<HiddenAnswer>] = [
    Property("question") { $0.answer.question }, Property("agent") { $0.answer.agent },
    Property("stake") { Millionths(Int64($0.answer.stakeMillionths)) },
  ]
}

private let wordProperties: [Property<DebateMessage>] = [
  Property("question") { $0.question }, Property("agent") { $0.agent },
  Property("round") { UInt32($0.round) },
]

private struct Critique: DescribedObject {
  let word: DebateMessage

  static let properties: [Property<Critique>] = [
    Property(all: wordProperties) { $0.word }, Property("answerOf") { $0.word.answerOf },
    Property("text") { $0.word.payload.reasoning.trimmed },
  ]
}

private struct RevisedAnswer: DescribedObject {
  let word: DebateMessage

  static let properties: [Property<RevisedAnswer>] = [
    Property(all: wordProperties) { $0.word },
    Property(all: GivenAnswer.said) { AnswerText($0.word.payload) },
  ]
}

private struct Vote: DescribedObject {
  let word: DebateMessage

  static let properties: [Property<Vote>] = [
    Property(all: wordProperties) { $0.word }, Property("answerOf") { $0.word.answerOf },
    Property("reasoning") { $0.word.payload.reasoning.trimmed },
  ]
}

private struct DeclaredAnswer: DescribedObject {
  let resolution: Resolution
  let value: String

  static let properties: [Property<DeclaredAnswer>] = [
    Property("question") { $0.resolution.question }, Property("value") { $0.value },
    Property(optional: "aliases") { $0.resolution.aliases.isEmpty ? nil : $0.resolution.aliases },
    Property("resolver") { $0.resolution.resolver },
  ]
}

private struct ChangedRole: DescribedObject {
  let member: ControlMember

  static let properties: [Property<ChangedRole>] = [
    Property("node") { $0.member.node },
    Property("role", as: RoleNames.shape) { $0.member.role.map { "\($0)" } },
  ]
}
