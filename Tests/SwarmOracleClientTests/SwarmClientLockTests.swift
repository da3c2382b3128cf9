import Foundation
import ServerTestKit
import SwarmOracleClient
import Testing

/// Locks with keep-alive.
struct SwarmClientLockTests {
  private static let notFound = (404, #"{"type": "/problems/not-found", "detail": "gone"}"#)
  private static let taken = (409, #"{"type": "/problems/lock-taken", "detail": "taken"}"#)
  private static let held = (200, #"{"lease": 7, "token": 9}"#)

  @Test func `the lease is renewed while the lock is held, and revoked afterwards`() throws {
    let renewed = DispatchSemaphore(value: 0)
    let node = try FakeServer { request in
      if request.path == "/v1/leases/7/keepalive" { renewed.signal() }
      return Self.held
    }
    defer { node.stop() }
    let token = try SwarmClient(nodes: [node.url]).withLock("a/b", ttlMilliseconds: 6_000) { lock in
      renewed.wait()
      return lock.token
    }
    #expect(token == 9)
    let calls = node.requests.map { "\($0.method) \($0.path)" }
    #expect(calls.contains("POST /v1/locks/a%2Fb") && calls.contains("DELETE /v1/leases/7"))
  }

  @Test func `a lease that expires during the critical section is an error`() throws {
    let node = try FakeServer([Self.held, Self.held, Self.notFound])
    defer { node.stop() }
    let error = #expect(throws: LockLost.self) {
      try SwarmClient(nodes: [node.url]).withLock("job", ttlMilliseconds: 600_000) { _ in }
    }
    #expect(error?.name == "job")
  }

  @Test func `a keep-alive by hand leaves a node that hangs`() throws {
    let released = DispatchSemaphore(value: 0)
    let hung = try FakeServer { _ in
      // Within the ordinary timeout of an attempt, so that a client that waits gets this error.
      _ = released.wait(timeout: .now() + 7)
      return Self.notFound
    }
    let healthy = try FakeServer { _ in Self.held }
    defer {
      released.signal()
      for node in [hung, healthy] { node.stop() }
    }
    let reply: [String: Int] = try SwarmClient(nodes: [hung.url, healthy.url]).send(
      [String: Int](), to: "/v1/leases/7/keepalive")
    #expect(reply["lease"] == 7)
  }

  @Test func `a long wait takes several requests, and a refusal revokes the lease`() throws {
    let node = try FakeServer([Self.held, Self.taken, Self.taken, Self.held])
    defer { node.stop() }
    let swarm = SwarmClient(nodes: [node.url])
    #expect(throws: APIRefusal.self) {
      try swarm.withLock("job", ttlMilliseconds: 600_000, waitMilliseconds: 70_000) { _ in }
    }
    let waits = [60_000, 10_000].map { #"{"lease":7,"waitMilliseconds":\#($0)}"# }
    #expect(node.requests.dropFirst().map(\.body) == waits + [""])
    #expect(node.requests.last?.method == "DELETE")
  }
}
