internal import Primitives
package import Records

/// An operation that closes a question before its deadline.
///
/// Only the ledger acts on it: whether it is on time depends on the execution order, which the live
/// tables do not know.
package struct QuestionClosing: OperationBody {
  package var question = QuestionID(high: 0, low: 0)
  /// The question's asker; `nil` for the operator.
  package var closer: AgentID?

  init() {}

  package init(question: QuestionID, closer: AgentID?) {
    self.question = question
    self.closer = closer
  }

  var header: OperationHeader {
    OperationHeader(tag: 34, author: closer)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&question)
    try visitor.visit(&closer)
  }
}
