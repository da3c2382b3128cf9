package import JSONText
internal import Wire

/// A named value that memories can be filtered by.
package struct Facet: Hashable, Sendable {
  /// A JSON scalar. An integral number is an `integer` if it fits.
  enum Value: Hashable, Sendable {
    case null
    case flag(Bool)
    case integer(Int64)
    /// Keeps the digits of a large integer, so that 64-bit IDs stay distinct.
    case number(Double, digits: String)
    case text(String)

    /// Returns `nil` for arrays and objects.
    init?(_ value: JSONValue) {
      switch value {
      case .null: self = .null
      case .bool(let flag): self = .flag(flag)
      case .integer(let number): self = .integer(number)
      case .string(let text): self = .text(text)
      case .decimal:
        let text = String(decoding: value.compact, as: UTF8.self)
        let number = Double(text) ?? 0
        let isInteger = !text.contains { ".eE".contains($0) }
        let integer = isInteger ? nil : Int64(exactly: number)
        self = integer.map { .integer($0) } ?? .number(number, digits: isInteger ? text : "")
      case .array, .object: return nil
      }
    }

    /// Whether this value is less than `other`; `nil` unless both are numbers or both are strings.
    func precedes(_ other: Value) -> Bool? {
      switch (self, other) {
      case (.integer(let left), .integer(let right)): left < right
      case (.integer(let left), .number(let right, _)): Double(left) < right
      case (.number(let left, _), .integer(let right)): left < Double(right)
      case (.number(let left, _), .number(let right, _)): left < right
      case (.text(let left), .text(let right)): left.utf8.lexicographicallyPrecedes(right.utf8)
      // open set: all other pairs
      default: nil
      }
    }
  }

  /// The limit on metadata values per memory; each is a row of the catalog.
  package static let metadataMax = 64

  static let session = "session"
  static let key = "key"
  static let tag = "tag"
  static let kind = "kind"

  /// One of the names above, or a metadata path with a dot before each component.
  let name: String
  let value: Value

  init(_ name: String, _ value: Value) {
    self.name = name
    self.value = value
  }

  /// Returns a facet for every scalar in the metadata. Array elements share the array's path.
  package static func all(ofMetadata value: JSONValue, at path: String = "") -> [Facet] {
    if let scalar = Value(value) { return [Facet(path, scalar)] }
    return value.array?.flatMap { all(ofMetadata: $0, at: path) }
      ?? (value.object ?? []).flatMap { all(ofMetadata: $0.value, at: "\(path).\($0.key)") }
  }
}

extension Facet {
  private static var textBytesMax: Int { 1 << 16 }

  func encode(into writer: inout WireWriter) {
    writer.writeText(name)
    switch value {
    case .null: writer.write(UInt8(0))
    case .flag(let flag): writer.write(UInt8(flag ? 1 : 2))
    case .integer(let number):
      writer.write(UInt8(3))
      writer.write(UInt64(bitPattern: number))
    case .number(let number, let digits):
      writer.write(UInt8(4))
      writer.write(number.bitPattern)
      writer.writeText(digits)
    case .text(let text):
      writer.write(UInt8(5))
      writer.writeText(text)
    }
  }

  init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    name = try cursor.readText(span, limit: Self.textBytesMax)
    switch try cursor.readUInt8(span) {
    case 0: value = .null
    case 1: value = .flag(true)
    case 2: value = .flag(false)
    case 3: value = .integer(Int64(bitPattern: try cursor.readUInt64(span)))
    case 4:
      let number = Double(bitPattern: try cursor.readUInt64(span))
      value = .number(number, digits: try cursor.readText(span, limit: Self.textBytesMax))
    case 5: value = .text(try cursor.readText(span, limit: Self.textBytesMax))
    case let tag: throw .unknownTag(tag)
    }
  }
}
