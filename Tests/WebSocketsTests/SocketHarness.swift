import Glibc
import Reactor
import Testing
import WebSockets

/// A WebSocket server on an event loop that the test drives.
final class SocketHarness {
  /// The callbacks received from one socket.
  final class EventLog {
    var texts: [String] = []
    var isEnded = false
    var drainCount = 0
  }

  let loop: EventLoop
  let server: SocketServer
  private let listener: Int32
  private var address = sockaddr_in()

  init(_ change: (inout SocketLimits) -> Void = { _ in }) throws {
    loop = try EventLoop()
    var limits = SocketLimits()
    change(&limits)
    server = try SocketServer(loop: loop, limits: limits)
    listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isBound = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(listener, $0, length) == 0 && getsockname(listener, $0, &length) == 0
      }
    }
    try #require(isBound && listen(listener, 128) == 0)
  }

  deinit {
    close(listener)
    server.stop()
  }

  /// Connects a client. `early` simulates bytes that the server read before the upgrade.
  func connect(early: [UInt8] = []) throws -> (TestClient, WebSocket, EventLog) {
    let client = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    let result = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.connect(client, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    try #require(client >= 0 && result == 0)
    let accepted = accept(listener, nil, nil)
    try #require(accepted >= 0 && server.reserve())
    let socket = server.open(accepted, buffered: early, timeoutCode: 4_501)
    let events = EventLog()
    socket.onText = { events.texts.append(String(decoding: $0, as: UTF8.self)) }
    socket.onEnded = { events.isEnded = true }
    socket.onDrained = { events.drainCount += 1 }
    return (try TestClient(client, on: loop), socket, events)
  }

  /// Runs the loop until the condition holds, and fails after 20 seconds.
  func run(
    until condition: () -> Bool, location: SourceLocation = #_sourceLocation
  ) throws {
    let deadline = loop.refreshClock() + 20_000_000_000
    while !condition() {
      try loop.runOnce(until: deadline)
      try #require(
        loop.refreshClock() < deadline, "it did not come about", sourceLocation: location)
    }
  }
}
