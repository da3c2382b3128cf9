import AgentAPI
import HTTPServer
import JSONText
import Primitives
import Testing

/// Memory keys, metadata, sessions, deletion by filter, and replacement permissions.
struct MemoryStoreRouteTests {
  private let fixture: MemoryFixture
  private let common = #","space":"common""#

  init() throws { fixture = try MemoryFixture() }

  @Test func `a keyed write replaces the memory, keeps ten versions, and inherits its links`() {
    let other = fixture.remember("Other")
    var id = fixture.remember("Version 0", #","key":"home""#)
    fixture.must(.put, "/v1/links", #"{"from":"\#(other)","to":"\#(id)"}"#)
    for number in 1...14 { id = fixture.remember("Version \(number)", #","key":"home""#) }
    #expect(fixture.listed("key=home") == ["Version 14"])
    #expect(fixture.recalled("version").filter { $0 != "Other" } == ["Version 14"])
    #expect(fixture.must(.get, "/v1/memories/\(id)/history").texts.last == "Version 4")
    let links = fixture.must(.get, "/v1/memories/\(other)/graph")["links"]?.array
    #expect(links?.map { $0["to"]?.string } == [id])
    fixture.must(.delete, "/v1/memories/\(id)")
    #expect(fixture.listed() == ["Other"])
    fixture.rememberMany(0..<6) { #""text":"Batch \#($0)","key":"k\#($0 % 2)""# }
    #expect(fixture.listed() == ["Batch 5", "Batch 4", "Other"])
  }

  @Test func `a complete replica returns the same recall results in one engine call`() {
    fixture.rememberMany(0..<12) { #""text":"Note \#($0) about tea","key":"k\#($0 % 9)""# }
    _ = fixture.remember("Green tea wants cooler water", common)
    let query =
      #"{"query":"tea 7","spaces":["own","common"],"limit":5,"at":"2030-01-01T00:00:00Z"}"#
    let baseline = fixture.must(.post, "/v1/memories/recall", query)
    fixture.memories.recallsLocally = true
    let calls = fixture.memories.engineCallCount
    #expect(fixture.must(.post, "/v1/memories/recall", query).compact == baseline.compact)
    #expect(baseline.texts.count > 1 && fixture.memories.engineCallCount == calls + 1)
  }

  @Test func `the last concurrent version wins, and deleting it resurrects no other`() {
    fixture.remember("First", #","key":"k""#)
    fixture.memories.hasReplica = false
    for number in 0..<20 { fixture.remember("Rival \(number)", #","key":"k""#) }
    let second = fixture.remember("Second", #","key":"k","at":"2001-01-01""#)
    fixture.memories.hasReplica = true
    #expect(fixture.listed() == ["Second"] && fixture.recalled("first second rival") == ["Second"])
    fixture.must(.delete, "/v1/memories/\(second)")
    #expect(fixture.listed() == [])
  }

  @Test func `deleting a version keeps the later ones`() {
    let ids = (0..<4).map { fixture.remember("Version \($0)", #","key":"k""#) }
    fixture.must(.delete, "/v1/memories/\(ids[1])")
    #expect(ids.map { fixture.send(.get, "/v1/memories/\($0)").status } == [404, 404, 200, 200])
  }

  @Test func `a retried keyed write has no effect, even after a later version`() {
    let body = #"{"text":"Old","key":"k"}"#
    let first = fixture.send(.post, "/v1/memories", body, key: "once").json["id"]
    fixture.remember("New", #","key":"k""#)
    #expect(fixture.send(.post, "/v1/memories", body, key: "once").json["id"] == first)
    #expect(fixture.listed() == ["New"])
  }

  @Test func `an agent cannot replace a memory that it may not delete`() {
    let id = fixture.remember("At nine", common + #","key":"ferry""#)
    let (bob, replaces) = (fixture.bob.token, #""text":"At five","replaces":["\#(id)"]"#)
    #expect(fixture.send(.post, "/v1/memories", "{\(replaces)\(common)}", token: bob).status == 403)
    fixture.must(.post, "/v1/spaces/common/import", #"{"memories":[{\#(replaces)}]}"#, token: bob)
    fixture.remember("At six", common + #","key":"ferry""#, token: bob)
    let deletion = #"{"key":"ferry"\#(common)}"#
    #expect(
      fixture.must(.post, "/v1/memories/forget", deletion, token: bob)["forgotten"]?.integer == 1)
    #expect(fixture.listed("space=common") == ["At five", "At nine"])
  }

  @Test(arguments: [
    (#"{"user":"ann"}"#, [0, 2]), (#"{"n":2.0}"#, [2]), (#"{"n":{"$gt":0,"$lte":2}}"#, [1, 2]),
    (#"{"n":{"gte":2.5}}"#, [3]), (#"{"user":{"$in":["ben","cat"]}}"#, [1, 3]),
    (#"{"user":{"$ne":"ann"},"n":{"$nin":[1]}}"#, [3]), (#"{"list":"x3"}"#, [3]),
    (#"{"deep":{"day":{"$lt":"2026-01-02"}}}"#, [0]), (#"{"deep.day":"2026-01-02"}"#, [1]),
    (#"{"n":"2"}"#, []),
  ])
  func `metadata filters behave the same in recall, lists and deletion`(
    filter: String, found: [Int]
  ) {
    fixture.rememberMany(0..<4) { number in
      let user = number.isMultiple(of: 2) ? "ann" : "ben"
      return #""text":"Note \#(number)","metadata":{"user":"\#(user)","n":\#(number),"#
        + #""list":["y","x\#(number)"],"deep":{"day":"2026-01-0\#(number + 1)"}}"#
    }
    let texts = found.map { "Note \($0)" }
    let escaped = filter.utf8.map { "%" + String($0, radix: 16) }.joined()
    #expect(fixture.recalled("note", #","metadata":\#(filter)"#).sorted() == texts)
    #expect(fixture.listed("order=oldest&limit=1&metadata=\(escaped)") == texts)
    let reply = fixture.must(.post, "/v1/memories/forget", #"{"metadata":\#(filter)}"#)
    #expect(reply["forgotten"]?.integer == Int64(found.count) && reply["more"]?.bool == false)
    #expect(
      Set(fixture.listed()).union(texts).count == 4 && fixture.listed().count == 4 - found.count)
  }

  @Test(arguments: [
    "{}", #"{"metadata":{}}"#, #"{"metadata":{"a":{}}}"#, #"{"session":null,"success":true}"#,
    #"{"metadata":{"a":{"$regex":"x"}}}"#, #"{"metadata":{"a":{"$in":1}}}"#, #"{"kinds":[]}"#,
    #"{"metadata":{"a":{"$gt":null}}}"#, #"{"metadata":[]}"#,
    #"{"success":true,"metadata":{}}"#, #"{"success":true,"kinds":[]}"#,
    #"{"kinds":["fact"],"space":null}"#, #"{"kinds":["fact"],"sesion":"a"}"#,
    #"{"kinds":["fact"],"session":" "}"#, #"{"kinds":["fact"],"tags":[]}"#,
    #"{"kinds":["fact"],"since":""}"#, #"{"kinds":["fact"],"metadata":null}"#,
    #"{"metadata":{"a":null}}"#, #"{"metadata":{"a":{"$ne":null}}}"#,
    #"{"metadata":{"a":{"$ne":""}}}"#, #"{"metadata":{"a":{"$nin":[]}}}"#,
    #"{"metadata":{"a":{"$nin":["b",null]}}}"#, #"{"metadata":{"NOT":[{"a":{"$in":[]}}]}}"#,
  ])
  func `a deletion with an empty or invalid filter is rejected`(body: String) {
    fixture.remember("Stays")
    #expect(fixture.send(.post, "/v1/memories/forget", body).status == 422)
    #expect(fixture.listed() == ["Stays"])
  }

  @Test func `an event expires only if it or its space has a lifetime`() {
    let space = fixture.create("/v1/spaces", #"{"name":"log","lifetimeSeconds":60}"#)
    let events = ["own", space].map {
      fixture.create("/v1/memories", #"{"kind":"event","type":"deploy","space":"\#($0)"}"#)
    }
    fixture.http.node.wallMilliseconds += 31 * 86_400_000
    #expect(events.map { fixture.send(.get, "/v1/memories/\($0)").status } == [200, 404])
  }

  @Test func `filters and deletions span several scans and requests`() {
    for start in [0, 700, 1_400] {
      fixture.rememberMany(start..<start + 700) { #""text":"\#($0)","metadata":{"n":\#($0)}"# }
    }
    #expect(fixture.listed("metadata=%7B%22n%22:%7B%22lt%22:2%7D%7D") == ["1", "0"])
    let replies = (0..<3).map { _ in
      fixture.must(.post, "/v1/memories/forget", #"{"metadata":{"n":{"$gt":0}}}"#)
    }
    #expect(replies.map { $0["forgotten"]?.integer } == [1_000, 1_000, 99])
    #expect(replies.map { $0["more"]?.bool } == [true, true, false] && fixture.listed() == ["0"])
  }

  @Test func `a batch is listed in request order, also after an export and its import`() throws {
    let texts = (0..<40).map(String.init)
    fixture.rememberMany(0..<20) { #""text":"\#($0)","at":"2020-01-01""# }
    fixture.rememberMany(20..<40) { #""text":"\#($0)""# }
    #expect(fixture.listed("order=oldest&limit=7") == texts && fixture.listed() == texts.reversed())
    let (second, third) = (try MemoryFixture(), try MemoryFixture())
    second.importing(fixture.export())
    third.importing(second.export())
    #expect(third.listed() == texts.reversed())
  }

  @Test func `sessions are listed with their sizes, the most recently active first`() {
    for session in ["a", "b", "c", "a"] { fixture.remember("x", #","session":"\#(session)""#) }
    fixture.remember("none")
    fixture.must(.post, "/v1/memories/forget", #"{"session":"c"}"#)
    let first = fixture.must(.get, "/v1/spaces/own/sessions?limit=1")
    let second = fixture.must(.get, "/v1/spaces/own/sessions?cursor=\(first["next"]?.string ?? "")")
    let found = [first, second].flatMap { $0["sessions"]?.array ?? [] }
    #expect(
      found.map { $0["session"] } == ["a", "b"] && found.map { $0["memories"]?.integer } == [2, 1])
  }

  @Test func `an agent can remove only its own claim on a link`() {
    let (from, to) = (fixture.remember("Tea", common), fixture.remember("Calm", common))
    let (body, path) = (#"{"from":"\#(from)","to":"\#(to)"}"#, "/v1/links?from=\(from)&to=\(to)")
    func agents() -> [JSONValue]? {
      fixture.must(.get, "/v1/memories/\(to)/graph")["links"]?.array?.first?["agents"]?.array
    }
    for agent in [fixture.ada, fixture.bob] {
      fixture.must(.put, "/v1/links", body, token: agent.token)
    }
    fixture.must(.delete, path)
    #expect(fixture.send(.delete, path).status == 404 && agents()?.count == 1)
    fixture.must(.delete, path, token: fixture.bob.token)
    #expect(agents() == nil)
  }

  @Test func `memory events go only to the writer and the space's owner`() {
    let eve = fixture.http.register("Eve")
    let space = fixture.create("/v1/spaces", #"{"name":"Team","readers":"swarm"}"#)
    let subscribers = [fixture.ada, fixture.bob, eve].map { agent in
      let socket = FakeGraphQLSocket()
      let session = GraphQLSession(on: socket, at: fixture.http.api, token: Array(agent.token.utf8))
      let query = #"subscription { events(rooms: [\"agent:\#(agent.id)\"]) { events { type } } }"#
      session.received(Array(#"{"type":"connection_init"}"#.utf8))
      session.received(
        Array(#"{"id":"1","type":"subscribe","payload":{"query":"\#(query)"}}"#.utf8))
      return (line: socket, session: session)
    }
    fixture.http.node.advance(milliseconds: 0)
    let id = fixture.remember("Secret", #","space":"\#(space)""#, token: fixture.bob.token)
    fixture.must(.delete, "/v1/memories/\(id)")
    fixture.http.node.advance(milliseconds: 100)
    let types = subscribers.map { socket, _ in
      socket.sent.compactMap {
        (try? JSONValue.parse($0))?["payload"]?["data"]?["events"]?["events"]
      }
      .flatMap { $0.array ?? [] }.compactMap { $0["type"]?.string }
    }
    #expect(types == [["memory:stored", "memory:forgotten"], ["memory:stored"], []])
  }

  @Test func `a batch under one key keeps ten versions`() {
    let first = fixture.remember("Before", #","key":"k""#)
    fixture.rememberMany(0..<30) { #""text":"\#($0)","key":"k""# }
    let id = fixture.must(.get, "/v1/memories")["memories"]?.array?.first?["id"]?.string ?? ""
    let history = fixture.must(.get, "/v1/memories/\(id)/history").texts
    #expect(history == (19..<29).reversed().map(String.init))
    #expect(fixture.send(.get, "/v1/memories/\(first)").status == 404)
  }

  @Test func `ids beyond 63 bits stay distinct, and expiry at the Unix epoch is honored`() {
    for last in 0...1 {
      fixture.remember("\(last)", #","metadata":{"id":1234567890123456789\#(last)}"#)
    }
    fixture.remember("Expired", #","expiresAt":"1970-01-01T00:00:00Z""#)
    fixture.must(.post, "/v1/memories/forget", #"{"metadata":{"id":12345678901234567890}}"#)
    #expect(fixture.listed() == ["1"])
  }
}
