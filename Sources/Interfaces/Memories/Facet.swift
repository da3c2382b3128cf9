package import JSONText
internal import Wire

/// A value that memories can be filtered by, with its name.
package struct Facet: Hashable, Sendable {
  /// A scalar of JSON. A whole number is an `integer` if it fits.
  enum Value: Hashable, Sendable {
    case null
    case flag(Bool)
    case integer(Int64)
    /// With its digits if it is a whole one, so that 64-bit ids stay distinct.
    case number(Double, digits: String)
    case text(String)

    /// `nil` for lists and objects.
    init?(_ value: JSONValue) {
      switch value {
      case .null: self = .null
      case .bool(let truth): self = .flag(truth)
      case .integer(let number): self = .integer(number)
      case .string(let text): self = .text(text)
      case .decimal:
        let text = String(decoding: value.compact, as: UTF8.self)
        let (number, isWhole) = (Double(text) ?? 0, !text.contains { ".eE".contains($0) })
        let integer = isWhole ? nil : Int64(exactly: number)
        self = integer.map { .integer($0) } ?? .number(number, digits: isWhole ? text : "")
      case .array, .object: return nil
      }
    }

    /// Whether it is less than another; `nil` unless both are numbers or both are texts.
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

  /// Values in the metadata of one memory at most; each is a row of the catalog.
  package static let metadataMax = 64

  static let session = "session"
  static let key = "key"
  static let tag = "tag"
  static let kind = "kind"

  /// One of the names above, or the path into the metadata with a dot before each step.
  let name: String
  let value: Value

  init(_ name: String, _ value: Value) {
    self.name = name
    self.value = value
  }

  /// Every scalar in some metadata. The elements of a list all have the list's path.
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
    case .flag(let truth): writer.write(UInt8(truth ? 1 : 2))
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
