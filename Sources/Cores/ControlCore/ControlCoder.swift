internal import Primitives
internal import Wire

/// One direction of the control state's wire format, so that a type lists its fields once.
///
/// Each method codes one field. `WireWriter` appends the argument and returns it; `WireCursor`
/// ignores the argument and returns what it reads from the span. Only the cursor checks limits.
protocol ControlCoder {
  associatedtype Failure: Error

  mutating func byte(_ value: UInt8, _ span: borrowing RawSpan) throws(Failure) -> UInt8
  mutating func number(_ value: UInt64, limit: UInt64, _ span: borrowing RawSpan) throws(Failure)
    -> UInt64
  mutating func count(_ value: Int, limit: Int, bytesEach: Int, _ span: borrowing RawSpan)
    throws(Failure) -> Int
  mutating func bytes(_ value: [UInt8], limit: Int, _ span: borrowing RawSpan) throws(Failure)
    -> [UInt8]
  mutating func digest(_ value: Digest, _ span: borrowing RawSpan) throws(Failure) -> Digest
  mutating func id<Kind>(_ value: Identifier<Kind>, _ span: borrowing RawSpan) throws(Failure)
    -> Identifier<Kind>
  mutating func nested<Value: WireCodable>(_ value: Value, _ span: borrowing RawSpan)
    throws(Failure) -> Value
  /// The next byte that the cursor will read; `nil` for the writer.
  func peek(_ span: borrowing RawSpan) throws(Failure) -> UInt8?
  /// Rejects the input if it has a problem.
  func reject(_ problem: @autoclosure () -> WireError?) throws(Failure)
}

extension ControlCoder {
  func require(_ condition: @autoclosure () -> Bool, _ error: @autoclosure () -> WireError)
    throws(Failure)
  {
    try reject(condition() ? nil : error())
  }
}

extension WireWriter: ControlCoder {
  mutating func byte(_ value: UInt8, _: borrowing RawSpan) -> UInt8 {
    write(value)
    return value
  }

  mutating func number(_ value: UInt64, limit _: UInt64, _: borrowing RawSpan) -> UInt64 {
    writeVariable(value)
    return value
  }

  mutating func count(_ value: Int, limit _: Int, bytesEach _: Int, _: borrowing RawSpan) -> Int {
    writeVariable(UInt64(value))
    return value
  }

  mutating func bytes(_ value: [UInt8], limit _: Int, _: borrowing RawSpan) -> [UInt8] {
    writeBytes(value)
    return value
  }

  mutating func digest(_ value: Digest, _: borrowing RawSpan) -> Digest {
    write(value)
    return value
  }

  mutating func id<Kind>(_ value: Identifier<Kind>, _: borrowing RawSpan) -> Identifier<Kind> {
    write(value)
    return value
  }

  mutating func nested<Value: WireCodable>(_ value: Value, _: borrowing RawSpan) -> Value {
    value.encode(into: &self)
    return value
  }

  func peek(_: borrowing RawSpan) -> UInt8? { nil }
  func reject(_: @autoclosure () -> WireError?) {}
}

extension WireCursor: ControlCoder {
  mutating func byte(_: UInt8, _ span: borrowing RawSpan) throws(WireError) -> UInt8 {
    try readUInt8(span)
  }

  mutating func number(_: UInt64, limit: UInt64, _ span: borrowing RawSpan) throws(WireError)
    -> UInt64
  {
    try readVariable(span, limit: limit)
  }

  mutating func count(_: Int, limit: Int, bytesEach: Int, _ span: borrowing RawSpan)
    throws(WireError) -> Int
  {
    try readCount(span, limit: limit, bytesEach: bytesEach)
  }

  mutating func bytes(_: [UInt8], limit: Int, _ span: borrowing RawSpan) throws(WireError)
    -> [UInt8]
  {
    try readBytes(span, limit: limit)
  }

  mutating func digest(_: Digest, _ span: borrowing RawSpan) throws(WireError) -> Digest {
    try readDigest(span)
  }

  mutating func id<Kind>(_: Identifier<Kind>, _ span: borrowing RawSpan) throws(WireError)
    -> Identifier<Kind>
  {
    try readIdentifier(span)
  }

  mutating func nested<Value: WireCodable>(_: Value, _ span: borrowing RawSpan) throws(WireError)
    -> Value
  {
    try Value(from: span, at: &self)
  }

  func peek(_ span: borrowing RawSpan) throws(WireError) -> UInt8? {
    var ahead = self
    return try ahead.readUInt8(span)
  }

  func reject(_ problem: @autoclosure () -> WireError?) throws(WireError) {
    if let problem = problem() { throw problem }
  }
}
