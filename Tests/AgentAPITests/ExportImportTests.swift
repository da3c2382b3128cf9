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
  private let scene: MemoryScene

  init() throws { scene = try MemoryScene() }

  /// Fills Ada's space: a history of three with uses, and a link with observations.
  private func fill() -> (old: String, current: String, other: String) {
    let old = scene.remember("Ann likes coffee")
    let middle = scene.remember("Ann likes cocoa", #","replaces":["\#(old)"]"#)
    let current = scene.remember("Ann likes tea", #","replaces":["\#(middle)"],"tags":["ann"]"#)
    let other = scene.remember("Ben is calm", #","expiresAt":"2040-01-01T00:00:00Z""#)
    for (memory, reward) in [(old, "0.25"), (current, "1"), (current, "-0.5")] {
      let body = #"{"success":true,"reward":\#(reward),"latencyMs":7}"#
      scene.must(.post, "/v1/memories/\(memory)/uses", body)
    }
    let ends = #""from":"\#(current)","to":"\#(other)""#
    scene.must(.put, "/v1/links", #"{\#(ends),"uplift":0.3,"why":"\#(old)"}"#)
    for index in 0..<10 {
      let body = #"{\#(ends),"with":\#(index < 5),"outcome":0.\#(9 - index)}"#
      scene.must(.post, "/v1/links/observations", body)
    }
    return (old, current, other)
  }

  @Test func `another cluster gets everything under the same ids`() throws {
    let ids = fill()
    let other = try MemoryScene()
    other.http.node.wallMilliseconds += 86_400_000
    let counts = other.importing(scene.export())
    #expect(counts == ["imported": 4, "uses": 3, "links": 1, "observations": 10])
    let local: Set = ["space", "agent", "agents"]
    for path in ["", "/\(ids.old)", "/\(ids.current)/history", "/\(ids.other)/graph"] {
      let (theirs, ours) = (
        other.must(.get, "/v1/memories" + path), scene.must(.get, "/v1/memories" + path)
      )
      #expect(theirs.without(local) == ours.without(local))
    }
    #expect(
      other.export().reversed().map { $0.without(local) }
        == scene.export().map { $0.without(local) }, "the last line was written last")
  }

  @Test(arguments: [6, ProtocolVersion.latest])
  func `ids that are taken are derived, references follow, and nothing is added twice`(
    rules: UInt16
  ) throws {
    scene.http.node.control.rules = rules
    let ids = fill()
    let (lines, bob) = (scene.export(), scene.bob.token)
    #expect(scene.importing(lines, token: bob)["renamed"] == 4)
    let copy = scene.export(token: bob)
    let tea = try #require(copy.first { $0["text"] == "Ann likes tea" })
    let calm = try #require(copy.first { $0["text"] == "Ben is calm" })
    let history = tea["history"]?.array ?? []
    #expect(copy.count == 2 && tea["id"]?.string != ids.current)
    #expect(history.map { $0["text"] } == ["Ann likes coffee", "Ann likes cocoa"])
    let link = tea["links"]?.array?.first
    #expect(
      link?["to"] == calm["id"] && link?["claims"]?.array?.first?["why"] == history.first?["id"])
    let written = scene.http.node.calls.submitted.count
    for token in [bob, scene.ada.token] {
      #expect(scene.importing(lines, token: token) == ["existing": 4])
    }
    #expect(scene.http.node.calls.submitted.count == written)
  }

  @Test func `a lost text is restored under its id, and is replaced and erased with it`() throws {
    let ids = fill()
    let lines = scene.export()
    let before = scene.must(.get, "/v1/memories/\(ids.current)")
    for _ in 0..<2 {
      scene.loseTexts()
      #expect(scene.must(.get, "/v1/spaces/own/export")["missing"]?.array?.count == 2)
      #expect(scene.importing(lines) == ["imported": 4, "restored": 4])
    }
    #expect(scene.importing(lines) == ["existing": 4])
    #expect(scene.must(.get, "/v1/memories/\(ids.current)") == before)
    #expect(scene.export() == lines)
    func found() -> [String?] {
      let reply = scene.must(.post, "/v1/memories/recall", #"{"query":"Ann likes","tags":["ann"]}"#)
      return (reply["memories"]?.array ?? []).map { $0["id"]?.string }
    }
    #expect(found() == [ids.current])
    #expect(scene.must(.get, "/v1/memories")["memories"]?.array?.count == 2)
    let newer = scene.remember(
      "Ann likes water", #","replaces":["\#(ids.current)"],"tags":["ann"]"#)
    #expect(found() == [newer])
    scene.must(.delete, "/v1/memories/\(newer)")
    let forgotten = scene.http.node.calls.submitted.last?.count
    #expect(forgotten == 1 + 3 * 3, "each of three versions has its card and two copies")
  }

  @Test func `authorship and support of others are not imported`() throws {
    let (bob, eve) = (scene.bob, scene.http.register("Eve"))
    let insight = scene.remember("Tea helps", #","kind":"insight""#)
    for agent in [bob, eve] {
      scene.must(.put, "/v1/memories/\(insight)/support", #"{"supports":true}"#, token: agent.token)
    }
    let lines = scene.export("common")
    let space = scene.make("/v1/spaces", #"{"name":"Team","readers":"swarm"}"#)
    scene.importing(lines, into: space, token: bob.token)
    var copy = try #require(scene.export(space).first)
    #expect(copy["agent"]?.string == bob.id && copy["supporters"] == .strings([bob.id]))
    scene.importing(lines, into: space, token: eve.token)
    copy = try #require(scene.export(space).first)
    #expect(Set(copy["supporters"]?.array?.map(\.string) ?? []) == [bob.id, eve.id])
    #expect(copy["formedAt"] == nil)
    // A lost text of another agent comes back as the importer's own memory.
    scene.loseTexts()
    #expect(
      scene.importing(lines, into: "common", token: bob.token) == ["imported": 1, "renamed": 1])
    #expect(scene.export("common").map { $0["agent"]?.string } == [bob.id])
    let closed = scene.make("/v1/spaces", #"{"name":"Closed"}"#)
    let body = #"{"memories":[{"text":"Tea"}]}"#
    #expect(scene.send(.post, "/v1/spaces/\(closed)/import", body, token: bob.token).status == 404)
    #expect(scene.send(.get, "/v1/spaces/\(closed)/export", token: bob.token).status == 404)
  }

  @Test func `a deleted memory comes back, and a deleted old version does not become current`() {
    let ids = fill()
    let lines = scene.export()
    scene.must(.delete, "/v1/memories/\(ids.old)")
    scene.must(.delete, "/v1/memories/\(ids.other)")
    #expect(scene.importing(lines)["imported"] == 1)
    #expect(scene.importing(lines)["imported"] == nil)
    #expect(scene.export().map { $0["text"] } == ["Ben is calm", "Ann likes tea"])
  }

  @Test func `another author's lost memory that was replaced does not become current`() {
    let bob = scene.bob.token
    let old = scene.remember("Port 5432", #","space":"common""#)
    let earlier = scene.export("common")
    scene.remember("Port 6543", #","space":"common","replaces":["\#(old)"]"#)
    let later = scene.export("common")
    scene.loseTexts([old])
    for _ in 0..<2 { scene.importing(earlier, into: "common", token: bob) }
    #expect(scene.export("common").map { $0["text"] } == ["Port 6543"])
    // Its successor, imported later, has it as its history.
    scene.loseTexts(later.compactMap { $0["id"]?.string })
    scene.importing(later, into: "common", token: bob)
    let lines = scene.export("common")
    #expect(lines.map { $0["text"] } == ["Port 6543"])
    #expect(lines.first?["history"]?.array?.map { $0["text"] } == ["Port 5432"])
  }

  @Test func `a gap in a history keeps older versions replaced`() throws {
    let old = scene.remember("First")
    let middle = scene.remember("Second", #","replaces":["\#(old)"]"#)
    scene.remember("Third", #","replaces":["\#(middle)"]"#)
    scene.loseTexts([middle])
    let other = try MemoryScene()
    for _ in 0..<2 { other.importing(scene.export()) }
    let lines = other.export()
    #expect(lines.map { $0["text"] } == ["Third"])
    #expect(lines.first?["history"]?.array?.map { $0["text"] } == ["First", nil])
  }

  @Test func `another text under a known id, or under none, is a memory of its own`() {
    let id = scene.remember("Tea")
    let lines: [JSONValue] = [["id": .string(id), "text": "Coffee"], ["text": "Cocoa"]]
    #expect(scene.importing(lines) == ["imported": 2])
    #expect(scene.importing(lines) == ["existing": 2])
    #expect(scene.must(.get, "/v1/memories/\(id)")["text"] == "Tea")
  }

  @Test func `two imports that meet do not keep the same ids`() throws {
    _ = fill()
    let (lines, other) = (scene.export(), try MemoryScene())
    // Ada's write is not here yet, as if another node had taken it; the Raft log has her claim.
    other.http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    #expect(other.send(.post, "/v1/spaces/own/import", MemoryScene.body(lines)).status == 503)
    other.http.node.writeRefusal = nil
    other.loseTexts()
    #expect(other.importing(lines, token: other.bob.token)["renamed"] == 4)
  }

  @Test(arguments: [true, false])
  func `two imports that only overlap do not keep the same ids`(namesSource: Bool) throws {
    _ = fill()
    let (lines, other) = (scene.export(), try MemoryScene())
    func body(_ lines: [JSONValue]) throws -> String {
      let source = try #require(lines.first?["space"]?.string)
      return (namesSource ? #"{"source":"\#(source)","# : "{") + MemoryScene.body(lines).dropFirst()
    }
    other.http.node.writeRefusal = .overloaded(retryAfterSeconds: 1)
    #expect(other.send(.post, "/v1/spaces/own/import", try body(lines)).status == 503)
    other.http.node.writeRefusal = nil
    other.loseTexts()
    let calm = try body(lines.filter { $0["text"] == "Ben is calm" })
    let reply = other.must(.post, "/v1/spaces/own/import", calm, token: other.bob.token)
    #expect(reply["renamed"]?.integer == 1)
  }

  @Test func `imports of different sources keep their ids at the same time`() throws {
    let other = try MemoryScene()
    for token in [scene.ada.token, scene.bob.token] {
      scene.must(.post, "/v1/memories", #"{"text":"Tea"}"#, token: token)
      let lines = scene.export(token: token)
      let source = try #require(lines.first?["space"]?.string)
      let body = #"{"source":"\#(source)","# + MemoryScene.body(lines).dropFirst()
      let target = token == scene.ada.token ? other.ada.token : other.bob.token
      #expect(
        other.must(.post, "/v1/spaces/own/import", body, token: target)["renamed"]?.integer == 0)
    }
  }

  @Test func `an edited old version does not become current`() {
    let old = scene.remember("Port 1")
    scene.remember("Port 2", #","replaces":["\#(old)"]"#)
    scene.importing([["id": .string(old), "text": "Port one"]])
    #expect(scene.export().map { $0["text"] } == ["Port 2"])
  }

  @Test func `an earlier export does not bring back what a later one has replaced`() throws {
    let old = scene.remember("First")
    let earlier = scene.export()
    let middle = scene.remember("Second", #","replaces":["\#(old)"]"#)
    scene.remember("Third", #","replaces":["\#(middle)"]"#)
    scene.must(.delete, "/v1/memories/\(middle)")
    let other = try MemoryScene()
    for lines in [scene.export(), earlier] { other.importing(lines) }
    #expect(other.export().map { $0["text"] } == ["Third"])
  }

  @Test func `the largest memory and the deepest value come back`() throws {
    func nested(_ depth: Int) -> String {
      String(repeating: "[", count: depth) + String(repeating: "]", count: depth)
    }
    let deep = scene.send(.post, "/v1/memories", #"{"text":"x","data":\#(nested(73))}"#)
    #expect(deep.errors == ["data depth"])
    let first = scene.remember("x\u{2028}y", #","data":\#(nested(72))"#)
    let wide = String(repeating: "\u{1F600}", count: 8_000)
    let fields = #","input":"\#(wide)","output":"\#(wide)","replaces":["\#(first)"],"code":"#
    #expect(
      scene.send(
        .post, "/v1/memories",
        #"{"text":"\#(wide)"\#(fields)"\#(String(repeating: "c", count: 2_005))"}"#
      ).status == 422)
    scene.remember(wide, fields + "\"\(String(repeating: "c", count: 2_004))\"")
    let other = try MemoryScene()
    other.importing(scene.export())
    let local: Set = ["space", "agent"]
    #expect(other.export().map { $0.without(local) } == scene.export().map { $0.without(local) })
    #expect(other.export().first?["history"]?.array?.first?["data"] != nil)
  }

  @Test func `pages have every memory once, also one that is replaced meanwhile`() throws {
    let oldest = scene.remember("Oldest")
    let facts = (0..<1_000).map { #"{"text":"Fact \#($0)"}"# }.joined(separator: ",")
    scene.must(.post, "/v1/spaces/own/import", #"{"memories":[\#(facts)]}"#)
    let first = scene.must(.get, "/v1/spaces/own/export")
    scene.remember("Newest", #","replaces":["\#(oldest)"]"#)
    let next = try #require(first["next"]?.string)
    // The second time the order is no longer kept, as at another node.
    for _ in 0..<2 {
      let rest = scene.must(.get, "/v1/spaces/own/export?cursor=\(next)")
      #expect(rest["memories"]?.array?.map { $0["text"] } == ["Oldest"] && rest["next"] == nil)
    }
    #expect(Set((first["memories"]?.array ?? []).map { $0["id"]?.string }).count == 1_000)
  }
}

extension MemoryScene {
  func export(_ space: String = "own", token: String? = nil) -> [JSONValue] {
    must(.get, "/v1/spaces/\(space)/export", token: token)["memories"]?.array ?? []
  }

  /// The import request for exported memories.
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

  /// Deletes texts from the disk: some, or all.
  fileprivate func loseTexts(_ ids: [String]? = nil) {
    let cards = http.node.calls.submitted.joined().compactMap { operation in
      if case .memory(.remember(let card)) = operation { card.memory } else { nil }
    }.filter { ids?.contains($0.description) ?? true }
    memories.consult { library in
      try library.store.drop(cards)
    } completion: {
      #expect((try? $0.get()) != nil)
    }
    while http.node.hasPending { http.node.runNext() }
  }
}
