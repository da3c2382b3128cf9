import CMicroHTTPD
import HTTPServer
import JSONText
import Testing

/// A malformed HTTP request with its expected result.
struct MalformedRequest: Sendable, CustomTestStringConvertible {
  let testDescription: String
  let bytes: String
  /// The response status; `nil` if the server may close without responding.
  let status: Int?

  init(_ description: String, _ status: Int?, _ bytes: String) {
    testDescription = description
    self.bytes = bytes
    self.status = status
  }
}

private let malformed: [MalformedRequest] = [
  MalformedRequest(
    "length and transfer coding", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
  ),
  MalformedRequest(
    "transfer coding and length", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Length: 3\r\n\r\n0\r\n\r\n"
  ),
  MalformedRequest(
    "two lengths", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\nContent-Length: 3\r\n\r\nabc"),
  MalformedRequest(
    "a list of lengths", 400, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3, 3\r\n\r\nabc"),
  MalformedRequest(
    "a signed length", 400, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: +3\r\n\r\nabc"),
  MalformedRequest(
    "a negative length", 400, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: -3\r\n\r\nabc"),
  MalformedRequest(
    "an unknown transfer coding", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"),
  MalformedRequest(
    "two transfer codings", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n"
      + "0\r\n\r\n"),
  MalformedRequest(
    "a transfer coding in HTTP/1.0", 400,
    "POST / HTTP/1.0\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
  MalformedRequest("a space before the colon", 400, "GET / HTTP/1.1\r\nHost : a\r\n\r\n"),
  MalformedRequest(
    "a tab before the colon", 400, "GET / HTTP/1.1\r\nHost: a\r\nX\t: a\r\n\r\n"),
  MalformedRequest("an empty name", 400, "GET / HTTP/1.1\r\nHost: a\r\n: a\r\n\r\n"),
  MalformedRequest("a header without colon", 400, "GET / HTTP/1.1\r\nHost: a\r\nX\r\n\r\n"),
  MalformedRequest("a folded header", 400, "GET / HTTP/1.1\r\nHost: a\r\nX: a\r\n b\r\n\r\n"),
  MalformedRequest(
    "a space before the first header", 400, "GET / HTTP/1.1\r\n Host: a\r\nX: a\r\n\r\n"),
  MalformedRequest(
    "a bare line feed behind a header", 400, "GET / HTTP/1.1\r\nHost: a\nX: a\r\n\r\n"),
  MalformedRequest(
    "a bare line feed behind the last header", 400, "GET / HTTP/1.1\r\nHost: a\n\r\n"),
  MalformedRequest("a bare line feed as the blank line", 400, "GET / HTTP/1.1\r\nHost: a\r\n\n"),
  MalformedRequest("a bare carriage return", 400, "GET / HTTP/1.1\r\nHost: a\rX: a\r\n\r\n"),
  MalformedRequest("a zero byte in a value", 400, "GET / HTTP/1.1\r\nHost: a\0b\r\n\r\n"),
  MalformedRequest("a control character in a value", 400, "GET / HTTP/1.1\r\nHost: a\u{1}\r\n\r\n"),
  MalformedRequest("no host", 400, "GET / HTTP/1.1\r\n\r\n"),
  MalformedRequest("two hosts", 400, "GET / HTTP/1.1\r\nHost: a\r\nHost: a\r\n\r\n"),
  MalformedRequest("a target without slash", 400, "GET a HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("a fragment", 400, "GET /#a HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("half an escape", 400, "GET /%4 HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("an escape that is no number", 400, "GET /%zz HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("an escaped zero", 400, "GET /%00 HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("escapes that are not UTF-8", 400, "GET /%FF HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("an unknown method", 501, "BREW / HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest(
    "a chunk size that is no number", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n"),
  MalformedRequest(
    "a chunk without its end", 400,
    "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n"),
]

/// Requests that version 1 of libmicrohttpd rejects itself, and earlier versions pass on.
private let badRequestLines: [MalformedRequest] = [
  MalformedRequest("bare line feeds", 400, "GET / HTTP/1.1\nHost: a\n\n"),
  MalformedRequest(
    "a bare line feed behind the first line", 400, "GET / HTTP/1.1\nHost: a\r\n\r\n"),
  MalformedRequest("a space in the target", 400, "GET /a b HTTP/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("two spaces before the target", 400, "GET  / HTTP/1.1\r\nHost: a\r\n\r\n"),
]
let isLibraryVersion1 = MHD_VERSION >= 0x0100_0000

/// Requests that libmicrohttpd rejects before any callback, so they are not counted.
private let rejectedByLibrary: [MalformedRequest] = [
  MalformedRequest("no version", nil, "GET /\r\n\r\n"),
  MalformedRequest("an unknown version", 505, "GET / HTTP/2.0\r\nHost: a\r\n\r\n"),
  MalformedRequest("a malformed version", 400, "GET / HTTX/1.1\r\nHost: a\r\n\r\n"),
  MalformedRequest("no target", nil, "GET\r\n\r\n"),
  MalformedRequest("a TLS hello", nil, "\u{16}\u{3}\u{1}\u{0}\u{5}\u{1}\u{0}\u{0}\u{1}\u{0}\n"),
]

@Suite
struct RefusalTests {
  private func expectServing(_ harness: ServerHarness) {
    let client = RawClient(port: harness.port)
    client.send("GET /after HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(client.response()?.body == "GET /after ")
  }

  @Test(arguments: malformed + (isLibraryVersion1 ? [] : badRequestLines))
  func `a malformed request is rejected, counted and closed`(request: MalformedRequest) throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send(request.bytes)
    #expect(client.response()?.status == request.status)
    #expect(client.waitForClose())
    let counters = harness.counters
    #expect(counters.refusedMalformed == 1)
    #expect(counters.requests == 0)
    expectServing(harness)
  }

  @Test(arguments: rejectedByLibrary + (isLibraryVersion1 ? badRequestLines : []))
  func `an invalid request line is rejected and closed`(request: MalformedRequest) throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send(request.bytes)
    let response = client.response()
    if let status = request.status { #expect(response?.status == status) }
    #expect(client.waitForClose())
    #expect(harness.counters.requests == 0)
    expectServing(harness)
  }

  @Test func `an error response has problem details with the cause`() throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n")
    let response = try #require(client.response())
    #expect(response.headers.contains("Content-Type: application/problem+json\r\n"))
    #expect(response.headers.contains("Connection: close\r\n"))
    let json = try JSONValue.parse(Array(response.body.utf8))
    #expect(json["status"] == .integer(400))
    #expect(json["detail"] == .string("exactly one Host header is required"))
  }

  @Test(arguments: [0, 1])
  func `headers at the limit are accepted and one byte more is rejected`(excess: Int) throws {
    let harness = try ServerHarness { $0.headerBytesMax = 1_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    let head = "GET / HTTP/1.1\r\nHost: a\r\nX: \r\n\r\n"
    let filler = String(repeating: "x", count: 1_000 - head.utf8.count + excess)
    client.send("GET / HTTP/1.1\r\nHost: a\r\nX: \(filler)\r\n\r\n")
    #expect(client.response()?.status == (excess == 0 ? 200 : 431))
    #expect(harness.counters.refusedHeaderTooLarge == UInt64(excess))
    expectServing(harness)
  }

  @Test func `unterminated oversized headers are rejected and counted`() throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send("GET / HTTP/1.1\r\nHost: a\r\nX: " + String(repeating: "x", count: 30_000))
    #expect(client.response()?.status == 431)
    #expect(client.waitForClose())
    #expect(harness.wait { $0.refusedHeaderTooLarge == 1 })
    expectServing(harness)
  }

  @Test func `more than 64 header fields are rejected`() throws {
    let harness = try ServerHarness()
    defer { harness.stop() }
    for (count, status) in [(63, 200), (64, 431)] {
      let client = RawClient(port: harness.port)
      let fields = String(repeating: "X: 1\r\n", count: count)
      client.send("GET / HTTP/1.1\r\nHost: a\r\n\(fields)\r\n")
      #expect(client.response()?.status == status)
    }
  }

  @Test(arguments: [65, 2_000])
  func `a query of more than 64 items closes the connection at once`(count: Int) throws {
    let harness = try ServerHarness { $0.headerDeadlineMilliseconds = 3_600_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    let itemsAtLimit = String(repeating: "a&", count: 64)
    client.send("GET /?\(itemsAtLimit) HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(client.response()?.status == 200)
    let items = String(repeating: "a&", count: count)
    client.send("GET /?\(items) HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(client.waitForClose())
    #expect(harness.wait { $0.connectionsNow == 0 })
    #expect(harness.counters.requests == 1)
    #expect(harness.counters.refusedHeaderTooLarge == 1)
    expectServing(harness)
  }

  @Test(arguments: [0, 1])
  func `a target at the limit is accepted and one byte more is rejected`(excess: Int) throws {
    let harness = try ServerHarness { $0.targetBytesMax = 500 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    let target = "/" + String(repeating: "a", count: 499 + excess)
    client.send("GET \(target) HTTP/1.1\r\nHost: a\r\n\r\n")
    #expect(client.response()?.status == (excess == 0 ? 200 : 414))
    #expect(harness.counters.refusedHeaderTooLarge == UInt64(excess))
  }

  @Test(arguments: [0, 1, 1_000])
  func `a fixed-length body at the limit is accepted and a larger one rejected`(excess: Int) throws
  {
    let harness = try ServerHarness { $0.bodyBytesMax = 1_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    let body = String(repeating: "b", count: 1_000 + excess)
    client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
    #expect(client.response()?.status == (excess == 0 ? 200 : 413))
    #expect(harness.counters.refusedBodyTooLarge == (excess == 0 ? 0 : 1))
    expectServing(harness)
  }

  @Test func `a Content-Length far above the limit is rejected before the body is sent`() throws {
    let harness = try ServerHarness { $0.bodyBytesMax = 1_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 16001\r\n\r\n")
    #expect(client.response()?.status == 413)
    #expect(client.waitForClose())
    let expecting = RawClient(port: harness.port)
    expecting.send(
      "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1001\r\nExpect: 100-continue\r\n\r\n")
    #expect(expecting.response()?.status == 413)
    #expect(harness.counters.refusedBodyTooLarge == 2)
  }

  @Test(arguments: [0, 1, 999])
  func `a chunked body at the limit is accepted and a larger one rejected`(excess: Int) throws {
    let harness = try ServerHarness { $0.bodyBytesMax = 1_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n")
    client.send("3E8\r\n" + String(repeating: "b", count: 1_000) + "\r\n")
    for _ in 0..<excess { client.send("1\r\nb\r\n") }
    client.send("0\r\n\r\n")
    #expect(client.response()?.status == (excess == 0 ? 200 : 413))
    #expect(harness.counters.refusedBodyTooLarge == (excess == 0 ? 0 : 1))
    expectServing(harness)
  }

  @Test func `an endless chunked body closes the connection`() throws {
    let harness = try ServerHarness { $0.bodyBytesMax = 1_000 }
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n")
    var sent = 0
    while sent < 1_000_000, client.send("100\r\n" + String(repeating: "b", count: 256) + "\r\n") {
      sent += 1
    }
    #expect(sent < 1_000_000)
    #expect(harness.wait { $0.connectionsNow == 0 })
    #expect(harness.counters.refusedBodyTooLarge == 1)
    expectServing(harness)
  }
}
