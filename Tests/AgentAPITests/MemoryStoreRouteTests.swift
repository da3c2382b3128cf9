import AgentAPI
import HTTPServer
import JSONText
import Primitives
import Testing

/// Keys, metadata, sessions, deletion by filter, and who may replace what.
struct MemoryStoreRouteTests {
  private let scene: MemoryScene
  private let common = #","space":"common""#

  init() throws { scene = try MemoryScene() }

  @Test func `a key replaces its memory, keeps ten versions, and takes its links along`() {
    let other = scene.remember("Other")
    var id = scene.remember("Version 0", #","key":"home""#)
    scene.must(.put, "/v1/links", #"{"from":"\#(other)","to":"\#(id)"}"#)
    for number in 1...14 { id = scene.remember("Version \(number)", #","key":"home""#) }
    #expect(scene.listed("key=home") == ["Version 14"])
    #expect(scene.recalled("version").filter { $0 != "Other" } == ["Version 14"])
    #expect(scene.must(.get, "/v1/memories/\(id)/history").texts.last == "Version 4")
    let links = scene.must(.get, "/v1/memories/\(other)/graph")["links"]?.array
    #expect(links?.map { $0["to"]?.string } == [id])
    scene.must(.delete, "/v1/memories/\(id)")
    #expect(scene.listed() == ["Other"])
    scene.rememberMany(0..<6) { #""text":"Batch \#($0)","key":"k\#($0 % 2)""# }
    #expect(scene.listed() == ["Batch 5", "Batch 4", "Other"])
  }

  @Test func `a complete replica recalls the same in one visit to its engine`() {
    scene.rememberMany(0..<12) { #""text":"Note \#($0) about tea","key":"k\#($0 % 9)""# }
    _ = scene.remember("Green tea wants cooler water", common)
    let query =
      #"{"query":"tea 7","spaces":["own","common"],"limit":5,"at":"2030-01-01T00:00:00Z"}"#
    let asked = scene.must(.post, "/v1/memories/recall", query)
    scene.memories.recallsAlone = true
    let visits = scene.memories.visitCount
    #expect(scene.must(.post, "/v1/memories/recall", query).compact == asked.compact)
    #expect(asked.texts.count > 1 && scene.memories.visitCount == visits + 1)
  }

  @Test func `of versions that did not see each other the last counts, and none comes back`() {
    scene.remember("First", #","key":"k""#)
    scene.memories.isHeld = false
    for number in 0..<20 { scene.remember("Rival \(number)", #","key":"k""#) }
    let second = scene.remember("Second", #","key":"k","at":"2001-01-01""#)
    scene.memories.isHeld = true
    #expect(scene.listed() == ["Second"] && scene.recalled("first second rival") == ["Second"])
    scene.must(.delete, "/v1/memories/\(second)")
    #expect(scene.listed() == [])
  }

  @Test func `a retry under a key writes nothing, also after a later version`() {
    let body = #"{"text":"Old","key":"k"}"#
    let first = scene.send(.post, "/v1/memories", body, key: "once").json["id"]
    scene.remember("New", #","key":"k""#)
    #expect(scene.send(.post, "/v1/memories", body, key: "once").json["id"] == first)
    #expect(scene.listed() == ["New"])
  }

  @Test func `nobody displaces a memory that it may not delete`() {
    let id = scene.remember("At nine", common + #","key":"ferry""#)
    let (bob, replaces) = (scene.bob.token, #""text":"At five","replaces":["\#(id)"]"#)
    #expect(scene.send(.post, "/v1/memories", "{\(replaces)\(common)}", token: bob).status == 403)
    scene.must(.post, "/v1/spaces/common/import", #"{"memories":[{\#(replaces)}]}"#, token: bob)
    scene.remember("At six", common + #","key":"ferry""#, token: bob)
    let deletion = #"{"key":"ferry"\#(common)}"#
    #expect(
      scene.must(.post, "/v1/memories/forget", deletion, token: bob)["forgotten"]?.integer == 1)
    #expect(scene.listed("space=common") == ["At five", "At nine"])
  }

  @Test(arguments: [
    (#"{"user":"ann"}"#, [0, 2]), (#"{"n":2.0}"#, [2]), (#"{"n":{"$gt":0,"$lte":2}}"#, [1, 2]),
    (#"{"n":{"gte":2.5}}"#, [3]), (#"{"user":{"$in":["ben","cat"]}}"#, [1, 3]),
    (#"{"user":{"$ne":"ann"},"n":{"$nin":[1]}}"#, [3]), (#"{"list":"x3"}"#, [3]),
    (#"{"deep":{"day":{"$lt":"2026-01-02"}}}"#, [0]), (#"{"deep.day":"2026-01-02"}"#, [1]),
    (#"{"n":"2"}"#, []), (#"{"absent":null}"#, []),
  ])
  func `metadata filters mean the same in recall, lists and deletion`(filter: String, found: [Int])
  {
    scene.rememberMany(0..<4) { number in
      let user = number.isMultiple(of: 2) ? "ann" : "ben"
      return #""text":"Note \#(number)","metadata":{"user":"\#(user)","n":\#(number),"#
        + #""list":["y","x\#(number)"],"deep":{"day":"2026-01-0\#(number + 1)"}}"#
    }
    let texts = found.map { "Note \($0)" }
    let escaped = filter.utf8.map { "%" + String($0, radix: 16) }.joined()
    #expect(scene.recalled("note", #","metadata":\#(filter)"#).sorted() == texts)
    #expect(scene.listed("order=oldest&limit=1&metadata=\(escaped)") == texts)
    let reply = scene.must(.post, "/v1/memories/forget", #"{"metadata":\#(filter)}"#)
    #expect(reply["forgotten"]?.integer == Int64(found.count) && reply["more"]?.bool == false)
    #expect(Set(scene.listed()).union(texts).count == 4 && scene.listed().count == 4 - found.count)
  }

  @Test(arguments: [
    "{}", #"{"metadata":{}}"#, #"{"metadata":{"a":{}}}"#, #"{"session":null,"success":true}"#,
    #"{"metadata":{"a":{"$regex":"x"}}}"#, #"{"metadata":{"a":{"$in":1}}}"#, #"{"kinds":[]}"#,
    #"{"metadata":{"a":{"$gt":null}}}"#, #"{"metadata":[]}"#,
    #"{"success":true,"metadata":{}}"#, #"{"success":true,"kinds":[]}"#,
  ])
  func `a deletion without a clear condition is refused`(body: String) {
    scene.remember("Stays")
    #expect(scene.send(.post, "/v1/memories/forget", body).status == 422)
    #expect(scene.listed() == ["Stays"])
  }

  @Test func `filters and deletions reach beyond one scan and one request`() {
    for start in [0, 700, 1_400] {
      scene.rememberMany(start..<start + 700) { #""text":"\#($0)","metadata":{"n":\#($0)}"# }
    }
    #expect(scene.listed("metadata=%7B%22n%22:%7B%22lt%22:2%7D%7D") == ["1", "0"])
    let replies = (0..<3).map { _ in
      scene.must(.post, "/v1/memories/forget", #"{"metadata":{"n":{"$gt":0}}}"#)
    }
    #expect(replies.map { $0["forgotten"]?.integer } == [1_000, 1_000, 99])
    #expect(replies.map { $0["more"]?.bool } == [true, true, false] && scene.listed() == ["0"])
  }

  @Test func `a batch is listed in request order, also after an export and its import`() throws {
    let texts = (0..<40).map(String.init)
    scene.rememberMany(0..<20) { #""text":"\#($0)","at":"2020-01-01""# }
    scene.rememberMany(20..<40) { #""text":"\#($0)""# }
    #expect(scene.listed("order=oldest&limit=7") == texts && scene.listed() == texts.reversed())
    let (second, third) = (try MemoryScene(), try MemoryScene())
    second.importing(scene.export())
    third.importing(second.export())
    #expect(third.listed() == texts.reversed())
  }

  @Test func `sessions are listed with their sizes, the most recently active first`() {
    for session in ["a", "b", "c", "a"] { scene.remember("x", #","session":"\#(session)""#) }
    scene.remember("none")
    scene.must(.post, "/v1/memories/forget", #"{"session":"c"}"#)
    let first = scene.must(.get, "/v1/spaces/own/sessions?limit=1")
    let second = scene.must(.get, "/v1/spaces/own/sessions?cursor=\(first["next"]?.string ?? "")")
    let found = [first, second].flatMap { $0["sessions"]?.array ?? [] }
    #expect(
      found.map { $0["session"] } == ["a", "b"] && found.map { $0["memories"]?.integer } == [2, 1])
  }

  @Test func `an agent removes its own claim of a link, and no other`() {
    let (from, to) = (scene.remember("Tea", common), scene.remember("Calm", common))
    let (body, path) = (#"{"from":"\#(from)","to":"\#(to)"}"#, "/v1/links?from=\(from)&to=\(to)")
    func agents() -> [JSONValue]? {
      scene.must(.get, "/v1/memories/\(to)/graph")["links"]?.array?.first?["agents"]?.array
    }
    for agent in [scene.ada, scene.bob] { scene.must(.put, "/v1/links", body, token: agent.token) }
    scene.must(.delete, path)
    #expect(scene.send(.delete, path).status == 404 && agents()?.count == 1)
    scene.must(.delete, path, token: scene.bob.token)
    #expect(agents() == nil)
  }

  @Test func `before protocol version 7 lists keep their order, and additions wait`() throws {
    let scene = try MemoryScene(rules: 6)
    scene.rememberMany(0..<20) { #""text":"\#($0)""# }
    #expect(scene.listed() == (0..<20).map(String.init).reversed())
    for more in [#""key":"k""#, #""metadata":{}"#, #""at":"1969-01-01""#] {
      #expect(scene.send(.post, "/v1/memories", #"{"text":"x",\#(more)}"#).problem == "not-ready")
    }
  }

  @Test func `events go to the writer and the owner of the space, and to nobody else`() {
    let eve = scene.http.register("Eve")
    let space = scene.make("/v1/spaces", #"{"name":"Team","readers":"swarm"}"#)
    let talks = [scene.ada, scene.bob, eve].map { agent in
      let line = HeardLine()
      let talk = GraphQLSession(on: line, at: scene.http.api, token: Array(agent.token.utf8))
      let query = #"subscription { events(rooms: [\"agent:\#(agent.id)\"]) { events { type } } }"#
      talk.received(Array(#"{"type":"connection_init"}"#.utf8))
      talk.received(Array(#"{"id":"1","type":"subscribe","payload":{"query":"\#(query)"}}"#.utf8))
      return (line: line, talk: talk)
    }
    scene.http.node.pass(milliseconds: 0)
    let id = scene.remember("Secret", #","space":"\#(space)""#, token: scene.bob.token)
    scene.must(.delete, "/v1/memories/\(id)")
    scene.http.node.pass(milliseconds: 100)
    let types = talks.map { line, _ in
      line.sent.compactMap { (try? JSONValue.parse($0))?["payload"]?["data"]?["events"]?["events"] }
        .flatMap { $0.array ?? [] }.compactMap { $0["type"]?.string }
    }
    #expect(types == [["memory:stored", "memory:forgotten"], ["memory:stored"], []])
  }

  @Test func `a batch under one key keeps ten versions`() {
    let first = scene.remember("Before", #","key":"k""#)
    scene.rememberMany(0..<30) { #""text":"\#($0)","key":"k""# }
    let id = scene.must(.get, "/v1/memories")["memories"]?.array?.first?["id"]?.string ?? ""
    let history = scene.must(.get, "/v1/memories/\(id)/history").texts
    #expect(history == (19..<29).reversed().map(String.init))
    #expect(scene.send(.get, "/v1/memories/\(first)").status == 404)
  }

  @Test func `ids beyond 63 bits stay distinct, and the first moment of 1970 is not for ever`() {
    for last in 0...1 {
      scene.remember("\(last)", #","metadata":{"id":1234567890123456789\#(last)}"#)
    }
    scene.remember("Expired", #","expiresAt":"1970-01-01T00:00:00Z""#)
    scene.must(.post, "/v1/memories/forget", #"{"metadata":{"id":12345678901234567890}}"#)
    #expect(scene.listed() == ["1"])
  }
}
