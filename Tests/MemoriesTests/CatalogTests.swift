import Database
import Memories
import MemoryCore
import MemoryStorage
import Operations
import Primitives
import Records
import Testing

/// The persistent index: its agreement with the facts, its slices, and its vectors.
struct CatalogTests {
  private let space = SpaceID.own(of: Scribe.ann)

  private func memory(_ number: Int) -> MemoryID { MemoryID(high: 5, low: UInt64(number)) }

  private func ask(_ shelf: Shelf, _ matter: SpaceQuery.Matter) throws -> SpaceAnswer {
    try shelf.engine.answer(SpaceQuery(space, matter, atMilliseconds: 2_000))
  }

  private func list(_ shelf: Shelf) throws -> [MemoryID] {
    try ask(shelf, .page(beyond: nil, count: 1_000, isAscending: true)).findings.map(\.memory)
  }

  /// Repeats a request as the engine's thread does, and counts the rounds.
  private func rounds(_ shelf: Shelf, _ request: () throws -> Void) throws -> Int {
    for round in 1... {
      shelf.engine.beginRound()
      do { try request() } catch MemoryEngineFault.indexing { continue }
      return round
    }
    return 0
  }

  @Test(arguments: [0, 255, 256, 600])
  func `a cached memory is forgotten, however many facts arrive with that`(others: Int) throws {
    var (scribe, shelf) = (Scribe(), try Shelf())
    try scribe.remember(["tea", "coffee"], at: shelf)
    #expect(try list(shelf) == [memory(1), memory(2)])
    let operations = ((0..<others).map { $0 + 10 } + [1]).map {
      MemoryOperation.forget(MemoryDeletion(agent: Scribe.ann, space: space, memory: memory($0)))
    }
    try shelf.apply(scribe.write(operations).map { (operation: $0.0, stamp: $0.1) })
    #expect(try list(shelf) == [memory(2)])
    try Shelf.settle([shelf])
    #expect(try shelf.engine.store.text(of: memory(1)) == nil)
  }

  @Test func `a replica answers alone only with every text`() throws {
    var scribe = Scribe()
    let (first, second) = (try Shelf(1, of: 2), try Shelf(2, of: 2))
    try second.take(try scribe.remember(["green tea"], at: first).parcel)
    let late = try scribe.remember(["a pot for tea"], at: first, from: 2)
    try second.apply(scribe.facts)
    let question = SpaceQuery(space, .recall("tea", nil), atMilliseconds: 2_000)
    #expect(try second.engine.answerAlone([question])?.count == nil)
    try second.take(late.parcel)
    #expect(try second.engine.answerAlone([question])?.first?.findings.count == 2)
  }

  @Test(arguments: 0..<12 as Range<UInt64>)
  func `lists, sessions and recall follow from the facts, however they arrive`(seed: UInt64) throws
  {
    var (random, scribe, parcel) = (Xoshiro256(seed: seed), Scribe(), ReplicaBatch())
    let (first, second) = (try Shelf(1, of: 2), try Shelf(2, of: 2))
    var alive: [(number: Int, key: Int, session: String)] = []
    for number in 1...60 {
      let gone =
        alive.isEmpty || random.next(below: 3) > 0 ? nil : alive[number % alive.count].number
      alive.removeAll { $0.number == gone }
      if let gone, number.isMultiple(of: 2) {
        let forgetting = MemoryDeletion(agent: Scribe.ann, space: space, memory: memory(gone))
        try first.apply(scribe.write([.forget(forgetting)]).map { (operation: $0.0, stamp: $0.1) })
        continue
      }
      let (key, session) = (random.next(below: 12), "s\(random.next(below: 4))")
      let text = #"{"text":"note \#(number)","session":"\#(session)","key":"k\#(key)"}"#
      let kept = try scribe.remember(
        [text], at: first, from: UInt64(number), replacing: gone.map { [memory($0)] } ?? [])
      (parcel.secrets, parcel.texts) = (kept.parcel.secrets, parcel.texts + kept.parcel.texts)
      alive.append((number, key, session))
      if random.next(below: 10) == 0 { try first.reopen() }
    }
    var facts = scribe.facts
    random.shuffle(&facts)
    for (place, fact) in facts.enumerated() {
      try second.apply([fact])
      if place == facts.count / 2 { try second.take(parcel) }
      // Before the key has come, it refuses.
      _ = try? second.engine.recall("note", in: space)
    }
    let visible = alive.filter { old in
      !alive.contains { $0.key == old.key && $0.number > old.number }
    }
    let sizes = Dictionary(grouping: visible, by: \.session).mapValues { UInt32($0.count) }
    try first.renumberFacts()
    for shelf in [first, second] {
      #expect(try list(shelf) == visible.map { memory($0.number) })
      #expect(try shelf.engine.recall("note", in: space).sorted() == list(shelf))
      let sessions = try ask(shelf, .sessions(beyond: nil, count: 9)).findings
        .map { (String(decoding: $0.text, as: UTF8.self), $0.number) }
      #expect(Dictionary(uniqueKeysWithValues: sessions) == sizes)
      #expect(sessions.first?.0 == visible.last?.session)
    }
    #expect(try ask(first, .recall("note 7", nil)) == ask(second, .recall("note 7", nil)))
  }

  @Test func `one background round evaluates several spaces and keeps them apart`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(["green tea"], at: shelf)
    try scribe.remember(["black tea"], by: Scribe.ben, at: shelf, from: 9_000)
    let before = shelf.engine.evaluationCount
    shelf.engine.beginRound()
    #expect(try shelf.engine.workInBackground().isCurrent)
    #expect(try shelf.engine.recall("tea", in: space).count == 1)
    #expect(try shelf.engine.recall("tea", in: .own(of: Scribe.ben)) == [memory(9_000)])
    #expect(shelf.engine.evaluationCount == before + 2)
  }

  @Test func `after a restart only recall waits, in slices, and nothing is evaluated again`() throws
  {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember((0..<3_000).map { "note \($0)" }, at: shelf)
    try scribe.remember(["tea"], by: Scribe.ben, at: shelf, from: 9_000)
    while try shelf.engine.workInBackground().hasMore {}
    try shelf.reopen()
    let page = SpaceQuery.Matter.page(beyond: nil, count: 20, isAscending: false)
    var listed = 0
    #expect(try rounds(shelf) { listed = try ask(shelf, page).findings.count } == 1 && listed == 20)
    #expect(try rounds(shelf) { try scribe.remember(["one more"], at: shelf, from: 5_000) } == 1)
    #expect(throws: MemoryEngineFault.indexing) { try shelf.engine.recall("note 7", in: space) }
    // In the same round, whose slice the large space has used up.
    #expect(try shelf.engine.recall("tea", in: .own(of: Scribe.ben)) == [memory(9_000)])
    var found: [MemoryID] = []
    #expect(try rounds(shelf) { found = try shelf.engine.recall("note 7", in: space) } > 5)
    #expect(found.first == memory(8) && shelf.engine.evaluationCount == 1)
  }

  @Test func `a large space answers from its postings while its index loads`() throws {
    let shelf = try Shelf()
    var (random, scribe) = (Xoshiro256(seed: 1), Scribe())
    let texts = (0..<20_100).map { number in
      let words = (0..<3).map { _ in "w\(random.next(below: 2_000))" }.joined(separator: " ")
      return #"{"text":"note n\#(number) \#(words)","session":"s\#(number / 10)"}"#
    }
    try scribe.remember(texts, at: shelf)
    var inSession = MemoryFilter()
    inSession.session = "s7"
    // The last text is not posted yet.
    let questions = [("n5 note", MemoryFilter()), ("n20099", MemoryFilter()), ("n72", inSession)]
    let expected = try questions.map { try shelf.engine.recall($0, in: space, $1).first }
    try shelf.reopen()
    for (question, expected) in zip(questions, expected) {
      shelf.engine.beginRound()
      let found = try shelf.engine.recall(question.0, in: space, question.1)
      #expect(found.first == expected && expected != nil)
    }
    shelf.engine.beginRound()
    let first = try ask(shelf, .recall("n5", nil))
    #expect(first.isApproximate && first.searched == 20_100)
    #expect(Set(first.findings.map(\.memory)) == [memory(5), memory(6), memory(7)])
    #expect(throws: MemoryEngineFault.indexing) { try ask(shelf, .recall("n6", nil)) }
    // Without a common word only the whole index can tell.
    var last = first
    #expect(try rounds(shelf) { last = try ask(shelf, .recall("memorandum", nil)) } > 100)
    #expect(!last.isApproximate && last.searched == 20_100)
  }

  @Test(arguments: 0..<3 as Range<UInt64>)
  func `postings are those of the texts that are here`(seed: UInt64) throws {
    let shelf = try Shelf()
    var (random, scribe) = (Xoshiro256(seed: seed), Scribe())
    let file = try SQLiteFile(path: shelf.directory + "/texts.db").open(.writer)
    var alive: [MemoryID] = []
    for start in stride(from: 0, to: 2_400, by: 600) {
      try scribe.remember(
        (start..<start + 600).map { "note n\($0)" }, at: shelf, from: UInt64(start + 1))
      _ = try list(shelf)
      alive += (start..<start + 600).map { memory($0 + 1) }
      random.shuffle(&alive)
      try shelf.engine.store.drop(Array(alive.suffix(200)))
      alive.removeLast(200)
      let posted = try #require(try file.integer("SELECT sum(length(terms)) / 4 FROM entry"))
      #expect(try file.integer("SELECT sum(length(list)) / 8 FROM posting") == posted)
    }
    try shelf.engine.store.drop(alive)
    #expect(try file.integer("SELECT count(*) FROM posting") == 0)
  }

  @Test func `a damaged entry is made again, and a deleted one leaves nothing`() throws {
    let shelf = try Shelf()
    var scribe = Scribe()
    let text = #"{"text":"red apples","session":"private","metadata":{"who":"Grace"}}"#
    try scribe.remember([text, "green pears"], at: shelf)
    #expect(try list(shelf) == [memory(1), memory(2)])
    try shelf.reopen()
    for word in ["private", "Grace"] { #expect(try shelf.hasInFiles(Array(word.utf8)) == false) }
    let file = try SQLiteFile(path: shelf.directory + "/texts.db").open(.writer)
    try file.execute("UPDATE entry SET sealed = zeroblob(length(sealed))")
    #expect(try shelf.engine.recall("apples", in: space).first == memory(1))
    let sealed = try #require(try shelf.engine.store.catalog.entry(of: memory(1), in: space))
      .encrypted
    try shelf.engine.store.drop([memory(1)])
    try shelf.engine.close()
    #expect(try shelf.hasInFiles(Array(sealed.suffix(24))) == false)
    #expect(try file.integer("SELECT count(DISTINCT entry) FROM label") == 1)
    #expect(try ask(shelf, .recall("apples", nil)).missing == 1)
  }

  @Test func `vectors are backfilled, survive a restart, and are made again for another model`()
    throws
  {
    let shelf = try Shelf()
    var scribe = Scribe()
    try scribe.remember(["чай", "собака", "refused"], at: shelf)
    shelf.model = EmbeddingModel(["first"])
    try shelf.reopen()
    _ = try list(shelf)
    func vector(_ place: Int) -> [Int8] { (0..<384).map { $0 == place ? 127 : 0 } }
    let model = EmbeddingModel(["first"]).having(dimensions: 384)
    let texts = try shelf.engine.unembeddedTexts(limit: 9)
    #expect(texts.map(\.words) == ["refused", "собака", "чай"])
    try shelf.engine.use(model)
    try shelf.engine.store(Array(zip(texts, [nil, vector(1), vector(2)])))
    try shelf.renumberFacts()
    let answer = try ask(shelf, .recall("dog", Embedding(numbers: vector(1), model: model.tag)))
    #expect(answer.findings.first?.memory == memory(2) && answer.unembedded == 1)
    #expect(try shelf.engine.embeddingBacklog() == (0, 1))
    try shelf.engine.retryDeferred(limit: 9)
    #expect(try shelf.engine.unembeddedTexts(limit: 9).map(\.words) == ["refused"])
    let wider = model.having(dimensions: 768)
    let foreign = try ask(shelf, .recall("dog", Embedding(numbers: vector(1), model: wider.tag)))
    #expect(foreign.unembedded == 3 && !foreign.findings.contains { $0.memory == memory(2) })
    try shelf.engine.use(wider)
    #expect(try shelf.engine.embeddingBacklog() == (3, 0))
  }
}
