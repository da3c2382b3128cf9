package import AnswerCore
package import Operations
internal import Primitives

/// What tells the texts of answers to a question apart, by the answers' keys.
typealias AnswerTexts = ChunkedMap<AnswerKey, TextFeatures>

/// The matcher for a ground truth that has several wordings.
struct JudgedTexts {
  let truth: TrueAnswer
  let answers: AnswerTexts
}

extension QuestionEntry.Posted {
  /// Whether answers count as one that say the same in other words, see `TextGroups`.
  var asksForText: Bool { terms?.form.kind == .free }

  /// A true answer that answers with other keys can match; `nil` when only its own key does.
  func truth(_ value: String, key: AnswerKey, aliases: [String]) -> TrueAnswer? {
    guard asksForText || terms?.form.isLenient == true || !aliases.isEmpty else { return nil }
    return TrueAnswer(value, key: key, aliases: aliases, in: terms?.form, to: words)
  }
}

/// Texts: what of them a decision needs is kept as long as the answers are awake, and follows from
/// their rows alone.
///
/// A text whose answer was replaced stays until then. Nothing looks for it.
extension LiveTables {
  /// Whether an answer says what a resolution declares to be true; its text must be awake.
  package func says(_ key: AnswerKey, what resolution: Resolution) -> Bool {
    if key == resolution.key { return true }
    guard let question = indexes.questions[resolution.question],
      let truth = questions[Int(question)].posted?.truth(
        resolution.value, key: resolution.key, aliases: resolution.aliases)
    else { return false }
    // The words of debates do not come back from rest, so they must not decide this.
    return truth.accepts(key, features: texts[question]?[key], words: nil)
      || questions[Int(question)].answers.contains { _, answer in
        answer.key == key && truth.accepts(key, features: nil, words: answer.words)
      }
  }

  /// Keeps what is needed of a text that was said, if anything is.
  mutating func noteText(_ said: String, _ key: AnswerKey, to question: UInt32) {
    guard TextFeatures.isFreeTextKey(key), texts[question]?.contains(key) != true else { return }
    keep(TextFeatures(of: said, key: key), key, to: question)
  }

  /// Keeps what was needed of a text before.
  mutating func keep(_ text: TextFeatures?, _ key: AnswerKey, to question: UInt32) {
    guard let text else { return }
    var place = texts.search(question)
    if !place.isFound {
      texts.insert(question, AnswerTexts(), at: place)
      place = texts.search(question)
    }
    texts[place][key] = text
  }

}
