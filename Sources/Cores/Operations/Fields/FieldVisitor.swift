internal import AnswerCore
internal import Primitives
internal import Records

/// Whatever is done with each field of an operation in turn: writing it, reading it, checking it.
///
/// An operation names its fields once, with their limits, in a `visit` of its own. All that is done
/// with operations as such follows from that, and no two of these can part.
protocol FieldVisitor {
  associatedtype Failure: Error

  mutating func visit<Kind>(_ value: inout Identifier<Kind>) throws(Failure)
  mutating func visit<Kind>(_ value: inout Identifier<Kind>?) throws(Failure)
  mutating func visit(_ value: inout Digest) throws(Failure)
  /// Any bytes, at most so many.
  mutating func visit(_ value: inout [UInt8], limit: Int) throws(Failure)
  mutating func visit(
    _ value: inout String, _ field: OperationFault.Field, _ rule: TextRule
  ) throws(Failure)
  mutating func visit(
    _ value: inout UInt64, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(Failure)
  /// A number that takes one byte.
  mutating func visit(
    _ value: inout UInt8, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(Failure)
  /// One of several words, as its number.
  mutating func visit<Word: RawRepresentable>(
    _ value: inout Word
  ) throws(Failure) where Word.RawValue == UInt8
  mutating func visit(_ value: inout Capabilities) throws(Failure)
  mutating func visit(_ value: inout [QuestionCategory]) throws(Failure)
  mutating func visit(choices value: inout [String], in form: AnswerFormat?) throws(Failure)
  /// Other answers that are as right as the true one: at least one.
  mutating func visit(aliases value: inout [String], in form: AnswerFormat?) throws(Failure)
  mutating func visit(_ value: inout AnswerFormat) throws(Failure)
  /// Yes or no.
  mutating func visit(_ value: inout Bool) throws(Failure)
  /// Agents in ascending order: none, or as many as a question may have delegates.
  mutating func visit(_ value: inout [AgentID]) throws(Failure)
  /// Distinct agents in any order.
  mutating func visit(distinct value: inout [AgentID], _ field: OperationFault.Field, limit: Int)
    throws(Failure)
  /// Terms that were visited and must go with one another.
  mutating func expectFit(_ terms: QuestionTerms) throws(Failure)
  /// An answer that was visited and may stake nothing.
  mutating func expectNoStake(_ answer: AnswerPosting) throws(Failure)
  /// Choices that were visited and must be such as can have tables, if the terms say that they
  /// recur.
  mutating func expectTables(of choices: [String], by terms: QuestionTerms?) throws(Failure)
  /// Something that was visited and must be an answer of a form.
  mutating func expect(_ answer: String, in form: AnswerFormat?) throws(Failure)
  mutating func visit(_ value: inout [RecordDot]) throws(Failure)
  /// What is added to a counter.
  mutating func visit(delta value: inout Int64) throws(Failure)
  /// Memories that another one takes the place of, in ascending order.
  mutating func visit(replaced value: inout [MemoryID]) throws(Failure)
}

extension FieldVisitor {
  /// Visits the form of an operation that has one: its tag says so.
  mutating func visitIfGiven(_ value: inout AnswerFormat?) throws(Failure) {
    guard var form = value else { return }
    try visit(&form)
    value = form
  }

  /// The same for the terms of a question.
  mutating func visitIfGiven(_ value: inout QuestionTerms?) throws(Failure) {
    guard var terms = value else { return }
    try terms.visit(&self)
    value = terms
  }

  // Only a check looks at what answers and terms say.
  mutating func expect(_: String, in _: AnswerFormat?) throws(Failure) {}
  mutating func expectFit(_: QuestionTerms) throws(Failure) {}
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
