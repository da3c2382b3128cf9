/// One token of a document.
package struct GraphQLToken: Equatable, Sendable {
  /// The kinds of tokens.
  package enum Kind: Equatable, Sendable {
    /// The end of input.
    case end
    /// A punctuator of one character.
    case punctuator(Unicode.Scalar)
    /// Three dots.
    case spread
    /// A name or a keyword.
    case name(String)
    /// A number without fraction and exponent, as written.
    case integer(String)
    /// Any other number, as written.
    case float(String)
    /// A string, with its escapes resolved.
    case string(String)
  }

  package let kind: Kind
  /// The location of its first character.
  package let location: GraphQLLocation
}

extension GraphQLToken.Kind: CustomStringConvertible {
  /// The token as quoted in error messages.
  package var description: String {
    switch self {
    case .end: "<EOF>"
    case .punctuator(let punctuator): "'\(punctuator)'"
    case .spread: "'...'"
    case .name(let text): "Name '\(text)'"
    case .integer(let text): "Int '\(text)'"
    case .float(let text): "Float '\(text)'"
    case .string(let text): "String '\(text)'"
    }
  }
}

/// Reads the tokens of a document one by one (GraphQL, September 2025, section 2.1). Cost is linear
/// in the text.
package struct GraphQLLexer {
  private let bytes: [UInt8]
  private var offset = 0
  private var line = 1
  private var column = 1

  package init(_ text: String) {
    bytes = Array(text.utf8)
  }

  /// Reads the next token.
  package mutating func next() throws(GraphQLError) -> GraphQLToken {
    skipIgnored()
    let location = GraphQLLocation(line: line, column: column)
    guard let byte = peek() else { return GraphQLToken(kind: .end, location: location) }
    let kind: GraphQLToken.Kind
    switch Unicode.Scalar(byte) {
    case "!", "$", "&", "(", ")", ":", "=", "@", "[", "]", "{", "|", "}":
      advance()
      kind = .punctuator(Unicode.Scalar(byte))
    case "." where peek(1) == byte:
      guard peek(2) == byte else {
        throw failure("Unexpected '.', did you mean '...'?")
      }
      advance(3)
      kind = .spread
    case "\"": kind = .string(isBlockQuote(at: 0) ? try blockString() : try string())
    case "-", "0"..."9": kind = try number()
    case "a"..."z", "A"..."Z", "_":
      let start = offset
      while let next = peek(), isNamePart(next) { advance() }
      kind = .name(text(from: start))
    default: throw failure("Unexpected character: \(describeCharacter(at: offset)).")
    }
    return GraphQLToken(kind: kind, location: location)
  }

  // MARK: Strings

  private mutating func string() throws(GraphQLError) -> String {
    advance()
    var text: [UInt8] = []
    while let byte = peek(), byte != UInt8(ascii: "\n"), byte != UInt8(ascii: "\r") {
      switch byte {
      case UInt8(ascii: "\""):
        advance()
        return String(decoding: text, as: UTF8.self)
      case UInt8(ascii: "\\"): text.append(contentsOf: String(try escaped()).utf8)
      default:
        text.append(byte)
        advance()
      }
    }
    throw failure("Unterminated string.")
  }

  private mutating func escaped() throws(GraphQLError) -> Unicode.Scalar {
    let scalar: Unicode.Scalar
    switch peek(1).map({ Unicode.Scalar($0) }) {
    case "\""?: scalar = "\""
    case "\\"?: scalar = "\\"
    case "/"?: scalar = "/"
    case "b"?: scalar = "\u{8}"
    case "f"?: scalar = "\u{C}"
    case "n"?: scalar = "\n"
    case "r"?: scalar = "\r"
    case "t"?: scalar = "\t"
    case "u"?: return try escapedNumber()
    default:
      throw failure(
        "Invalid character escape sequence: a backslash and \(describeCharacter(at: offset + 1)).")
    }
    advance(2)
    return scalar
  }

  /// Reads `\u00e9`, `\ud83d\ude00` or `\u{1f600}`.
  private mutating func escapedNumber() throws(GraphQLError) -> Unicode.Scalar {
    let error = failure("Invalid Unicode escape sequence.")
    advance(2)
    var code: UInt32 = 0
    if peek() == UInt8(ascii: "{") {
      advance()
      while code <= 0x10FFFF, let digit = digit() { code = code << 4 | digit }
      guard peek() == UInt8(ascii: "}"), peek(-1) != UInt8(ascii: "{") else { throw error }
      advance()
    } else {
      code = try fourDigits(or: error)
      if (0xD800..<0xDC00).contains(code), peek() == UInt8(ascii: "\\"),
        peek(1) == UInt8(ascii: "u")
      {
        advance(2)
        let low = try fourDigits(or: error)
        guard (0xDC00..<0xE000).contains(low) else { throw error }
        code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00)
      }
    }
    guard let scalar = Unicode.Scalar(code) else { throw error }
    return scalar
  }

  private mutating func fourDigits(or error: GraphQLError) throws(GraphQLError) -> UInt32 {
    var code: UInt32 = 0
    for _ in 0..<4 {
      guard let digit = digit() else { throw error }
      code = code << 4 | digit
    }
    return code
  }

  /// Consumes a hexadecimal digit, if one is next.
  private mutating func digit() -> UInt32? {
    guard let byte = peek(), let digit = Character(Unicode.Scalar(byte)).hexDigitValue else {
      return nil
    }
    advance()
    return UInt32(digit)
  }

  private mutating func blockString() throws(GraphQLError) -> String {
    advance(3)
    var text: [UInt8] = []
    while let byte = peek() {
      if isBlockQuote(at: 0) {
        advance(3)
        return GraphQLLexer.dedented(text)
      }
      if byte == UInt8(ascii: "\\"), isBlockQuote(at: 1) {
        text.append(contentsOf: "\"\"\"".utf8)
        advance(4)
      } else if byte == UInt8(ascii: "\r") {
        text.append(UInt8(ascii: "\n"))
        advance(peek(1) == UInt8(ascii: "\n") ? 2 : 1)
      } else {
        text.append(byte)
        advance()
      }
    }
    throw failure("Unterminated string.")
  }

  private func isBlockQuote(at distance: Int) -> Bool {
    (distance..<distance + 3).allSatisfy { peek($0) == UInt8(ascii: "\"") }
  }

  /// Removes leading and trailing blank lines, and the common indent of all lines but the first.
  private static func dedented(_ text: [UInt8]) -> String {
    let lines = text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    let indents = lines.map { line in line.prefix { $0 == 0x20 || $0 == 0x09 }.count }
    let nonBlank = lines.indices.filter { indents[$0] < lines[$0].count }
    guard let first = nonBlank.first, let last = nonBlank.last else { return "" }
    let indent = nonBlank.filter { $0 > 0 }.map { indents[$0] }.min() ?? 0
    let trimmed = (first...last).map { $0 == 0 ? lines[0] : lines[$0].dropFirst(indent) }
    return String(decoding: Array(trimmed.joined(separator: [UInt8(ascii: "\n")])), as: UTF8.self)
  }

  // MARK: Numbers

  private mutating func number() throws(GraphQLError) -> GraphQLToken.Kind {
    let start = offset
    var isInteger = true
    if peek() == UInt8(ascii: "-") { advance() }
    if peek() == UInt8(ascii: "0") {
      advance()
      if let next = peek(), isDigit(next) {
        throw failure("Invalid number, unexpected digit after 0: \(describeCharacter(at: offset)).")
      }
    } else {
      try digits()
    }
    if peek() == UInt8(ascii: ".") {
      isInteger = false
      advance()
      try digits()
    }
    if peek() == UInt8(ascii: "e") || peek() == UInt8(ascii: "E") {
      isInteger = false
      advance()
      if peek() == UInt8(ascii: "+") || peek() == UInt8(ascii: "-") { advance() }
      try digits()
    }
    if let next = peek(), next == UInt8(ascii: ".") || isNamePart(next) { throw noDigit }
    return isInteger ? .integer(text(from: start)) : .float(text(from: start))
  }

  private mutating func digits() throws(GraphQLError) {
    guard let first = peek(), isDigit(first) else { throw noDigit }
    while let next = peek(), isDigit(next) { advance() }
  }

  private var noDigit: GraphQLError {
    failure("Invalid number, expected digit but got: \(describeCharacter(at: offset)).")
  }

  // MARK: Bytes

  private mutating func skipIgnored() {
    while let byte = peek() {
      switch byte {
      case 0x20, 0x09, 0x0A, 0x0D, UInt8(ascii: ","): advance()
      case UInt8(ascii: "#"):
        while let next = peek(), next != 0x0A, next != 0x0D { advance() }
      // A byte-order mark.
      case 0xEF where peek(1) == 0xBB && peek(2) == 0xBF: advance(3)
      default: return
      }
    }
  }

  private func peek(_ distance: Int = 0) -> UInt8? {
    offset + distance < bytes.count ? bytes[offset + distance] : nil
  }

  private mutating func advance(_ count: Int = 1) {
    for _ in 0..<count {
      let byte = bytes[offset]
      offset += 1
      if byte == 0x0A || byte == 0x0D && peek() != 0x0A {
        line += 1
        column = 1
      } else if byte & 0xC0 != 0x80 {
        // Bytes 10xxxxxx continue a character.
        column += 1
      }
    }
  }

  private func text(from start: Int) -> String {
    String(decoding: bytes[start..<offset], as: UTF8.self)
  }

  private func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }

  private func isNamePart(_ byte: UInt8) -> Bool {
    let letter = byte | 0x20
    return letter >= 0x61 && letter <= 0x7A || isDigit(byte) || byte == UInt8(ascii: "_")
  }

  /// Returns the character at an offset as quoted in error messages.
  private func describeCharacter(at offset: Int) -> String {
    guard offset < bytes.count else { return "<EOF>" }
    let rest = String(decoding: bytes[offset..<min(offset + 4, bytes.count)], as: UTF8.self)
    guard let scalar = rest.unicodeScalars.first else { return "<EOF>" }
    if scalar.isASCII, scalar.value >= 0x20, scalar.value != 0x7F { return "'\(scalar)'" }
    let code = String(scalar.value, radix: 16, uppercase: true)
    return "U+" + String(repeating: "0", count: max(0, 4 - code.utf8.count)) + code
  }

  private func failure(_ message: String) -> GraphQLError {
    GraphQLError("Syntax Error: " + message, at: GraphQLLocation(line: line, column: column))
  }
}
