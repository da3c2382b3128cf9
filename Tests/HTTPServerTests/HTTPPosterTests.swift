import Foundation
import HTTPClient
import HTTPServer
import Primitives
import ServerTestKit
import Synchronization
import Testing

/// A blocking queue of POST results.
private final class PostResults: Sendable {
  private let results = Mutex<[HTTPPostResult]>([])
  private let arrived = DispatchSemaphore(value: 0)

  func record(_ result: HTTPPostResult) {
    results.withLock { $0.append(result) }
    arrived.signal()
  }

  /// Waits for the next result and returns it.
  func next() -> HTTPPostResult {
    arrived.wait()
    return results.withLock { $0.removeFirst() }
  }
}

/// Tests of POSTs to in-process servers, with and without an allowlist entry.
struct HTTPPosterTests {
  private let results = PostResults()

  private func poster(
    allowing hosts: [String] = ["127.0.0.1"], timeoutMilliseconds: Int = 15_000
  ) throws -> HTTPPoster {
    let results = results
    return HTTPPoster(
      policy: try #require(EgressPolicy(allowing: hosts)), timeoutMilliseconds: timeoutMilliseconds
    ) { results.record($0) }
  }

  private func post(
    _ number: UInt64, to port: UInt16, _ path: String = "/", host: String = "127.0.0.1",
    queue: String = "a"
  ) -> HTTPPost {
    HTTPPost(
      number: number, url: "http://\(host):\(port)\(path)", host: host, queue: queue,
      headers: [HTTPField("webhook-id", "e\(number)")], body: Array("{}".utf8))
  }

  @Test func `a POST arrives unchanged, and its response status is reported`() throws {
    let harness = try ServerHarness { request, responder, _ in
      let isIntact =
        request.method == .post && request.body == Array("{}".utf8)
        && request.headers["webhook-id"] == "e\(request.target.dropFirst())"
        && request.headers["Expect"] == nil
      responder.respond(HTTPResponse(status: isIntact ? 204 : 400))
    }
    defer { harness.stop() }
    let poster = try poster()
    defer { poster.stop() }
    for number: UInt64 in [1, 2, 3] {
      poster.post(post(number, to: harness.port, "/\(number)"))
      #expect(results.next() == HTTPPostResult(number: number, outcome: .responded(status: 204)))
    }
    poster.post(post(4, to: harness.port, "/5"))
    #expect(results.next().outcome == .responded(status: 400))
    #expect(harness.counters.connectionsNow == 1)
  }

  @Test func `a redirect is reported and not followed`() throws {
    let targets = Mutex<[String]>([])
    let harness = try ServerHarness { request, responder, _ in
      targets.withLock { $0.append(request.target) }
      responder.respond(HTTPResponse(status: 307, headers: [HTTPField("Location", "/other")]))
    }
    defer { harness.stop() }
    let poster = try poster()
    defer { poster.stop() }
    poster.post(post(1, to: harness.port))
    #expect(results.next().outcome == .responded(status: 307))
    #expect(targets.withLock { $0 } == ["/"])
  }

  @Test(arguments: ["127.0.0.1", "localhost"])
  func `loopback addresses are blocked unless the operator allows them`(
    host: String
  ) throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let strict = try poster(allowing: [])
    strict.post(post(1, to: harness.port, host: host))
    #expect(results.next().outcome == .addressRefused)
    strict.stop()
    #expect(harness.counters.connectionsNow == 0)
    // Allow the host itself, or the network that it resolves to.
    for allowed in [host, "127.0.0.0/8"] {
      let poster = try poster(allowing: [allowed])
      poster.post(post(2, to: harness.port, host: host))
      #expect(results.next().outcome == .responded(status: 200))
      poster.stop()
    }
  }

  @Test func `a slow receiver blocks only its own queue`() throws {
    let parked = DispatchSemaphore(value: 0)
    let harness = try ServerHarness { request, responder, harness in
      if request.target == "/slow" {
        harness.parked.append(responder)
        parked.signal()
      } else {
        responder.respond(HTTPResponse(status: 200))
      }
    }
    defer { harness.stop() }
    let poster = try poster()
    defer { poster.stop() }
    let limit = UInt64(HTTPPoster.postsPerQueueMax)
    for number in 1...limit { poster.post(post(number, to: harness.port, "/slow")) }
    for _ in 1...limit { parked.wait() }
    poster.post(post(100, to: harness.port, "/quick"))
    poster.post(post(101, to: harness.port, "/quick", queue: "b"))
    #expect(results.next().number == 101)
    // The slow requests complete, and then the request queued behind them is sent.
    _ = harness.onLoop { _ in
      for responder in harness.parked { responder.respond(HTTPResponse(status: 200)) }
      harness.parked = []
    }
    let remaining = (0...limit).map { _ in results.next().number }
    #expect(remaining.last == 100 && Set(remaining) == Set(1...limit).union([100]))
  }

  @Test func `timeouts and connection failures are reported`() throws {
    let harness = try ServerHarness { _, responder, harness in harness.parked.append(responder) }
    let poster = try poster(timeoutMilliseconds: 100)
    defer { poster.stop() }
    poster.post(post(1, to: harness.port))
    #expect(results.next().outcome == .failed(.timedOut))
    harness.stop()
    let closed = try LoopbackSocket()
    poster.post(post(2, to: closed.port))
    #expect(results.next().outcome == .failed(.cannotConnect))
  }

  @Test func `stopping cancels requests in flight`() throws {
    let harness = try ServerHarness { _, responder, harness in harness.parked.append(responder) }
    defer { harness.stop() }
    let poster = try poster()
    poster.post(post(1, to: harness.port))
    #expect(harness.wait { $0.parkedNow == 1 })
    poster.stop()
    // The server notices that a parked client has disconnected only when it responds.
    _ = harness.onLoop { _ in
      for responder in harness.parked { responder.respond(HTTPResponse(status: 200)) }
      harness.parked = []
    }
    #expect(harness.wait { $0.connectionsNow == 0 })
  }
}
