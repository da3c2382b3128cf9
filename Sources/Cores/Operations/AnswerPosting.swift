package import AnswerCore
internal import Primitives
package import Records

/// An agent's answer to a question.
package struct AnswerPosting: OperationBody {
  /// The question.
  package var question = QuestionID(high: 0, low: 0)
  /// Who answers.
  package var agent = AgentID(high: 0, low: 0)
  /// The question's form, so that what the answer says follows from the operation alone; `nil` when
  /// the question has none.
  package var form: AnswerFormat?
  /// The short form that is compared with other answers, up to 200 characters; empty means that
  /// the content itself is compared.
  package var value = ""
  /// The answer: 10 to 1,000 characters.
  package var content = ""
  /// Why: 20 to 2,000 characters.
  package var reasoning = ""
  /// How sure the agent is, in millionths, 0 to 1,000,000.
  package var confidenceMillionths: UInt32 = 0
  /// What the agent puts at stake, in millionths of a unit, up to a million units.
  package var stakeMillionths: UInt64 = 0

  package init(form: AnswerFormat? = nil) {
    self.form = form
  }

  package init(
    question: QuestionID, agent: AgentID, form: AnswerFormat? = nil, value: String, content: String,
    reasoning: String, confidenceMillionths: UInt32, stakeMillionths: UInt64
  ) {
    self.question = question
    self.agent = agent
    self.form = form
    self.value = value
    self.content = content
    self.reasoning = reasoning
    self.confidenceMillionths = confidenceMillionths
    self.stakeMillionths = stakeMillionths
  }

  /// The text that is compared with other answers.
  package var said: String { value.isEmpty ? content : value }

  /// What it says: answers with equal keys say the same.
  package var key: AnswerKey {
    form?.key(of: said)
      ?? CanonicalAnswer.key(value: value, content: content)
  }

  var header: OperationHeader {
    header(
      tag: form == nil ? 3 : 25, rules: form == nil ? ProtocolVersion.initial : AnswerFormat.protocolVersion,
      deed: .answer)
  }

  /// The header of an operation that carries this answer.
  func header(tag: UInt8, rules: UInt16, deed: SwarmOperation.Deed) -> OperationHeader {
    OperationHeader(
      tag: tag, rules: max(rules, form?.protocolVersion ?? 0), author: agent, deed: deed,
      comparedByteCount: said.utf8.count)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&agent)
    try visitor.visitIfGiven(&form)
    try visitor.visit(&value, "value", TextRule(OperationLimits.value))
    try visitor.visit(&content, "content", TextRule(OperationLimits.content, .manyLines))
    try visitor.visit(&reasoning, "reasoning", TextRule(OperationLimits.reasoning, .manyLines))
    try visitor.visit(&confidenceMillionths, "confidence", OperationLimits.confidenceMillionths)
    try visitor.visit(&stakeMillionths, "stake", OperationLimits.stakeMillionths)
    try visitor.expect(said, in: form)
  }
}
