internal import Configuration
internal import JSONText

/// The parts of a reply.
extension ChatCompletion {
  /// The text, unless it is truncated. A closed JSON value is complete even at the token limit.
  func wholeText() throws(ModelFault) -> String {
    let said = ReplyText.withoutLeadingThoughts(text)
    guard !isCutOff || toolCalls.isEmpty && ReplyText.isClosedJSON(said) else { throw .truncated }
    return String(said)
  }

  /// The scalar fields, by lowercase name, of the first JSON object that has a key.
  func fields(with key: String) throws(ModelFault) -> [String: String] {
    let text = try wholeText()
    var reader = LooseObjectReader(text)
    let strict = JSONValue(parsing: ReplyText.withoutFence(text[...])).flatMap {
      $0[key] == nil ? nil : $0.object
    }
    let members = strict?.map {
      LooseMember(
        key: $0.key.lowercased(),
        text: $0.value.isNull ? nil : $0.value.string ?? $0.value.compactText)
    }
    guard let members = members ?? reader.next(with: [key.lowercased()]) else {
      throw .unreadable("the reply contains no JSON object with \(key)")
    }
    return Dictionary(members.compactMap { member in member.text.map { (member.key, $0) } }) {
      first, _ in first
    }
  }

  /// The critique in a reply of a debate, and the label that it is aimed at.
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

  /// A reply for a person without the reasoning before it. Tags elsewhere may be its subject.
  static func withoutLeadingThoughts(_ reply: String) -> Substring {
    let text = reply.trimmed
    if text.hasPrefix("<|") { return withoutThoughts(reply) }
    for (start, end) in thoughts {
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
        before.last != " ",
        !before.contains(start), before.ranges(of: "```").count.isMultiple(of: 2),
        !isClosedJSON(text)
      {
        return text[close.upperBound...].trimmed
      }
    }
    // The indentation of the first line can matter.
    return text.isEmpty ? text : reply[..<text.endIndex].drop(while: \.isNewline)
  }

  /// A text without a Markdown fence around all of it.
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
