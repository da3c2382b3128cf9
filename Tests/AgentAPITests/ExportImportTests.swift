import HTTPServer
import JSONText
import Memories
import MemoryStorage
import Operations
import Primitives
import Records
import ServiceKit
import Testing

/// The export of a space, and its import into the same, another, or another cluster's space.
struct ExportImportTests {
  private let fixture: MemoryFixture

  init() throws { fixture = try MemoryFixture() }

  /// Populates Ada's space with three versions of a memory, their uses, and a link with
  /// observations.
  private func fill() -> (old: String, current: String, other: String) {
    let old = fixture.remember("Ann likes coffee")
    let middle = fixture.remember("Ann likes cocoa", #","replaces":["\#(old)"]"#)
    let current = fixture.remember("Ann likes tea", #","replaces":["\#(middle)"],"tags":["ann"]"#)
    let other = fixture.remember("Ben is calm", #","expiresAt":"2040-01-01T00:00:00Z""#)
    for (memory, reward) in [(old, "0.25"), (current, "1"), (current, "-0.5")] {
      let body = #"{"success":true,"reward":\#(reward),"latencyMs":7}"#
      fixture.must(.post, "/v1/memories/\(memory)/uses", body)
    }
    let ends = #""from":"\#(current)","to":"\#(other)""#
    fixture.must(.put, "/v1/links", #"{\#(ends),"uplift":0.3,"why":"\#(old)"}"#)
    for index in 0..<10 {
      let body = #"{\#(ends),"with":\#(index < 5),"outcome":0.\#(9 - index)}"#
      fixture.must(.post, "/v1/links/observations", body)
    }
    return (old, current, other)
  }

  @Test func `another cluster gets everything under the same ids`() throws {
    let ids = fill()
    let other = try MemoryFixture()
    other.http.node.wallMilliseconds += 86_400_000
    let counts = other.importing(fixture.export())
    #expect(counts == ["imported": 4, "uses": 3, "links": 1, "observations": 10])
    let local: Set = ["space", "agent", "agents"]
    for path in ["", "/\(ids.old)", "/\(ids.current)/history", "/\(ids.other)/graph"] {
      let (theirs, ours) = (
        other.must(.get, "/v1/memories" + path), fixture.must(.get, "/v1/memories" + path)
      )
      #expect(theirs.without(local) == ours.without(local))
    }
    #expect(
      other.export().reversed().map { $0.without(local) }
        == fixture.export().map { $0.without(local) }, "the last line was written last")
  }

  @Test func `conflicting ids are remapped with their references, and nothing is duplicated`()
    throws
  {
    let ids = fill()
    let (lines, bob) = (fixture.export(), fixture.bob.token)
    #expect(fixture.importing(lines, token: bob)["renamed"] == 4)
    let copy = fixture.export(token: bob)
    let tea = try #require(copy.first { $0["text"] == "Ann likes tea" })
    let calm = try #require(copy.first { $0["text"] == "Ben is calm" })
    let history = tea["history"]?.array ?? []
    #expect(copy.count == 2 && tea["id"]?.string != ids.current)
    #expect(history.map { $0["text"] } == ["Ann likes coffee", "Ann likes cocoa"])
    let link = tea["links"]?.array?.first
    #expect(
      link?["to"] == calm["id"] && link?["claims"]?.array?.first?["why"] == history.first?["id"])
    let written = fixture.http.node.calls.submitted.count
    for token in [bob, fixture.ada.token] {
      #expect(fixture.importing(lines, token: token) == ["existing": 4])
    }
    #expect(fixture.http.node.calls.submitted.count == written)
  }

  @Test func `lost content is restored under its id, and can be replaced and erased`() throws {
    let ids = fill()
    let lines = fixture.export()
    let before = fixture.must(.get, "/v1/memories/\(ids.current)")
    for _ in 0..<2 {
      fixture.loseTexts()
      #expect(fixture.must(.get, "/v1/spaces/own/export")["missing"]?.array?.count == 2)
      #expect(fixture.importing(lines) == ["imported": 4, "restored": 4])
    }
    #expect(fixture.importing(lines) == ["existing": 4])
    #expect(fixture.must(.get, "/v1/memories/\(ids.current)") == before)
    #expect(fixture.export() == lines)
    func recalledIDs() -> [String?] {
      let reply = fixture.must(
        .post, "/v1/memories/recall", #"{"query":"Ann likes","tags":["ann"]}"#)
      return (reply["memories"]?.array ?? []).map { $0["id"]?.string }
    }
    #expect(recalledIDs() == [ids.current])
    #expect(fixture.must(.get, "/v1/memories")["memories"]?.array?.count == 2)
    let newer = fixture.remember(
      "Ann likes water", #","replaces":["\#(ids.current)"],"tags":["ann"]"#)
    #expect(recalledIDs() == [newer])
    fixture.must(.delete, "/v1/memories/\(newer)")
    let forgotten = fixture.http.node.calls.submitted.last?.count
    #expect(forgotten == 1 + 3 * 3, "each of three versions has its card and two copies")
  }

  @Test func `other agents' authorship and endorsements are not imported`() throws {
    let (bob, eve) = (fixture.bob, fixture.http.register("Eve"))
    let insight = fixture.remember("Tea helps", #","kind":"insight""#)
    for agent in [bob, eve] {
      fixture.must(
        .put, "/v1/memories/\(insight)/support", #"{"supports":true}"#, token: agent.token)
    }
    let lines = fixture.export("common")
    let space = fixture.create("/v1/spaces", #"{"name":"Team","readers":"swarm"}"#)
    fixture.importing(lines, into: space, token: bob.token)
    var copy = try #require(fixture.export(space).first)
    #expect(copy["agent"]?.string == bob.id && copy["supporters"] == .strings([bob.id]))
    fixture.importing(lines, into: space, token: eve.token)
    copy = try #require(fixture.export(space).first)
    #expect(Set(copy["supporters"]?.array?.map(\.string) ?? []) == [bob.id, eve.id])
    #expect(copy["formedAt"] == nil)
    // Another agent's lost content is imported as the importer's own memory.
    fixture.loseTexts()
    #expect(
      fixture.importing(lines, into: "common", token: bob.token) == ["imported": 1, "renamed": 1])
    #expect(fixture.export("common").map { $0["agent"]?.string } == [bob.id])
    let closed = fixture.create("/v1/spaces", #"{"name":"Closed"}"#)
    let body = #"{"memories":[{"text":"Tea"}]}"#
    #expect(
      fixture.send(.post, "/v1/spaces/\(closed)/import", body, token: bob.token).status == 404)
    #expect(fixture.send(.get, "/v1/spaces/\(closed)/export", token: bob.token).status == 404)
  }

  @Test func `a deleted memory is restored, and a deleted old version does not become current`() {
    let ids = fill()
    let lines = fixture.export()
    fixture.must(.delete, "/v1/memories/\(ids.old)")
    fixture.must(.delete, "/v1/memories/\(ids.other)")
    #expect(fixture.importing(lines)["imported"] == 1)
    #expect(fixture.importing(lines)["imported"] == nil)
    #expect(fixture.export().map { $0["text"] } == ["Ben is calm", "Ann likes tea"])
  }

  @Test func `another author's lost memory that was replaced does not become current`() {
    let bob = fixture.bob.token
    let old = fixture.remember("Port 5432", #","space":"common""#)
    let earlier = fixture.export("common")
    fixture.remember("Port 6543", #","space":"common","replaces":["\#(old)"]"#)
    let later = fixture.export("common")
    fixture.loseTexts([old])
    for _ in 0..<2 { fixture.importing(earlier, into: "common", token: bob) }
    #expect(fixture.export("common").map { $0["text"] } == ["Port 6543"])
    // The successor, imported later, has the old version in its history.
    fixture.loseTexts(later.compactMap { $0["id"]?.string })
    fixture.importing(later, into: "common", token: bob)
    let lines = fixture.export("common")
    #expect(lines.map { $0["text"] } == ["Port 6543"])
    #expect(lines.first?["history"]?.array?.map { $0["text"] } == ["Port 5432"])
  }

  @Test func `a gap in a history keeps older versions replaced`() throws {
    let old = fixture.remember("First")
    let middle = fixture.remember("Second", #","replaces":["\#(old)"]"#)
    fixture.remember("Third", #","replaces":["\#(middle)"]"#)
    fixture.loseTexts([middle])
    let other = try MemoryFixture()
    for _ in 0..<2 { other.importing(fixture.export()) }
    let lines = other.export()
    #expect(lines.map { $0["text"] } == ["Third"])
    #expect(lines.first?["history"]?.array?.map { $0["text"] } == ["First", nil])
  }

  @Test func `different content with a known id or no id becomes a new memory`() {
    let id = fixture.remember("Tea")
    let lines: [JSONValue] = [["id": .string(id), "text": "Coffee"], ["text": "Cocoa"]]
    #expect(fixture.importing(lines) == ["imported": 2])
    #expect(fixture.importing(lines) == ["existing": 2])
    #expect(fixture.must(.get, "/v1/memories/\(id)")["text"] == "Tea")
  }

  @Test func `concurrent imports do not keep the same ids`() throws {
    _ = fill()
    let (lines, other) = (fixture.export(), try MemoryFixture())
    // Ada's write is not here yet, as if another node had accepted it; the Raft log has her claim.
    other.http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    #expect(other.send(.post, "/v1/spaces/own/import", MemoryFixture.body(lines)).status == 503)
    other.http.node.writeRefusal = nil
    other.loseTexts()
    #expect(other.importing(lines, token: other.bob.token)["renamed"] == 4)
  }

  @Test(arguments: [true, false])
  func `partially overlapping imports do not keep the same ids`(includesSource: Bool) throws {
    _ = fill()
    let (lines, other) = (fixture.export(), try MemoryFixture())
    func body(_ lines: [JSONValue]) throws -> String {
      let source = try #require(lines.first?["space"]?.string)
      return (includesSource ? #"{"source":"\#(source)","# : "{")
        + MemoryFixture.body(lines).dropFirst()
    }
    other.http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    #expect(other.send(.post, "/v1/spaces/own/import", try body(lines)).status == 503)
    other.http.node.writeRefusal = nil
    other.loseTexts()
    let calm = try body(lines.filter { $0["text"] == "Ben is calm" })
    let reply = other.must(.post, "/v1/spaces/own/import", calm, token: other.bob.token)
    #expect(reply["renamed"]?.integer == 1)
  }

  @Test func `concurrent imports from different sources keep their ids`() throws {
    let other = try MemoryFixture()
    for token in [fixture.ada.token, fixture.bob.token] {
      fixture.must(.post, "/v1/memories", #"{"text":"Tea"}"#, token: token)
      let lines = fixture.export(token: token)
      let source = try #require(lines.first?["space"]?.string)
      let body = #"{"source":"\#(source)","# + MemoryFixture.body(lines).dropFirst()
      let target = token == fixture.ada.token ? other.ada.token : other.bob.token
      #expect(
        other.must(.post, "/v1/spaces/own/import", body, token: target)["renamed"]?.integer == 0)
    }
  }

  @Test func `an edited old version does not become current`() {
    let old = fixture.remember("Port 1")
    fixture.remember("Port 2", #","replaces":["\#(old)"]"#)
    fixture.importing([["id": .string(old), "text": "Port one"]])
    #expect(fixture.export().map { $0["text"] } == ["Port 2"])
  }

  @Test func `an older export does not resurrect a version that a newer one replaced`() throws {
    let old = fixture.remember("First")
    let earlier = fixture.export()
    let middle = fixture.remember("Second", #","replaces":["\#(old)"]"#)
    fixture.remember("Third", #","replaces":["\#(middle)"]"#)
    fixture.must(.delete, "/v1/memories/\(middle)")
    let other = try MemoryFixture()
    for lines in [fixture.export(), earlier] { other.importing(lines) }
    #expect(other.export().map { $0["text"] } == ["Third"])
  }

  @Test func `the largest memory and the deepest value round-trip`() throws {
    func nested(_ depth: Int) -> String {
      String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
    }
    let deep = fixture.send(.post, "/v1/memories", #"{"text":"x","data":\#(nested(73))}"#)
    #expect(deep.errors == ["data depth"])
    let first = fixture.remember("x\u{2028}y", #","data":\#(nested(72))"#)
    let wide = String(repeating: "\u{1F600}", count: 8_000)
    let fields = #","input":"\#(wide)","output":"\#(wide)","replaces":["\#(first)"],"code":"#
    #expect(
      fixture.send(
        .post, "/v1/memories",
        #"{"text":"\#(wide)"\#(fields)"\#(String(repeating: "c", count: 2_005))"}"#
      ).status == 422)
    fixture.remember(wide, fields + "\"\(String(repeating: "c", count: 2_004))\"")
    let other = try MemoryFixture()
    other.importing(fixture.export())
    let local: Set = ["space", "agent"]
    #expect(other.export().map { $0.without(local) } == fixture.export().map { $0.without(local) })
    #expect(other.export().first?["history"]?.array?.first?["data"] != nil)
  }

  @Test func `pagination returns each memory once, even if it is replaced between pages`() throws {
    let oldest = fixture.remember("Oldest")
    let facts = (0..<1_000).map { #"{"text":"Fact \#($0)"}"# }.joined(separator: ",")
    fixture.must(.post, "/v1/spaces/own/import", #"{"memories":[\#(facts)]}"#)
    let first = fixture.must(.get, "/v1/spaces/own/export")
    fixture.remember("Newest", #","replaces":["\#(oldest)"]"#)
    let next = try #require(first["next"]?.string)
    // On the second request the order is no longer cached, as on another node.
    for _ in 0..<2 {
      let rest = fixture.must(.get, "/v1/spaces/own/export?cursor=\(next)")
      #expect(rest["memories"]?.array?.map { $0["text"] } == ["Oldest"] && rest["next"] == nil)
    }
    #expect(Set((first["memories"]?.array ?? []).map { $0["id"]?.string }).count == 1_000)
  }
}

extension MemoryFixture {
  func export(_ space: String = "own", token: String? = nil) -> [JSONValue] {
    must(.get, "/v1/spaces/\(space)/export", token: token)["memories"]?.array ?? []
  }

  /// Returns the import request body for exported memories.
  fileprivate static func body(_ lines: [JSONValue]) -> String {
    func all(_ name: String) -> [JSONValue] { lines.flatMap { $0[name]?.array ?? [] } }
    let memories = JSONValue.array(lines.flatMap { ($0["history"]?.array ?? []) + [$0] }).without([
      "space", "agent", "replacedBy", "formedAt", "uses", "successes", "meanReward",
      "meanLatencyMs",
      "meanTokensUsed", "history", "useLog", "links", "observations",
    ])
    let body: JSONValue = [
      "memories": memories, "uses": .array(all("useLog")), "links": .array(all("links")),
      "observations": .array(all("observations")),
    ]
    return String(decoding: body.compact, as: UTF8.self)
  }

  /// Imports exported memories, and returns the counts that are not zero.
  @discardableResult
  func importing(
    _ lines: [JSONValue], into space: String = "own", token: String? = nil
  ) -> [String: Int64] {
    let reply = must(.post, "/v1/spaces/\(space)/import", Self.body(lines), token: token)
    var counts: [String: Int64] = [:]
    for field in reply.object ?? [] where field.value != .integer(0) {
      counts[field.key] = field.value.integer
    }
    return counts
  }

  /// Deletes the content of the given memories from disk, or of all if `ids` is `nil`.
  fileprivate func loseTexts(_ ids: [String]? = nil) {
    let cards = http.node.calls.submitted.joined().compactMap { operation in
      if case .memory(.remember(let card)) = operation { card.memory } else { nil }
    }.filter { ids?.contains($0.description) ?? true }
    memories.withEngine { library in
      try library.store.drop(cards)
    } completion: {
      #expect((try? $0.get()) != nil)
    }
    while http.node.hasPending { http.node.runNext() }
  }
}
