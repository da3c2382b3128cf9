import Database
import Memories
import MemoryCore
import MemoryStorage
import Operations
import Primitives
import Records
import Testing

/// The persistent index: consistency with the facts, time-sliced loading, and vectors.
struct CatalogTests {
  private let space = SpaceID.own(of: MemoryWriter.ann)

  private func memory(_ number: Int) -> MemoryID { MemoryID(high: 5, low: UInt64(number)) }

  private func runQuery(_ node: EngineNode, _ kind: SpaceQuery.Kind) throws -> SpaceResponse {
    try node.engine.response(SpaceQuery(space, kind, atMilliseconds: 2_000))
  }

  private func list(_ node: EngineNode) throws -> [MemoryID] {
    try runQuery(node, .page(beyond: nil, count: 1_000, isAscending: true)).hits.map(\.memory)
  }

  private func link(
    _ pairs: [(source: MemoryID, target: MemoryID)], at node: EngineNode,
    by writer: inout MemoryWriter
  ) throws {
    let links = pairs.map {
      MemoryOperation.link(
        MemoryLink(
          agent: MemoryWriter.ann, space: space, source: $0.source, target: $0.target,
          relation: "causes", uplift: SignedFraction(0), confidenceMillionths: 0, reason: nil))
    }
    try node.apply(writer.write(links).map { (operation: $0.0, stamp: $0.1) })
  }

  /// Retries a request as the engine's thread does, and returns the number of rounds.
  private func rounds(_ node: EngineNode, _ request: () throws -> Void) throws -> Int {
    for round in 1... {
      node.engine.beginRound()
      do { try request() } catch MemoryEngineFault.indexing { continue }
      return round
    }
    return 0
  }

  @Test(arguments: [0, 255, 256, 600])
  func `a cached memory is deleted, however many facts arrive with the deletion`(others: Int) throws
  {
    var (writer, node) = (MemoryWriter(), try EngineNode())
    try writer.remember(["tea", "coffee"], at: node)
    #expect(try list(node) == [memory(1), memory(2)])
    let operations = ((0..<others).map { $0 + 10 } + [1]).map {
      MemoryOperation.forget(
        MemoryDeletion(agent: MemoryWriter.ann, space: space, memory: memory($0)))
    }
    try node.apply(writer.write(operations).map { (operation: $0.0, stamp: $0.1) })
    #expect(try list(node) == [memory(2)])
    try EngineNode.settle([node])
    #expect(try node.engine.store.text(of: memory(1)) == nil)
  }

  @Test(arguments: [2, 160, 500])
  func `a memory keeps no mention of links from purged memories`(sourceCount: Int) throws {
    var (writer, node) = (MemoryWriter(), try EngineNode())
    try writer.remember((0...sourceCount).map { "note \($0)" }, at: node)
    let (target, sources) = (memory(1), (2...sourceCount + 1).map(memory))
    try link(sources.map { ($0, target) }, at: node, by: &writer)
    #expect(try list(node).count == sourceCount + 1)
    let mentions = try node.engine.store.catalog.mentions(of: target)
    #expect(mentions.count == sourceCount)

    try node.purge(Array(sources.dropLast()), in: space)
    var rounds = 0
    repeat {
      node.engine.beginRound()
      rounds += 1
    } while try node.engine.workInBackground().hasMore
    #expect(try node.engine.store.catalog.mentions(of: target) == mentions.suffix(1))
    #expect(rounds < 60, "the sweep ends after one whole pass")
  }

  @Test func `one purged memory takes all its links with it`() throws {
    var (writer, node) = (MemoryWriter(), try EngineNode())
    try writer.remember((0...600).map { "note \($0)" }, at: node)
    try link((2...601).map { (memory(1), memory($0)) }, at: node, by: &writer)
    #expect(try list(node).count == 601)
    #expect(try node.engine.store.catalog.mentions(after: nil, limit: 1_000).count == 600)
    try node.purge([memory(1)], in: space)
    repeat { node.engine.beginRound() } while try node.engine.workInBackground().hasMore
    #expect(try node.engine.store.catalog.mentions(after: nil, limit: 1_000).isEmpty)
  }

  @Test func `no graph leads through a purged memory, also in a rebuilt catalog`() throws {
    var (writer, node) = (MemoryWriter(), try EngineNode())
    try writer.remember(["tea", "milk", "sugar"], at: node)
    try link([(memory(1), memory(3)), (memory(2), memory(3))], at: node, by: &writer)
    func linkCount() throws -> Int {
      try node.engine.reader(of: space).links(around: memory(1), depth: 4, relation: nil).count
    }
    #expect(try list(node).count == 3 && linkCount() == 2)
    try node.purge([memory(3)], in: space)
    for _ in 0..<2 {
      #expect(try list(node) == [memory(1), memory(2)])
      #expect(try linkCount() == 1)
      try node.renumberFacts()
    }
  }

  @Test func `a replica responds alone only if it has every text`() throws {
    var writer = MemoryWriter()
    let (first, second) = (try EngineNode(1, of: 2), try EngineNode(2, of: 2))
    try second.receive(try writer.remember(["green tea"], at: first).batch)
    let late = try writer.remember(["a pot for tea"], at: first, from: 2)
    try second.apply(writer.facts)
    let query = SpaceQuery(space, .recall("tea", nil), atMilliseconds: 2_000)
    #expect(try second.engine.localResponses([query])?.count == nil)
    try second.receive(late.batch)
    #expect(try second.engine.localResponses([query])?.first?.hits.count == 2)
  }

  @Test(arguments: 0..<12 as Range<UInt64>)
  func `lists, sessions and recall do not depend on the arrival order of facts`(seed: UInt64) throws
  {
    var (random, writer, batch) = (Xoshiro256(seed: seed), MemoryWriter(), ReplicaBatch())
    let (first, second) = (try EngineNode(1, of: 2), try EngineNode(2, of: 2))
    var live: [(number: Int, key: Int, session: String)] = []
    for number in 1...60 {
      let removed =
        live.isEmpty || random.next(below: 3) > 0 ? nil : live[number % live.count].number
      live.removeAll { $0.number == removed }
      if let removed, number.isMultiple(of: 2) {
        let deletion = MemoryDeletion(
          agent: MemoryWriter.ann, space: space, memory: memory(removed))
        try first.apply(writer.write([.forget(deletion)]).map { (operation: $0.0, stamp: $0.1) })
        continue
      }
      let (key, session) = (random.next(below: 12), "s\(random.next(below: 4))")
      let text = #"{"text":"note \#(number)","session":"\#(session)","key":"k\#(key)"}"#
      let stored = try writer.remember(
        [text], at: first, from: UInt64(number), replacing: removed.map { [memory($0)] } ?? [])
      (batch.secrets, batch.texts) = (stored.batch.secrets, batch.texts + stored.batch.texts)
      live.append((number, key, session))
      if random.next(below: 10) == 0 { try first.reopen() }
    }
    var facts = writer.facts
    random.shuffle(&facts)
    for (index, fact) in facts.enumerated() {
      try second.apply([fact])
      if index == facts.count / 2 { try second.receive(batch) }
      // Recall throws until the key has arrived.
      _ = try? second.engine.recall("note", in: space)
    }
    let visible = live.filter { old in
      !live.contains { $0.key == old.key && $0.number > old.number }
    }
    let sizes = Dictionary(grouping: visible, by: \.session).mapValues { UInt32($0.count) }
    try first.renumberFacts()
    for node in [first, second] {
      #expect(try list(node) == visible.map { memory($0.number) })
      #expect(try node.engine.recall("note", in: space).sorted() == list(node))
      let sessions = try runQuery(node, .sessions(beyond: nil, count: 9)).hits
        .map { (String(decoding: $0.text, as: UTF8.self), $0.number) }
      #expect(Dictionary(uniqueKeysWithValues: sessions) == sizes)
      #expect(sessions.first?.0 == visible.last?.session)
    }
    #expect(try runQuery(first, .recall("note 7", nil)) == runQuery(second, .recall("note 7", nil)))
  }

  @Test func `one background round evaluates several spaces and keeps them apart`() throws {
    let node = try EngineNode()
    var writer = MemoryWriter()
    try writer.remember(["green tea"], at: node)
    try writer.remember(["black tea"], by: MemoryWriter.ben, at: node, from: 9_000)
    let before = node.engine.evaluationCount
    node.engine.beginRound()
    #expect(try node.engine.workInBackground().isCurrent)
    #expect(try node.engine.recall("tea", in: space).count == 1)
    #expect(try node.engine.recall("tea", in: .own(of: MemoryWriter.ben)) == [memory(9_000)])
    #expect(node.engine.evaluationCount == before + 2)
  }

  @Test func `after a restart only recall waits for the index, and nothing is reevaluated`() throws
  {
    let node = try EngineNode()
    var writer = MemoryWriter()
    try writer.remember((0..<3_000).map { "note \($0)" }, at: node)
    try writer.remember(["tea"], by: MemoryWriter.ben, at: node, from: 9_000)
    while try node.engine.workInBackground().hasMore {}
    try node.reopen()
    let page = SpaceQuery.Kind.page(beyond: nil, count: 20, isAscending: false)
    var listed = 0
    #expect(try rounds(node) { listed = try runQuery(node, page).hits.count } == 1 && listed == 20)
    #expect(try rounds(node) { try writer.remember(["one more"], at: node, from: 5_000) } == 1)
    #expect(throws: MemoryEngineFault.indexing) { try node.engine.recall("note 7", in: space) }
    // In the same round, whose slice the large space has used up.
    #expect(try node.engine.recall("tea", in: .own(of: MemoryWriter.ben)) == [memory(9_000)])
    var found: [MemoryID] = []
    #expect(try rounds(node) { found = try node.engine.recall("note 7", in: space) } > 5)
    #expect(found.first == memory(8) && node.engine.evaluationCount == 1)
  }

  @Test func `a large space is searched by its postings while its index loads`() throws {
    let node = try EngineNode()
    var (random, writer) = (Xoshiro256(seed: 1), MemoryWriter())
    let texts = (0..<20_100).map { number in
      let words = (0..<3).map { _ in "w\(random.next(below: 2_000))" }.joined(separator: " ")
      return #"{"text":"note n\#(number) \#(words)","session":"s\#(number / 10)"}"#
    }
    try writer.remember(texts, at: node)
    var inSession = MemoryFilter()
    inSession.session = "s7"
    // The last text has no postings yet.
    let queries = [("n5 note", MemoryFilter()), ("n20099", MemoryFilter()), ("n72", inSession)]
    let expected = try queries.map { try node.engine.recall($0, in: space, $1).first }
    try node.reopen()
    for (query, expected) in zip(queries, expected) {
      node.engine.beginRound()
      let found = try node.engine.recall(query.0, in: space, query.1)
      #expect(found.first == expected && expected != nil)
    }
    node.engine.beginRound()
    let first = try runQuery(node, .recall("n5", nil))
    #expect(first.isApproximate && first.searched == 20_100)
    #expect(Set(first.hits.map(\.memory)) == [memory(5), memory(6), memory(7)])
    #expect(throws: MemoryEngineFault.indexing) { try runQuery(node, .recall("n6", nil)) }
    // A query that shares no word with any text needs the complete index.
    var last = first
    #expect(try rounds(node) { last = try runQuery(node, .recall("memorandum", nil)) } > 100)
    #expect(!last.isApproximate && last.searched == 20_100)
  }

  @Test func `a hash collision in the postings adds no unrelated memory to a recall`() throws {
    let node = try EngineNode()
    var writer = MemoryWriter()
    let words = { (number: Int64) in "a\(number) b\(number)" }
    try writer.remember((1...20_000).map(words), at: node)
    _ = try node.engine.recall(words(1), in: space)
    try node.reopen()
    // Among 40,000 distinct words, about 47 pairs share a 24-bit code.
    let file = try SQLiteFile(path: node.directory + "/texts.db").open(.writer)
    let collision = """
      WITH code(id, value) AS (
        SELECT id, substr(terms, 2, 3) FROM entry UNION SELECT id, substr(terms, 6, 3) FROM entry)
      SELECT min(id) FROM code WHERE value NOT NULL GROUP BY value HAVING count(*) > 1 LIMIT 1
      """
    let entry = try #require(try file.integer(collision))
    node.engine.beginRound()
    let response = try runQuery(node, .recall(words(entry), nil))
    #expect(response.isApproximate)
    #expect(response.hits.map(\.memory) == [memory(Int(entry))])
  }

  @Test(arguments: 0..<3 as Range<UInt64>)
  func `postings cover exactly the stored texts`(seed: UInt64) throws {
    let node = try EngineNode()
    var (random, writer) = (Xoshiro256(seed: seed), MemoryWriter())
    let file = try SQLiteFile(path: node.directory + "/texts.db").open(.writer)
    var live: [MemoryID] = []
    for start in stride(from: 0, to: 2_400, by: 600) {
      try writer.remember(
        (start..<start + 600).map { "note n\($0)" }, at: node, from: UInt64(start + 1))
      _ = try list(node)
      live += (start..<start + 600).map { memory($0 + 1) }
      random.shuffle(&live)
      try node.engine.store.drop(Array(live.suffix(200)))
      live.removeLast(200)
      let posted = try #require(try file.integer("SELECT sum(length(terms)) / 4 FROM entry"))
      #expect(try file.integer("SELECT sum(length(list)) / 8 FROM posting") == posted)
    }
    try node.engine.store.drop(live)
    #expect(try file.integer("SELECT count(*) FROM posting") == 0)
  }

  @Test func `a corrupt entry is rebuilt, and a deleted one leaves no trace`() throws {
    let node = try EngineNode()
    var writer = MemoryWriter()
    let text = #"{"text":"red apples","session":"private","metadata":{"who":"Grace"}}"#
    try writer.remember([text, "green pears"], at: node)
    #expect(try list(node) == [memory(1), memory(2)])
    try node.reopen()
    for word in ["private", "Grace"] { #expect(try node.filesContain(Array(word.utf8)) == false) }
    let file = try SQLiteFile(path: node.directory + "/texts.db").open(.writer)
    try file.execute("UPDATE entry SET sealed = zeroblob(length(sealed))")
    #expect(try node.engine.recall("apples", in: space).first == memory(1))
    let ciphertext = try #require(try node.engine.store.catalog.entry(of: memory(1), in: space))
      .encrypted
    try node.engine.store.drop([memory(1)])
    try node.engine.close()
    #expect(try node.filesContain(Array(ciphertext.suffix(24))) == false)
    #expect(try file.integer("SELECT count(DISTINCT entry) FROM label") == 1)
    #expect(try runQuery(node, .recall("apples", nil)).missing == 1)
  }

  @Test func `vectors are backfilled, survive a restart, and are recomputed for another model`()
    throws
  {
    let node = try EngineNode()
    var writer = MemoryWriter()
    try writer.remember(["чай", "собака", "refused"], at: node)
    node.model = EmbeddingModel(["first"])
    try node.reopen()
    _ = try list(node)
    func vector(_ index: Int) -> [Int8] { (0..<384).map { $0 == index ? 127 : 0 } }
    let model = EmbeddingModel(["first"]).having(dimensions: 384)
    let texts = try node.engine.unembeddedTexts(limit: 9)
    #expect(texts.map(\.words) == ["refused", "собака", "чай"])
    try node.engine.use(model)
    try node.engine.store(Array(zip(texts, [nil, vector(1), vector(2)])))
    try node.renumberFacts()
    let result = try runQuery(node, .recall("dog", Embedding(numbers: vector(1), model: model.tag)))
    #expect(result.hits.first?.memory == memory(2) && result.unembedded == 1)
    #expect(try node.engine.embeddingBacklog() == (0, 1))
    try node.engine.retryDeferred(limit: 9)
    #expect(try node.engine.unembeddedTexts(limit: 9).map(\.words) == ["refused"])
    let wider = model.having(dimensions: 768)
    let foreign = try runQuery(
      node, .recall("dog", Embedding(numbers: vector(1), model: wider.tag)))
    #expect(foreign.unembedded == 3 && !foreign.hits.contains { $0.memory == memory(2) })
    try node.engine.use(wider)
    #expect(try node.engine.embeddingBacklog() == (3, 0))
  }
}
