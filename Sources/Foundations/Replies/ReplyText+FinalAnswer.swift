/// The short answer at the end of a chat reply.
extension ReplyText {
  private static let placeholders: Set = [
    "", "na", "n/a", "none", "null", "…", "not applicable", "as above",
  ]
  /// The characters at the end of a reply that are searched.
  private static let tailLength = 400

  /// The words of the markers that `finalAnswer` knows.
  private static let markerWords: Set<Substring> = [
    "so", "thus", "hence", "therefore", "the", "final", "answer", "is", "boxed",
  ]

  /// Returns the answer of a reply that has only a marker beside it. To pick it out of a longer
  /// reply would be a guess: `The year was 1968. For the day, the answer is 20.`
  package static func soleAnswer(in reply: String) -> String? {
    guard let answer = finalAnswer(in: reply), let range = reply.ranges(of: answer).last else {
      return nil
    }
    let rest = reply[..<range.lowerBound] + " " + reply[range.upperBound...]
    let words = rest.lowercased().split { !$0.isLetter && !$0.isNumber }
    return words.allSatisfy(markerWords.contains) ? answer : nil
  }

  /// Returns the short answer that a reply ends with. A last line does not stand for code above it.
  package static func finalAnswer(in reply: String) -> String? {
    guard !reply.contains("```") else { return nil }
    let reply = String(reply.trimmed)
    guard !isClosedJSON(reply[...]) else { return nil }
    if reply.hasSuffix("</answer>"), let tagged = taggedAnswer(in: reply[...]) {
      return isShort(String(tagged)) && !isPlaceholder(String(tagged)) ? String(tagged) : nil
    }
    // Several labels belong to several questions.
    let labelled = reply.suffix(16 * tailLength).lowercased().split(whereSeparator: \.isNewline)
      .count { $0.contains("answer is ") || $0.contains("answer: ") }
    guard labelled <= 1, !reply.utf8.contains(where: { $0 < 0x20 && ![9, 10, 13].contains($0) })
    else { return nil }
    let label = /(^|\n|[.!?] +)[ #*_]*final answer[*_]*[:：](?:\*\*|__)?\s*([^\n]*)$/.ignoresCase()
      .matchingSemantics(.unicodeScalar)
    guard let match = reply.suffix(tailLength).firstMatch(of: label) else {
      return embeddedAnswer(in: reply)
    }
    let value = value(of: match.2)
    return isPlaceholder(value) ? nil : value
  }

  /// Extracts the answer when a model uses its own format: a single `\boxed{}`, a heading, a
  /// sentence, or the label followed by a closing remark.
  private static func embeddedAnswer(in reply: String) -> String? {
    let tail = reply.suffix(tailLength)
    if reply.ranges(of: "\\boxed{").count == 1, let box = tail.firstRange(of: "\\boxed{"),
      let value = answers(in: tail, isMultipleChoice: false).first
    {
      // A sign before the box, or a word after it, may change or withdraw the value.
      let hasSign = "-−".contains(tail[..<box.lowerBound].last ?? " ")
      let closingRemark = /\n\r?\n[^\n]+[!?]$/
      let rest = tail[box.upperBound...].dropFirst(value.count).replacing(closingRemark, with: "")
      return hasSign || rest.contains { $0.isLetter || $0.isNumber } ? nil : value
    }
    let label =
      /final answer(?:[*_]*[:：\r\n]| is\b:?)(?:\*\*|__)?\s*([^\n]+)(?:\n\r?\n[^\n]+[!?])?$/
      .ignoresCase().matchingSemantics(.unicodeScalar)
    let sentence = /(?:^|\n|[.!,] |\b(?:so|thus|hence|therefore) )the answer is:? ([^\n]+)$/
      .ignoresCase().matchingSemantics(.unicodeScalar)
    guard
      let candidate = (tail.firstMatch(of: label) ?? tail.firstMatch(of: sentence)).map({
        value(of: $0.1)
      }), isShort(candidate),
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
  package static func isPlaceholder(_ value: String) -> Bool {
    let text = value.lowercased().filter { !".()".contains($0) }
    return placeholders.contains(text) || text.hasPrefix("no short answer")
      || text.hasPrefix("see ") && text.contains("above")
  }
}
