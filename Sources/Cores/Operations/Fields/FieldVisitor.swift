internal import AnswerCore
internal import Primitives
internal import Records

/// A visitor of an operation's fields: an encoder, decoder or validator.
///
/// An operation lists its fields once, with their limits, in its `visit`. Encoding, decoding and
/// validation all derive from that list, so they cannot diverge.
protocol FieldVisitor {
  associatedtype Failure: Error

  mutating func visit<Kind>(_ value: inout Identifier<Kind>) throws(Failure)
  mutating func visit<Kind>(_ value: inout Identifier<Kind>?) throws(Failure)
  mutating func visit(_ value: inout Digest) throws(Failure)
  /// Arbitrary bytes, at most `limit`.
  mutating func visit(_ value: inout [UInt8], limit: Int) throws(Failure)
  mutating func visit(
    _ value: inout String, _ field: OperationFault.Field, _ rule: TextRule
  ) throws(Failure)
  mutating func visit(
    _ value: inout UInt64, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(Failure)
  /// A one-byte number.
  mutating func visit(
    _ value: inout UInt8, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(Failure)
  /// An enumeration case, as its raw value.
  mutating func visit<Enum: RawRepresentable>(
    _ value: inout Enum
  ) throws(Failure) where Enum.RawValue == UInt8
  mutating func visit(_ value: inout Capabilities) throws(Failure)
  mutating func visit(_ value: inout [QuestionCategory]) throws(Failure)
  mutating func visit(choices value: inout [String], in form: AnswerFormat?) throws(Failure)
  /// The aliases of a ground truth: at least one.
  mutating func visit(aliases value: inout [String], in form: AnswerFormat?) throws(Failure)
  mutating func visit(_ value: inout AnswerFormat) throws(Failure)
  /// A Boolean flag.
  mutating func visit(_ value: inout Bool) throws(Failure)
  /// The flags of a question's policy.
  mutating func visit(flags value: inout UInt8) throws(Failure)
  /// A question's delegates in ascending order: none, or a permitted number.
  mutating func visit(_ value: inout [AgentID]) throws(Failure)
  /// A question's respondents in ascending order: at least one.
  mutating func visit(respondents value: inout [AgentID]) throws(Failure)
  /// Distinct agents in any order.
  mutating func visit(distinct value: inout [AgentID], _ field: OperationFault.Field, limit: Int)
    throws(Failure)
  /// The bitmap of the optional fields that follow.
  mutating func visit(bitmap value: inout UInt64) throws(Failure)
  /// Requires a condition that holds for whatever the encoder writes.
  mutating func expectCanonical(_ isCanonical: Bool) throws(Failure)
  /// Requires that a visited question has what its type and its rule need.
  mutating func expectDecidable(_ posting: QuestionPosting) throws(Failure)
  /// Requires that visited terms are consistent.
  mutating func expectConsistent(_ terms: QuestionTerms) throws(Failure)
  /// Requires that visited tags are distinct and within their limits.
  mutating func expectTags(of labels: QuestionLabels) throws(Failure)
  /// Requires that a visited answer has no stake.
  mutating func expectNoStake(_ answer: AnswerPosting) throws(Failure)
  /// Requires that the visited choices of a recurring question support confusion matrices.
  mutating func expectTables(of choices: [String], by terms: QuestionTerms?) throws(Failure)
  /// Requires that a visited string is a valid answer of `form`.
  mutating func expect(_ answer: String, in form: AnswerFormat?) throws(Failure)
  mutating func visit(_ value: inout [RecordDot]) throws(Failure)
  /// A counter's increment.
  mutating func visit(delta value: inout Int64) throws(Failure)
  /// The memories that a new one replaces, in ascending order.
  mutating func visit(replaced value: inout [MemoryID]) throws(Failure)
}

extension FieldVisitor {
  /// Visits the form if there is one, which the operation's tag determines.
  mutating func visitIfPresent(_ value: inout AnswerFormat?) throws(Failure) {
    guard var form = value else { return }
    try visit(&form)
    value = form
  }

  mutating func visit(bitmap value: inout UInt64) throws(Failure) {
    try visit(&value, "fields", 0...UInt64.max)
  }

  // Does nothing by default: only the decoder reads what the encoder has not written.
  mutating func expectCanonical(_: Bool) throws(Failure) {}

  mutating func visit(flags value: inout UInt8) throws(Failure) {
    try visit(&value, "flags", QuestionPolicy.flagValues)
  }

  // Does nothing by default: only validation inspects answers and terms.
  mutating func expect(_: String, in _: AnswerFormat?) throws(Failure) {}
  mutating func expectConsistent(_: QuestionTerms) throws(Failure) {}
  mutating func expectDecidable(_: QuestionPosting) throws(Failure) {}
  mutating func expectTags(of _: QuestionLabels) throws(Failure) {}
  mutating func expectNoStake(_: AnswerPosting) throws(Failure) {}
  mutating func expectTables(of _: [String], by _: QuestionTerms?) throws(Failure) {}

  mutating func visit(
    _ value: inout UInt32, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(Failure) {
    var wide = UInt64(value)
    try visit(&wide, field, range)
    value = UInt32(wide)
  }
}
