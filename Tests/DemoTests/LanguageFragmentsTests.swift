import Demo
import Testing

struct PlainWordsTests {
  @Test(
    arguments: [
      ("Kan ikke åbne filen", [["kan", "ikke", "åbne", "filen"]]),
      ("l’ensemble s'arrête là-bas", [["l’ensemble", "s'arrête", "là-bas"]]),
      (
        "nicht gefunden: Datei (oder Link), Ende.",
        [
          ["nicht", "gefunden"], ["datei"], ["oder", "link"], ["ende"],
        ]
      ),
      ("%s: kan %-10s ikke --all læse\nfilen", [["kan"], ["ikke"], ["læse"], ["filen"]]),
      ("a/b 80 x2 -- 'citat' «mot»", [["citat"], ["mot"]]),
      ("", []), (" \n\t", []), ("…", []),
    ] as [(String, [[String]])])
  func `runs of words end at punctuation and non-words`(text: String, runs: [[String]]) {
    #expect(PlainWords.runs(in: text) == runs)
  }

  @Test(arguments: ["", "-", "a-", "'a", "a--b", "a b", "a1", "%s"])
  func `a string without letters or with stray characters is not a word`(text: String) {
    #expect(!PlainWords.isWord(text.unicodeScalars))
  }
}

struct LanguageFragmentsTests {
  private static let letters = Array("abcdefghijklmnopqrstuvwxyz")

  /// Returns sentences of five unique words, each beginning with `start`.
  private static func messages(_ start: String, _ count: Int) -> [String] {
    (0..<count).map { number in
      (0..<5).map { word in
        "\(start)\(letters[number / 26])\(letters[number % 26])\(letters[word])"
      }.joined(separator: " ")
    }
  }

  private static let fragments = LanguageFragments(
    original: ("en", messages("e", 60)),
    translations: [("da", messages("d", 60)), ("fr", messages("f", 60)), ("it", [])])

  @Test func `each run yields two to four consecutive words`() {
    #expect(Self.fragments.pools.map { $0.first?.language } == ["en", "da", "fr"])
    #expect(Self.fragments.pools.map(\.count) == [60, 60, 60])
    for fragment in Self.fragments.pools.joined() {
      let words = fragment.words.split(separator: " ")
      #expect((2...4).contains(words.count))
      let all = Self.messages(String(fragment.words.prefix(1)), 60)
      #expect(all.contains { $0.contains(fragment.words) })
    }
  }

  @Test func `source-language words are excluded from translated fragments`() {
    let sentences = Self.messages("x", 60)
    let fragments = LanguageFragments(
      original: ("en", ["read this tarball", "to a", "of in"]),
      translations: [
        ("da", sentences.map { "tarball \($0)" }), ("sv", ["of to a in of to a in", "kort text"]),
      ])
    #expect(fragments.pools.map { $0.first?.language } == ["da"])
    #expect(!fragments.pools[0].contains { $0.words.contains("tarball") })
  }

  @Test func `fragments that occur in two languages are excluded`() {
    let sentences = Self.messages("x", 60)
    let fragments = LanguageFragments(
      original: ("en", []), translations: [("da", sentences), ("no", sentences)])
    let words = fragments.pools.joined().map(\.words)
    #expect(words.count < 120 && Set(words).count == words.count)
  }

  @Test(arguments: 0..<16 as Range<UInt64>)
  func `a seed deterministically draws distinct fragments`(seed: UInt64) {
    let chosen = Self.fragments.choose(90, seed: seed)
    #expect(chosen.count == 90 && Set(chosen).count == 90)
    #expect(chosen == Self.fragments.choose(90, seed: seed))
    #expect(chosen == Array(Self.fragments.choose(120, seed: seed).prefix(90)))
    #expect(chosen != Self.fragments.choose(90, seed: seed + 1))
    #expect(Set(Self.fragments.choose(1_000, seed: seed)) == Set(Self.fragments.pools.joined()))
    for language in ["en", "da", "fr"] {
      #expect(chosen.count { $0.language == language } > 12)
    }
  }
}
