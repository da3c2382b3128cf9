internal import Configuration

/// The short answer at the end of a chat reply.
extension ReplyText {
  private static let placeholders: Set = [
    "", "na", "n/a", "none", "null", "…", "not applicable", "as above",
  ]
  /// The characters at the end of a reply that are searched.
  private static let tailLength = 400

  /// Splits a reply into its content and its short answer. Removes the label from a last line
  /// `Final answer: …`, and the answer too if the preceding sentence states it.
  static func finalAnswer(in reply: String) -> (content: String, value: String?) {
    let label = /(^|\n|[.!?] +)[ #*_]*final answer[*_]*[:：](?:\*\*|__)?\s*([^\n]*)$/.ignoresCase()
      .matchingSemantics(.unicodeScalar)
    guard let match = reply.suffix(tailLength).firstMatch(of: label) else {
      return (reply, embeddedAnswer(in: reply))
    }
    let before = reply[..<match.1.endIndex]
    let (content, value) = (String(before[..<before.trimmed.endIndex]), value(of: match.2))
    guard !content.trimmed.isEmpty else { return (value, value) }
    guard !isPlaceholder(value) else { return (content, nil) }
    return (ends(content, stating: value) ? content : content + "\n\n" + value, value)
  }

  /// Extracts the answer when a model uses its own format: a single `\boxed{}`, a heading, a
  /// sentence, or the label followed by a closing remark.
  private static func embeddedAnswer(in reply: String) -> String? {
    let tail = reply.suffix(tailLength)
    if reply.ranges(of: "\\boxed{").count == 1, tail.contains("\\boxed{"), !tail.contains("```") {
      return answers(in: tail, isMultipleChoice: false).first
    }
    let label =
      /final answer(?:[*_]*[:：\r\n]| is\b:?)(?:\*\*|__)?\s*([^\n]+)(?:\n\r?\n[^\n]+[!?])?$/
      .ignoresCase().matchingSemantics(.unicodeScalar)
    guard let candidate = tail.firstMatch(of: label).map({ value(of: $0.1) }), isShort(candidate),
      !candidate.hasSuffix(":"), !isPlaceholder(candidate)
    else { return nil }
    return candidate
  }

  /// The rest of a line without bold markup. Brackets and quotes may belong to the answer.
  private static func value(of text: Substring) -> String {
    let line = text.trimmed
    let end = ["**", "**."].first(where: line.hasSuffix)
    return String(end.map { line.dropLast($0.count).trimmingPrefix("**") } ?? line)
  }

  /// Whether a value is a placeholder, so that drafts that share it do not necessarily agree.
  private static func isPlaceholder(_ value: String) -> Bool {
    let text = value.lowercased().filter { !".()".contains($0) }
    return placeholders.contains(text) || text.hasPrefix("no short answer")
      || text.hasPrefix("see ") && text.contains("above")
  }

  /// Whether the last sentence asserts a value, and does not merely mention it.
  private static func ends(_ content: String, stating value: String) -> Bool {
    let plain = { (text: Substring) in
      (text.last == "." || text.last == "!" ? text.dropLast() : text).lowercased().filter {
        !"*`$".contains($0)
      }
    }
    let line = content.suffix(tailLength).split(whereSeparator: \.isNewline).last ?? ""
    let (sentence, value) = (plain(line.split(separator: ". ").last ?? ""), plain(value[...]))
    return !value.isEmpty
      && (sentence == value || [", ", " is the "].contains { sentence.hasPrefix(value + $0) }
        || [" is ", " are ", " was ", " = "].contains { sentence.hasSuffix($0 + value) })
  }
}
