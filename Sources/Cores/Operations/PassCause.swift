/// The reason why a panel member gave no answer. Only causes that the asker can fix have a case.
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
