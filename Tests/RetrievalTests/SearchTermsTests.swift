import Retrieval
import Testing

struct SearchTermsTests {
  private func all(_ text: String) -> [UInt64] { SearchTerms.all(of: FoldedText(text)) }
  private func query(_ text: String) -> [UInt64] { SearchTerms.query(FoldedText(text)) }

  @Test func `inflections of an English word map to one term`() {
    #expect(all("connect connected CONNECTING connection Connections") == all("connect") * 5)
    #expect(all("Häuser") != all("Häus"))
  }

  @Test func `a query drops stop words and duplicates`() {
    #expect(query("What is the name of her dog? The dog's name!") == all("name dog"))
  }

  @Test func `a query of only stop words keeps them`() {
    #expect(query("Who is it?") == all("who is it"))
    #expect(query(" ?") == [])
  }

  @Test func `unsegmented text is indexed by character unigrams and bigrams`() {
    let text = Set(all("東京都に住む"))
    #expect(Set(all("京")).isSubset(of: text))
    #expect(Set(all("京都")).isSubset(of: text))
    #expect(!Set(all("京住")).isSubset(of: text))
    #expect(all("京都").count == 3)
  }

  @Test(arguments: ["кот", "клиентам", "القهوة", "בירושלים"])
  func `a non-Latin word has two terms regardless of its length`(word: String) {
    #expect(query(word).count == 2)
  }

  @Test func `Vietnamese words keep their diacritics, even if they resemble stop words`() {
    #expect(all("Thể") == all("THỂ") && all("thể") != all("thế"))
    #expect(query("thể thao").contains { !all("the thao").contains($0) })
    #expect(Set(all("viet")).isSubset(of: all("Việt")))
    #expect(Set(all("Da Nang")).isSubset(of: all("Đà Nẵng")))
  }

  @Test func `diacritics are significant only in Vietnamese text`() {
    #expect(all("người bán") != all("người bàn") && all("NGƯỜI BÁN") == all("người bán"))
    #expect(all("él está aquí") == all("el esta aqui"))
  }

  @Test func `inflections of a Hindi word share a term`() {
    #expect(!Set(all("लड़का")).isDisjoint(with: all("लड़कियों")))
    #expect(!Set(all("करना")).isDisjoint(with: all("करने")))
  }

  @Test func `the number of query terms is limited`() {
    let words = (0..<1_000).map { "w\($0)" }.joined(separator: " ")
    #expect(query(words) == Array(all(words).prefix(SearchTerms.queryTermsMax)))
    let run = String(String.UnicodeScalarView((0x4e00..<0x5000).compactMap { Unicode.Scalar($0) }))
    #expect(query(run).count == SearchTerms.queryTermsMax)
  }
}

private func * (terms: [UInt64], count: Int) -> [UInt64] {
  (0..<count).flatMap { _ in terms }
}
