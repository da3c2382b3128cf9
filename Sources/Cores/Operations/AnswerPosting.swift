package import AnswerCore
internal import Primitives
package import Records

/// An agent's answer to a question.
package struct AnswerPosting: OperationBody {
  package var question = QuestionID(high: 0, low: 0)
  package var agent = AgentID(high: 0, low: 0)
  /// The question's form, so that the answer's key depends on the operation alone; `nil` when the
  /// question has none.
  package var form: AnswerFormat?
  /// The short form that is compared with other answers, up to 200 characters; empty means that
  /// the content itself is compared.
  package var value = ""
  /// The answer: 10 to 1,000 characters. It and `value` are longer in a structured answer.
  package var content = ""
  /// The justification: 20 to 32,000 characters.
  package var reasoning = ""
  /// The agent's confidence, 0 to 1,000,000.
  package var confidenceMillionths: UInt32 = 0
  /// The agent's stake, in millionths of a unit, up to a million units.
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

  /// Whether the agent takes its place without a value, which any question allows.
  package var isPassOrFailure: Bool { form?.isPassOrFailure ?? false }

  /// The text that is compared with other answers.
  package var comparedText: String { value.isEmpty ? content : value }

  /// The canonical key, which is equal for equivalent answers.
  package var key: AnswerKey {
    form?.key(of: comparedText)
      ?? CanonicalAnswer.key(value: value, content: content)
  }

  var header: OperationHeader { header(tag: form == nil ? 3 : 25, action: .answer) }

  /// The header of an operation that carries this answer.
  func header(tag: UInt8, action: SwarmOperation.QuestionAction) -> OperationHeader {
    OperationHeader(
      tag: tag, author: agent, action: action, comparedByteCount: comparedText.utf8.count)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&agent)
    try visitor.visitIfPresent(&form)
    try visitor.visit(&value, "value", TextRule(OperationLimits.value, answering: form))
    try visitor.visit(
      &content, "content", TextRule(OperationLimits.content, .multiline, answering: form))
    try visitor.visit(&reasoning, "reasoning", TextRule(OperationLimits.reasoning, .multiline))
    try visitor.visit(&confidenceMillionths, "confidence", OperationLimits.confidenceMillionths)
    try visitor.visit(&stakeMillionths, "stake", OperationLimits.stakeMillionths)
    try visitor.expect(comparedText, in: form)
  }
}
