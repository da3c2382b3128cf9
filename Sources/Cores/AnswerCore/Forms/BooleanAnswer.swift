/// The canonical form of yes/no answers, from words and symbols in many languages.
enum BooleanAnswer {
  /// The canonical form of yes.
  static let yes = Array("yes".utf8)

  /// Parses yes or no. Unless it must be bare, whatever follows a punctuation mark is ignored.
  static func bytes(of text: String, isBare: Bool) throws(AnswerFault) -> [UInt8] {
    let folded = PlainText.folded(BareText.bytes(of: PlainText.bytes(of: text)))
    if let value = words[folded] { return value }
    let end = folded.indices.first { index in
      ",.;:!(".utf8.contains(folded[index]) || folded[index...].starts(with: " - ".utf8)
    }
    // A single letter or digit before punctuation is part of something else: `1. No`, `0.95`,
    // `N.A.`.
    guard let end, case let word = BareText.trimmed(folded[..<end]), word.count > 1,
      let value = words[word]
    else { throw .notBoolean }
    if isBare { throw .qualified }
    return value
  }

  /// Whether a lower-case word means yes or no.
  static func recognizes(_ word: ArraySlice<UInt8>) -> Bool { words[word] != nil }

  private static let words = WordTable(
    """
    yes yes y yeah yep yup true t correct right 1 ja jawohl oui si sí sì sim da да так tak ano áno \
    evet jah taip igen kyllä joo ναι はい 是 是的 对 對 예 네 có đúng vâng ya हाँ हां जी_हाँ نعم כן ✓ ✔ ✅ 👍
    no no n nope false f incorrect wrong 0 nein non não nao нет ні nie ne nee nej nei hayır nem ei \
    не hayir όχι いいえ 否 不 不是 不对 不對 아니요 아니오 không sai tidak नहीं لا לא ✗ ✘ ❌ 👎
    """)
}
