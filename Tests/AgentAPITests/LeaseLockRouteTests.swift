import ControlCore
import HTTPServer
import JSONText
import NodeCore
import Primitives
import Records
import Testing

/// Lease and lock routes, including blocking acquisition.
struct LeaseLockRouteTests {
  private let http = TestClient()
  private let token: String

  init() {
    token = http.register("Ada").token
  }

  private func grant(_ ttl: Int = 10_000) -> Int64 {
    http.post("/v1/leases", token: token, #"{"ttlMilliseconds":\#(ttl)}"#).json["lease"]?.integer
      ?? 0
  }

  private func acquire(_ lease: Int64, _ name: String = "l", wait: Int? = nil) -> Reply {
    http.post("/v1/locks/\(name)", token: token, LeaseLockRouteTests.body(lease, wait))
  }

  private func startAcquiring(_ lease: Int64, wait: Int, target: String = "/v1/locks/l")
    -> TestClient.SentRequest
  {
    let sent = http.start(
      .post, target, token: token, body: Array(LeaseLockRouteTests.body(lease, wait).utf8))
    while http.node.hasPending { http.node.runNext() }
    return sent
  }

  private static func body(_ lease: Int64, _ wait: Int?) -> String {
    let wait = wait.map { #","waitMilliseconds":\#($0)"# } ?? ""
    return #"{"lease":\#(lease)\#(wait)}"#
  }

  private func id(_ lease: Int64) throws -> LeaseID { try #require(LeaseID(UInt64(lease))) }
  private func lock(_ name: String = "l") throws -> ControlName { try #require(ControlName(name)) }

  // MARK: Leases

  @Test func `a lease is granted, renewed, read and revoked`() {
    let granted = http.post("/v1/leases", token: token, #"{"ttlMilliseconds":1500}"#)
    #expect(granted.status == 201)
    #expect(granted.json["ttlMilliseconds"]?.integer == 1_500)
    #expect(granted.json["consistency"]?.string == "ordered")
    let lease = granted.json["lease"]?.integer ?? 0
    for renewals in 1...2 {
      let renewed = http.send(.post, "/v1/leases/\(lease)/keepalive", token: token)
      #expect(renewed.status == 200)
      #expect(renewed.json["renewals"]?.integer == Int64(renewals))
    }
    _ = http.send(
      .put, "/v1/kv/a", token: token, body: Array(#"{"value":"x","lease":\#(lease)}"#.utf8))
    #expect(acquire(lease).status == 200)
    let fetched = http.get("/v1/leases/\(lease)", token: token)
    #expect(fetched.json["attachments"]?.integer == 2)
    #expect(fetched.json["staleMilliseconds"]?.integer == 0)
    let revoked = http.send(.delete, "/v1/leases/\(lease)", token: token)
    #expect(revoked.json["keys"]?.integer == 1)
    #expect(revoked.json["locks"]?.integer == 1)
    #expect(http.get("/v1/kv/a", token: token).status == 404)
    #expect(http.get("/v1/locks/l", token: token).status == 404)
    for reply in [
      http.get("/v1/leases/\(lease)", token: token),
      http.send(.delete, "/v1/leases/\(lease)", token: token),
      http.send(.post, "/v1/leases/\(lease)/keepalive", token: token),
    ] {
      #expect(reply.status == 404)
    }
  }

  @Test func `leases are paginated`() {
    let leases = (0..<3).map { _ in grant() }
    let page = http.get("/v1/leases?limit=2", token: token)
    #expect(
      page.json["leases"]?.array?.compactMap { $0["lease"]?.integer } == [leases[0], leases[1]])
    #expect(page.json["more"]?.bool == true)
    let rest = http.get("/v1/leases?after=\(leases[1])", token: token)
    #expect(rest.json["leases"]?.array?.count == 1)
  }

  @Test(arguments: ["499", "86400001", "-1", "1e3000", #""1000""#, "null"])
  func `an invalid TTL is rejected`(ttl: String) {
    #expect(http.post("/v1/leases", token: token, #"{"ttlMilliseconds":\#(ttl)}"#).status == 422)
  }

  @Test(arguments: ["0", "x", "+1", "-1", "18446744073709551616", "1.0", "%31%00"])
  func `a malformed lease id returns 404`(text: String) {
    guard HTTPRequest(.get, "/v1/leases/\(text)") != nil else { return }
    #expect(http.get("/v1/leases/\(text)", token: token).status == 404)
    #expect(http.send(.delete, "/v1/leases/\(text)", token: token).status == 404)
  }

  // MARK: Locks

  @Test func `a lock has one holder and an increasing fencing token`() {
    let first = grant()
    let second = grant()
    let held = acquire(first, "printers/2")
    #expect(held.status == 200)
    #expect(held.json["lock"]?.string == "printers/2")
    let token1 = held.json["token"]?.integer ?? 0
    #expect(acquire(first, "printers%2F2").json["token"]?.integer == token1)
    let taken = acquire(second, "printers/2")
    #expect(taken.status == 409)
    #expect(taken.problem == "lock-taken")
    #expect(taken.json["holder"]?.integer == first)
    #expect(taken.json["token"]?.integer == token1)
    let fetched = http.get("/v1/locks/printers/2", token: token)
    #expect(fetched.json["holder"]?.integer == first)
    #expect(fetched.json["waiters"]?.array?.isEmpty == true)
    let path = "/v1/locks/printers/2"
    let foreign = http.send(.delete, "\(path)?lease=\(second)", token: token)
    #expect(foreign.status == 409)
    #expect(foreign.problem == "not-holder")
    let stale = http.send(.delete, "\(path)?lease=\(first)&token=\(token1 + 1)", token: token)
    #expect(stale.status == 409)
    #expect(stale.json["token"]?.integer == token1)
    let released = http.send(.delete, "\(path)?lease=\(first)&token=\(token1)", token: token)
    #expect(released.json["released"]?.bool == true)
    #expect((acquire(second, "printers/2").json["token"]?.integer ?? 0) > token1)
    let list = http.get("/v1/locks?prefix=printers/", token: token)
    #expect(list.json["locks"]?.array?.first?["holder"]?.integer == second)
    #expect(acquire(99, "other").status == 404)
    #expect(http.send(.delete, path, token: token).errors == ["query.lease required"])
    #expect(
      http.post("/v1/locks/l", token: token, #"{"lease":1,"waitMilliseconds":60001}"#).status == 422
    )
    #expect(http.post("/v1/locks/", token: token, #"{"lease":1}"#).errors == ["path name"])
  }

  // MARK: Waiting

  @Test func `a waiting request completes when the lock is granted`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 10_000)
    #expect(sent.reply == nil)
    http.node.advance(milliseconds: 9_000)
    #expect(sent.reply == nil)
    let result = http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    let reply = try #require(sent.reply)
    #expect(reply.status == 200)
    #expect(reply.json["lease"]?.integer == second)
    #expect(reply.json["token"]?.integer == Int64(result.revision))
    http.node.advance(milliseconds: 100_000)
    #expect(http.get("/v1/locks/l", token: token).json["holder"]?.integer == second)
  }

  @Test func `a waiter that times out leaves the queue`() throws {
    let first = grant()
    let second = grant()
    let held = acquire(first).json["token"]?.integer
    let sent = startAcquiring(second, wait: 700)
    http.node.advance(milliseconds: 699)
    #expect(sent.reply == nil)
    http.node.advance(milliseconds: 1)
    let reply = try #require(sent.reply)
    #expect(reply.status == 409)
    #expect(reply.problem == "lock-taken")
    #expect(reply.json["holder"]?.integer == first)
    #expect(reply.json["token"]?.integer == held)
    #expect(
      http.get("/v1/locks/l", token: token).json["waiters"]?.array?.isEmpty == true)
  }

  @Test func `a grant that races with the timeout succeeds`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 500)
    let name = try lock()
    let holder = try id(first)
    http.node.control.behaviorOverride = { [node = http.node] operation in
      guard case .endWait = operation else { return nil }
      node.control.behaviorOverride = nil
      // The release is ordered just before the cancellation.
      node.apply(.releaseLock(name: name, lease: holder))
      return .apply
    }
    http.node.advance(milliseconds: 500)
    let reply = try #require(sent.reply)
    #expect(reply.status == 200)
    #expect(reply.json["lease"]?.integer == second)
    #expect(
      reply.json["token"]?.integer
        == http.get("/v1/locks/l", token: token).json["token"]?.integer)
  }

  @Test(arguments: [ControlReply.unknown, .unavailable(leader: nil), .overloaded])
  func `a failed cancellation makes the outcome unknown`(
    reply: ControlReply
  ) throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 500)
    http.node.control.behaviorOverride = { operation in
      if case .endWait = operation { .reply(reply) } else { nil }
    }
    http.node.advance(milliseconds: 500)
    #expect(try #require(sent.reply).status == 504)
    #expect(try #require(sent.reply).problem == "outcome-unknown")
  }

  @Test func `revoking a lease ends its wait`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 10_000)
    http.node.apply(.revokeLease(try id(second)))
    while http.node.hasPending { http.node.runNext() }
    #expect(try #require(sent.reply).status == 404)
  }

  @Test func `two waiting requests on one lease time out apart, and acquire together`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = [500, 9_000].map { startAcquiring(second, wait: $0) }
    http.node.advance(milliseconds: 500)
    #expect(sent.map { $0.reply?.status } == [409, nil])
    let again = [sent[1], startAcquiring(second, wait: 9_000)]
    http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    #expect(again.compactMap { $0.reply?.status } == [200, 200])
  }

  @Test func `a waiter detects a grant that arrives in a snapshot`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 10_000)
    // Simulates a lagging node that misses the notification and installs a snapshot.
    let watch = http.node.controlObserver
    http.node.controlObserver = nil
    http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    http.node.controlObserver = watch
    #expect(sent.reply == nil)
    try http.node.restoreControl()
    while http.node.hasPending { http.node.runNext() }
    #expect(try #require(sent.reply).status == 200)
  }

  @Test func `a retry detects that its wait was already granted`() throws {
    let first = grant()
    let second = grant()
    _ = acquire(first)
    let key = [HTTPField("Idempotency-Key", "lock-1")]
    let body = Array(LeaseLockRouteTests.body(second, 500).utf8)
    let sent = http.start(.post, "/v1/locks/l", token: token, body: body, headers: key)
    while http.node.hasPending { http.node.runNext() }
    http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    #expect(sent.reply?.status == 200)
    // The state machine replays the first result, which was "queued".
    let again = http.send(.post, "/v1/locks/l", token: token, body: body, headers: key)
    #expect(again.status == 200)
    #expect(again.json["token"] == sent.reply?.json["token"])
  }

  @Test func `a lock command whose result is lost has an unknown outcome`() {
    let lease = grant()
    http.node.control.behavior = .dropReply
    #expect(acquire(lease, wait: 500).status == 504)
  }

  // MARK: Disconnects

  @Test func `a waiter that disconnects leaves the queue`() throws {
    let (first, second) = (grant(), grant())
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 60_000)
    http.node.advance(milliseconds: 1_000)
    #expect(http.get("/v1/locks/l", token: token).json["waiters"]?.array?.count == 1)
    sent.hasDisconnected = true
    http.node.advance(milliseconds: 1_000)
    #expect(http.get("/v1/locks/l", token: token).json["waiters"]?.array?.isEmpty == true)
    http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    #expect(http.get("/v1/locks/l", token: token).status == 404)
  }

  @Test func `a lock granted to a client that just disconnected is released`() throws {
    let (first, second) = (grant(), grant())
    _ = acquire(first)
    let sent = startAcquiring(second, wait: 60_000)
    let (name, holder) = (try lock(), try id(first))
    http.node.control.behaviorOverride = { [node = http.node] operation in
      guard case .endWait = operation else { return nil }
      node.control.behaviorOverride = nil
      // The release is ordered just before the cancellation.
      node.apply(.releaseLock(name: name, lease: holder))
      return .apply
    }
    sent.hasDisconnected = true
    http.node.advance(milliseconds: 1_000)
    #expect(http.get("/v1/locks/l", token: token).status == 404)
  }

  @Test func `a retry with the same key keeps waiting when the first request disconnects`() throws {
    let (first, second) = (grant(), grant())
    _ = acquire(first)
    let key = [HTTPField("Idempotency-Key", "lock-1")]
    let body = Array(LeaseLockRouteTests.body(second, 60_000).utf8)
    let sent = (0..<2).map { _ in
      let sent = http.start(.post, "/v1/locks/l", token: token, body: body, headers: key)
      while http.node.hasPending { http.node.runNext() }
      return sent
    }
    sent[0].hasDisconnected = true
    http.node.advance(milliseconds: 1_000)
    #expect(sent[1].reply == nil)
    http.node.apply(.releaseLock(name: try lock(), lease: try id(first)))
    #expect(sent[1].reply?.status == 200)
    #expect(http.get("/v1/locks/l", token: token).json["holder"]?.integer == second)
  }
}
