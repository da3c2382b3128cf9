internal import AnswerCore

/// Finds the choice that a text names: as nodes do, by its number or letter in the list that the
/// model was shown, or by both.
struct ChoiceReader {
  /// Words that stand before a number or a letter.
  private static let labels = ["option ", "choice ", "answer ", "number ", "no. ", "#"]

  private let choices: [String]
  /// What nodes take the choices for.
  private let type: AnswerFormat
  /// The choices in canonical form.
  private let forms: [String]
  /// Whether a number or a letter is a place in the list, and not a choice itself.
  private let takesNumbers: Bool
  private let takesLetters: Bool

  init(_ choices: [String]) {
    self.choices = choices
    type = AnswerFormat.inferred(from: choices)
    forms = choices.map { CanonicalAnswer.text(of: $0) }
    takesNumbers = !forms.contains { $0.first?.isNumber == true }
    takesLetters = !forms.contains { $0.count == 1 && $0.allSatisfy(\.isLetter) }
  }

  /// The choice as it was offered; `nil` when the text names none, or more than one.
  func choice(_ text: String) -> String? { place(text).map { choices[$0] } }

  private func place(_ text: String) -> Int? {
    let bare = ReplyText.bare(text)
    for text in [text, bare] {
      if let place = type.choice(named: text, among: choices) { return place }
    }
    let form = CanonicalAnswer.text(of: bare)
    let label = ChoiceReader.labels.first { form.hasPrefix($0) } ?? ""
    let rest = form.dropFirst(label.count).drop { $0 == "(" }
    let head = rest.prefix { $0.isLetter || $0.isNumber }
    // `2`, `b)`, `(b) sydney`
    let tail = rest[head.endIndex...]
    if let listed = listed(head), tail.first.map({ ".):-".contains($0) }) ?? true {
      let words = String(tail.drop { ".):- ".contains($0) })
      // Both must mean the same.
      if words.isEmpty || forms[listed] == ReplyText.bare(words) { return listed }
    }
    return first(in: form)
  }

  /// The place in the list that a number or a letter stands for.
  private func listed(_ word: Substring) -> Int? {
    if takesNumbers, word.count <= 2, let number = Int(word), choices.indices.contains(number - 1) {
      return number - 1
    }
    guard takesLetters, word.utf8.count == 1, let letter = word.utf8.first else { return nil }
    let place = Int(letter) - Int(UInt8(ascii: "a"))
    return choices.indices.contains(place) ? place : nil
  }

  /// The choice that a text begins with, as `yes, it is` does, when it names no other.
  private func first(in form: String) -> Int? {
    let named = forms.indices.filter { mentions(forms[$0], in: form) }
    guard named.count == 1, form.hasPrefix(forms[named[0]]) else { return nil }
    let next = form.dropFirst(forms[named[0]].count).drop { $0 == " " }.first
    return next.map { ",.;:(–—-".contains($0) } ?? true ? named[0] : nil
  }

  /// Whether a text holds another as whole words.
  private func mentions(_ word: String, in text: String) -> Bool {
    text.ranges(of: word).contains { range in
      let before = text[..<range.lowerBound].last
      let after = text[range.upperBound...].first
      return ![before, after].contains { $0?.isLetter == true || $0?.isNumber == true }
    }
  }
}
