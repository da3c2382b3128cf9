internal import JSONText

/// The parts of a reply that is shown to its asker.
extension ReplyText {
  private static let remarkBytesMax = 200

  /// Returns the first Unicode scalars of a text.
  package static func prefix(_ text: String, _ scalarCount: Int) -> String {
    String(text.unicodeScalars.prefix(scalarCount))
  }

  /// Strips the leading reasoning block from a user-facing reply. Tags elsewhere are kept, since
  /// the reply may be about them.
  package static func withoutLeadingReasoning(
    _ reply: String, keeping isRequested: (_ tag: String) -> Bool = { _ in false }
  ) -> Substring {
    let text = reply.trimmed
    if text.hasPrefix("<|"), text.contains("<|message|>") { return withoutReasoning(reply) }
    for (start, end) in reasoningTags
    where (text.hasPrefix(start) || text.contains(end)) && !isRequested(start) && !isRequested(end)
    {
      let closings = text.ranges(of: end).filter {
        !"`\"'".contains(text[..<$0.lowerBound].last ?? " ")
          || text[$0.upperBound...].first?.isNewline == true
      }
      if text.hasPrefix(start) {
        return (closings.first ?? text.firstRange(of: end)).map { text[$0.upperBound...].trimmed }
          ?? ""
      }
      // Some chat templates put the opening tag into the prompt.
      if let close = closings.first, case let before = text[..<close.lowerBound],
        before.last != " ", !"`\"'".contains(text[close.upperBound...].first ?? " "),
        !before.contains(start), before.ranges(of: "```").count.isMultiple(of: 2),
        !isClosedJSON(text)
      {
        return text[close.upperBound...].trimmed
      }
    }
    return reply[...]
  }

  /// Returns the answer of a reply with reasoning blocks or `<answer>` tags; `nil` without any.
  package static func untagged(_ reply: String) -> String? {
    guard reply.utf8.contains(where: "<[".utf8.contains) else { return nil }
    let text = withoutLeadingReasoning(reply)
    let answer = taggedAnswer(in: text) ?? text.trimmed
    return answer.isEmpty || answer == reply.trimmed ? nil : String(answer)
  }

  /// Strips a leading reasoning block, and `<answer>` tags that enclose all the rest. Unlike
  /// `untagged`, it keeps any other text, which could qualify the answer.
  package static func withoutEnclosingTags(_ reply: String) -> String {
    guard reply.utf8.contains(where: "<[".utf8.contains) else { return reply }
    let text = withoutLeadingReasoning(reply).trimmed
    let isEnclosed = text.hasPrefix("<answer>") && text.hasSuffix("</answer>")
    let answer = (isEnclosed ? taggedAnswer(in: text) : nil) ?? text
    return answer.isEmpty ? reply : String(answer)
  }

  /// Returns the content of the only `<answer>` element.
  static func taggedAnswer(in text: Substring) -> Substring? {
    let opens = text.ranges(of: "<answer>")
    let closes = text.ranges(of: "</answer>")
    guard opens.count == 1, closes.count == 1, opens[0].upperBound <= closes[0].lowerBound else {
      return nil
    }
    return text[opens[0].upperBound..<closes[0].lowerBound].trimmed
  }

  /// Returns the JSON object of a reply that has only a short remark before or after it.
  package static func embeddedObject(in reply: String) -> Substring? {
    guard let start = reply.firstIndex(of: "{"), let end = reply.lastIndex(of: "}"), start < end
    else { return nil }
    let object = reply[start...end]
    let remarkBytes = reply.utf8.count - object.utf8.count
    return remarkBytes <= remarkBytesMax && isClosedJSON(object) ? object : nil
  }

  /// Strips a Markdown fence that encloses the entire text.
  package static func withoutFence(_ text: Substring) -> Substring {
    let text = text.trimmed
    guard text.hasPrefix("```") else { return text }
    let body = text.dropFirst(3).drop(while: \.isLetter)
    return (body.hasSuffix("```") ? body.dropLast(3) : body).trimmed
  }

  /// Whether a text is one JSON object or array. A number could have lost digits.
  package static func isClosedJSON(_ text: Substring) -> Bool {
    JSONValue(parsing: withoutFence(text)).map { $0.object != nil || $0.array != nil } ?? false
  }
}
