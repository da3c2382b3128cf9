internal import Primitives
internal import Records
internal import Wire

/// A control state value whose fields are listed once, for both encoding and decoding.
protocol ControlCoded: WireCodable {
  /// A placeholder value from which decoding starts.
  static var blank: Self { get }
  /// Codes the fields in wire order.
  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
}

extension ControlCoded {
  /// Appends the canonical form.
  package func encode(into writer: inout WireWriter) { _ = coded(by: &writer, RawSpan()) }

  /// Decodes the canonical form and rejects any other.
  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    self = try Self.blank.coded(by: &cursor, span)
  }
}

/// An enumeration encoded as a tag byte and then the fields of the case.
protocol ControlTagged: ControlCoded {
  /// One value of each case, by tag: see `table`.
  static var blanks: [Self?] { get }
  /// Codes the tag and then the fields.
  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
}

extension ControlTagged {
  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    guard let tag = try coder.peek(span) else { return try tagged(by: &coder, span).1 }
    let blank = Self.blanks[Int(tag)]
    try coder.require(blank != nil, .unknownTag(tag))
    return try (blank ?? self).tagged(by: &coder, span).1
  }

  /// Indexes one value of each case by its tag.
  static func table(_ cases: [Self]) -> [Self?] {
    var table = [Self?](repeating: nil, count: 256)
    for value in cases {
      let tag = Int(value.encoded[0])
      precondition(table[tag] == nil, "two cases have the tag \(tag)")
      table[tag] = value
    }
    return table
  }
}

/// Common field types. An absent optional is encoded as the byte 0.
extension ControlCoder {
  mutating func number(_ value: UInt64, _ span: borrowing RawSpan) throws(Failure) -> UInt64 {
    try number(value, limit: .max, span)
  }

  mutating func uint32(_ value: UInt32, _ span: borrowing RawSpan) throws(Failure) -> UInt32 {
    UInt32(try number(UInt64(value), limit: UInt64(UInt32.max), span))
  }

  /// A number that is not 0, such as a revision at which something happened.
  mutating func positive(_ value: UInt64, _ span: borrowing RawSpan) throws(Failure) -> UInt64 {
    let value = try number(value, span)
    try require(value > 0, .invalid("zero in a positive field"))
    return value
  }

  mutating func flag(_ value: Bool, _ span: borrowing RawSpan) throws(Failure) -> Bool {
    let byte = try byte(value ? 1 : 0, span)
    try require(byte <= 1, .unknownTag(byte))
    return byte == 1
  }

  mutating func choice<Value: RawRepresentable<UInt8>>(_ value: Value, _ span: borrowing RawSpan)
    throws(Failure) -> Value
  {
    let byte = try byte(value.rawValue, span)
    try require(Value(rawValue: byte) != nil, .unknownTag(byte))
    return Value(rawValue: byte) ?? value
  }

  mutating func node(_ value: NodeID, _ span: borrowing RawSpan) throws(Failure) -> NodeID {
    NodeID(key: try digest(value.key, span))
  }

  mutating func lease(orNone value: LeaseID?, _ span: borrowing RawSpan) throws(Failure) -> LeaseID?
  {
    LeaseID(try number(value?.value ?? 0, span))
  }

  mutating func number(orNone value: UInt64?, _ span: borrowing RawSpan) throws(Failure) -> UInt64?
  {
    try flag(value != nil, span) ? number(value ?? 0, span) : nil
  }

  mutating func id<Kind>(orNone value: Identifier<Kind>?, _ span: borrowing RawSpan) throws(Failure)
    -> Identifier<Kind>?
  {
    try flag(value != nil, span) ? id(value ?? .blank, span) : nil
  }

  mutating func optional<Value: ControlCoded>(_ value: Value?, _ span: borrowing RawSpan)
    throws(Failure) -> Value?
  {
    try flag(value != nil, span) ? nested(value ?? .blank, span) : nil
  }

  mutating func list<Value: ControlCoded>(
    _ values: [Value], limit: Int = ControlLimits.responseEntriesMax, bytesEach: Int,
    _ span: borrowing RawSpan
  ) throws(Failure) -> [Value] {
    let count = try count(values.count, limit: limit, bytesEach: bytesEach, span)
    var list = values.isEmpty ? Array(repeating: .blank, count: count) : values
    for index in list.indices {
      let value = try nested(list[index], span)
      if values.isEmpty { list[index] = value }
    }
    return list
  }

  /// Codes an owner as the byte 0 and its id, before a number that is never 0. Nothing is written
  /// without an owner.
  mutating func ownerPrefix(_ owner: AgentID?, _ span: borrowing RawSpan) throws(Failure)
    -> AgentID?
  {
    guard try peek(span).map({ $0 == 0 }) ?? (owner != nil) else { return nil }
    _ = try byte(0, span)
    return try id(owner ?? .blank, span)
  }
}

extension Identifier {
  static var blank: Self { Self(high: 0, low: 0) }
}

extension ControlName: ControlCoded {
  static let blank = ControlName(bound: [])

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let bytes = try coder.bytes(bytes, limit: ControlLimits.nameBytes.upperBound, span)
    try coder.reject(ControlName.problem(of: bytes))
    return ControlName(bound: bytes)
  }
}

extension LeaseID: ControlCoded {

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let lease = try coder.lease(orNone: self, span)
    try coder.require(lease != nil, .invalid("a lease 0"))
    return lease ?? self
  }
}
