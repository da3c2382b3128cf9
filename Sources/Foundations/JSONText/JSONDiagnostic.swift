internal import Primitives

/// Human-readable messages for parse errors.
///
/// The input around an error is inspected only after parsing fails, so valid input pays nothing.
enum JSONDiagnostic {
  /// The maximum number of input bytes quoted in a message.
  private static let quotedMax = 40

  /// Returns the generic message for a reason.
  static func message(for reason: JSONError.Reason) -> String {
    switch reason {
    case .unexpectedEnd: "unexpected end of input"
    case .unexpectedByte(let byte): "unexpected byte 0x\(String(byte, radix: 16))"
    case .trailingBytes: "unexpected data after the value"
    case .invalidUTF8: "invalid UTF-8"
    case .invalidEscape: "invalid escape sequence; write a backslash as \\\\"
    case .loneSurrogate: "unpaired surrogate in an escape sequence"
    case .controlCharacter(0x0A), .controlCharacter(0x0D):
      "unescaped line break in a string; write \\n"
    case .controlCharacter(0x09): "unescaped tab in a string; write \\t"
    case .controlCharacter(let byte):
      "unescaped control character 0x\(String(byte, radix: 16)) in a string"
    case .invalidNumber: "malformed number"
    case .duplicateKey: "duplicate key"
    case .utf16: "the input is UTF-16, not UTF-8"
    case .compressed: "the input is compressed with gzip"
    case .tooDeep(let limit): "objects and arrays are nested more than \(limit) levels deep"
    case .tooLong(let limit): "the input is longer than \(limit) bytes"
    case .tooManyMembers(let limit): "the input has more than \(limit) fields"
    case .stringTooLong(let limit): "a string is longer than \(limit) bytes"
    case .numberTooLong(let limit): "a number is longer than \(limit) bytes"
    }
  }

  /// Returns the message for an error, using the input for context.
  static func message(for error: JSONError, in bytes: Span<UInt8>) -> String {
    switch error.reason {
    case .unexpectedByte, .trailingBytes:
      return unexpected(error, bytes) ?? message(for: error.reason)
    case .invalidNumber:
      // The reader stops after the last valid character.
      return word(at: error.offset - 1, bytes).map(invalidNumber) ?? message(for: error.reason)
    case .unexpectedEnd where lastNonSpace(bytes.count, bytes) == nil:
      return "the input is empty"
    case .duplicateKey:
      let key = quoted(bytes, from: error.offset + 1) { $0 != UInt8(ascii: "\"") }
      return "duplicate key `\(key)`"
    case .unexpectedEnd, .invalidUTF8, .invalidEscape, .loneSurrogate, .controlCharacter, .utf16,
      .compressed, .tooDeep, .tooLong, .tooManyMembers, .stringTooLong, .numberTooLong:
      return message(for: error.reason)
    }
  }

  /// Describes an unexpected character; `nil` if no specific message applies.
  private static func unexpected(_ error: JSONError, _ bytes: Span<UInt8>) -> String? {
    let byte = bytes[error.offset]
    let next = error.offset + 1 < bytes.count ? bytes[error.offset + 1] : 0
    let last = lastNonSpace(error.offset, bytes)
    switch (byte, next) {
    case (UInt8(ascii: "#"), _), (UInt8(ascii: "/"), UInt8(ascii: "/")),
      (UInt8(ascii: "/"), UInt8(ascii: "*")):
      return "JSON does not allow comments"
    case (UInt8(ascii: "}"), _), (UInt8(ascii: "]"), _):
      let end = Character(Unicode.Scalar(byte))
      if last == UInt8(ascii: ",") { return "trailing comma before `\(end)`" }
    case (UInt8(ascii: "'"), _): return "JSON requires double quotes, not single quotes"
    case (0x80..., _): return nonASCII(scalar(at: error.offset, bytes))
    default: break
    }
    return word(at: error.offset, bytes).flatMap { message(for: $0, error) }
      ?? misplaced(byte, error.expected)
  }

  /// Describes a non-ASCII character outside a string.
  private static func nonASCII(_ scalar: Unicode.Scalar) -> String {
    if (0x2018...0x201F).contains(scalar.value) {
      return "JSON requires plain quotes, not typographic quotes"
    }
    let code = String(scalar.value, radix: 16, uppercase: true)
    return "unexpected character U+\(code.zeroPadded(to: 4)) outside a string"
  }

  /// Describes an unexpected bare word or number.
  private static func message(for word: String, _ error: JSONError) -> String? {
    let lowercased = word.lowercased()
    switch lowercased.drop(while: { $0 == "-" || $0 == "+" }) {
    case "nan", "inf", "infinity": return invalidNumber(word)
    case "true", "false", "null": return "`\(word)` is written `\(lowercased)` in JSON"
    case "none", "nil", "undefined": return "`\(word)` is written `null` in JSON"
    default: break
    }
    if word.utf8.allSatisfy({ $0 < UInt8(ascii: "A") }) || word.utf8.first.map(isDigit) == true {
      // A number in place of a key: the preceding comma was meant as a decimal separator.
      if error.expected == .key {
        return "expected a key, found a number; the decimal separator is a point"
      }
      return isNumber(word) ? nil : invalidNumber(word)
    }
    switch error.expected {
    case .key: return "the key `\(word)` must be quoted"
    case .value: return "the string `\(word)` must be quoted"
    case .colon, .comma, nil: return nil
    }
  }

  private static func invalidNumber(_ word: String) -> String { "`\(word)` is not a JSON number" }

  private static func isNumber(_ word: String) -> Bool {
    var reader = JSONReader(limits: JSONLimits())
    // Only success or failure matters.
    return (try? reader.document(Array(word.utf8).span)) != nil
  }

  /// Describes the token expected in place of an ASCII character.
  private static func misplaced(_ byte: UInt8, _ expected: JSONError.ExpectedToken?) -> String? {
    guard (0x21...0x7E).contains(byte) else { return nil }
    let token = Character(Unicode.Scalar(byte))
    let startsValue = token == "\"" || token == "{" || token == "[" || isWord(byte)
    return switch expected {
    case .value where token == "," || token == ":" || token == "}" || token == "]":
      "missing value before `\(token)`"
    case .value: "expected a value, found `\(token)`"
    case .key: "expected a key, found `\(token)`"
    case .colon: "missing colon after the key"
    case .comma where startsValue: "missing comma before `\(token)`"
    case .comma: "expected a comma or a closing bracket, found `\(token)`"
    case nil: nil
    }
  }

  // MARK: Input context

  /// Returns the last byte before `offset` that is not white space.
  private static func lastNonSpace(_ offset: Int, _ bytes: Span<UInt8>) -> UInt8? {
    var index = offset
    while index > JSONReader.bomLength(bytes) {
      index -= 1
      if bytes[index] > 0x20 { return bytes[index] }
    }
    return nil
  }

  /// The word or number around an offset; `nil` when there is none, or it is too long to be shown.
  private static func word(at offset: Int, _ bytes: Span<UInt8>) -> String? {
    var start = offset
    while start > 0, offset - start <= quotedMax, isWord(bytes[start - 1]) { start -= 1 }
    let word = quoted(bytes, from: start, while: isWord)
    return (1..<quotedMax).contains(word.utf8.count) && start + word.utf8.count > offset
      ? word : nil
  }

  /// Returns a short excerpt of the input without terminal control characters.
  private static func quoted(
    _ bytes: Span<UInt8>, from start: Int, while isPart: (UInt8) -> Bool
  ) -> String {
    var part: [UInt8] = []
    var index = start
    while index < bytes.count, part.count < quotedMax, isPart(bytes[index]) {
      part.append(bytes[index])
      index += 1
    }
    let scalars = String(decoding: part, as: UTF8.self).unicodeScalars
    return String(String.UnicodeScalarView(scalars.filter { !(0x7F...0x9F).contains($0.value) }))
  }

  private static func scalar(at offset: Int, _ bytes: Span<UInt8>) -> Unicode.Scalar {
    let part = bytes.extracting(offset..<min(offset + 4, bytes.count))
    let text = part.withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
    return text.unicodeScalars.first ?? "\u{FFFD}"
  }

  private static func isDigit(_ byte: UInt8) -> Bool {
    (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
  }

  private static func isWord(_ byte: UInt8) -> Bool {
    byte.isPortableNameByte || byte == UInt8(ascii: "+")
  }
}
