/// The extraction of answers from LLM output, which nodes and model agents share.
///
/// It runs before a text is written, so unlike the keys of `AnswerCore` it is no part of the
/// protocol. It applies to prose, and never to a value from a JSON field.
package enum ReplyText {
  /// Delimiter pairs for emphasis, quotes and formulas.
  private static let delimiters = [
    ("**", "**"), ("*", "*"), ("__", "__"), ("`", "`"), ("\"", "\""), ("'", "'"), ("“", "”"),
    ("‘", "’"), ("$", "$"), ("\\boxed{", "}"), ("\\text{", "}"), ("\\(", "\\)"), ("[", "]"),
  ]
  static let reasoningTags =
    ["think", "thinking", "thought", "mm:think"].map { ("<\($0)>", "</\($0)>") } + [
      ("[THINK]", "[/THINK]")
    ]
  /// The maximum number of words in a standalone answer. Longer text is treated as prose.
  private static let wordsMax = 5

  /// Strips the model's reasoning from a reply, including an unterminated reasoning block.
  package static func withoutReasoning(_ reply: String) -> Substring {
    var rest = reply[...]
    for (open, close) in reasoningTags {
      if let end = rest.ranges(of: close).last { rest = rest[end.upperBound...] }
      if let start = rest.firstRange(of: open) { rest = rest[..<start.lowerBound] }
    }
    // If the server left Harmony format channels in the output, the last one is the reply.
    if let start = rest.ranges(of: "<|message|>").last { rest = rest[start.upperBound...] }
    if let end = rest.firstRange(of: "<|") { rest = rest[..<end.lowerBound] }
    return rest.trimmed
  }

  /// Strips control characters, which no answer may have, and surrounding whitespace.
  package static func withoutControls(_ text: String) -> String {
    var scalars = String.UnicodeScalarView()
    scalars.append(
      contentsOf: text.unicodeScalars.filter {
        $0 == "\n" || $0.properties.generalCategory != .control
      })
    return String(String(scalars).trimmed)
  }

  /// Strips control characters, surrounding whitespace and enclosing delimiters.
  package static func bare(_ text: String) -> String {
    var rest = withoutControls(text)[...]
    while let inside = unwrapped(rest) { rest = inside.trimmed }
    return String(rest)
  }

  /// Returns the text inside a pair of enclosing delimiters, or `nil` if there is no pair or it is
  /// empty. Inspects only the two ends, regardless of length.
  private static func unwrapped(_ text: Substring) -> Substring? {
    for (start, end) in delimiters where text.utf8.starts(with: start.utf8) {
      let rest = text.utf8.dropFirst(start.utf8.count)
      let inside = rest.dropLast(end.utf8.count)
      if !inside.isEmpty, rest[inside.endIndex...].elementsEqual(end.utf8) {
        return Substring(inside)
      }
    }
    return nil
  }

  /// Whether a text can be an answer by itself: a few words on one line.
  package static func isShort(_ text: String) -> Bool {
    !text.contains(where: \.isNewline) && text.split(separator: " ").count <= wordsMax
  }

  /// Returns the candidate answers in a reply without a JSON object: the content of `\boxed{}`, the
  /// text after an answer label, or the only line. For multiple choice, the first and last of
  /// several lines also qualify.
  package static func answers(in reply: Substring, isMultipleChoice: Bool) -> [String] {
    if let start = reply.ranges(of: "\\boxed{").last?.upperBound {
      var depth = 1
      let box = reply[start...].prefix { character in
        depth += character == "{" ? 1 : character == "}" ? -1 : 0
        return depth > 0
      }
      return [String(box)]
    }
    let lines = reply.split(whereSeparator: \.isNewline).map(\.trimmed)
      .filter { !$0.isEmpty && !$0.hasPrefix("```") }
    if let labeled = lines.compactMap(textAfterLabel).last { return [labeled] }
    guard isMultipleChoice || lines.count == 1 else { return [] }
    return [lines.first, lines.last].compactMap(\.self).map(String.init)
  }

  /// Returns the text after `Answer:`, `**Answer:**` or `the answer is`, without a trailing period.
  private static func textAfterLabel(_ line: Substring) -> String? {
    var rest: Substring
    if let colon = line.firstIndex(of: ":"),
      line[..<colon].lowercased().filter({ $0.isLetter || $0 == " " }).hasSuffix("answer")
    {
      rest = line[line.index(after: colon)...]
      if line.hasPrefix("**") {
        rest =
          rest.hasPrefix("**") ? rest.dropFirst(2) : rest.hasSuffix("**") ? rest.dropLast(2) : rest
      }
    } else if let label = line.ranges(of: "answer is ").last {
      rest = line[label.upperBound...]
    } else {
      return nil
    }
    return String(rest.last == "." ? rest.dropLast() : rest)
  }
}

extension StringProtocol where SubSequence == Substring {
  /// The string without surrounding whitespace, byte-order marks and zero-width spaces.
  var trimmed: Substring {
    let isText = { (character: Character) in
      !character.isWhitespace && character != "\u{FEFF}" && character != "\u{200B}"
    }
    guard let first = firstIndex(where: isText), let last = lastIndex(where: isText) else {
      return ""
    }
    return self[first...last]
  }
}
