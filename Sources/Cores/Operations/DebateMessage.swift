package import AnswerCore
internal import Primitives
package import Records

/// What an agent does in a round of a debate. The numbers stand in rows: none is given to another
/// meaning.
package enum DebateWordKind: UInt8, CaseIterable, Sendable {
  /// It says what is wrong with somebody's answer.
  case critique = 1
  /// It answers anew.
  case revision = 2
  /// It votes for somebody's answer.
  case vote = 3
}

/// Something that is said in a debate, which begins when the answers to a question disagree.
///
/// The first answers stay. In a round each agent may answer anew once and vote once, and criticize
/// each answer once.
package struct DebateMessage: OperationBody {
  /// What is done.
  package let kind: DebateWordKind
  /// The round, from 1 on.
  package var round: UInt8 = 1
  /// Whose answer it is about: the agent's own when it answers anew.
  package var answerOf = AgentID(high: 0, low: 0)
  /// What the answer says that it votes for; zero in a critique.
  package var votedKey = AnswerKey(high: 0, low: 0)
  /// Who speaks on which question; the new answer, without a stake; or why, in its `reasoning`.
  package var said: AnswerPosting

  init(_ kind: DebateWordKind) {
    self.kind = kind
    said = AnswerPosting(form: kind == .revision ? AnswerFormat(.short) : nil)
  }

  /// Answers a question anew.
  package init(revising posting: AnswerPosting, round: UInt8) {
    self.init(.revision)
    self.round = round
    said = posting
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
    (said.question, said.agent, said.reasoning) = (question, agent, text)
  }

  /// Votes for an answer, and for whatever says the same.
  package init(
    votingFor answerOf: AgentID, whoSays key: AnswerKey, to question: QuestionID,
    by agent: AgentID, round: UInt8, why: String
  ) {
    self.init(.vote)
    self.round = round
    self.answerOf = answerOf
    votedKey = key
    (said.question, said.agent, said.reasoning) = (question, agent, why)
  }

  /// The question.
  package var question: QuestionID { said.question }
  /// Who speaks.
  package var agent: AgentID { said.agent }

  /// The answer that the agent holds to be right; zero in a critique.
  package var key: AnswerKey { kind == .revision ? said.key : votedKey }

  var header: OperationHeader {
    let tag: UInt8 =
      switch kind {
      case .critique: 29
      case .revision: 30
      case .vote: 31
      }
    return said.header(tag: tag, rules: AnswerFormat.protocolVersion, deed: .speak)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    switch kind {
    case .revision:
      try said.visit(&visitor)
      try visitor.expectNoStake(said)
      answerOf = said.agent
    case .critique, .vote:
      try visitor.visit(&said.question)
      try visitor.visit(&said.agent)
      try visitor.visit(&answerOf)
      if kind == .vote { try visitor.visit(&votedKey) }
      let length = kind == .vote ? OperationLimits.voteReasoning : OperationLimits.critique
      try visitor.visit(&said.reasoning, "reasoning", TextRule(length, .manyLines))
    }
    try visitor.visit(&round, "round", OperationLimits.round)
  }
}
