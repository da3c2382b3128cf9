import Glibc
import HTTPServer
import NodeRuntime
import Reactor
import Testing

@Suite struct HTTPPumpTests {
  /// A stand-in for the node, registered on the event loop before the server. It sees an
  /// iteration's requests at the end of that iteration.
  private final class Owner {
    var waiting: [HTTPResponder] = []
    var seen = 0

    func endTurn() {
      seen = waiting.count
      if seen == 1 { waiting[0].respond(HTTPResponse(status: 200, body: Array("one".utf8))) }
    }
  }

  @Test func `a pipelined request reaches the node promptly after the previous response`() throws {
    let loop = try EventLoop()
    let owner = Owner()
    loop.onTurnEnd { owner.endTurn() }
    let pump = try HTTPPump(loop: loop, configuration: HTTPServerConfiguration()) { _, responder in
      owner.waiting.append(responder)
    }
    defer { pump.stop() }
    let client = try connect(to: pump.port)
    defer { close(client) }
    let request = Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8)
    let both = request + request
    #expect(send(client, both, both.count, Int32(MSG_NOSIGNAL)) == both.count)
    let deadline = loop.refreshClock() + 20_000_000_000
    while owner.seen < 2 {
      try loop.runOnce(until: deadline)
      try #require(loop.refreshClock() < deadline, "nothing but the deadline has brought the turn")
    }
  }

  private func connect(to port: UInt16) throws -> Int32 {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    let client = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    let result = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        Glibc.connect(client, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    try #require(client >= 0 && result == 0)
    return client
  }
}
