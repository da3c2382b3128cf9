/// A JSON parse error with its location.
package struct JSONError: Error, Sendable, CustomStringConvertible {
  /// The rule that the input violates.
  package enum Reason: Equatable, Sendable {
    /// The input ends inside a value.
    case unexpectedEnd
    /// A byte that the grammar does not allow here.
    case unexpectedByte(UInt8)
    /// Bytes other than white space follow the value.
    case trailingBytes
    /// A string holds bytes that are not UTF-8.
    case invalidUTF8
    /// A backslash is followed by something other than the escapes of RFC 8259 section 7.
    case invalidEscape
    /// A `\u` escape names half of a surrogate pair.
    case loneSurrogate
    /// A string holds an unescaped byte below 0x20.
    case controlCharacter(UInt8)
    /// A malformed number.
    case invalidNumber
    /// An object names the same key twice.
    case duplicateKey
    /// The input starts like UTF-16 text.
    case utf16
    /// The input starts with the gzip magic number.
    case compressed
    /// More containers are open than `JSONLimits.depth`.
    case tooDeep(limit: Int)
    /// The input is longer than `JSONLimits.bytesMax`.
    case tooLong(limit: Int)
    /// More elements and fields than `JSONLimits.membersMax`.
    case tooManyMembers(limit: Int)
    /// A string longer than `JSONLimits.stringBytesMax`.
    case stringTooLong(limit: Int)
    /// A number longer than `JSONLimits.numberBytesMax`.
    case numberTooLong(limit: Int)
  }

  /// The token that the grammar expects at the error.
  enum ExpectedToken: Sendable {
    case value
    case key
    case colon
    /// A comma, or the end of the object or array.
    case comma
  }

  /// The byte offset of the error.
  package let offset: Int
  package let reason: Reason
  /// The 1-based line number.
  package var line = 1
  /// The 1-based column, in Unicode scalars.
  package private(set) var column = 1
  /// The expected token, if known.
  let expected: ExpectedToken?
  /// The input-specific message; `nil` until `located(in:)` sets it.
  private var diagnostic: String?

  package init(offset: Int, reason: Reason) {
    self.init(offset: offset, reason: reason, expected: nil)
  }

  init(offset: Int, reason: Reason, expected: ExpectedToken?) {
    self.offset = offset
    self.reason = reason
    self.expected = expected
  }

  /// Returns the error with the line, column and diagnostic derived from the input.
  func located(in bytes: Span<UInt8>) -> JSONError {
    var error = self
    // A byte-order mark does not count as a column.
    var index = JSONReader.bomLength(bytes)
    while index < min(offset, bytes.count) {
      let byte = bytes[index]
      let endsLine =
        byte == UInt8(ascii: "\n")
        || byte == UInt8(ascii: "\r")
          && !(index + 1 < bytes.count && bytes[index + 1] == UInt8(ascii: "\n"))
      if endsLine {
        error.line += 1
        error.column = 1
      } else if byte & 0xC0 != 0x80 {
        // Bytes 10xxxxxx continue a character.
        error.column += 1
      }
      index += 1
    }
    error.diagnostic = JSONDiagnostic.message(for: self, in: bytes)
    return error
  }

  /// The message and location, such as ``a comma before `}` (line 3, column 14)``.
  package var description: String {
    "\(diagnostic ?? JSONDiagnostic.message(for: reason)) (line \(line), column \(column))"
  }
}

extension JSONError: Equatable {
  /// Compares offset and reason only; the other fields derive from the input.
  package static func == (left: JSONError, right: JSONError) -> Bool {
    left.offset == right.offset && left.reason == right.reason
  }
}
