/// The reason why a panel member gave no answer. Of equally common causes, the first is reported.
package enum PassCause: String, CaseIterable, Sendable {
  /// The prompt exceeds the model's context window.
  case contextLength
  /// The limit on output tokens truncated the reply.
  case tokenLimit
  /// The provider or the member has no capacity now.
  case rateLimited
  /// The provider is down or timed out.
  case unavailable
  /// The model declined to answer.
  case refused
  /// A content filter blocked the reply.
  case filtered
  /// The provider rejected the request.
  case invalid
  /// The member sent nothing before the deadline.
  case timeout
  /// The member's key, URL or budget needs its operator.
  case blocked
  case other

  /// Whether asking again later may succeed.
  package var isTemporary: Bool { self == .rateLimited || self == .unavailable }

  /// Whether it says nothing about the model's ability.
  package var isOutage: Bool { isTemporary || self == .timeout || self == .blocked }

  /// Classifies an error message by its wording, since model servers share no error codes.
  package init(describedBy message: String) {
    let text = message.lowercased().replacing("_", with: " ")
    let phrases = [
      "context length", "context size", "context window", "context limit", "prompt is too long",
      "input is too long", "input token count", "maximum prompt length", "maximum model length",
      "input token limit", "tokens exceeds the model", "reduce the length of the messages",
    ]
    if phrases.contains(where: { text.contains($0) }) {
      self = .contextLength
    } else {
      self = text.contains("token limit truncated") ? .tokenLimit : .other
    }
  }
}
