import LoadKit
import ServerTestKit
import Testing

@Suite struct ConnectionTests {
  private let request = PlainRequest("GET", "/x")

  @Test func `a connection returns responses and reconnects after the server closes it`() throws {
    let server = try FakeServer { _ in (409, "no") }
    defer { server.stop() }
    let connection = PlainConnection(try #require(PlainAddress(server.url)))
    for _ in 1...2 {
      let response = try connection.send(request, timeoutMilliseconds: 60_000)
      #expect(response.status == 409 && response.body == Array("no".utf8))
    }
    #expect(server.requests.count == 2)
  }

  @Test(arguments: [
    ("", PlainConnection.Failure.broken),
    ("HTTP/1.1 200 OK\r\n\r\n", .malformed("a response without a Content-Length")),
  ]) func `a failed request is never retried`(reply: String, failure: PlainConnection.Failure)
    throws
  {
    let server = try FakeServer(bytes: { _ in Array(reply.utf8) })
    defer { server.stop() }
    let connection = PlainConnection(try #require(PlainAddress(server.url)))
    #expect(throws: failure) { try connection.send(request, timeoutMilliseconds: 60_000) }
    #expect(server.requests.count == 1)
  }

  @Test func `the load generator counts successes, refusals and failures separately`() throws {
    let server = try FakeServer(bytes: { request in
      Int(request.path.dropFirst()).map { FakeServer.response($0, "{}") } ?? []
    })
    defer { server.stop() }
    let address = try #require(PlainAddress(server.url))
    let clients = ["/200", "/201", "/503", "/close"].map { path -> LoadClient in
      (address, HTTPCodec([PlainRequest("GET", path).bytes(to: address.host)], repeats: false))
    }
    let counts = try LoadGenerator.sendAll(clients, timeoutSeconds: 60)
    #expect(counts.operations == 2 && counts.refusals == [503: 1])
    #expect(counts.fault == "the node closed the connection")
  }
}
