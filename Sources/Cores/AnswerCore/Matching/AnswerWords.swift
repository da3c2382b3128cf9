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
    let content = form.content(of: text)
    self.init(
      form.readsWholeAnswer
        ? ProseText.scanner(of: content)
        : WordScanner(BareText.bytes(of: PlainText.bytes(of: content))))
  }

  init(_ words: some Sequence<AnswerWord>) { (self.words, isTruncated) = (Array(words), false) }

  private init(_ scanner: WordScanner) {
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
