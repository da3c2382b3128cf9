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

  @Test func `texts are found by words and by meaning`() throws {
    let index = index([
      "The dog barked at the mailman.", "Quarterly revenue grew by four percent.",
      "My puppy loves to chase cats.", "Deploying the server failed twice.",
    ])
    let matches = index.search(TextQuestion("dogs"))
    let dog = try #require(matches.first { $0.name == Samples.name(0) })
    let puppy = try #require(matches.first { $0.name == Samples.name(2) })
    #expect(dog.words > 0)
    #expect(puppy.words == 0)
    #expect(puppy.cosine ?? 0 > 200_000)
    #expect(matches.allSatisfy { $0.cosine ?? 0 <= max(dog.cosine ?? 0, puppy.cosine ?? 0) })
    #expect(matches.map(\.name) == matches.map(\.name).sorted())
  }

  @Test(arguments: ["", " ", "?!", "\u{300}", "👩‍🚀"])
  func `an empty question finds nothing`(text: String) {
    let index = index(["one text", "?", ""])
    #expect(index.count == 3)
    #expect(index.search(TextQuestion(text)) == [])
    #expect(index.similar(to: PreparedText(text), from: -1_000_000, count: 5).isEmpty)
  }

  @Test func `a question of stop words finds them`() {
    let index = index(["who is it", "completely different"])
    #expect(index.search(TextQuestion("Who is it?")).contains { $0.words > 0 })
    #expect(index.search(TextQuestion("Who is different?")).filter { $0.words > 0 }.count == 1)
  }

  @Test func `languages without room between words are found by characters`() {
    let index = index(["私は東京に住んでいます", "ราคาเท่าไหร่", "Я живу в Москве", "서울에서 만나요"])
    let questions = [("東京", 0), ("ราคา", 1), ("МОСКВЕ", 2), ("서울", 3)]
    for (question, number) in questions {
      let matches = index.search(TextQuestion(question)).filter { $0.words > 0 }
      #expect(numbers(matches) == [UInt64(number)], "\(question)")
    }
  }

  @Test func `a text of 20,000 characters is found`() {
    var random = Xoshiro256(seed: 5)
    var long = "zebra "
    while long.utf8.count < 20_000 { long += Samples.text(&random) + " " }
    let index = index([long, "a zebra"])
    let matches = index.search(TextQuestion("zebras"))
    #expect(matches.count == 2)
    #expect(matches.allSatisfy { $0.words > 0 })
    #expect(index.search(TextQuestion(long)).count == 2)
  }

  @Test func `a text replaces the one of its name`() {
    var index = index(["green apples", "blue whales"])
    index.insert(Samples.name(0), "red bicycles")
    #expect(index.count == 2)
    #expect(index.search(TextQuestion("apple")).allSatisfy { $0.words == 0 })
    #expect(index.search(TextQuestion("bicycle")).contains { $0.words > 0 })
  }

  @Test func `what is removed gives its room back`() {
    var random = Xoshiro256(seed: 1)
    var index = TextIndex()
    for number in 0..<3_000 { index.insert(Samples.name(number), Samples.text(&random)) }
    let full = index.byteCount
    #expect(full < 3_000 * 900)
    for number in 0..<3_000 { index.remove(Samples.name(number)) }
    index.remove(Samples.name(7))
    #expect(index.count == 0)
    #expect(index.byteCount < full / 50)
    #expect(index.search(TextQuestion("river")) == [])
  }

  @Test func `a copy keeps what it had`() {
    var index = index((0..<70).map { "river number \($0)" })
    let copy = index
    let before = copy.search(TextQuestion("river 5"))
    for number in 0..<60 { index.remove(Samples.name(number)) }
    index.insert(Samples.name(65), "no longer the same")
    #expect(copy.search(TextQuestion("river 5")) == before)
    #expect(before.count == 70)
  }

  @Test func `copies answer on several threads at once`() async {
    let index = index((0..<3_000).map { "river number \($0) of \($0 % 17)" })
    let expected = index.search(TextQuestion("river 5"))
    await withTaskGroup { group in
      for _ in 0..<8 { group.addTask { index.search(TextQuestion("river 5")) == expected } }
      for await isEqual in group { #expect(isEqual) }
    }
  }

  @Test func `filters come before ranks`() {
    let index = index((0..<500).map { "river \($0 % 2 == 0 ? "river river" : "\($0)")" })
    let matches = index.search(TextQuestion("river"), count: 10, among: { $0.low % 2 == 1 })
    #expect(matches.count >= 10)
    #expect(matches.allSatisfy { $0.name.low % 2 == 1 && $0.words > 0 && $0.cosine ?? 0 > 0 })
    #expect(index.search(TextQuestion("river"), count: 0) == [])
    #expect(index.search(TextQuestion("river"), among: { _ in false }) == [])
    #expect(index.search(TextQuestion("river"), count: .max).count == 500)
  }

  @Test func `near copies are found, also in a script that the table does not know`() throws {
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

  @Test func `another model's vector is compared where both have one, else the table's`() throws {
    var random = Xoshiro256(seed: 3)
    let (one, other) = (Samples.vector(&random), try #require(Samples.vector(&random)))
    var index = index(["a quiet river"])
    index.insert(Samples.name(1), "a quiet river", vector: one)
    index.insert(Samples.name(2), "invoices")
    index.setVector(other, of: Samples.name(2))
    let plain = index.search(TextQuestion("rivers")).filter { $0.words > 0 }.map(\.cosine)
    #expect(plain[0] == plain[1] && plain[0] ?? 0 > 100_000)
    let matches = index.search(TextQuestion("river", vector: other))
      .sorted { $0.name.low < $1.name.low }.map { $0.cosine ?? 0 }
    #expect(matches[0] > 500_000 && abs(matches[1]) < 200_000 && matches[2] == 1_000_000)
  }

  @Test(arguments: [
    ("parseHTTPDate", "http date"), ("getUserName", "user name"), ("YouTube", "youtube"),
    ("get_user_name", "getUserName"), ("Письма от клиентов", "клиентам"),
    ("أحب القهوة", "قهوة"), ("אני גר בירושלים", "ירושלים"), ("책을 읽었다", "책"),
    ("서울에서 살아요", "서울은"), ("ฉันชอบกาแฟมาก", "กาแฟ"), ("Я видел слово", "словом"),
  ])
  func `words are found by their parts and beginnings`(text: String, question: String) {
    let matches = index([text, "something else"]).search(TextQuestion(question))
    #expect(numbers(matches.filter { $0.words > 0 }) == [0])
  }

  @Test func `sentences in another script do not all mean the same`() {
    let index = index(["Клиент переехал в 2020 году", "Η γάτα κοιμάται", "私は東京に住んでいます"])
    #expect(index.search(TextQuestion("Погода сегодня хорошая")) == [])
    #expect(index.search(TextQuestion("2020")).map(\.cosine) == [nil])
  }
}
