internal import AnswerCore
internal import Primitives
internal import Records
internal import Wire

/// A visitor that decodes fields and rejects non-canonical encodings.
struct FieldReader: FieldVisitor {
  /// Copied to a local before each read: a span of the property would also borrow the cursor.
  private let input: [UInt8]
  private var cursor = WireCursor()

  init(_ bytes: [UInt8]) {
    input = bytes
  }

  mutating func readTag() throws(WireError) -> UInt8 {
    let bytes = input
    return try cursor.readUInt8(bytes.span.bytes)
  }

  func expectEnd() throws(WireError) { try cursor.expectEnd(input.span.bytes) }

  func expectCanonical(_ isCanonical: Bool) throws(WireError) {
    guard isCanonical else { throw .notCanonical }
  }

  mutating func visit<Kind>(_ value: inout Identifier<Kind>) throws(WireError) {
    let bytes = input
    value = try cursor.readIdentifier(bytes.span.bytes)
  }

  mutating func visit<Kind>(_ value: inout Identifier<Kind>?) throws(WireError) {
    let bytes = input
    switch try cursor.readUInt8(bytes.span.bytes) {
    case 0: value = nil
    case 1: value = try cursor.readIdentifier(bytes.span.bytes)
    case let tag: throw .unknownTag(tag)
    }
  }

  mutating func visit(_ value: inout Digest) throws(WireError) {
    let bytes = input
    value = try cursor.readDigest(bytes.span.bytes)
  }

  mutating func visit(
    _ value: inout String, _: OperationFault.Field, _ rule: TextRule
  ) throws(WireError) {
    let bytes = input
    value = try cursor.readText(bytes.span.bytes, limit: rule.bytesMax)
  }

  mutating func visit(
    _ value: inout UInt64, _: OperationFault.Field, _ range: ClosedRange<UInt64>
  ) throws(WireError) {
    let bytes = input
    value = try cursor.readVariable(bytes.span.bytes, limit: range.upperBound)
  }

  mutating func visit(
    _ value: inout UInt8, _: OperationFault.Field, _: ClosedRange<UInt64>
  ) throws(WireError) {
    let bytes = input
    value = try cursor.readUInt8(bytes.span.bytes)
  }

  mutating func visit<Enum: RawRepresentable>(
    _ value: inout Enum
  ) throws(WireError) where Enum.RawValue == UInt8 {
    let bytes = input
    let tag = try cursor.readUInt8(bytes.span.bytes)
    guard let decoded = Enum(rawValue: tag) else { throw .unknownTag(tag) }
    value = decoded
  }

  mutating func visit(_ value: inout [UInt8], limit: Int) throws(WireError) {
    let bytes = input
    value = try cursor.readBytes(bytes.span.bytes, limit: limit)
  }

  mutating func visit(respondents value: inout [AgentID]) throws(WireError) {
    value = []
    try visit(distinct: &value, "respondents", limit: OperationLimits.respondents.upperBound)
    // A question without respondents omits the list.
    if value.isEmpty { throw .notCanonical }
  }

  mutating func visit(distinct value: inout [AgentID], _: OperationFault.Field, limit: Int)
    throws(WireError)
  {
    let bytes = input
    for _ in 0..<(try cursor.readCount(bytes.span.bytes, limit: limit)) {
      value.append(try cursor.readIdentifier(bytes.span.bytes))
    }
  }

  mutating func visit(_ value: inout Capabilities) throws(WireError) {
    let bytes = input
    value = Capabilities(rawValue: try cursor.readUInt8(bytes.span.bytes))
    guard value.isValid else { throw .invalid("unknown capability") }
  }

  mutating func visit(_ value: inout [QuestionCategory]) throws(WireError) {
    let bytes = input
    let count = try cursor.readCount(
      bytes.span.bytes, limit: QuestionCategory.allCases.count)
    for _ in 0..<count {
      var category = QuestionCategory.factual
      try visit(&category)
      if let last = value.last, last.rawValue >= category.rawValue { throw .notCanonical }
      value.append(category)
    }
  }

  mutating func visit(_ value: inout [AgentID]) throws(WireError) {
    let bytes = input
    let count = try cursor.readCount(
      bytes.span.bytes, limit: OperationLimits.delegates.upperBound)
    for _ in 0..<count { value.append(try cursor.readIdentifier(bytes.span.bytes)) }
  }

  mutating func visit(_ value: inout AnswerFormat) throws(WireError) {
    try visit(&value.type)
    try visit(&value.unit, "unit", TextRule(OperationLimits.unit))
    try visit(&value.toleranceMillionths, "tolerance", OperationLimits.toleranceMillionths)
  }

  mutating func visit(_ value: inout Bool) throws(WireError) {
    let bytes = input
    switch try cursor.readUInt8(bytes.span.bytes) {
    case 0: value = false
    case 1: value = true
    case let other: throw .unknownTag(other)
    }
  }

  mutating func visit(choices value: inout [String], in _: AnswerFormat?) throws(WireError) {
    let bytes = input
    let count = try cursor.readCount(
      bytes.span.bytes, limit: OperationLimits.choiceCount.upperBound)
    value.reserveCapacity(count)
    for _ in 0..<count {
      value.append(try cursor.readText(bytes.span.bytes, limit: TextRule.choice.bytesMax))
    }
  }

  mutating func visit(aliases value: inout [String], in _: AnswerFormat?) throws(WireError) {
    let bytes = input
    let count = try cursor.readCount(bytes.span.bytes, limit: OperationLimits.aliases.upperBound)
    guard count > 0 else { throw .notCanonical }
    value = []
    for _ in 0..<count {
      value.append(try cursor.readText(bytes.span.bytes, limit: TextRule.alias.bytesMax))
    }
  }

  mutating func visit(_ value: inout [RecordDot]) throws(WireError) {
    let bytes = input
    value = try RecordDot.decodeList(from: bytes.span.bytes, at: &cursor)
  }

  mutating func visit(replaced value: inout [MemoryID]) throws(WireError) {
    let bytes = input
    let count = try cursor.readCount(bytes.span.bytes, limit: OperationLimits.replaced.upperBound)
    for _ in 0..<count { value.append(try cursor.readIdentifier(bytes.span.bytes)) }
  }

  mutating func visit(flags value: inout UInt8) throws(WireError) {
    let bytes = input
    value = try cursor.readUInt8(bytes.span.bytes)
    guard QuestionPolicy.flagValues.contains(UInt64(value)) else { throw .notCanonical }
  }

  mutating func visit(delta value: inout Int64) throws(WireError) {
    let bytes = input
    let zigzag = try cursor.readVariable(bytes.span.bytes)
    value = Int64(bitPattern: zigzag >> 1) ^ -Int64(zigzag & 1)
  }
}
