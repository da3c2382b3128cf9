/// The tokenized answer to a lenient text question. It depends only on the answer, so it can be
/// computed from the answer's row without the question.
package struct AnswerWords: Hashable, Sendable {
  let words: [AnswerWord]
  /// Whether the answer has more words than were scanned.
  let isTruncated: Bool

  /// Tokenizes an answer; `nil` unless its key is tagged with a lenient text type.
  package init?(of text: String, key: AnswerKey) {
    guard let form = key.tag.map(AnswerFormat.init), form.isLenient, !form.kind.isNumber,
      !text.isEmpty
    else { return nil }
    let scanner = WordScanner(BareText.bytes(of: PlainText.bytes(of: AnswerTags.content(of: text))))
    (words, isTruncated) = (scanner.words, scanner.isTruncated)
  }

  /// Compares by an arbitrary order that is the same on every node.
  func precedes(_ other: AnswerWords) -> Bool {
    let order = { (word: AnswerWord) in
      (word.hash, word.stem, word.role.rawValue, word.flags.rawValue)
    }
    if words == other.words { return !isTruncated && other.isTruncated }
    return words.lexicographicallyPrecedes(other.words) { order($0) < order($1) }
  }
}
