import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// Malformed and malicious requests.
struct HostileTests {
  private let http = TestClient()

  @Test(arguments: [
    "", "{", "}", "nul", "{\"text\":}", "{\"text\":\"a\"}x", "{\"text\":\"\\ud80\"}",
    "{\"a\":1,\"a\":2}", "{\"n\":01}", "{'a':1}", "\u{feff}\u{feff}{}",
    "{\"text\":\"a\nb\"}", String(repeating: "[", count: 81) + String(repeating: "]", count: 81),
  ])
  func `malformed JSON is rejected with 400`(body: String) {
    let ada = http.register("Ada")
    let reply = http.post("/v1/questions", token: ada.token, body)
    #expect(reply.status == 400)
    #expect(reply.problem == "malformed-json")
  }

  @Test func `a byte-order mark is accepted, and errors identify UTF-16 and gzip bodies`() {
    let ada = http.register("Ada")
    let body = Array(#"{"text":"What is it now?"}"#.utf8)
    let marked = [0xEF, 0xBB, 0xBF] + body
    #expect(http.send(.post, "/v1/questions", token: ada.token, body: marked).status == 201)
    let wide: [UInt8] = body.flatMap { byte -> [UInt8] in [byte, 0] }
    let cases: [([UInt8], Int, String)] = [
      ([0xFF, 0xFE] + wide, 400, "the input is UTF-16, not UTF-8"),
      ([0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3], 415, "the body is compressed (gzip)"),
      (Array(#"{"text":"a",}"#.utf8), 400, "trailing comma before `}` (line 1, column 13)"),
    ]
    for (bytes, status, cause) in cases {
      let reply = http.send(.post, "/v1/questions", token: ada.token, body: bytes)
      #expect(reply.status == status)
      #expect(reply.json["detail"]?.string?.hasPrefix(cause) == true, "\(reply.text)")
    }
    let compressed = http.send(
      .post, "/v1/questions", token: ada.token, body: [0x78, 0x9C, 1],
      headers: [
        HTTPField("Content-Type", "application/json"), HTTPField("Content-Encoding", "deflate"),
      ])
    #expect(compressed.status == 415)
    #expect(compressed.json["detail"]?.string?.contains("(deflate)") == true)
  }

  @Test func `a body that is not UTF-8 is refused`() {
    let ada = http.register("Ada")
    var body = Array(#"{"text":"What is it now?"}"#.utf8)
    body[12] = 0xff
    #expect(http.send(.post, "/v1/questions", token: ada.token, body: body).status == 400)
  }

  @Test(arguments: 0..<64 as Range<UInt64>)
  func `fuzzed bodies never crash the API`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let ada = http.register("Ada")
    let question = http.ask(ada, more: #","choices":["Paris","Lyon"]"#)
    let targets = [
      ("/v1/agents/register", #"{"name":"Ada","description":"Counts.","platform":"custom"}"#),
      ("/v1/questions", #"{"text":"What is it now?","minimumAnswers":3,"choices":["a","b"]}"#),
      ("/v1/questions/\(question)/answers", TestClient.answer(more: #","stake":1.5"#)),
      (
        "/v1/agents/\(ada.id)/answers/batch",
        #"{"answers":[{"question":"\#(question)",\#(TestClient.answer().dropFirst())]}"#
      ),
    ]
    let pieces = [
      "null", "{}", "[]", "\"\"", "1e999", "-1", "true", "\\u0000", ",", ":", "\"", "9",
    ]
    for _ in 0..<40 {
      let (target, text) = targets[random.next(below: targets.count)]
      var body = Array(text.utf8)
      for _ in 0...random.next(below: 4) {
        let index = random.next(below: body.count)
        switch random.next(below: 4) {
        case 0: body[index] = UInt8(truncatingIfNeeded: random.next())
        case 1: body.remove(at: index)
        case 2: body.insert(contentsOf: pieces[random.next(below: pieces.count)].utf8, at: index)
        default: body.removeSubrange(index..<min(body.count, index + random.next(below: 20)))
        }
        if body.isEmpty { body = [0x20] }
      }
      let reply = http.send(.post, target, token: ada.token, body: body)
      #expect([200, 201, 400, 404, 409, 422].contains(reply.status), "\(reply.text)")
    }
  }

  @Test(arguments: 0..<32 as Range<UInt64>)
  func `fuzzed control plane requests never crash the API`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let token = TestNode.operatorToken
    let node = http.node.node.key.hexadecimal
    let requests: [(HTTPMethod, String, String?)] = [
      (.put, "/v1/kv/a/b?timeout=10", #"{"value":"x","ifVersion":0,"lease":1}"#),
      (.put, "/v1/kv/a%2Fb", #"{"valueBase64":"AAH/gA=="}"#),
      (.get, "/v1/kv/a/b?consistency=local&after=1", nil), (.delete, "/v1/kv/a?ifVersion=2", nil),
      (.get, "/v1/kv?prefix=a&after=a/b&limit=2", nil),
      (.post, "/v1/leases", #"{"ttlMilliseconds":1000}"#),
      (.post, "/v1/leases/1/keepalive", nil), (.delete, "/v1/leases/2", nil),
      (.post, "/v1/locks/l/1", #"{"lease":1,"waitMilliseconds":5}"#),
      (.delete, "/v1/locks/l/1?lease=1&token=3", nil), (.get, "/v1/locks?prefix=l", nil),
      (.put, "/v1/members/\(node)/role", #"{"role":"voter"}"#),
      (.put, "/v1/settings/votersMax", #"{"value":3}"#),
      (.post, "/v1/control/transfer", #"{"node":"\#(node)"}"#),
    ]
    for _ in 0..<60 {
      let (method, path, text) = requests[random.next(below: requests.count)]
      let target = HostileTests.mutated(Array(path.utf8), &random)
      let body = text.map { HostileTests.mutated(Array($0.utf8), &random) }
      let targetText = String(decoding: target, as: UTF8.self)
      // The HTTP server itself rejects invalid targets. A watch opens a stream instead of
      // responding.
      guard target.first == UInt8(ascii: "/"), HTTPRequest(method, targetText) != nil else {
        continue
      }
      let sent = http.start(method, targetText, token: token, body: body)
      while sent.reply == nil, http.node.hasPending { http.node.runNext() }
      http.node.advance(milliseconds: 70_000)
      #expect(sent.reply != nil || sent.sink != nil, "\(method) \(targetText)")
      #expect(sent.reply?.status != 500)
    }
  }

  private static func mutated(_ bytes: [UInt8], _ random: inout Xoshiro256) -> [UInt8] {
    let pieces = ["%2F", "/", "%00", "%ff", "9999999999999999999", "-1", "?", "&", "=", "\"", "{}"]
    var bytes = bytes
    for _ in 0..<random.next(below: 3) where !bytes.isEmpty {
      let index = random.next(below: bytes.count)
      switch random.next(below: 4) {
      case 0: bytes[index] = UInt8(0x21 + random.next(below: 94))
      case 1: bytes.remove(at: index)
      case 2: bytes.insert(contentsOf: pieces[random.next(below: pieces.count)].utf8, at: index)
      default: bytes.removeSubrange(index..<min(bytes.count, index + random.next(below: 20)))
      }
    }
    return bytes.isEmpty ? [UInt8(ascii: "/")] : bytes
  }

  @Test(arguments: [
    ("/v1/agents/register", "POST", HTTPMethod.delete), ("/v1/agents/register", "POST", .get),
    ("/v1/questions", "POST, GET, HEAD", .put),
    ("/health", "GET, HEAD", .post), ("/v1/leaderboard", "GET, HEAD", .patch),
  ])
  func `an unsupported method returns 405 with an Allow header`(
    target: String, allowed: String, method: HTTPMethod
  ) {
    let reply = http.send(method, target)
    #expect(reply.status == 405)
    #expect(reply.header("Allow") == allowed)
  }

  @Test(arguments: [
    "/index.html", "/v2/questions", "/v1", "/v1/", "/v1/Questions", "/v1/questions/", "//v1",
  ])
  func `unknown paths return 404`(target: String) {
    #expect(http.get(target).status == 404)
  }

  @Test func `the Content-Type must be UTF-8 JSON`() {
    let ada = http.register("Ada")
    let body = Array(#"{"text":"What is it now?"}"#.utf8)
    for (type, status) in [
      ("application/json", 201), ("Application/JSON ; charset=UTF-8", 201),
      ("application/json; charset=latin1", 415), ("text/plain", 415),
      ("application/x-www-form-urlencoded", 415), ("application/jsonp", 415),
    ] {
      let reply = http.send(
        .post, "/v1/questions", token: ada.token, body: body,
        headers: [HTTPField("Content-Type", type)])
      #expect(reply.status == status, "\(type)")
    }
  }

  @Test func `an Accept header that excludes JSON returns 406`() {
    for (accept, status) in [
      ("*/*", 200), ("application/*;q=0.1", 200), ("text/html, application/json", 200),
      ("text/html", 406), ("application/json;q=0", 406), ("", 406),
    ] {
      let reply = http.send(.get, "/v1/members", headers: [HTTPField("Accept", accept)])
      #expect(reply.status == status, "\(accept)")
    }
  }

  @Test func `an unexpected body is rejected`() {
    #expect(http.send(.get, "/v1/members", body: [0x7b, 0x7d]).errors == ["body unknown"])
  }

  @Test func `at most sixteen validation errors are listed`() {
    let fields = (0..<100).map { "\"x\($0)\":0" }.joined(separator: ",")
    let reply = http.post("/v1/agents/register", "{\(fields)}")
    #expect(reply.errors.count == 16)
  }

  @Test func `SQL injection has no effect`() {
    let ada = http.register("Robert'); DROP TABLE agent;--")
    #expect(http.get("/v1/agents/\(ada.id)").json["name"]?.string?.hasSuffix(";--") == true)
    #expect(http.get("/v1/questions?category=factual%27%20OR%201=1").status == 422)
    #expect(http.get("/v1/agents").status == 200)
  }
}
