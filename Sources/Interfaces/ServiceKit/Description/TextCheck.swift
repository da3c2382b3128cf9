internal import Primitives

/// The rules for text: its length, its control characters, and that it says something.
enum TextCheck {
  /// Checks what somebody says, and gives it without the white space around it and with line feeds.
  static func checkProse(
    _ text: String, _ length: ClosedRange<Int>, allowsLines: Bool
  ) -> Result<FieldValue, BrokenRule> {
    let prose = allowsLines ? text.trimmed.withLineFeeds : text.trimmed
    if prose.isEmpty && !text.isEmpty && length.lowerBound > 0 { return .failure(blank) }
    return check(prose, length, allowsLines: allowsLines)
  }

  /// Checks a name such as `crewai` or `Semantic Kernel`, whose blanks become hyphens.
  static func checkWord(_ text: String) -> Result<FieldValue, BrokenRule> {
    let word = text.split(separator: " ").joined(separator: "-")
    guard (1...32).contains(word.utf8.count),
      word.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) })
    else {
      return .failure(
        BrokenRule("format", "must be 1 to 32 ASCII letters, digits, dots, hyphens or underscores"))
    }
    return .success(.text(word))
  }

  private static let blank = BrokenRule("blank", "must not be blank")

  /// Checks a text in one pass over its bytes: it must have `length.lowerBound` bytes of UTF-8 and
  /// may have `length.upperBound` scalars.
  static func check(
    _ text: String, _ length: ClosedRange<Int>, allowsLines: Bool
  ) -> Result<FieldValue, BrokenRule> {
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
          BrokenRule("characters", "must not contain control characters\(allowed)"))
      }
      if byte > 0x20 { isBlank = false }
      previous = byte
    }
    let byteCount = text.utf8.count
    guard byteCount >= length.lowerBound else {
      return .failure(
        BrokenRule(
          "length", "must have at least \(length.lowerBound) bytes in UTF-8, not \(byteCount)"))
    }
    guard count <= length.upperBound else {
      return .failure(
        BrokenRule("length", "must have at most \(length.upperBound) characters, not \(count)"))
    }
    return isBlank && length.lowerBound > 0 ? .failure(blank) : .success(.text(text))
  }
}

extension String {
  /// The text without the white space of ASCII and the byte-order marks around it.
  package var trimmed: String { stripped { $0 != " " && String.isKept($0) } }

  /// The text without the line ends, tabs and marks around it, which a file leaves; blanks stay.
  var withoutLineEnds: String { stripped(to: String.isKept) }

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

  /// The text with line feeds at the ends of its lines, where other systems have other bytes.
  var withLineFeeds: String {
    !isPrintableASCII && utf8.contains(0x0D)
      ? String(map { $0 == "\r\n" || $0 == "\r" ? "\n" : $0 }) : self
  }

  /// The text without the escape sequences of terminals (ECMA-48) and without control characters,
  /// but for tabs and line ends; a page break becomes one, and a backspace erases.
  var withoutControls: String {
    guard utf8.contains(where: { $0 < 0x20 && $0 != 0x0A || $0 == 0x7F || $0 == 0xC2 }) else {
      return self
    }
    var kept = String.UnicodeScalarView()
    var rest = unicodeScalars[...]
    while let scalar = rest.popFirst() {
      switch scalar {
      case "\u{1B}": String.skipEscapeSequence(&rest)
      case "\u{08}": if kept.last != "\n" { _ = kept.popLast() }
      case "\u{0B}", "\u{0C}", "\u{85}": kept.append("\n")
      case "\t", "\n", "\r", " "..."~", "\u{A0}"...: kept.append(scalar)
      default: break
      }
    }
    return String(kept)
  }

  /// Skips what follows ESC in a sequence. Of one that was cut off, the text behind it stays.
  private static func skipEscapeSequence(_ rest: inout Substring.UnicodeScalarView) {
    if rest.first == "]" {
      // A title or a hyperlink's target; its terminator is dropped as any other.
      return rest = rest.drop { $0 >= " " }
    }
    let parameters: ClosedRange<Unicode.Scalar> = rest.first == "[" ? " "..."?" : " "..."/"
    rest = rest.dropFirst(rest.first == "[" ? 1 : 0).drop(while: parameters.contains)
    if let last = rest.first, ("0"..."~").contains(last) { rest.removeFirst() }
  }

  /// The text with blanks behind it until it has `count` scalars: operations have a least length in
  /// scalars, and a short text that says enough is filled up to it. Who shows it trims it again.
  package func filled(to count: Int) -> String {
    self + String(repeating: " ", count: max(0, count - unicodeScalars.count))
  }

  /// The text without the blanks that may have filled it up to `count` scalars; a longer one has
  /// none but its own.
  package func unfilled(to count: Int) -> String { unicodeScalars.count > count ? self : trimmed }
}

/// Identifiers as they stand in paths and bodies.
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
