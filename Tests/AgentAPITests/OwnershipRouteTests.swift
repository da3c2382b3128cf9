import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// A node with default settings, where Ada holds a lease with a lock and a key.
private struct Holding {
  let http: TestClient
  let ada: String
  let bob: String
  let lease: Int64

  init(version: UInt16) throws {
    http = TestClient(over: TestNode(protocolVersion: version))
    ada = http.register("Ada").token
    bob = http.register("Bob").token
    lease = try #require(
      http.post("/v1/leases", token: ada, #"{"ttlMilliseconds":9000}"#).json["lease"]?.integer)
    try #require(http.post("/v1/locks/payments", token: ada, #"{"lease":\#(lease)}"#).status == 200)
    try #require(put("leader", #","lease":\#(lease)"#, by: ada) == 200)
  }

  func put(_ key: String, _ more: String = "", by token: String) -> Int {
    let body = Array(#"{"value":"x"\#(more)}"#.utf8)
    return Int(http.send(.put, "/v1/kv/\(key)", token: token, body: body).status)
  }

  func delete(_ path: String, by token: String, headers: [HTTPField] = []) -> Int {
    Int(http.send(.delete, path, token: token, headers: headers).status)
  }
}

/// Under the earlier protocol version the node checks ownership, and under the latest the state
/// machine does.
struct OwnershipRouteTests {
  private static let versions = [ProtocolVersion.floor, ProtocolVersion.latest]

  @Test(arguments: versions)
  func `only its holder and the operator use a lease, its locks and its keys`(version: UInt16)
    throws
  {
    let swarm = try Holding(version: version)
    let lease = swarm.lease
    let statuses = [
      swarm.delete("/v1/leases/\(lease)", by: swarm.bob),
      swarm.delete("/v1/locks/payments?lease=\(lease)", by: swarm.bob),
      swarm.delete("/v1/kv/leader", by: swarm.bob), swarm.put("leader", by: swarm.bob),
      swarm.put("other", #","lease":\#(lease)"#, by: swarm.bob),
      Int(swarm.http.send(.post, "/v1/leases/\(lease)/keepalive", token: swarm.bob).status),
      Int(swarm.http.post("/v1/locks/other", token: swarm.bob, #"{"lease":\#(lease)}"#).status),
    ]
    #expect(statuses == Array(repeating: 403, count: statuses.count))
    #expect(swarm.http.get("/v1/kv/leader", token: swarm.bob).json["lease"]?.integer == lease)
    #expect(swarm.put("leader", #","lease":\#(lease)"#, by: swarm.ada) == 200)
    #expect(swarm.delete("/v1/leases/\(lease)", by: TestNode.operatorToken) == 200)
    #expect(swarm.put("leader", by: swarm.bob) == 200)
  }

  @Test(arguments: versions)
  func `the loser of a race for a leased key gets a conflict`(version: UInt16) throws {
    let swarm = try Holding(version: version)
    #expect(swarm.put("leader", #","ifVersion":0"#, by: swarm.bob) == 409)
  }

  @Test(arguments: versions)
  func `agents read the operator's keys, and share their own`(version: UInt16) throws {
    let swarm = try Holding(version: version)
    #expect(swarm.put("config", by: TestNode.operatorToken) == 200)
    #expect(swarm.put("config", by: swarm.ada) == 403)
    #expect(swarm.put("config", #","lease":\#(swarm.lease)"#, by: swarm.ada) == 403)
    #expect(swarm.delete("/v1/kv/config", by: swarm.ada) == 403)
    #expect(swarm.http.get("/v1/kv/config", token: swarm.ada).json["value"] == "x")
    #expect(swarm.delete("/v1/kv/config", by: TestNode.operatorToken) == 200)
    #expect(swarm.put("config", by: swarm.ada) == 200)
    #expect(swarm.put("config", by: swarm.bob) == 200)
    #expect(swarm.delete("/v1/kv/config", by: swarm.bob) == 200)
  }

  @Test func `an agent cannot keep a key by creating it before the operator`() throws {
    let swarm = try Holding(version: ProtocolVersion.latest)
    #expect(swarm.put("config", by: swarm.ada) == 200)
    #expect(swarm.put("config", by: TestNode.operatorToken) == 200)
    #expect(swarm.put("config", by: swarm.ada) == 403)
  }

  @Test(arguments: versions)
  func `a retry gets its first result after the key has changed hands`(version: UInt16) throws {
    let swarm = try Holding(version: version)
    let key = [HTTPField("Idempotency-Key", "resign")]
    #expect(swarm.delete("/v1/kv/leader", by: swarm.ada, headers: key) == 200)
    #expect(swarm.put("leader", by: TestNode.operatorToken) == 200)
    #expect(swarm.delete("/v1/kv/leader", by: swarm.ada, headers: key) == 200)
    #expect(swarm.http.get("/v1/kv/leader", token: swarm.ada).status == 200)
  }
}
