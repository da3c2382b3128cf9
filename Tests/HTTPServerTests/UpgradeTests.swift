import Glibc
import HTTPServer
import Testing

/// Tests of the WebSocket upgrade handshake (RFC 6455 section 4).
@Suite
struct UpgradeTests {
  /// A handler that upgrades every request, immediately or on demand, and records the results.
  ///
  /// Safe: only the loop thread accesses it; tests use `onLoop`.
  private final class UpgradeRecorder: @unchecked Sendable {
    var results: [UpgradedConnection?] = []
    var parked: [(HTTPRequest, HTTPResponder)] = []
    let isParking: Bool

    init(isParking: Bool = false) { self.isParking = isParking }

    var handler: ServerHarness.Handler {
      { [self] request, responder, _ in
        if isParking { parked.append((request, responder)) } else { upgrade(request, responder) }
      }
    }

    func upgrade(_ request: HTTPRequest, _ responder: HTTPResponder) {
      _ = responder.upgrade(request, subprotocol: "a.v1") { [self] in results.append($0) }
    }
  }

  private static let fields = [
    "Host: a", "Upgrade: websocket", "Connection: keep-alive, Upgrade", "Sec-WebSocket-Version: 13",
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
  ]
  private static let handshake = request(fields)

  private static func request(_ fields: [String], _ line: String = "GET / HTTP/1.1") -> String {
    ([line] + fields).map { "\($0)\r\n" }.joined() + "\r\n"
  }

  /// Waits for data on a non-blocking socket and returns the available bytes.
  private func read(_ descriptor: Int32) -> String {
    var state = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    poll(&state, 1, 20_000)
    var buffer = [UInt8](repeating: 0, count: 100)
    let count = recv(descriptor, &buffer, buffer.count, 0)
    return String(decoding: buffer.prefix(max(0, count)), as: UTF8.self)
  }

  @Test(arguments: [false, true])
  func `an upgraded socket outlives its HTTP connection and keeps early data`(isParked: Bool) throws
  {
    let upgrades = UpgradeRecorder(isParking: isParked)
    let harness = try ServerHarness(handler: upgrades.handler)
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send(Self.handshake + "early")
    if isParked {
      #expect(harness.wait { $0.parkedNow == 1 })
      _ = harness.onLoop { _ in
        for (request, responder) in upgrades.parked { upgrades.upgrade(request, responder) }
      }
    }
    let head = try #require(client.read(through: "\r\n\r\n"))
    #expect(head.hasPrefix("HTTP/1.1 101 "))
    // The example of RFC 6455 section 1.3.
    #expect(head.contains("\r\nSec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"))
    #expect(head.contains("\r\nSec-WebSocket-Protocol: a.v1\r\n"))
    #expect(head.lowercased().contains("\r\nupgrade: websocket\r\n"))
    #expect(head.lowercased().contains("\r\nconnection: upgrade\r\n"))
    // The library has released the connection, but the socket stays open.
    #expect(harness.wait { $0.connectionsNow == 0 && $0.requests == 1 })
    let socket = try #require(harness.onLoop { _ in upgrades.results.first??.descriptor } ?? nil)
    #expect(harness.onLoop { _ in upgrades.results.first??.buffered } == Array("early".utf8))
    defer { close(socket) }
    client.send("to the server")
    #expect(read(socket) == "to the server")
    #expect(send(socket, "to the client", 13, Int32(MSG_NOSIGNAL)) == 13)
    #expect(client.read(through: "client") == "to the client")
    // Other clients are still served.
    let other = RawClient(port: harness.port)
    other.send(Self.request(["Host: a"]))
    if !isParked { #expect(other.response()?.status == 426) }
  }

  @Test func `a server at its connection limit does not close upgraded sockets`() throws {
    let upgrades = UpgradeRecorder()
    let harness = try ServerHarness({ $0.connectionsMax = 1 }, handler: upgrades.handler)
    defer { harness.stop() }
    let clients = (0..<20).map { _ in
      let client = RawClient(port: harness.port)
      client.send(Self.handshake)
      #expect(client.read(through: "\r\n\r\n")?.hasPrefix("HTTP/1.1 101 ") == true)
      return client
    }
    #expect(harness.wait { $0.connectionsNow == 0 })
    let sockets = harness.onLoop { _ in upgrades.results.compactMap { $0?.descriptor } } ?? []
    #expect(sockets.count == clients.count)
    for socket in sockets {
      #expect(send(socket, "on", 2, Int32(MSG_NOSIGNAL)) == 2)
      close(socket)
    }
    for client in clients { #expect(client.read(through: "on") == "on") }
  }

  @Test(arguments: [
    (1, "GET / HTTP/1.1", 426), (2, "GET / HTTP/1.1", 426), (3, "GET / HTTP/1.1", 426),
    (4, "GET / HTTP/1.1", 400), (nil, "GET / HTTP/1.0", 426), (nil, "POST / HTTP/1.1", 426),
  ])
  func `a request that is not a handshake is rejected`(
    missing: Int?, line: String, status: Int
  ) throws {
    let upgrades = UpgradeRecorder()
    let harness = try ServerHarness(handler: upgrades.handler)
    defer { harness.stop() }
    var fields = Self.fields
    if let missing { fields.remove(at: missing) }
    let client = RawClient(port: harness.port)
    client.send(Self.request(fields, line))
    let response = try #require(client.response())
    #expect(response.status == status)
    #expect(response.headers.contains("\r\nSec-WebSocket-Version: 13\r\n") == (status == 426))
    #expect(response.body.contains("\"detail\":"))
    #expect(harness.onLoop { _ in upgrades.results.map { $0 == nil } } == [true])
  }

  @Test(arguments: [
    "Sec-WebSocket-Version: 8", "Sec-WebSocket-Key: ", "Sec-WebSocket-Key: AAAA",
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=", "Connection: close", "Upgrade: h2c",
  ])
  func `a handshake with an invalid header is rejected`(field: String) throws {
    let upgrades = UpgradeRecorder()
    let harness = try ServerHarness(handler: upgrades.handler)
    defer { harness.stop() }
    let name = field.prefix { $0 != ":" }
    let fields = Self.fields.map { $0.hasPrefix("\(name):") ? field : $0 }
    let client = RawClient(port: harness.port)
    client.send(Self.request(fields))
    let status = client.response()?.status
    #expect(status == (name == "Sec-WebSocket-Key" ? 400 : 426))
  }

  @Test func `an upgrade whose client has disconnected releases its slot`() throws {
    let upgrades = UpgradeRecorder(isParking: true)
    let harness = try ServerHarness(handler: upgrades.handler)
    defer { harness.stop() }
    let client = RawClient(port: harness.port)
    client.send(Self.handshake)
    #expect(harness.wait { $0.parkedNow == 1 })
    client.reset()
    _ = harness.onLoop { _ in
      for (request, responder) in upgrades.parked { upgrades.upgrade(request, responder) }
    }
    #expect(harness.wait { $0.connectionsNow == 0 })
    let results = harness.onLoop { _ in
      upgrades.results.map { connection in
        // The kernel may accept the response before it sees the reset, so either result is valid.
        if let connection { close(connection.descriptor) }
        return true
      }
    }
    #expect(results == [true])
  }
}
