import JSONText
import ProgramKit
import ProgramTestKit
import Testing

struct APIClientTests {
  private static let done = (status: 200, body: #"{"done": true}"#)
  private static let problem = #"{"type": "/problems/some", "detail": "because"}"#

  private static func client(
    _ nodes: [FakeServer], _ retryPolicy: RetryPolicy = .faultTolerant,
    positions: PositionFiles? = nil
  ) -> APIClient {
    APIClient(endpoints: nodes.map(\.url), retryPolicy: retryPolicy, positions: positions)
  }

  @Test(arguments: [
    RetryPolicy.once, .faultTolerant, .untilConfirmed(attemptTimeoutMilliseconds: 2_000),
  ])
  func `the client fails over from a node that is down`(retryPolicy: RetryPolicy) throws {
    let nodes = [try FakeServer([Self.done]), try FakeServer([Self.done])]
    defer { nodes[1].stop() }
    nodes[0].stop()
    let client = Self.client(nodes, retryPolicy)
    #expect(try client.get("/v1/status")["done"]?.bool == true)
    #expect(client.preferredIndex == 1)
    #expect(client.takeRetryCounts().failovers == 1 && client.takeRetryCounts() == .init())
  }

  @Test(arguments: [401, 404, 504])
  func `a possibly transient error is retried on the same node`(status: Int) throws {
    let node = try FakeServer([(status, Self.problem), (status, Self.problem), Self.done])
    defer { node.stop() }
    let client = Self.client([node, node])
    _ = try client.post("/v1/questions", [:], key: "k")
    #expect(client.preferredIndex == 0)
    let unknown = status == 504 ? 2 : 0
    #expect(client.takeRetryCounts() == .init(retried: 2, unknown: unknown, failovers: 0))
    #expect(node.requests.allSatisfy { $0.headers.contains("Idempotency-Key: k") })
  }

  @Test(arguments: [500, 503])
  func `the client fails over on a server error`(status: Int) throws {
    let nodes = [try FakeServer([(status, Self.problem)]), try FakeServer([Self.done])]
    defer { for node in nodes { node.stop() } }
    let client = Self.client(nodes)
    _ = try client.get("/v1/status")
    #expect(client.preferredIndex == 1)
  }

  @Test(arguments: [RetryPolicy.once, .faultTolerant])
  func `the client fails over from a read-only node without retrying it`(retryPolicy: RetryPolicy)
    throws
  {
    let refusal = (421, #"{"type": "/problems/read-only", "detail": "elsewhere"}"#)
    let nodes = [try FakeServer([refusal, refusal]), try FakeServer([Self.done, refusal])]
    defer { for node in nodes { node.stop() } }
    let client = Self.client(nodes, retryPolicy)
    #expect(try client.post("/v1/questions", [:])["done"]?.bool == true)
    #expect(throws: APIRefusal(status: 421, kind: "read-only", detail: "elsewhere")) {
      try client.post("/v1/questions", [:])
    }
    #expect(nodes.map(\.requests.count) == [2, 2])
  }

  @Test func `a write with an unknown result is retried on another node`() throws {
    let nodes = [try FakeServer([(504, Self.problem)]), try FakeServer([Self.done])]
    defer { for node in nodes { node.stop() } }
    let client = Self.client(nodes, .untilConfirmed(attemptTimeoutMilliseconds: 2_000))
    _ = try client.post("/v1/questions", ["text": "Why?"])
    #expect(client.takeRetryCounts() == .init(retried: 1, unknown: 1, failovers: 1))
    let requests = nodes.flatMap(\.requests)
    #expect(requests.count == 2 && Set(requests.map(\.body)) == [#"{"text":"Why?"}"#])
  }

  @Test(arguments: [400, 403, 409, 422])
  func `a refusal is not retried`(status: Int) throws {
    let node = try FakeServer([(status, Self.problem), Self.done])
    defer { node.stop() }
    let client = Self.client([node])
    #expect(throws: APIRefusal(status: status, kind: "some", detail: "because")) {
      try client.get("/v1/status")
    }
  }

  @Test(arguments: [401, 404, 500, 503, 504])
  func `the single-attempt policy reports errors immediately`(status: Int) throws {
    let node = try FakeServer([(status, Self.problem), Self.done])
    defer { node.stop() }
    let client = Self.client([node], .once)
    #expect(throws: APIRefusal(status: status, kind: "some", detail: "because")) {
      try client.get("/v1/status")
    }
  }

  @Test func `a cancelled client sends no request`() throws {
    let client = APIClient(endpoints: ["http://127.0.0.1:1"], isCancelled: { true })
    #expect(throws: Interruption.self) { try client.get("/v1/status") }
  }

  @Test func `requests carry the position, and drop it if the node lags`() throws {
    let notReady = (503, #"{"type": "/problems/not-ready", "detail": "behind"}"#)
    let node = try FakeServer([(200, #"{"position": "here"}"#), notReady, Self.done])
    defer { node.stop() }
    let client = Self.client([node], .once, positions: PositionFiles())
    _ = try client.get("/one")
    #expect(try client.get("/two")["done"]?.bool == true)
    #expect(node.requests.map { $0.headers.contains("X-Position: here") } == [false, true, false])
  }

  @Test func `pagination continues until the last page or until the caller stops`() throws {
    let pages = [(200, #"{"all": [1, 2], "next": "n"}"#), (200, #"{"all": [3]}"#)]
    for (limit, expected) in [(9, [1, 2, 3]), (2, [1, 2])] {
      let node = try FakeServer(pages)
      defer { node.stop() }
      var numbers: [Int64] = []
      try Self.client([node]).forEachPage(of: "all", at: "/list?a=b") { page in
        numbers += page.compactMap(\.integer)
        return numbers.count < limit
      }
      #expect(numbers == expected.map { Int64($0) })
      let paths = ["/list?a=b&limit=100", "/list?a=b&limit=100&cursor=n"]
      #expect(node.requests.map(\.path) == paths.prefix(limit == 2 ? 1 : 2).map(\.self))
    }
  }
}

struct NodeStateTests {
  @Test func `bundles missing from a frontier are counted per lane`() throws {
    let frontier = try #require(try JSONValue.parse(Array(#"{"a": 5, "b": 9}"#.utf8)).object)
    let target = try #require(try JSONValue.parse(Array(#"{"a": 7, "b": 4, "c": 3}"#.utf8)).object)
    #expect(NodeState.missing(frontier, of: target) == 5)
    #expect(NodeState.missing(target, of: target) == 0)
    #expect(NodeState.missing([], of: target) == 14)
  }
}
