import Primitives
import Testing
import TextSearch

struct TextIndexTests {
  private func index(_ texts: [String]) -> TextIndex {
    var index = TextIndex()
    for (number, text) in texts.enumerated() { index.insert(Samples.name(number), text) }
    return index
  }

  private func numbers(_ matches: [TextMatch]) -> [UInt64] { matches.map(\.name.low).sorted() }

  @Test func `search finds both lexical and semantic matches`() throws {
    let index = index([
      "The dog barked at the mailman.", "Quarterly revenue grew by four percent.",
      "My puppy loves to chase cats.", "Deploying the server failed twice.",
    ])
    let matches = index.search(TextQuery("dogs"))
    let dog = try #require(matches.first { $0.name == Samples.name(0) })
    let puppy = try #require(matches.first { $0.name == Samples.name(2) })
    #expect(dog.lexicalScore > 0)
    #expect(puppy.lexicalScore == 0)
    #expect(puppy.cosine ?? 0 > 200_000)
    #expect(matches.allSatisfy { $0.cosine ?? 0 <= max(dog.cosine ?? 0, puppy.cosine ?? 0) })
    #expect(matches.map(\.name) == matches.map(\.name).sorted())
  }

  @Test(arguments: ["", " ", "?!", "\u{300}", "👩‍🚀"])
  func `an empty query finds nothing`(text: String) {
    let index = index(["one text", "?", ""])
    #expect(index.count == 3)
    #expect(index.search(TextQuery(text)) == [])
    #expect(index.similar(to: PreparedText(text), from: -1_000_000, count: 5).isEmpty)
  }

  @Test func `stop words match only in a query without other words`() {
    let index = index(["who is it", "completely different"])
    #expect(index.search(TextQuery("Who is it?")).contains { $0.lexicalScore > 0 })
    #expect(index.search(TextQuery("Who is different?")).filter { $0.lexicalScore > 0 }.count == 1)
  }

  @Test func `languages without word spacing are matched by character`() {
    let index = index(["私は東京に住んでいます", "ราคาเท่าไหร่", "Я живу в Москве", "서울에서 만나요"])
    let queries = [("東京", 0), ("ราคา", 1), ("МОСКВЕ", 2), ("서울", 3)]
    for (query, number) in queries {
      let matches = index.search(TextQuery(query)).filter { $0.lexicalScore > 0 }
      #expect(numbers(matches) == [UInt64(number)], "\(query)")
    }
  }

  @Test func `a text of 20,000 characters is found`() {
    var random = Xoshiro256(seed: 5)
    var long = "zebra "
    while long.utf8.count < 20_000 { long += Samples.text(&random) + " " }
    let index = index([long, "a zebra"])
    let matches = index.search(TextQuery("zebras"))
    #expect(matches.count == 2)
    #expect(matches.allSatisfy { $0.lexicalScore > 0 })
    #expect(index.search(TextQuery(long)).count == 2)
  }

  @Test func `inserting an existing ID replaces its text`() {
    var index = index(["green apples", "blue whales"])
    index.insert(Samples.name(0), "red bicycles")
    #expect(index.count == 2)
    #expect(index.search(TextQuery("apple")).allSatisfy { $0.lexicalScore == 0 })
    #expect(index.search(TextQuery("bicycle")).contains { $0.lexicalScore > 0 })
  }

  @Test func `removing texts releases their memory`() {
    var random = Xoshiro256(seed: 1)
    var index = TextIndex()
    for number in 0..<3_000 { index.insert(Samples.name(number), Samples.text(&random)) }
    let full = index.byteCount
    #expect(full < 3_000 * 900)
    for number in 0..<3_000 { index.remove(Samples.name(number)) }
    index.remove(Samples.name(7))
    #expect(index.count == 0)
    #expect(index.byteCount < full / 50)
    #expect(index.search(TextQuery("river")) == [])
  }

  @Test func `a copy is unaffected by changes to the original`() {
    var index = index((0..<70).map { "river number \($0)" })
    let copy = index
    let before = copy.search(TextQuery("river 5"))
    for number in 0..<60 { index.remove(Samples.name(number)) }
    index.insert(Samples.name(65), "no longer the same")
    #expect(copy.search(TextQuery("river 5")) == before)
    #expect(before.count == 70)
  }

  @Test func `copies can be searched concurrently`() async {
    let index = index((0..<3_000).map { "river number \($0) of \($0 % 17)" })
    let expected = index.search(TextQuery("river 5"))
    await withTaskGroup { group in
      for _ in 0..<8 { group.addTask { index.search(TextQuery("river 5")) == expected } }
      for await isEqual in group { #expect(isEqual) }
    }
  }

  @Test func `filters are applied before ranking`() {
    let index = index((0..<500).map { "river \($0 % 2 == 0 ? "river river" : "\($0)")" })
    let matches = index.search(TextQuery("river"), count: 10, among: { $0.low % 2 == 1 })
    #expect(matches.count >= 10)
    #expect(
      matches.allSatisfy { $0.name.low % 2 == 1 && $0.lexicalScore > 0 && $0.cosine ?? 0 > 0 })
    #expect(index.search(TextQuery("river"), count: 0) == [])
    #expect(index.search(TextQuery("river"), among: { _ in false }) == [])
    #expect(index.search(TextQuery("river"), count: .max).count == 500)
  }

  @Test func `near duplicates are found, even in scripts without static embeddings`() throws {
    let index = index([
      "Bob has a PhD in physics", "Bob has got a PhD in physics!", "Alice sells flowers",
      "Клиент переехал в новый офис", "Клиент просит присылать счета",
    ])
    func similar(to text: String) -> [(name: TextName, similarity: Int32)] {
      index.similar(to: PreparedText(text), from: 900_000, count: 3)
    }
    let found = similar(to: "Bob has a PhD in physics.")
    #expect(found.map(\.name) == [Samples.name(0), Samples.name(1)])
    #expect(found.first?.similarity == 1_000_000)
    #expect(similar(to: "клиент переехал в новый офис.").map(\.name) == [Samples.name(3)])
  }

  @Test func `model embeddings are used if both sides have one, otherwise static ones`() throws {
    var random = Xoshiro256(seed: 3)
    let (one, other) = (Samples.vector(&random), try #require(Samples.vector(&random)))
    var index = index(["a quiet river"])
    index.insert(Samples.name(1), "a quiet river", vector: one)
    index.insert(Samples.name(2), "invoices")
    index.setVector(other, of: Samples.name(2))
    let plain = index.search(TextQuery("rivers")).filter { $0.lexicalScore > 0 }.map(\.cosine)
    #expect(plain[0] == plain[1] && plain[0] ?? 0 > 100_000)
    let matches = index.search(TextQuery("river", vector: other))
      .sorted { $0.name.low < $1.name.low }.map { $0.cosine ?? 0 }
    #expect(matches[0] > 500_000 && abs(matches[1]) < 200_000 && matches[2] == 1_000_000)
  }

  @Test(arguments: [
    ("parseHTTPDate", "http date"), ("getUserName", "user name"), ("YouTube", "youtube"),
    ("get_user_name", "getUserName"), ("Письма от клиентов", "клиентам"),
    ("أحب القهوة", "قهوة"), ("אני גר בירושלים", "ירושלים"), ("책을 읽었다", "책"),
    ("서울에서 살아요", "서울은"), ("ฉันชอบกาแฟมาก", "กาแฟ"), ("Я видел слово", "словом"),
  ])
  func `words match by subwords and prefixes`(text: String, query: String) {
    let matches = index([text, "something else"]).search(TextQuery(query))
    #expect(numbers(matches.filter { $0.lexicalScore > 0 }) == [0])
  }

  @Test func `scripts without static embeddings produce no false semantic matches`() {
    let index = index(["Клиент переехал в 2020 году", "Η γάτα κοιμάται", "私は東京に住んでいます"])
    #expect(index.search(TextQuery("Погода сегодня хорошая")) == [])
    #expect(index.search(TextQuery("2020")).map(\.cosine) == [nil])
  }
}
