/// The cause of a panel member's pass, as far as the asker can remedy it.
package enum PassCause: String, CaseIterable, Sendable {
  /// The prompt exceeds the model's context window.
  case contextLength
  /// The limit on output tokens truncated the reply.
  case tokenLimit
  case other

  /// Classifies an error message by its wording, since model servers share no error codes.
  package init(describedBy message: String) {
    let text = message.lowercased().replacing("_", with: " ")
    let phrases = ["context length", "context size", "context window", "prompt is too long"]
    self =
      phrases.contains { text.contains($0) }
      ? .contextLength : text.contains("token limit truncated") ? .tokenLimit : .other
  }
}
