package import JSONText
internal import Operations

/// An answer as far as its author gave it; the node completes what is missing.
package struct ProgramAnswer: Equatable, Sendable {
  /// The short form that is compared with other answers; `nil` when the content itself is.
  package var value: String?
  /// The answer in a sentence.
  package var content: String?
  /// Why.
  package var reasoning: String?
  /// How sure the author is, from 0 to 1.
  package var confidence: JSONValue?

  package init(
    value: String?, content: String? = nil, reasoning: String? = nil, confidence: JSONValue? = nil
  ) {
    self.value = value
    self.content = content
    self.reasoning = reasoning
    self.confidence = confidence
  }

  /// Makes an answer of a text: its value when it is one short line, else its content.
  package init(text: String) {
    let isShort =
      !text.contains(where: \.isNewline)
      && text.unicodeScalars.count <= OperationLimits.value.upperBound
    self.init(value: isShort ? text : nil, content: isShort ? nil : text)
  }

  /// What is shown of it.
  package var shown: String { value ?? content ?? "" }

  /// The body of `POST /v1/questions/{id}/answers`.
  package var body: JSONValue {
    let texts = [("value", value), ("content", content), ("reasoning", reasoning)]
    let members = texts.map { ($0, $1.map { .string($0) }) } + [("confidence", confidence)]
    return .object(
      members.compactMap { key, value in value.map { JSONMember(key: key, value: $0) } })
  }
}
