internal import AnswerCore
package import Primitives
internal import Records

extension SwarmOperation {
  /// One random valid operation for each tag, so that property tests cover a new one unchanged.
  package static func samples(using generator: inout Xoshiro256) -> [SwarmOperation] {
    var sampler = FieldSampler(generator: generator)
    defer { generator = sampler.generator }
    return blanks.map { blank in
      var operation = blank
      operation.visit(&sampler)
      return operation
    }
  }
}

/// A visitor that fills in random values within the limits. Identifiers have few values, so that
/// operations conflict. Lists stay empty, and enumerations keep their blank's value.
private struct FieldSampler: FieldVisitor {
  var generator: Xoshiro256

  mutating func visit<Kind>(_ value: inout Identifier<Kind>) {
    value = Identifier(high: 1, low: generator.next(in: 1...2))
  }

  mutating func visit(_ value: inout Digest) {
    value = Digest(words: 1, 0, 0, generator.next(in: 1...2))
  }

  mutating func visit(_ value: inout String, _: OperationFault.Field, _ rule: TextRule) {
    value = rule.example(generator.next(in: 1...2))
  }

  mutating func visit(
    _ value: inout UInt64, _ field: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) {
    // A revised answer must not have a stake.
    if field != "stake" { value = generator.next(in: range) }
  }

  mutating func visit(_ value: inout UInt8, _: OperationFault.Field, _ range: ClosedRange<UInt64>) {
    value = UInt8(generator.next(in: range))
  }

  func visit(_ value: inout Capabilities) { value = .all }
  func visit(aliases value: inout [String], in _: AnswerFormat?) { value = ["alias"] }
  func visit(respondents value: inout [AgentID]) { value = [AgentID(high: 1, low: 1)] }
  func visit(delta value: inout Int64) { value = -1 }
  func visit<Kind>(_: inout Identifier<Kind>?) {}
  func visit(_: inout [UInt8], limit _: Int) {}
  func visit<Enum: RawRepresentable>(_: inout Enum) where Enum.RawValue == UInt8 {}
  func visit(_: inout [QuestionCategory]) {}
  func visit(choices _: inout [String], in _: AnswerFormat?) {}
  func visit(_: inout AnswerFormat) {}
  func visit(_: inout Bool) {}
  func visit(bitmap _: inout UInt64) {}
  func visit(flags _: inout UInt8) {}
  func visit(_: inout [AgentID]) {}
  func visit(distinct _: inout [AgentID], _: OperationFault.Field, limit _: Int) {}
  func visit(_: inout [RecordDot]) {}
  func visit(replaced _: inout [MemoryID]) {}
}
