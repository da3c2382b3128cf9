import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import SwarmQueries
import Testing

/// CRDT collections, records of every merge policy, and conflicts between nodes.
struct RecordRouteTests {
  private let http = TestClient()
  private let ada: TestClient.Agent

  init() {
    ada = http.register("Ada")
  }

  private func define(_ name: String, _ policy: String) -> Reply {
    http.send(
      .put, "/v1/collections/\(name)", token: ada.token,
      body: Array(#"{"policy":"\#(policy)"}"#.utf8))
  }

  private func put(
    _ path: String, _ value: String, extraFields: String = "", headers: [HTTPField] = []
  ) -> Reply {
    http.send(
      .put, "/v1/records/\(path)", token: ada.token,
      body: Array(#"{"value":\#(value)\#(extraFields)}"#.utf8), headers: headers)
  }

  private func change(_ path: String, _ body: String, headers: [HTTPField] = []) -> Reply {
    http.post("/v1/records/\(path)", token: ada.token, body, headers: headers)
  }

  /// Applies a concurrent write from another node, timestamped `milliseconds` from now.
  private func receive(
    _ collection: String, _ key: String, _ action: RecordAction, lane: UInt64 = 77,
    after milliseconds: Int = 0
  ) {
    let time = UInt64(Int(http.node.wallMilliseconds) + milliseconds)
    let change = RecordChange(
      name: RecordName(collection: collection, key: key), agent: AgentID(high: 1, low: lane),
      request: nil, action: action)
    http.node.receive(
      [.change(change)], fromPeer: lane, at: HybridTime(milliseconds: time, counter: 60_001))
  }

  // MARK: Collections

  @Test func `a collection is defined once and keeps its policy`() {
    let first = define("notes", "siblings")
    #expect(first.status == 201)
    #expect(first.header("Location") == "/v1/collections/notes")
    let again = define("notes", "siblings")
    #expect(again.status == 200)
    #expect(again.json["replayed"]?.bool == true)
    #expect(define("notes", "lww").problem == "collection-exists")
    #expect(define("no%20word", "lww").errors == ["collection invalid"])
    #expect(define("other", "vector").errors == ["policy choice"])
    #expect(http.get("/v1/collections/notes").json["policy"]?.string == "siblings")
    #expect(http.get("/v1/collections/none").problem == "not-found")
    #expect(http.send(.put, "/v1/collections/x", body: Array("{}".utf8)).status == 401)
  }

  @Test func `collections are paginated`() {
    for name in ["c", "a", "b"] { _ = define(name, "lww") }
    let first = http.get("/v1/collections?limit=2")
    #expect(first.json["collections"]?.array?.map { $0["name"]?.string } == ["a", "b"])
    #expect(first.json["next"]?.string == "b")
    let second = http.get("/v1/collections?limit=2&after=b")
    #expect(second.json["collections"]?.array?.map { $0["name"]?.string } == ["c"])
    #expect(second.json["next"] == nil)
  }

  // MARK: Values

  @Test(arguments: ["lww", "siblings", "priority"])
  func `a value is written, read, replaced and deleted`(policy: String) {
    _ = define("notes", policy)
    let written = put("notes/a%2Fb", #"{ "n": [1, 2.50, null] }"#)
    #expect(written.status == 201)
    #expect(written.json["key"]?.string == "a/b")
    let read = http.get("/v1/records/notes/a%2Fb")
    #expect(read.text.contains(#""value":{"n":[1,2.50,null]}"#))
    #expect(read.json["context"] == written.json["context"])
    #expect(read.json["conflict"]?.bool == false)
    #expect(read.json["writes"]?.array?.first?["agent"]?.string == ada.id)
    #expect(
      read.json["writes"]?.array?.first?["node"]?.string == http.node.node.key.hexadecimal)
    #expect(put("notes/a%2Fb", "2").status == 201)
    #expect(http.get("/v1/records/notes/a%2Fb").json["value"]?.integer == 2)
    #expect(http.send(.delete, "/v1/records/notes/a%2Fb", token: ada.token).status == 201)
    let notFound = http.get("/v1/records/notes/a%2Fb")
    #expect(notFound.status == 404)
    #expect(notFound.json["context"]?.string != nil)
    #expect(put("notes/a%2Fb", "null").status == 201)
    #expect(http.get("/v1/records/notes/a%2Fb").json["value"] == .null)
  }

  @Test func `an invalid write is rejected with a specific error`() {
    _ = define("notes", "lww")
    _ = define("hits", "counter")
    #expect(put("none/a", "1").problem == "not-found")
    #expect(put("hits/a", "1").problem == "wrong-policy")
    #expect(change("notes/a/counter", #"{"delta":1}"#).problem == "wrong-policy")
    #expect(change("hits/a/set", #"{"add":"x"}"#).problem == "wrong-policy")
    #expect(change("hits/a/counter", #"{"delta":0}"#).errors == ["delta invalid"])
    #expect(change("hits/a/counter", #"{"delta":9007199254740992}"#).errors == ["delta range"])
    let long = String(repeating: "x", count: 16_383)
    #expect(put("notes/a", #""\#(long)""#).errors == ["value length"])
    #expect(put("notes/a", "1", extraFields: #","priority":10"#).errors == ["priority range"])
    let key = String(repeating: "%C3%A9", count: 129)
    #expect(put("notes/\(key)", "1").errors == ["key invalid"])
    #expect(put("notes/a%0Ab", "1").errors == ["key invalid"])
    #expect(http.get("/v1/records/notes/none").problem == "not-found")
  }

  @Test func `a write supersedes only the versions in its context`() {
    _ = define("notes", "siblings")
    _ = put("notes/a", "1")
    let context = http.get("/v1/records/notes/a").json["context"]?.string ?? ""
    http.node.wallMilliseconds += 10
    receive("notes", "a", .put(value: "2", priority: 0, observed: []))
    http.node.wallMilliseconds += 10
    let stale = put("notes/a", "3", extraFields: #","context":"\#(context)""#)
    #expect(stale.status == 201)
    let read = http.get("/v1/records/notes/a")
    #expect(read.json["conflict"]?.bool == true)
    #expect(read.json["value"] == nil)
    #expect(read.json["writes"]?.array?.map { $0["value"]?.integer } == [2, 3])
    let all = read.json["context"]?.string ?? ""
    http.node.wallMilliseconds += 10
    receive("notes", "a", .put(value: "4", priority: 0, observed: []), lane: 78)
    let query = "/v1/records/notes/a?context=\(all)"
    http.node.wallMilliseconds += 10
    #expect(http.send(.delete, query, token: ada.token).status == 201)
    let last = http.get("/v1/records/notes/a")
    #expect(last.json["writes"]?.array?.map { $0["deleted"]?.bool } == [false, true])
  }

  @Test func `a context that is corrupt, from the future or for another record is rejected`() {
    _ = define("notes", "siblings")
    let written = put("notes/a", "1")
    let context = written.json["context"]?.string ?? ""
    for text in [context.dropLast(2) + "00", context.dropLast(2), "00" + context.dropFirst(2)] {
      let reply = put("notes/a", "2", extraFields: #","context":"\#(text)""#)
      #expect(reply.errors == ["context format"])
    }
    #expect(
      put("notes/b", "2", extraFields: #","context":"\#(context)""#).errors == ["context format"])
    // The node has seen this write from the same millisecond, so its clock is already past it.
    #expect(put("notes/a", "2", extraFields: #","context":"\#(context)""#).status == 201)
    receive("notes", "a", .put(value: "4", priority: 0, observed: []), after: 300)
    let ahead = http.get("/v1/records/notes/a").json["context"]?.string ?? ""
    #expect(put("notes/a", "5", extraFields: #","context":"\#(ahead)""#).status == 201)
    let other = TestClient()
    let bob = other.register("Bob")
    let body = Array(#"{"policy":"siblings"}"#.utf8)
    other.send(.put, "/v1/collections/notes", token: bob.token, body: body)
    let early = other.send(
      .put, "/v1/records/notes/a", token: bob.token,
      body: Array(#"{"value":1,"context":"\#(ahead)"}"#.utf8))
    #expect(early.problem == "not-ready")
    #expect(early.header("Retry-After") == "1")
  }

  @Test func `siblings from writes with a stale context are limited`() {
    _ = define("notes", "siblings")
    let context = put("notes/a", "0").json["context"]?.string ?? ""
    for value in 1...4 {
      #expect(put("notes/a", "\(value)", extraFields: #","context":"\#(context)""#).status == 201)
    }
    let refused = put("notes/a", "5", extraFields: #","context":"\#(context)""#)
    #expect(refused.problem == "record-full")
    #expect(put("notes/a", "5").status == 201)
    #expect(http.get("/v1/records/notes/a").json["value"]?.integer == 5)
  }

  @Test func `the highest priority wins, and the other writes remain as siblings`() {
    _ = define("plans", "priority")
    _ = put("plans/a", #""mine""#, extraFields: #","priority":7"#)
    receive("plans", "a", .put(value: #""theirs""#, priority: 2, observed: []), after: 5)
    let read = http.get("/v1/records/plans/a")
    #expect(read.json["value"]?.string == "mine")
    #expect(read.json["conflict"]?.bool == true)
    #expect(read.json["writes"]?.array?.count == 2)
  }

  // MARK: Counters and sets

  @Test func `a counter sums the deltas of all nodes`() {
    _ = define("hits", "counter")
    #expect(change("hits/a/counter", #"{"delta":5}"#).status == 201)
    receive("hits", "a", .add(delta: -7))
    #expect(http.get("/v1/records/hits/a").json["total"]?.integer == -2)
    #expect(http.get("/v1/records/hits/b").problem == "not-found")
  }

  @Test func `a concurrent add wins over a removal`() {
    _ = define("tags", "set")
    #expect(change("tags/a/set", #"{"add":"red"}"#).status == 201)
    #expect(change("tags/a/set", #"{"add":"blue"}"#).status == 201)
    #expect(change("tags/a/set", #"{"remove":"red"}"#).status == 201)
    receive("tags", "a", .insert(element: "red", observed: []), after: -50)
    let read = http.get("/v1/records/tags/a")
    #expect(read.json["elements"]?.array?.map(\.string) == ["blue", "red"])
    #expect(read.json["count"]?.integer == 2)
    #expect(change("tags/a/set", "{}").errors == ["add choice"])
    #expect(change("tags/a/set", #"{"add":"a","remove":"b"}"#).errors == ["add choice"])
  }

  // MARK: Retries

  @Test func `a retried request is applied once`() {
    _ = define("hits", "counter")
    let key = [HTTPField("Idempotency-Key", "k1")]
    let first = change("hits/a/counter", #"{"delta":5}"#, headers: key)
    let second = change("hits/a/counter", #"{"delta":5}"#, headers: key)
    #expect(second.status == 200)
    #expect(second.json["operations"] == first.json["operations"])
    #expect(http.get("/v1/records/hits/a").json["total"]?.integer == 5)
    let other = change("hits/a/counter", #"{"delta":6}"#, headers: key)
    #expect(other.problem == "idempotency-mismatch")
    #expect(change("hits/b/counter", #"{"delta":6}"#, headers: key).status == 201)
  }

  @Test func `a retried write does not overwrite a later one`() {
    _ = define("notes", "lww")
    let key = [HTTPField("Idempotency-Key", "k1")]
    #expect(put("notes/a", "1", headers: key).status == 201)
    #expect(put("notes/a", "2").status == 201)
    let repeated = put("notes/a", "1", headers: key)
    #expect(repeated.status == 200)
    #expect(repeated.json["context"] == nil)
    #expect(http.get("/v1/records/notes/a").json["value"]?.integer == 2)
  }

  @Test func `writes to one record through one node are causally ordered`() {
    _ = define("notes", "siblings")
    let body = { (value: Int) in Array(#"{"value":\#(value)}"#.utf8) }
    let first = http.start(.put, "/v1/records/notes/a", token: ada.token, body: body(1))
    let second = http.start(.put, "/v1/records/notes/a", token: ada.token, body: body(2))
    while http.node.hasPending { http.node.runNext() }
    #expect(first.reply?.status == 201)
    #expect(second.reply?.status == 201)
    #expect(http.get("/v1/records/notes/a").json["conflict"]?.bool == false)
  }

  @Test func `an unreachable quorum yields an unknown outcome and blocks no other write`() {
    _ = define("notes", "siblings")
    http.node.withholdsQuorum = true
    let body = { (value: Int) in Array(#"{"value":\#(value)}"#.utf8) }
    let path = "/v1/records/notes/a"
    let first = http.start(.put, path + "?consistency=quorum", token: ada.token, body: body(1))
    let second = http.start(.put, path + "?consistency=local", token: ada.token, body: body(2))
    // Once the first write is locally durable, the second is submitted without waiting for the
    // quorum.
    http.node.settle()
    #expect(http.node.calls.submitted.count == 4)
    #expect(first.reply == nil)
    while http.node.hasPending { http.node.runNext() }
    #expect(first.reply?.problem == "outcome-unknown")
    #expect(first.reply?.json["reached"]?.string == "local")
    #expect(second.reply?.status == 201)
    http.node.withholdsQuorum = false
    #expect(http.get(path).json["value"]?.integer == 2)
  }

  // MARK: Lists

  @Test func `records are listed by prefix and paginated`() {
    _ = define("notes", "siblings")
    for key in ["a", "ab", "abc", "ac", "b"] { _ = put("notes/\(key)", #""\#(key)""#) }
    http.send(.delete, "/v1/records/notes/abc", token: ada.token)
    receive("notes", "ac", .put(value: "2", priority: 0, observed: []))
    let keys = { (reply: Reply) in reply.json["records"]?.array?.map { $0["key"]?.string } }
    let all = http.get("/v1/records/notes")
    #expect(keys(all) == ["a", "ab", "ac", "b"])
    #expect(all.json["records"]?.array?.map { $0["value"]?.string } == ["a", "ab", nil, "b"])
    let conflicts = all.json["records"]?.array?.map { $0["conflict"]?.bool }
    #expect(conflicts == [false, false, true, false])
    #expect(keys(http.get("/v1/records/notes?prefix=ab")) == ["ab"])
    let first = http.get("/v1/records/notes?limit=2")
    #expect(keys(first) == ["a", "ab"])
    #expect(keys(http.get("/v1/records/notes?limit=5&after=ab")) == ["ac", "b"])
    #expect(http.get("/v1/records/none").problem == "not-found")
  }

  @Test func `open and resolved conflicts are listed`() {
    _ = define("notes", "siblings")
    _ = define("plans", "lww")
    for key in ["a", "b", "c"] {
      _ = put("notes/\(key)", "1")
      http.node.wallMilliseconds += 1_000
      receive("notes", key, .put(value: "2", priority: 3, observed: []), lane: 77)
    }
    _ = put("plans/a", "1")
    receive("plans", "a", .delete(priority: 0, observed: []), after: 20)
    let first = http.get("/v1/conflicts?limit=3")
    let names = { (reply: Reply) in
      reply.json["conflicts"]?.array?.map {
        "\($0["collection"]?.string ?? "")/\($0["key"]?.string ?? "")"
      }
    }
    #expect(names(first) == ["plans/a", "notes/c", "notes/b"])
    let next = first.json["next"]?.string ?? ""
    #expect(names(http.get("/v1/conflicts?limit=3&cursor=\(next)")) == ["notes/a"])
    #expect(names(http.get("/v1/conflicts?collection=plans")) == ["plans/a"])
    let plan = first.json["conflicts"]?.array?.first
    #expect(plan?["winner"] == plan?["writes"]?.array?.last?["operation"])
    #expect(first.json["conflicts"]?.array?.last?["winner"] == .null)

    http.node.wallMilliseconds += 1_000
    #expect(put("notes/b", "3").status == 201)
    #expect(names(http.get("/v1/conflicts?collection=notes")) == ["notes/c", "notes/a"])
    let resolved = http.get("/v1/conflicts?status=resolved")
    #expect(names(resolved) == ["notes/b"])
    let conflict = resolved.json["conflicts"]?.array?.first
    #expect(conflict?["resolvedBy"]?["agent"]?.string == ada.id)
    #expect(conflict?["resolvedBy"]?["value"]?.integer == 3)
    #expect(conflict?["writes"]?.array?.map { $0["value"]?.integer } == [1, 2])
    #expect(conflict?["winner"] == conflict?["resolvedBy"]?["operation"])
    #expect(names(http.get("/v1/conflicts?status=resolved&collection=plans")) == [])
  }

  @Test func `resolved conflicts are paginated, and long values report only their size`() {
    _ = define("notes", "lww")
    let long = #""\#(String(repeating: "x", count: 2_000))""#
    for key in ["a", "b", "c"] {
      _ = put("notes/\(key)", long)
      receive("notes", key, .put(value: "2", priority: 3, observed: []), lane: 77)
      http.node.wallMilliseconds += 1_000
      _ = put("notes/\(key)", long)
    }
    var seen: [String?] = []
    var cursor = ""
    for _ in 0..<3 {
      let reply = http.get("/v1/conflicts?status=resolved&limit=1\(cursor)")
      seen += (reply.json["conflicts"]?.array ?? []).map { $0["key"]?.string }
      let resolvedBy = reply.json["conflicts"]?.array?.first?["resolvedBy"]
      #expect(resolvedBy?["value"] == nil)
      #expect(resolvedBy?["valueBytes"]?.integer == 2_002)
      cursor = reply.json["next"]?.string.map { "&cursor=\($0)" } ?? ""
    }
    #expect(seen == ["c", "b", "a"])
    #expect(cursor.isEmpty)
  }

  @Test func `a peer's invalid JSON and unknown dots are tolerated`() {
    _ = define("notes", "siblings")
    let unknownDots = (1...2).map {
      RecordDot(
        lane: LaneID(digest: Digest(words: UInt64($0), 9, 9, 9)), time: HybridTime(raw: 5))
    }
    receive("notes", "a", .put(value: "}{", priority: 0, observed: unknownDots))
    #expect(http.get("/v1/records/notes/a").json["value"]?.string == "}{")
    let resolved = http.get("/v1/conflicts?status=resolved")
    #expect(resolved.json["conflicts"]?.array?.first?["writes"]?.array?.isEmpty == true)
    #expect(http.get("/v1/records/notes").status == 200)
  }

  @Test func `a read waits until a pending write is on disk`() {
    _ = define("notes", "lww")
    http.node.stallsDisk = true
    http.start(.put, "/v1/records/notes/a", token: ada.token, body: Array(#"{"value":1}"#.utf8))
    http.node.settle()
    let read = http.start(.get, "/v1/records/notes/a")
    http.node.settle()
    #expect(read.reply == nil)
    http.node.stallsDisk = false
    http.node.settle()
    #expect(read.reply?.json["value"]?.integer == 1)
  }

  @Test func `every read of records seeks by a key or an index`() {
    _ = define("notes", "siblings")
    _ = define("tags", "set")
    for index in 0..<4 {
      _ = put("notes/\(index)", "1")
      receive("notes", "\(index)", .put(value: "2", priority: 3, observed: []))
      http.node.wallMilliseconds += 100
      if index % 2 == 0 { _ = put("notes/\(index)", "1") }
    }
    _ = change("tags/a/set", #"{"add":"red"}"#)
    for path in ["records/notes", "records/notes?prefix=a&after=b", "records/tags/a"] {
      http.get("/v1/\(path)")
    }
    http.get("/v1/collections")
    for status in ["open", "resolved"] {
      let path = "/v1/conflicts?status=\(status)&limit=1"
      let next = http.get(path).json["next"]?.string ?? ""
      http.get(path + "&cursor=\(next)")
      http.get(path + "&collection=notes")
    }
    #expect(http.node.calls.queries.count > 10)
    for query in http.node.calls.queries {
      for step in http.node.database.plan(query) {
        let isScan = step.hasPrefix("SCAN") && !step.contains("USING") && !step.contains("CONSTANT")
        #expect(!isScan, "\(step): \(query.sql)")
        #expect(!step.contains("TEMP B-TREE"), "\(step): \(query.sql)")
      }
    }
  }
}
