/// A declared true answer with its aliases, and which answers it makes right.
package struct TrueAnswer: Sendable {
  private struct Wording {
    let key: AnswerKey
    let features: TextFeatures?
    let claim: Claim?
  }

  private let wordings: [Wording]
  private let form: AnswerFormat?
  private let question: QuestionWords

  /// Reads what was declared.
  ///
  /// - Parameters:
  ///   - value: the true answer as it was written.
  ///   - key: its key.
  ///   - aliases: other answers that are right.
  ///   - form: the question's.
  ///   - question: the question's words.
  package init(
    _ value: String, key: AnswerKey, aliases: [String], in form: AnswerFormat?,
    to question: QuestionWords
  ) {
    (self.form, self.question) = (form, question)
    let all =
      [(value, key)] + aliases.map { ($0, form?.key(of: $0) ?? CanonicalAnswer.key(of: $0)) }
    wordings = all.map { text, key in
      Wording(
        key: key, features: form?.kind == .free ? TextFeatures(of: text, key: key) : nil,
        claim: form.flatMap { form in
          guard form.isLenient else { return nil }
          return Claim(key, AnswerWords(of: text, key: key), in: form, to: question)
        })
    }
  }

  /// Whether an answer is right: it has the key of the true answer or of an alias, or would be in
  /// one group with it if nobody else had answered.
  package func accepts(_ key: AnswerKey, features: TextFeatures?, words: AnswerWords?) -> Bool {
    if wordings.contains(where: { $0.key == key }) { return true }
    if let features, wordings.contains(where: { $0.features?.isNear(features) == true }) {
      return true
    }
    guard let form, form.isLenient, let claim = Claim(key, words, in: form, to: question) else {
      return false
    }
    return wordings.contains { $0.claim?.matches(claim) == true }
  }
}
