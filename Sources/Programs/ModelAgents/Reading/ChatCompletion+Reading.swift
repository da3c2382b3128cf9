internal import Configuration
internal import JSONText
internal import Replies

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

  /// The reasoning of a reply that declines to answer, or else the reply itself.
  var reasonForPassing: String {
    // A reply in prose has no fields.
    let reasoning = (try? fields(with: "reasoning"))?["reasoning"]
    let reason = reasoning ?? String(ReplyText.withoutReasoning(text))
    return ReplyText.prefix(ReplyText.withoutControls(reason), 2_000)
  }

  /// Returns the critique in a debate reply, and the label of the answer that it targets.
  func critique(labels: [String]) -> (text: String?, against: String?) {
    // An answer is worth having without a critique.
    let fields = (try? fields(with: "critique")) ?? [:]
    let text = fields["critique"].map { ReplyText.prefix(ReplyText.bare($0), 2_000) }
    return (text == "" ? nil : text, labels.first { $0 == fields["against"]?.trimmed.uppercased() })
  }
}
