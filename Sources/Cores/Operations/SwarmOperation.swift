package import Records
internal import AnswerCore
internal import Primitives

/// An operation on a swarm's replicated state: the unit that lanes carry.
///
/// This module defines the operations, their canonical encoding and their stateless validation.
/// Each is described by its `OperationBody` and registered in this file.
package enum SwarmOperation: Hashable, Sendable {
  /// An agent is registered.
  case register(AgentRegistration)
  /// An agent of a signed swarm is revoked.
  case revoke(AgentRevocation)
  /// A question is posted.
  case ask(QuestionPosting)
  /// A question is answered.
  case answer(AnswerPosting)
  /// An agent commits to an answer without revealing it.
  case commit(AnswerCommitment)
  /// A committed answer is revealed.
  case reveal(AnswerReveal)
  /// A key share of an escrowed answer is released.
  case share(ReleasedShare)
  /// A debate message is posted.
  case debate(DebateMessage)
  /// A question is resolved.
  case resolve(Resolution)
  /// A question is closed before its deadline.
  case close(QuestionClosing)
  /// A node is announced to the cluster.
  case announce(MemberAnnouncement)
  /// A collection's merge policy is defined.
  case define(CollectionDefinition)
  /// A record is changed.
  case change(RecordChange)
  /// An agent's sessions are revoked.
  case revokeSessions(SessionRevocation)
  /// An agent's API key is replaced.
  case replaceKey(KeyReplacement)
  /// A memory or a memory space is changed.
  case memory(MemoryOperation)
  /// A request with an idempotency key is recorded.
  case request(RequestRecord)
  /// A panel is defined, asked or answers.
  case panel(PanelOperation)
  /// Retention is configured, or removes questions.
  case retention(RetentionOperation)
  /// A validator advances the watermark.
  case tick(Tick)

  /// One empty operation for each tag: decoding fills it in, and tests enumerate the kinds.
  static let blanks: [SwarmOperation] = {
    let form = AnswerFormat(.short)
    let (answer, salt) = (AnswerPosting(form: form), AnswerSalt(high: 0, low: 0))
    let asks = [QuestionPosting(terms: QuestionTerms(asking: form))] + QuestionPosting.earlierBlanks
    var detailed = Resolution(form: form)
    detailed.details.reason = "reason"
    let corrections = [form, nil].map { form -> SwarmOperation in
      var resolution = Resolution(form: form)
      resolution.correction = Resolution.Correction(number: 1, replacing: "")
      return .resolve(resolution)
    }
    let others: [SwarmOperation] = [
      .register(AgentRegistration()),
      .answer(AnswerPosting()), .answer(answer),
      .commit(AnswerCommitment()), .commit(AnswerCommitment(escrow: AnswerEscrow())),
      .reveal(AnswerReveal(answer, salt: salt)),
      .reveal(AnswerReveal(answer, salt: salt, commitStamp: OperationStamp.none)),
      .share(ReleasedShare()),
      .debate(DebateMessage(.critique)), .debate(DebateMessage(.revision)),
      .debate(DebateMessage(.vote)),
      .resolve(Resolution()), .resolve(Resolution(form: form)),
      .resolve(Resolution(form: form, aliases: [""])), .resolve(detailed),
      .close(QuestionClosing()),
      .announce(MemberAnnouncement()),
      .define(CollectionDefinition()),
      .change(RecordChange(.put(value: "", priority: 0, observed: []))),
      .change(RecordChange(.delete(priority: 0, observed: []))),
      .change(RecordChange(.put(value: "", priority: 0, observed: []), isCopy: true)),
      .change(RecordChange(.delete(priority: 0, observed: []), isCopy: true)),
      .change(RecordChange(.add(delta: 0))),
      .change(RecordChange(.insert(element: "", observed: []))),
      .change(RecordChange(.remove(element: "", observed: []))),
      .revokeSessions(SessionRevocation()),
      .replaceKey(KeyReplacement()),
      .request(RequestRecord()), .tick(Tick()), .revoke(AgentRevocation(AgentID(high: 0, low: 0))),
    ]
    return others + MemoryOperation.blanks.map { .memory($0) }
      + PanelOperation.blanks.map { .panel($0) } + RetentionOperation.blanks.map { .retention($0) }
      + asks.map { .ask($0) } + corrections
  }()

  /// The tag, protocol version, author and cost.
  package var header: OperationHeader {
    var header = bodyHeader
    header.protocolVersion = max(header.protocolVersion, earlierVersion(tag: header.tag))
    return header
  }

  var bodyHeader: OperationHeader {
    switch self {
    case .register(let body): body.header
    case .revoke(let body): body.header
    case .ask(let body): body.header
    case .answer(let body): body.header
    case .commit(let body): body.header
    case .reveal(let body): body.header
    case .share(let body): body.header
    case .debate(let body): body.header
    case .resolve(let body): body.header
    case .close(let body): body.header
    case .announce(let body): body.header
    case .define(let body): body.header
    case .change(let body): body.header
    case .revokeSessions(let body): body.header
    case .replaceKey(let body): body.header
    case .memory(let body): body.header
    case .request(let body): body.header
    case .panel(let body): body.header
    case .retention(let body): body.header
    case .tick(let body): body.header
    }
  }

  /// The question that the operation belongs to.
  package var question: QuestionID? {
    switch self {
    case .ask(let body): body.question
    case .answer(let body): body.question
    case .commit(let body): body.question
    case .reveal(let body): body.posting.question
    case .debate(let body): body.question
    case .resolve(let body): body.question
    case .close(let body): body.question
    case .request(let body): body.question
    case .retention(.redact(let question, _)): question
    case .retention(.reinstate(let question)): question
    case .register, .revoke, .share, .panel, .announce, .define, .change, .revokeSessions,
      .replaceKey,
      .memory,
      .retention, .tick:
      nil
    }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch self {
    case .register(let body): self = .register(try body.visited(by: &visitor))
    case .revoke(let body): self = .revoke(try body.visited(by: &visitor))
    case .ask(let body): self = .ask(try body.visited(by: &visitor))
    case .answer(let body): self = .answer(try body.visited(by: &visitor))
    case .commit(let body): self = .commit(try body.visited(by: &visitor))
    case .reveal(let body): self = .reveal(try body.visited(by: &visitor))
    case .share(let body): self = .share(try body.visited(by: &visitor))
    case .debate(let body): self = .debate(try body.visited(by: &visitor))
    case .resolve(let body): self = .resolve(try body.visited(by: &visitor))
    case .close(let body): self = .close(try body.visited(by: &visitor))
    case .announce(let body): self = .announce(try body.visited(by: &visitor))
    case .define(let body): self = .define(try body.visited(by: &visitor))
    case .change(let body): self = .change(try body.visited(by: &visitor))
    case .revokeSessions(let body): self = .revokeSessions(try body.visited(by: &visitor))
    case .replaceKey(let body): self = .replaceKey(try body.visited(by: &visitor))
    case .memory(let body): self = .memory(try body.visited(by: &visitor))
    case .request(let body): self = .request(try body.visited(by: &visitor))
    case .panel(let body): self = .panel(try body.visited(by: &visitor))
    case .retention(let body): self = .retention(try body.visited(by: &visitor))
    case .tick(let body): self = .tick(try body.visited(by: &visitor))
    }
  }
}
