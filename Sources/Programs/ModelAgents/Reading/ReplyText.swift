internal import AnswerCore
internal import Configuration

/// What language models put around their words.
enum ReplyText {
  /// What stands around a word: emphasis, quotes, formulas.
  private static let wrappings = [
    ("**", "**"), ("*", "*"), ("__", "__"), ("`", "`"), ("\"", "\""), ("'", "'"), ("“", "”"),
    ("‘", "’"), ("$", "$"), ("\\boxed{", "}"), ("\\text{", "}"), ("\\(", "\\)"), ("[", "]"),
  ]
  static let thoughts =
    ["think", "thinking", "thought", "mm:think"].map { ("<\($0)>", "</\($0)>") } + [
      ("[THINK]", "[/THINK]")
    ]
  /// The longest text that is an answer by itself, in words: a sentence says something else.
  private static let wordsMax = 5
  /// Answers that are none, in canonical form.
  private static let evasions: Set<String> = [
    "i don't know", "i do not know", "unknown", "n/a", "not sure", "i'm not sure", "no answer",
    "…", "",
  ]
  private static let refusals = [
    "i'm sorry, but", "i am sorry, but", "sorry, but", "i cannot ", "i can't help",
    "i can't assist",
    "i can't answer", "i can't provide", "i'm unable to", "i am unable to", "as an ai",
  ]

  /// The reply without what the model has thought before it; a thought without an end is no reply.
  static func withoutThoughts(_ reply: String) -> Substring {
    var rest = reply[...]
    for (open, close) in thoughts {
      if let end = rest.ranges(of: close).last { rest = rest[end.upperBound...] }
      if let start = rest.firstRange(of: open) { rest = rest[..<start.lowerBound] }
    }
    // Channels of the Harmony form, where a server has left them in: the last one is the reply.
    if let start = rest.ranges(of: "<|message|>").last { rest = rest[start.upperBound...] }
    if let end = rest.firstRange(of: "<|") { rest = rest[..<end.lowerBound] }
    return rest.trimmed
  }

  /// A text without what stands around it and nobody reads.
  static func bare(_ text: String) -> String {
    var scalars = String.UnicodeScalarView()
    scalars.append(
      contentsOf: text.unicodeScalars.filter {
        $0 == "\n" || $0.properties.generalCategory != .control
      })
    var rest = String(scalars).trimmed
    while let inside = unwrapped(rest) { rest = inside.trimmed }
    return String(rest)
  }

  /// What stands between two marks that belong together; `nil` when there are none, or nothing is
  /// between them. Looks at both ends only, however long the text is.
  private static func unwrapped(_ text: Substring) -> Substring? {
    for (start, end) in wrappings where text.utf8.starts(with: start.utf8) {
      let rest = text.utf8.dropFirst(start.utf8.count)
      let inside = rest.dropLast(end.utf8.count)
      if !inside.isEmpty, rest[inside.endIndex...].elementsEqual(end.utf8) {
        return Substring(inside)
      }
    }
    return nil
  }

  /// Whether a text only says that it is no answer.
  static func isEvasion(_ text: String) -> Bool {
    let form = CanonicalAnswer.text(of: text)
    return evasions.contains(form) || refusals.contains { form.hasPrefix($0) }
  }

  /// Whether a text can be an answer by itself: a few words on one line.
  static func isShort(_ text: String) -> Bool {
    !text.contains(where: \.isNewline) && text.split(separator: " ").count <= wordsMax
  }

  /// The texts in which a reply without an object may give its answer: what stands in a box, behind
  /// the word answer, or alone. One of many choices is known on the first and last of many lines.
  static func answers(in reply: Substring, isOneOfMany: Bool) -> [String] {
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
    if let named = lines.compactMap(behindLabel).last { return [named] }
    guard isOneOfMany || lines.count == 1 else { return [] }
    return [lines.first, lines.last].compactMap(\.self).map(String.init)
  }

  /// What stands behind `Answer:`, `**Answer:**` or `the answer is`, without its full stop.
  private static func behindLabel(_ line: Substring) -> String? {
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
