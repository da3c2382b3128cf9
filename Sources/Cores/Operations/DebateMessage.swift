package import AnswerCore
internal import Primitives
package import Records

/// An agent's action in a debate round. The raw values are stored in rows and must never be reused.
package enum DebateMessageKind: UInt8, CaseIterable, Sendable {
  /// A critique of an agent's answer.
  case critique = 1
  /// A revised answer.
  case revision = 2
  /// A vote for an agent's answer.
  case vote = 3
}

/// A message in a debate, which begins when the answers to a question disagree.
///
/// The original answers are kept. In each round an agent may revise once, vote once, and criticize
/// each answer once.
package struct DebateMessage: OperationBody {
  package let kind: DebateMessageKind
  /// The round, starting at 1.
  package var round: UInt8 = 1
  /// The author of the answer that it refers to; the sender itself in a revision.
  package var answerOf = AgentID(high: 0, low: 0)
  /// The key of the answer voted for; zero in a critique.
  package var votedKey = AnswerKey(high: 0, low: 0)
  /// The sender and question, with either the revised answer (without a stake) or only the
  /// `reasoning`.
  package var payload: AnswerPosting

  init(_ kind: DebateMessageKind) {
    self.kind = kind
    payload = AnswerPosting(form: kind == .revision ? AnswerFormat(.short) : nil)
  }

  /// Revises an answer.
  package init(revising posting: AnswerPosting, round: UInt8) {
    self.init(.revision)
    self.round = round
    payload = posting
    answerOf = posting.agent
  }

  /// Criticizes an answer.
  package init(
    criticizing answerOf: AgentID, to question: QuestionID, by agent: AgentID, round: UInt8,
    text: String
  ) {
    self.init(.critique)
    self.round = round
    self.answerOf = answerOf
    payload.question = question
    payload.agent = agent
    payload.reasoning = text
  }

  /// Votes for an answer and all equivalent ones.
  package init(
    votingFor answerOf: AgentID, withKey key: AnswerKey, to question: QuestionID,
    by agent: AgentID, round: UInt8, reasoning: String
  ) {
    self.init(.vote)
    self.round = round
    self.answerOf = answerOf
    votedKey = key
    payload.question = question
    payload.agent = agent
    payload.reasoning = reasoning
  }

  package var question: QuestionID { payload.question }
  /// The sender.
  package var agent: AgentID { payload.agent }

  /// The key of the answer that the agent supports; zero in a critique.
  package var key: AnswerKey { kind == .revision ? payload.key : votedKey }

  var header: OperationHeader {
    let tag: UInt8 =
      switch kind {
      case .critique: 29
      case .revision: 30
      case .vote: 31
      }
    return payload.header(tag: tag, action: .debate)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch kind {
    case .revision:
      try payload.visit(&visitor)
      try visitor.expectNoStake(payload)
      answerOf = payload.agent
    case .critique, .vote:
      try visitor.visit(&payload.question)
      try visitor.visit(&payload.agent)
      try visitor.visit(&answerOf)
      if kind == .vote { try visitor.visit(&votedKey) }
      let length = kind == .vote ? OperationLimits.voteReasoning : OperationLimits.critique
      try visitor.visit(&payload.reasoning, "reasoning", TextRule(length, .multiline))
    }
    try visitor.visit(&round, "round", OperationLimits.round)
  }
}
