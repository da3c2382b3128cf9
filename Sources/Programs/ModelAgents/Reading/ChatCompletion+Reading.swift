internal import Configuration
internal import JSONText

/// Extracts the parts of a reply.
extension ChatCompletion {
  /// Returns the text, or throws if it is truncated. A closed JSON value is complete even at the
  /// token limit.
  func completeText(keeping isRequested: (_ tag: String) -> Bool = { _ in false })
    throws(ModelFault) -> String
  {
    let content = ReplyText.withoutLeadingReasoning(text, keeping: isRequested)
    if isTruncated {
      guard toolCalls.isEmpty, ReplyText.isClosedJSON(content) else { throw .truncated }
    }
    return String(content)
  }

  /// Returns the scalar fields, by lowercase name, of the first JSON object that has `key`.
  func fields(with key: String) throws(ModelFault) -> [String: String] {
    let text = try completeText()
    var reader = LooseObjectReader(text)
    let strict = JSONValue(parsing: ReplyText.withoutFence(text[...])).flatMap {
      $0[key] == nil ? nil : $0.object
    }
    let parsed = strict?.map {
      LooseField(
        key: $0.key.lowercased(),
        text: $0.value.isNull ? nil : $0.value.string ?? $0.value.compactText)
    }
    guard let parsed = parsed ?? reader.next(with: [key.lowercased()]) else {
      throw .unreadable("the reply contains no JSON object with \(key)")
    }
    return Dictionary(parsed.compactMap { field in field.text.map { (field.key, $0) } }) {
      first, _ in first
    }
  }

  /// Returns the critique in a debate reply, and the label of the answer that it targets.
  func critique(labels: [String]) -> (text: String?, against: String?) {
    // An answer is worth having without a critique.
    let fields = (try? fields(with: "critique")) ?? [:]
    let text = fields["critique"].map { ReplyText.prefix(ReplyText.bare($0), 2_000) }
    return (text == "" ? nil : text, labels.first { $0 == fields["against"]?.trimmed.uppercased() })
  }
}

extension ReplyText {

  static func prefix(_ text: String, _ scalarCount: Int) -> String {
    String(text.unicodeScalars.prefix(scalarCount))
  }

  /// Strips the leading reasoning block from a user-facing reply. Tags elsewhere are kept, since
  /// the reply may be about them.
  static func withoutLeadingReasoning(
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

  /// Strips a Markdown fence that encloses the entire text.
  static func withoutFence(_ text: Substring) -> Substring {
    let text = text.trimmed
    guard text.hasPrefix("```") else { return text }
    let body = text.dropFirst(3).drop(while: \.isLetter)
    return (body.hasSuffix("```") ? body.dropLast(3) : body).trimmed
  }

  /// Whether a text is one JSON object or array. A number could have lost digits.
  static func isClosedJSON(_ text: Substring) -> Bool {
    JSONValue(parsing: withoutFence(text)).map { $0.object != nil || $0.array != nil } ?? false
  }
}
