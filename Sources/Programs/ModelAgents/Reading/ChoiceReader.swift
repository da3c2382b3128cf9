internal import AnswerCore
internal import Replies

/// A parser that matches a text to a choice: by the nodes' rules, by its number or letter in the
/// list shown to the model, or by both.
struct ChoiceReader {
  /// Prefixes that may precede a number or a letter.
  private static let labels = ["option ", "choice ", "answer ", "number ", "no. ", "#"]

  private let choices: [String]
  /// The answer format that nodes infer from the choices.
  private let type: AnswerFormat
  /// The choices in canonical form.
  private let forms: [String]
  /// Whether a number or a letter denotes a list index rather than a choice itself.
  private let acceptsNumbers: Bool
  private let acceptsLetters: Bool
  /// Whether the text is a panel's draft, in which a remark may follow the choice.
  private let isDraft: Bool

  init(_ choices: [String], isDraft: Bool) {
    self.isDraft = isDraft
    self.choices = choices
    type = AnswerFormat.inferred(from: choices)
    forms = choices.map { CanonicalAnswer.text(of: $0) }
    acceptsNumbers = !forms.contains { $0.first?.isNumber ?? false }
    acceptsLetters = !forms.contains { $0.count == 1 && $0.allSatisfy(\.isLetter) }
  }

  /// Returns the matching choice verbatim, or `nil` if the text matches none or several.
  func choice(_ text: String) -> String? { index(text).map { choices[$0] } }

  private func index(_ text: String) -> Int? {
    let bare = ReplyText.bare(text)
    for text in [text, bare] {
      let index =
        isDraft
        ? type.choice(inDraft: text, among: choices) : type.choice(named: text, among: choices)
      if let index { return index }
    }
    let form = CanonicalAnswer.text(of: bare)
    let label = ChoiceReader.labels.first { form.hasPrefix($0) } ?? ""
    let rest = form.dropFirst(label.count).drop { $0 == "(" }
    let head = rest.prefix { $0.isLetter || $0.isNumber }
    // `2`, `b)`, `(b) sydney`
    let tail = rest[head.endIndex...]
    if let listIndex = listIndex(head), tail.first.map({ ".):-".contains($0) }) ?? true {
      let words = String(tail.drop { ".):- ".contains($0) })
      // The index and the text must denote the same choice.
      if words.isEmpty || forms[listIndex] == ReplyText.bare(words) { return listIndex }
    }
    return isDraft ? leadingChoice(in: form) : nil
  }

  /// Returns the index that a number or a letter denotes.
  private func listIndex(_ word: Substring) -> Int? {
    if acceptsNumbers, word.count <= 2, let number = Int(word), choices.indices.contains(number - 1)
    {
      return number - 1
    }
    guard acceptsLetters, word.utf8.count == 1, let letter = word.utf8.first else { return nil }
    let index = Int(letter) - Int(UInt8(ascii: "a"))
    return choices.indices.contains(index) ? index : nil
  }

  /// Returns the choice that a text starts with, as in `yes, it is`, if it mentions no other.
  private func leadingChoice(in form: String) -> Int? {
    let matches = forms.indices.filter { mentions(forms[$0], in: form) }
    guard matches.count == 1, form.hasPrefix(forms[matches[0]]) else { return nil }
    let next = form.dropFirst(forms[matches[0]].count).drop { $0 == " " }.first
    return next.map { ",.;:(–—-".contains($0) } ?? true ? matches[0] : nil
  }

  /// Whether `text` contains `word` at word boundaries.
  private func mentions(_ word: String, in text: String) -> Bool {
    text.ranges(of: word).contains { range in
      let before = text[..<range.lowerBound].last
      let after = text[range.upperBound...].first
      return ![before, after].contains { $0?.isLetter == true || $0?.isNumber == true }
    }
  }
}
