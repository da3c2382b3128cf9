import AdminSocket
import Dispatch
import Glibc
import Polling
import Reactor
import Synchronization
import Testing

/// A temporary directory for one test's sockets.
final class SocketFixture {
  let directory: String

  init() throws {
    var template = Array("/tmp/admin-socket-XXXXXX".utf8CString)
    let created = try #require(mkdtemp(&template))
    directory = String(cString: created)
  }

  deinit {
    for name in ["admin", "file"] { unlink("\(directory)/\(name)") }
    rmdir(directory)
  }

  var path: String { "\(directory)/admin" }

  func mode() -> UInt32? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_mode : nil
  }
}

/// Starts a server on its own thread.
func serve(
  _ path: String, limits: AdminServer.Limits = .init(),
  counters: @escaping @Sendable (AdminServer.Counters) -> Void = { _ in },
  handler: @escaping @Sendable (String, AdminReply, EventLoop) -> Void
) throws -> LoopThread {
  try LoopThread { loop in
    let server = try AdminServer(path: path, loop: loop, limits: limits) {
      [unowned loop] line, reply in
      handler(line, reply, loop)
    }
    loop.attach(server)
    loop.onTurnEnd { [unowned server] in counters(server.counters) }
  }
}

/// A raw socket client that can send input that `AdminClient` would not.
final class RawClient {
  private let descriptor: Int32

  init(_ path: String) throws {
    descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
    let result = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    try #require(result == 0)
  }

  deinit { close(descriptor) }

  @discardableResult
  func send(_ bytes: [UInt8]) -> Int {
    Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL))
  }

  func send(_ text: String) { send(Array(text.utf8)) }

  func finish() { shutdown(descriptor, Int32(SHUT_WR)) }

  /// Reads until `count` lines have arrived or the server closes the connection.
  func lines(_ count: Int) -> [String] {
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 65_536)
    while bytes.count(where: { $0 == 10 }) < count {
      let read = recv(descriptor, &chunk, chunk.count, 0)
      guard read > 0 else { break }
      bytes.append(contentsOf: chunk[..<read])
    }
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
  }
}

@Suite struct AdminSocketTests {
  @Test func `a request line gets a response line`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { line, reply, _ in reply.send("<\(line)>") }
    for line in ["{\"verb\":\"status\"}", "ü", String(repeating: "x", count: 60_000)] {
      #expect(try AdminClient.call(path: fixture.path, line: line) == "<\(line)>")
    }
    try thread.stopAndJoin()
  }

  @Test func `the socket file has mode 0600 and is removed when the server stops`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { line, reply, _ in reply.send(line) }
    let mode = try #require(fixture.mode())
    #expect(mode & 0o777 == 0o600 && mode & S_IFMT == S_IFSOCK)
    try thread.stopAndJoin()
    #expect(fixture.mode() == nil)
  }

  @Test func `requests on one connection are handled serially and in order`() throws {
    let fixture = try SocketFixture()
    let inFlight = Mutex(0)
    let peak = Mutex(0)
    let thread = try serve(fixture.path) { line, reply, loop in
      let now = inFlight.withLock {
        $0 += 1; return $0
      }
      peak.withLock { $0 = max($0, now) }
      // Responds in a later loop iteration, with the longest delay for the first request.
      let delay = line == "0" ? 5_000_000 : 100_000
      loop.schedule(at: loop.now() + UInt64(delay)) {
        inFlight.withLock { $0 -= 1 }
        reply.send(line)
      }
    }
    let client = try RawClient(fixture.path)
    let lines = (0..<20).map { "\($0)" }
    client.send(lines.joined(separator: "\n\n") + "\n")
    #expect(client.lines(20) == lines)
    #expect(peak.withLock { $0 } == 1)
    try thread.stopAndJoin()
  }

  @Test func `a client that half-closes still receives its responses`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { line, reply, loop in
      loop.schedule(at: loop.now() + 2_000_000) { reply.send(line) }
    }
    let client = try RawClient(fixture.path)
    client.send("a\nb\nrest without an end")
    client.finish()
    #expect(client.lines(9) == ["a", "b"])
    try thread.stopAndJoin()
  }

  enum BadLine: CaseIterable {
    case invalidUTF8
    case tooLong
    case tooLongResponse
  }

  @Test(arguments: BadLine.allCases)
  func `an invalid line closes only its own connection`(bad line: BadLine) throws {
    let fixture = try SocketFixture()
    let refused = Mutex<UInt64>(0)
    let thread = try serve(
      fixture.path, counters: { counters in refused.withLock { $0 = counters.linesRefused } },
      handler: { line, reply, _ in
        reply.send(line == "ask" ? String(repeating: "a", count: 65_537) : line)
      })
    let (bad, good) = (try RawClient(fixture.path), try RawClient(fixture.path))
    good.send("1\n")
    #expect(good.lines(1) == ["1"])
    switch line {
    case .invalidUTF8: bad.send([0xff, 0xfe, 10])
    case .tooLong: bad.send([UInt8](repeating: 97, count: 65_537))
    case .tooLongResponse: bad.send("ask\n")
    }
    #expect(bad.lines(1) == [])
    good.send("2\n")
    #expect(good.lines(1) == ["2"])
    try thread.stopAndJoin()
    #expect(refused.withLock { $0 } == 1)
  }

  @Test func `a line of the maximum length is accepted in both directions`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { line, reply, _ in reply.send(line) }
    let line = String(repeating: "z", count: 64 << 10)
    #expect(try AdminClient.call(path: fixture.path, line: line) == line)
    #expect(throws: AdminSocketError.self) {
      try AdminClient.call(path: fixture.path, line: line + "z")
    }
    #expect(throws: AdminSocketError.self) {
      try AdminClient.call(path: fixture.path, line: "a\nb")
    }
    try thread.stopAndJoin()
  }

  @Test func `connections over the limit are closed, and freed slots are reused`() throws {
    let fixture = try SocketFixture()
    let refused = Mutex<UInt64>(0)
    let thread = try serve(
      fixture.path, counters: { counters in refused.withLock { $0 = counters.connectionsRefused } },
      handler: { line, reply, _ in reply.send(line) })
    var clients = try (0..<8).map { _ in try RawClient(fixture.path) }
    for client in clients {
      client.send("in\n")
      #expect(client.lines(1) == ["in"])
    }
    let ninth = try RawClient(fixture.path)
    #expect(ninth.lines(1) == [])
    clients.removeLast()
    var response: [String] = []
    // The server may accept the new client before it notices that the old one has closed.
    while response.isEmpty {
      pause_between_attempts()
      let next = try RawClient(fixture.path)
      next.send("in\n")
      response = next.lines(1)
    }
    #expect(response == ["in"])
    try thread.stopAndJoin()
    #expect(refused.withLock { $0 } >= 1)
  }

  @Test func `an idle connection is closed, but not one that awaits a response`() throws {
    let fixture = try SocketFixture()
    var limits = AdminServer.Limits()
    limits.idleTimeout = 1_000_000_000
    let thread = try serve(fixture.path, limits: limits) { line, reply, loop in
      loop.schedule(at: loop.now() + 1_500_000_000) { reply.send(line) }
    }
    let (idle, busy) = (try RawClient(fixture.path), try RawClient(fixture.path))
    busy.send("slow\n")
    #expect(idle.lines(1) == [])
    #expect(busy.lines(1) == ["slow"])
    #expect(busy.lines(1) == [])
    try thread.stopAndJoin()
  }

  @Test func `a dropped reply closes the connection`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { _, _, _ in }
    #expect {
      try AdminClient.call(path: fixture.path, line: "a")
    } throws: { error in
      if case AdminSocketError.connectionLost = error { true } else { false }
    }
    try thread.stopAndJoin()
  }

  @Test func `a response to a disconnected client is discarded`() throws {
    let replied = DispatchSemaphore(value: 0)
    let fixture = try SocketFixture()
    let results = Mutex<[Bool]>([])
    let thread = try serve(fixture.path) { line, reply, loop in
      guard line == "leave" else { return _ = reply.send(line) }
      loop.schedule(at: loop.now() + 30_000_000) {
        let result = reply.send(line)
        results.withLock { $0.append(result) }
        replied.signal()
      }
    }
    var departed: RawClient? = try RawClient(fixture.path)
    departed?.send("leave\n")
    departed = nil
    let connected = try RawClient(fixture.path)
    try #require(replied.wait(timeout: .now() + 40) == .success)
    connected.send("tick\n")
    #expect(connected.lines(1) == ["tick"])
    #expect(results.withLock { $0 } == [false])
    try thread.stopAndJoin()
  }

  @Test func `a client times out without a response`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { _, reply, loop in loop.attach(reply) }
    #expect {
      try AdminClient.call(path: fixture.path, line: "a", timeoutMilliseconds: 30)
    } throws: { error in
      if case AdminSocketError.timedOut(_, 30) = error { true } else { false }
    }
    try thread.stopAndJoin()
  }
}
