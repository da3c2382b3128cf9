/// A declared ground truth with its aliases, against which answers are graded.
package struct TrueAnswer: Sendable {
  private struct Variant {
    let key: AnswerKey
    let features: TextFeatures?
    let claim: Claim?
    let reply: Reply?
  }

  private let variants: [Variant]
  private let form: AnswerFormat?
  private let question: QuestionWords
  /// The schema of a structured question, and the ground truth as it reads it.
  private let structured: (schema: AnswerSchema, truth: AnswerSchema.Ballot)?

  /// Parses a ground truth.
  ///
  /// - Parameters:
  ///   - value: the ground truth as written.
  ///   - key: its canonical key.
  ///   - aliases: other correct answers.
  ///   - form: the question's answer format.
  ///   - question: the question's words.
  ///   - schema: the question's schema, if it is structured.
  package init(
    _ value: String, key: AnswerKey, aliases: [String], in form: AnswerFormat?,
    to question: QuestionWords, schema: String = ""
  ) {
    (self.form, self.question) = (form, question)
    structured = AnswerSchema(text: schema).flatMap { schema in
      schema.ballot(of: value).map { (schema, $0) }
    }
    let texts =
      [(value, key)] + aliases.map { ($0, form?.key(of: $0) ?? CanonicalAnswer.key(of: $0)) }
    variants = texts.map { text, key in
      let isText = form.map { $0.isLenient && !$0.kind.isNumber } ?? false
      let words = isText ? AnswerWords(of: text, key: key) : nil
      let reply = form?.readsWholeAnswer == true ? words.map { Reply($0, to: question) } : nil
      return Variant(
        key: key, features: form?.kind == .free ? TextFeatures(of: text, key: key) : nil,
        claim: form.flatMap {
          $0.isLenient && reply == nil ? Claim(key, words, in: $0, to: question) : nil
        },
        reply: reply)
    }
  }

  /// Whether an answer is correct: it has the key of the ground truth or an alias, or would be
  /// grouped with one of them if there were no other answers. `nil` leaves it ungraded.
  package func grade(_ key: AnswerKey, features: AnswerFeatures?, words: AnswerWords?) -> Bool? {
    if variants.contains(where: { $0.key == key }) { return true }
    if let (schema, truth) = structured {
      guard let answer = features?.value.flatMap(schema.ballot) else { return false }
      return schema.matches(answer, truth: truth)
    }
    if let sketch = features?.sketch,
      variants.contains(where: { $0.features?.isNear(sketch) == true })
    {
      return true
    }
    if let form, form.readsWholeAnswer {
      if let words, !form.kind.isNumber {
        return Reply(words, to: question).grade(against: variants.compactMap(\.reply))
      }
      if variants.contains(where: { key.isFraction(of: $0.key) || $0.key.isFraction(of: key) }) {
        return true
      }
    }
    guard let form, form.isLenient, let claim = Claim(key, words, in: form, to: question) else {
      return false
    }
    return variants.contains { $0.claim?.matches(claim) == true }
  }

  /// Whether grading an answer as wrong takes a guess. A text must have a word of the truth, and
  /// one of the two must have words that grading ignores. A number must have an unknown word that
  /// could scale it to the truth, or any such word would insure a stake.
  package func needsGuess(toReject key: AnswerKey, _ words: AnswerWords) -> Bool {
    if let form, let number = form.number(of: key) {
      return Guess(besideNumber: words, in: form, to: question) != .none
        && variants.compactMap(\.key.number).contains(where: number.mayScale)
    }
    let reply = Reply(words, to: question)
    // Lookup only.
    let stems = Set(reply.assertedStems)
    return variants.compactMap(\.reply).contains { truth in
      let sharesWord = truth.words.indices.contains {
        truth.isNew($0) && stems.contains(truth.words[$0].stem)
      }
      return sharesWord && (reply.needsGuess || truth.needsGuess)
    }
  }
}
