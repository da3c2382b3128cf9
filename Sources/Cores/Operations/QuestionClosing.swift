internal import Primitives
package import Records

/// A question is to end before its deadline.
///
/// Only the ledger acts on it: whether it comes in time depends on the order of execution, which
/// live tables do not know.
package struct QuestionClosing: OperationBody {
  /// The question.
  package var question = QuestionID(high: 0, low: 0)
  /// Its asker; `nil` for the operator.
  package var closer: AgentID?

  init() {}

  package init(question: QuestionID, closer: AgentID?) {
    self.question = question
    self.closer = closer
  }

  var header: OperationHeader {
    OperationHeader(tag: 34, rules: QuestionPolicy.rules, author: closer)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&closer)
  }
}
