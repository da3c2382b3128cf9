/// The words of an answer to a lenient question for text. They follow from the answer alone, so
/// they can be read from its row without its question.
package struct AnswerWords: Hashable, Sendable {
  let words: [AnswerWord]
  /// Whether the answer has more words than were read.
  let isCut: Bool

  /// Reads an answer that has a key; `nil` when the key is none of a lenient question for text.
  package init?(of text: String, key: AnswerKey) {
    guard let form = key.tag.map(AnswerFormat.init), form.isLenient, !form.kind.isNumber,
      !text.isEmpty
    else { return nil }
    let scanner = WordScanner(BareText.bytes(of: PlainText.bytes(of: AnswerTags.content(of: text))))
    (words, isCut) = (scanner.words, scanner.isCut)
  }

  /// Some order that is the same at every node.
  func precedes(_ other: AnswerWords) -> Bool {
    let order = { (word: AnswerWord) in
      (word.hash, word.stem, word.role.rawValue, word.marks.rawValue)
    }
    if words == other.words { return !isCut && other.isCut }
    return words.lexicographicallyPrecedes(other.words) { order($0) < order($1) }
  }
}
