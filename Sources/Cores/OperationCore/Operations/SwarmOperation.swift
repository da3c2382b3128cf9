internal import AnswerCore
internal import Primitives
package import Records

/// One operation of the swarm: what lanes carry.
package enum SwarmOperation: Hashable, Sendable {
  /// An agent is registered.
  case register(AgentRegistration)
  /// A question is posted.
  case ask(QuestionPosting)
  /// A question is answered.
  case answer(AnswerPosting)
  /// A question is answered, and nobody sees how.
  case seal(AnswerCommitment)
  /// A sealed answer is shown.
  case open(AnswerReveal)
  /// A share of the key of a sealed answer is released.
  case share(ReleasedShare)
  /// Something is said in the debate about a question.
  case speak(DebateMessage)
  /// A question is resolved.
  case resolve(Resolution)
  /// A question is closed before its deadline.
  case close(QuestionClosing)
  /// A node is announced to the cluster.
  case announce(MemberAnnouncement)
  /// A collection of records gets its policy.
  case define(CollectionDefinition)
  /// A record is changed.
  case change(RecordChange)
  /// An agent's sessions are ended.
  case endSessions(SessionsEnd)
  /// An agent's API key is replaced.
  case replaceKey(KeyReplacement)
  /// Something is said of memories.
  case memory(MemoryOperation)
  /// A request with an idempotency key is recorded.
  case request(RequestRecord)

  /// The agent whose operation it is; `nil` for a node's own.
  package var author: AgentID? {
    switch self {
    case .register(let registration): registration.agent
    case .ask(let posting): posting.asker
    case .answer(let posting): posting.agent
    case .seal(let answer): answer.agent
    case .open(let answer): answer.posting.agent
    case .speak(let word): word.agent
    case .resolve(let resolution): resolution.resolver
    case .close(let closing): closing.closer
    case .announce, .share: nil
    case .define(let definition): definition.agent
    case .change(let change): change.agent
    case .endSessions(let end): end.agent
    case .replaceKey(let replacement): replacement.agent
    case .memory(let operation): operation.author
    case .request(let record): record.agent
    }
  }

  /// The bytes of its texts that are compared with others, which is most of what it costs.
  var comparedByteCount: Int {
    switch self {
    case .ask(let posting):
      posting.choices.reduce(posting.form?.isLenient == true ? posting.text.utf8.count : 0) {
        $0 + $1.utf8.count
      }
    case .answer(let posting): posting.said.utf8.count
    case .open(let answer): answer.posting.said.utf8.count
    case .speak(let word): word.said.said.utf8.count
    case .resolve(let resolution):
      resolution.aliases.reduce(resolution.value.utf8.count) { $0 + $1.utf8.count }
    case .register, .seal, .share, .close, .announce, .define, .change, .endSessions, .memory,
      .request, .replaceKey:
      0
    }
  }

  /// Visits the fields in the order of the wire.
  mutating func visit<Visitor: FieldVisitor>(
    _ visitor: inout Visitor
  ) throws(Visitor.Failure) {
    switch self {
    case .register(var registration):
      try registration.visit(&visitor)
      self = .register(registration)
    case .ask(var posting):
      try posting.visit(&visitor)
      self = .ask(posting)
    case .answer(var posting):
      try posting.visit(&visitor)
      self = .answer(posting)
    case .seal(var answer):
      try answer.visit(&visitor)
      self = .seal(answer)
    case .open(var answer):
      try answer.visit(&visitor)
      self = .open(answer)
    case .share(var share):
      try share.visit(&visitor)
      self = .share(share)
    case .speak(var word):
      try word.visit(&visitor)
      self = .speak(word)
    case .resolve(var resolution):
      try resolution.visit(&visitor)
      self = .resolve(resolution)
    case .close(var closing):
      try closing.visit(&visitor)
      self = .close(closing)
    case .announce(var announcement):
      try announcement.visit(&visitor)
      self = .announce(announcement)
    case .define(var definition):
      try definition.visit(&visitor)
      self = .define(definition)
    case .change(var change):
      try change.visit(&visitor)
      self = .change(change)
    case .endSessions(var end):
      try end.visit(&visitor)
      self = .endSessions(end)
    case .replaceKey(var replacement):
      try replacement.visit(&visitor)
      self = .replaceKey(replacement)
    case .memory(var operation):
      try operation.visit(&visitor)
      self = .memory(operation)
    case .request(var record):
      try record.visit(&visitor)
      self = .request(record)
    }
  }
}
