package import Records

/// The description of one kind of operation. Encoding, decoding, validation, rate limiting and the
/// ledger's default admission rule all derive from it.
protocol OperationBody: Hashable, Sendable {
  /// The properties that are independent of any state.
  var header: OperationHeader { get }

  /// Visits the fields in wire order, each with its name and limits.
  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure)
}

extension OperationBody {
  /// Returns a copy of the body after the visitor has run.
  func visited<Visitor: FieldVisitor>(by visitor: inout Visitor) throws(Visitor.Failure) -> Self {
    var body = self
    try body.visit(&visitor)
    return body
  }
}

/// The properties that every operation has.
package struct OperationHeader: Sendable {
  /// The first byte of the encoding. A released tag never changes its meaning.
  package let tag: UInt8
  /// The protocol version that introduced the operation. A body declares one above the floor;
  /// `SwarmOperation.header` supplies any other.
  package var protocolVersion: UInt16 = 0
  /// The agent that it acts for; `nil` for a node's own.
  package let author: AgentID?
  /// Whether it counts toward its author's write allowance.
  var isRateLimited = true
  /// Its effect on a question, whose id must then be its first field.
  var action: SwarmOperation.QuestionAction?
  /// The size of its strings that are compared with others, which dominates its cost.
  package var comparedByteCount = 0
}
