import Foundation
import HTTPClient
import HTTPServer
import Primitives
import Synchronization
import Testing

/// What came of posts, for a test that waits for it.
private final class PostEnds: Sendable {
  private let ends = Mutex<[HTTPPostResult]>([])
  private let arrived = DispatchSemaphore(value: 0)

  func take(_ end: HTTPPostResult) {
    ends.withLock { $0.append(end) }
    arrived.signal()
  }

  /// The next one.
  func next() -> HTTPPostResult {
    arrived.wait()
    return ends.withLock { $0.removeFirst() }
  }
}

/// Posts to servers of this process, which the rules name or not.
struct HTTPPosterTests {
  private let ends = PostEnds()

  private func poster(
    allowing hosts: [String] = ["127.0.0.1"], timeoutMilliseconds: Int = 15_000
  ) throws -> HTTPPoster {
    let ends = ends
    return HTTPPoster(
      rules: try #require(EgressPolicy(allowing: hosts)), timeoutMilliseconds: timeoutMilliseconds
    ) { ends.take($0) }
  }

  private func post(
    _ number: UInt64, to port: UInt16, _ path: String = "/", host: String = "127.0.0.1",
    line: String = "a"
  ) -> HTTPPost {
    HTTPPost(
      number: number, url: "http://\(host):\(port)\(path)", host: host, queue: line,
      headers: [HTTPField("webhook-id", "e\(number)")], body: Array("{}".utf8))
  }

  @Test func `a post arrives as it was made, and whatever is answered is told`() throws {
    let harness = try ServerHarness { request, responder, _ in
      let isWhole =
        request.method == .post && request.body == Array("{}".utf8)
        && request.headers["webhook-id"] == "e\(request.target.dropFirst())"
        && request.headers["Expect"] == nil
      responder.respond(HTTPResponse(status: isWhole ? 204 : 400))
    }
    defer { harness.stop() }
    let poster = try poster()
    defer { poster.stop() }
    for number: UInt64 in [1, 2, 3] {
      poster.post(post(number, to: harness.port, "/\(number)"))
      #expect(ends.next() == HTTPPostResult(number: number, outcome: .responded(status: 204)))
    }
    poster.post(post(4, to: harness.port, "/5"))
    #expect(ends.next().outcome == .responded(status: 400))
    #expect(harness.counters.connectionsNow == 1)
  }

  @Test func `a redirect is an answer, and leads nowhere`() throws {
    let targets = Mutex<[String]>([])
    let harness = try ServerHarness { request, responder, _ in
      targets.withLock { $0.append(request.target) }
      responder.respond(HTTPResponse(status: 307, headers: [HTTPField("Location", "/other")]))
    }
    defer { harness.stop() }
    let poster = try poster()
    defer { poster.stop() }
    poster.post(post(1, to: harness.port))
    #expect(ends.next().outcome == .responded(status: 307))
    #expect(targets.withLock { $0 } == ["/"])
  }

  @Test(arguments: ["127.0.0.1", "localhost"])
  func `an address of this host is not connected to unless the operator names it`(
    host: String
  ) throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let strict = try poster(allowing: [])
    strict.post(post(1, to: harness.port, host: host))
    #expect(ends.next().outcome == .addressRefused)
    strict.stop()
    #expect(harness.counters.connectionsNow == 0)
    // The name itself, or the network that it leads to.
    for allowed in [host, "127.0.0.0/8"] {
      let poster = try poster(allowing: [allowed])
      poster.post(post(2, to: harness.port, host: host))
      #expect(ends.next().outcome == .responded(status: 200))
      poster.stop()
    }
  }

  @Test func `who answers slowly holds up its own line and no other`() throws {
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
    let most = UInt64(HTTPPoster.postsPerQueueMax)
    for number in 1...most { poster.post(post(number, to: harness.port, "/slow")) }
    for _ in 1...most { parked.wait() }
    poster.post(post(100, to: harness.port, "/quick"))
    poster.post(post(101, to: harness.port, "/quick", line: "b"))
    #expect(ends.next().number == 101)
    // The others get their answers, and then the one behind them its turn.
    _ = harness.onLoop { _ in
      for responder in harness.parked { responder.respond(HTTPResponse(status: 200)) }
      harness.parked = []
    }
    let rest = (0...most).map { _ in ends.next().number }
    #expect(rest.last == 100 && Set(rest) == Set(1...most).union([100]))
  }

  @Test func `who does not answer in time, or is gone, is told`() throws {
    let harness = try ServerHarness { _, responder, harness in harness.parked.append(responder) }
    let poster = try poster(timeoutMilliseconds: 100)
    defer { poster.stop() }
    poster.post(post(1, to: harness.port))
    #expect(ends.next().outcome == .failed(.timedOut))
    let port = harness.port
    harness.stop()
    poster.post(post(2, to: port))
    #expect(ends.next().outcome == .failed(.cannotConnect))
  }

  @Test func `stopping gives up what is under way`() throws {
    let harness = try ServerHarness { _, responder, harness in harness.parked.append(responder) }
    defer { harness.stop() }
    let poster = try poster()
    poster.post(post(1, to: harness.port))
    #expect(harness.wait { $0.parkedNow == 1 })
    poster.stop()
    // Who waits learns only when answering that nobody is there any more.
    _ = harness.onLoop { _ in
      for responder in harness.parked { responder.respond(HTTPResponse(status: 200)) }
      harness.parked = []
    }
    #expect(harness.wait { $0.connectionsNow == 0 })
  }
}
