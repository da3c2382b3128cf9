package import JSONText
internal import Operations

/// An answer as its author provided it; the node fills in missing fields.
package struct ProgramAnswer: Equatable, Sendable {
  /// The short form that is compared with other answers; if `nil`, the content is compared.
  package var value: String?
  /// The answer in a sentence.
  package var content: String?
  package var reasoning: String?
  /// The author's confidence, from 0 to 1.
  package var confidence: JSONValue?
  private var isPass = false

  package init(
    value: String?, content: String? = nil, reasoning: String? = nil, confidence: JSONValue? = nil
  ) {
    self.value = value
    self.content = content
    self.reasoning = reasoning
    self.confidence = confidence
  }

  /// Uses `text` as the value if it is one short line, otherwise as the content.
  package init(text: String) {
    let isShort =
      !text.contains(where: \.isNewline)
      && text.unicodeScalars.count <= OperationLimits.value.upperBound
    self.init(value: isShort ? text : nil, content: isShort ? nil : text)
  }

  /// A pass, which lets a question end that waits for the agent.
  package static var pass: ProgramAnswer {
    var answer = ProgramAnswer(value: nil)
    answer.isPass = true
    return answer
  }

  package var displayText: String { isPass ? "a pass" : value ?? content ?? "" }

  /// The body of `POST /v1/questions/{id}/answers`.
  package var body: JSONValue {
    if isPass { return ["pass": .bool(true)] }
    let texts = [("value", value), ("content", content), ("reasoning", reasoning)]
    let fields = texts.map { ($0, $1.map { .string($0) }) } + [("confidence", confidence)]
    return .object(
      fields.compactMap { key, value in value.map { JSONMember(key: key, value: $0) } })
  }
}
