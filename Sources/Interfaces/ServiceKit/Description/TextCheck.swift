internal import Primitives

/// String validation: length, control characters and blankness.
enum TextCheck {
  /// Validates prose, and returns it trimmed and with normalized line endings.
  static func checkProse(
    _ text: String, _ length: ClosedRange<Int>, allowsLines: Bool
  ) -> Result<FieldValue, RuleViolation> {
    let prose = allowsLines ? text.trimmed.withLineFeeds : text.trimmed
    if prose.isEmpty && !text.isEmpty && length.lowerBound > 0 { return .failure(blank) }
    return check(prose, length, allowsLines: allowsLines)
  }

  /// Checks a name such as `crewai` or `Semantic Kernel`, whose spaces become hyphens.
  static func checkWord(_ text: String) -> Result<FieldValue, RuleViolation> {
    let word = text.split(separator: " ").joined(separator: "-")
    guard (1...32).contains(word.utf8.count),
      word.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
    else {
      return .failure(
        RuleViolation(
          "format", "must be 1 to 32 ASCII letters, digits, dots, hyphens or underscores"))
    }
    return .success(.text(word))
  }

  private static let blank = RuleViolation("blank", "must not be blank")

  /// Validates a string in one pass over its bytes: it must have at least `length.lowerBound` bytes
  /// of UTF-8 and at most `length.upperBound` scalars.
  static func check(
    _ text: String, _ length: ClosedRange<Int>, allowsLines: Bool
  ) -> Result<FieldValue, RuleViolation> {
    if length.contains(text.utf8.count), text.utf8.first != 0x20, text.isPrintableASCII {
      return .success(.text(text))
    }
    var count = 0
    var previous: UInt8 = 0
    var isBlank = true
    for byte in text.utf8 {
      // Bytes 10xxxxxx continue a scalar.
      if byte & 0xC0 != 0x80 { count += 1 }
      let isBreak = byte == 0x0A || byte == 0x09
      // The control characters above ASCII are C2 80 to C2 9F.
      let isControl = byte < 0x20 || byte == 0x7F || (previous == 0xC2 && byte & 0xE0 == 0x80)
      if isControl && !(isBreak && allowsLines) {
        let allowed = allowsLines ? " other than line feed and tab" : ""
        return .failure(
          RuleViolation("characters", "must not contain control characters\(allowed)"))
      }
      if byte > 0x20 { isBlank = false }
      previous = byte
    }
    let byteCount = text.utf8.count
    guard byteCount >= length.lowerBound else {
      return .failure(
        RuleViolation(
          "length", "must have at least \(length.lowerBound) bytes in UTF-8, not \(byteCount)"))
    }
    guard count <= length.upperBound else {
      return .failure(
        RuleViolation("length", "must have at most \(length.upperBound) characters, not \(count)"))
    }
    return isBlank && length.lowerBound > 0 ? .failure(blank) : .success(.text(text))
  }
}

extension String {
  /// The string without leading and trailing ASCII whitespace and byte-order marks.
  package var trimmed: String { stripped { $0 != " " && String.isKept($0) } }

  /// The string without the leading and trailing line endings, tabs and byte-order marks that come
  /// from files. Spaces are kept.
  var trimmedKeepingSpaces: String { stripped(to: String.isKept) }

  private static func isKept(_ scalar: Unicode.Scalar) -> Bool {
    !("\t"..."\r").contains(scalar) && scalar != "\u{FEFF}"
  }

  private func stripped(to isKept: (Unicode.Scalar) -> Bool) -> String {
    guard let first = unicodeScalars.firstIndex(where: isKept),
      let last = unicodeScalars.lastIndex(where: isKept)
    else { return "" }
    let end = unicodeScalars.index(after: last)
    return first == startIndex && end == endIndex ? self : String(unicodeScalars[first..<end])
  }

  /// The string with CRLF and CR normalized to LF.
  var withLineFeeds: String {
    !isPrintableASCII && utf8.contains(0x0D)
      ? String(map { $0 == "\r\n" || $0 == "\r" ? "\n" : $0 }) : self
  }

  /// The string without terminal escape sequences (ECMA-48) and control characters, except tabs and
  /// line endings. A form feed becomes a line feed, and a backspace erases.
  var withoutControls: String {
    guard utf8.contains(where: { $0 < 0x20 && $0 != 0x0A || $0 == 0x7F || $0 == 0xC2 }) else {
      return self
    }
    var output = String.UnicodeScalarView()
    var rest = unicodeScalars[...]
    while let scalar = rest.popFirst() {
      switch scalar {
      case "\u{1B}": String.skipEscapeSequence(&rest)
      case "\u{08}": if output.last != "\n" { _ = output.popLast() }
      case "\u{0B}", "\u{0C}", "\u{85}": output.append("\n")
      case "\t", "\n", "\r", " "..."~", "\u{A0}"...: output.append(scalar)
      default: break
      }
    }
    return String(output)
  }

  /// Skips the rest of an escape sequence after ESC. Text after a truncated sequence is kept.
  private static func skipEscapeSequence(_ rest: inout Substring.UnicodeScalarView) {
    if rest.first == "]" {
      // A title or a hyperlink target; its terminator is dropped like any other control character.
      return rest = rest.drop { $0 >= " " }
    }
    let parameters: ClosedRange<Unicode.Scalar> = rest.first == "[" ? " "..."?" : " "..."/"
    rest = rest.dropFirst(rest.first == "[" ? 1 : 0).drop(while: parameters.contains)
    if let last = rest.first, ("0"..."~").contains(last) { rest.removeFirst() }
  }

  /// Returns the string padded with spaces to `count` scalars. Operations have a minimum length in
  /// scalars, which a string with enough bytes may not reach. Responses remove the padding.
  package func paddedScalars(to count: Int) -> String {
    self + String(repeating: " ", count: max(0, count - unicodeScalars.count))
  }

  /// Returns the string without the spaces that may have padded it to `count` scalars. A longer
  /// string was never padded.
  package func unpadded(to count: Int) -> String { unicodeScalars.count > count ? self : trimmed }
}

/// Parsing of identifiers in paths and bodies.
enum PathValue {
  /// Reads a UUID in lower or upper case; `nil` for anything else.
  static func identifier(_ text: String) -> Identifier<AnyKind>? {
    Identifier(text: text)
  }
}

extension String {
  /// Whether the bytes are the same; `==` also equates canonical equivalents.
  package func isSame(as other: String) -> Bool { utf8.elementsEqual(other.utf8) }
}
