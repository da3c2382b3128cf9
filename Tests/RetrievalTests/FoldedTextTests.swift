import Retrieval
import Testing

struct FoldedTextTests {
  private func words(_ text: String) -> [String] {
    let text = FoldedText(text)
    return text.words.map { String(decoding: text.bytes[$0.bytes], as: UTF8.self) }
  }

  @Test(arguments: [
    ("", []), (" ... !", []), ("One, TWO; 3rd", ["one", "two", "3rd"]),
    ("Caroline's e-mail", ["caroline", "s", "e", "mail"]),
    ("Crème brûlée", ["creme", "brulee"]), ("Cre\u{300}me", ["creme"]),
    ("ŁÓDŹ Straße Øre", ["łodz", "straße", "øre"]),
    ("Οδυσσεύς ΟΔΥΣΣΕΥΣ", ["οδυσσευσ", "οδυσσευσ"]), ("Ёлка Йод", ["елка", "иод"]),
    ("ＡＢＣ１２", ["abc12"]), ("שָׁלוֹם", ["שלום"]), ("soft\u{ad}ware", ["soft", "ware"]),
    ("zero\u{200b}width", ["zerowidth"]), ("👩‍🚀 in space", ["in", "space"]),
  ])
  func `words are folded letters and digits`(text: String, expected: [String]) {
    #expect(words(text) == expected)
  }

  @Test func `scripts without spaces between words form runs`() {
    let text = FoldedText("東京タワーはTokyoにある。ราคา 100 บาท 서울에서")
    let words = text.words.map { word in
      (word.isRun ? "~" : "") + String(decoding: text.bytes[word.bytes], as: UTF8.self)
    }
    let expected = ["~東京タワーは", "tokyo", "~にある", "~ราคา", "100", "~บาท", "~서울에서"]
    #expect(words == expected)
  }

  @Test func `folding is idempotent`() {
    for first in stride(from: UInt32(0x80), to: 0x3_0000, by: 64) {
      let scalars = (first..<first + 64).compactMap { Unicode.Scalar($0) }
      let text = String(String.UnicodeScalarView(scalars.flatMap { [$0, " "] }))
      let once = words(text)
      #expect(words(once.joined(separator: " ")) == once, "from \(String(first, radix: 16))")
    }
  }
}
