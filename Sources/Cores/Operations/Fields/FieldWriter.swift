internal import AnswerCore
internal import Primitives
internal import Records
internal import Wire

/// Writes fields in their canonical form.
///
/// ```
/// identifier 16 · digest 32 · optional identifier: 0, or 1 and the identifier
/// text: length in bytes, UTF-8 · number: base 128 in the fewest bytes · small number, enum: 1
/// list: count and elements · dots: count | (lane 32 | time 8)..., strictly ascending
/// delta: zigzag in base 128 · form: type 1, unit as text, tolerance as number · Boolean: 1 or 0
/// ```
struct FieldWriter: FieldVisitor {
  private var writer = WireWriter()

  init(tag: UInt8) {
    writer.write(tag)
  }

  var bytes: [UInt8] { writer.bytes }

  mutating func visit<Kind>(_ value: inout Identifier<Kind>) { writer.write(value) }

  mutating func visit<Kind>(_ value: inout Identifier<Kind>?) {
    writer.write(UInt8(value == nil ? 0 : 1))
    if let value { writer.write(value) }
  }

  mutating func visit(_ value: inout Digest) { writer.write(value) }

  mutating func visit(_ value: inout [UInt8], limit _: Int) { writer.writeBytes(value) }

  mutating func visit(_ value: inout String, _: OperationFault.Field, _: TextRule) {
    writer.writeText(value)
  }

  mutating func visit(_ value: inout UInt64, _: OperationFault.Field, _: ClosedRange<UInt64>) {
    writer.writeVariable(value)
  }

  mutating func visit(_ value: inout UInt8, _: OperationFault.Field, _: ClosedRange<UInt64>) {
    writer.write(value)
  }

  mutating func visit<Enum: RawRepresentable>(_ value: inout Enum) where Enum.RawValue == UInt8 {
    writer.write(value.rawValue)
  }

  mutating func visit(_ value: inout Capabilities) { writer.write(value.rawValue) }

  mutating func visit(_ value: inout [QuestionCategory]) {
    writer.writeVariable(UInt64(value.count))
    for category in value { writer.write(category.rawValue) }
  }

  mutating func visit(_ value: inout [AgentID]) {
    writer.writeVariable(UInt64(value.count))
    for agent in value { writer.write(agent) }
  }

  mutating func visit(_ value: inout AnswerFormat) {
    writer.write(value.type.rawValue)
    writer.writeText(value.unit)
    writer.writeVariable(value.toleranceMillionths)
  }

  mutating func visit(_ value: inout Bool) { writer.write(UInt8(value ? 1 : 0)) }

  mutating func visit(choices value: inout [String], in _: AnswerFormat?) {
    writer.writeVariable(UInt64(value.count))
    for choice in value { writer.writeText(choice) }
  }

  mutating func visit(aliases value: inout [String], in form: AnswerFormat?) {
    visit(choices: &value, in: form)
  }

  mutating func visit(_ value: inout [RecordDot]) { RecordDot.encode(value, into: &writer) }

  mutating func visit(replaced value: inout [MemoryID]) {
    writer.writeVariable(UInt64(value.count))
    for memory in value { writer.write(memory) }
  }

  mutating func visit(delta value: inout Int64) {
    writer.writeVariable(UInt64(bitPattern: value << 1 ^ value >> 63))
  }

  mutating func visit(respondents value: inout [AgentID]) { visit(&value) }

  mutating func visit(distinct value: inout [AgentID], _: OperationFault.Field, limit _: Int) {
    visit(&value)
  }
}
