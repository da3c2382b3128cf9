/// Why and where a text is not acceptable JSON.
package struct JSONError: Error, Sendable, CustomStringConvertible {
  /// The rule that the text breaks.
  package enum Reason: Equatable, Sendable {
    /// The text ends inside a value.
    case unexpectedEnd
    /// A byte that the grammar does not allow here.
    case unexpectedByte(UInt8)
    /// Bytes behind the value other than white space.
    case trailingBytes
    /// A string holds bytes that are not UTF-8.
    case invalidUTF8
    /// A backslash is followed by something other than the escapes of RFC 8259 section 7.
    case invalidEscape
    /// A `\u` escape names half of a surrogate pair.
    case loneSurrogate
    /// A string holds an unescaped byte below 0x20.
    case controlCharacter(UInt8)
    /// A digit or the text around it breaks the number grammar.
    case invalidNumber
    /// An object names the same key twice.
    case duplicateKey
    /// The first bytes are those of UTF-16.
    case utf16
    /// The first bytes are those of gzip.
    case compressed
    /// More containers are open than `JSONLimits.depth`.
    case tooDeep(limit: Int)
    /// The text is longer than `JSONLimits.bytesMax`.
    case tooLong(limit: Int)
    /// More elements and members than `JSONLimits.membersMax`.
    case tooManyMembers(limit: Int)
    /// A string longer than `JSONLimits.stringBytesMax`.
    case stringTooLong(limit: Int)
    /// A number longer than `JSONLimits.numberBytesMax`.
    case numberTooLong(limit: Int)
  }

  /// What the grammar asks for where a text breaks it.
  enum Wanted: Sendable {
    case value
    case key
    case colon
    /// A comma, or the end of the object or list.
    case comma
  }

  /// The byte offset into the text where the rule is broken.
  package let offset: Int
  /// The broken rule.
  package let reason: Reason
  /// The line in which that is, from 1.
  package var line = 1
  /// The character of the line, from 1.
  package private(set) var column = 1
  /// What would have been right, as far as the reader knows.
  let wanted: Wanted?
  /// What is wrong, in words about the text; `nil` until the text has been looked at.
  private var finding: String?

  package init(offset: Int, reason: Reason) {
    self.init(offset: offset, reason: reason, wanted: nil)
  }

  init(offset: Int, reason: Reason, wanted: Wanted?) {
    self.offset = offset
    self.reason = reason
    self.wanted = wanted
  }

  /// The same error with its line and column, and in words about the text that was read.
  func located(in bytes: Span<UInt8>) -> JSONError {
    var error = self
    // The mark in front of a text is no character of its first line.
    var index = JSONReader.markCount(bytes)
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
    error.finding = JSONFinding.words(for: self, in: bytes)
    return error
  }

  /// What is wrong and where, such as ``a comma before `}` (line 3, column 14)``.
  package var description: String {
    "\(finding ?? JSONFinding.words(for: reason)) (line \(line), column \(column))"
  }
}

extension JSONError: Equatable {
  /// Errors are equal when one rule is broken at one byte; the rest follows from the text.
  package static func == (left: JSONError, right: JSONError) -> Bool {
    left.offset == right.offset && left.reason == right.reason
  }
}
