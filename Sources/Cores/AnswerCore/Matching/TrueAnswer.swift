/// A declared ground truth with its aliases, against which answers are graded.
package struct TrueAnswer: Sendable {
  private struct Variant {
    let key: AnswerKey
    let features: TextFeatures?
    let claim: Claim?
  }

  private let variants: [Variant]
  private let form: AnswerFormat?
  private let question: QuestionWords

  /// Parses a ground truth.
  ///
  /// - Parameters:
  ///   - value: the ground truth as written.
  ///   - key: its canonical key.
  ///   - aliases: other correct answers.
  ///   - form: the question's answer format.
  ///   - question: the question's words.
  package init(
    _ value: String, key: AnswerKey, aliases: [String], in form: AnswerFormat?,
    to question: QuestionWords
  ) {
    (self.form, self.question) = (form, question)
    let texts =
      [(value, key)] + aliases.map { ($0, form?.key(of: $0) ?? CanonicalAnswer.key(of: $0)) }
    variants = texts.map { text, key in
      Variant(
        key: key, features: form?.kind == .free ? TextFeatures(of: text, key: key) : nil,
        claim: form.flatMap { form in
          guard form.isLenient else { return nil }
          return Claim(key, AnswerWords(of: text, key: key), in: form, to: question)
        })
    }
  }

  /// Whether an answer is correct: it has the key of the ground truth or an alias, or would be
  /// grouped with one of them if there were no other answers.
  package func accepts(_ key: AnswerKey, features: TextFeatures?, words: AnswerWords?) -> Bool {
    if variants.contains(where: { $0.key == key }) { return true }
    if let features, variants.contains(where: { $0.features?.isNear(features) == true }) {
      return true
    }
    guard let form, form.isLenient, let claim = Claim(key, words, in: form, to: question) else {
      return false
    }
    return variants.contains { $0.claim?.matches(claim) == true }
  }
}
