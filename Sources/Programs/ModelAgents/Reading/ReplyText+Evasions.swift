internal import AnswerCore
internal import Replies

/// Replies that decline to answer.
extension ReplyText {
  /// Non-answers, in canonical form.
  private static let evasions: Set<String> = [
    "i don't know", "i do not know", "unknown", "n/a", "not sure", "i'm not sure", "no answer",
    "…", "",
  ]
  private static let refusals = [
    "i'm sorry, but", "i am sorry, but", "sorry, but", "i cannot ", "i can't help",
    "i can't assist",
    "i can't answer", "i can't provide", "i'm unable to", "i am unable to", "as an ai",
  ]

  /// Whether a text is a non-answer or a refusal.
  static func isEvasion(_ text: String) -> Bool {
    let form = CanonicalAnswer.text(of: text)
    return evasions.contains(form) || refusals.contains { form.hasPrefix($0) }
  }
}
