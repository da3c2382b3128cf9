import AdminSocket
import Glibc
import Reactor
import Testing

/// Socket path ownership and bind errors.
@Suite struct PathTests {
  @Test func `a dead process's stale socket is replaced`() throws {
    let fixture = try SocketFixture()
    // Bound, and closed without being removed, as a killed process leaves it.
    let stale = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: fixture.path.utf8) }
    let bound = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(stale, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
    try #require(bound == 0)
    close(stale)
    #expect {
      try AdminClient.call(path: fixture.path, line: "a")
    } throws: { error in
      if case AdminSocketError.noListener = error { true } else { false }
    }
    let thread = try serve(fixture.path) { line, reply, _ in reply.send(line) }
    #expect(try AdminClient.call(path: fixture.path, line: "a") == "a")
    try thread.stopAndJoin()
  }

  @Test func `a socket that is in use is not replaced`() throws {
    let fixture = try SocketFixture()
    let thread = try serve(fixture.path) { line, reply, _ in reply.send(line) }
    let loop = try EventLoop()
    #expect {
      try AdminServer(path: fixture.path, loop: loop) { _, _ in }
    } throws: { error in
      if case AdminSocketError.inUse = error { true } else { false }
    }
    #expect(try AdminClient.call(path: fixture.path, line: "still here") == "still here")
    try thread.stopAndJoin()
  }

  @Test func `a file that is not a socket is not replaced`() throws {
    let fixture = try SocketFixture()
    let file = "\(fixture.directory)/file"
    let descriptor = creat(file, 0o600)
    try #require(descriptor >= 0)
    close(descriptor)
    let loop = try EventLoop()
    #expect {
      try AdminServer(path: file, loop: loop) { _, _ in }
    } throws: { error in
      if case AdminSocketError.notSocket = error { true } else { false }
    }
    #expect(access(file, F_OK) == 0)
  }

  @Test func `a server that stops does not remove its successor's socket`() throws {
    let fixture = try SocketFixture()
    let loop = try EventLoop()
    let first = try AdminServer(path: fixture.path, loop: loop) { _, _ in }
    try #require(unlink(fixture.path) == 0)
    let thread = try serve(fixture.path) { line, reply, _ in reply.send(line) }
    first.stop()
    #expect(try AdminClient.call(path: fixture.path, line: "a") == "a")
    try thread.stopAndJoin()
  }

  @Test func `a path may exceed the kernel's limit for socket addresses`() throws {
    let fixture = try SocketFixture()
    let names = ["Projekte für später", String(repeating: "d", count: 200), "b"]
    let deep = names.reduce(into: [fixture.directory]) { $0.append("\($0[$0.count - 1])/\($1)") }
    for directory in deep.dropFirst() { try #require(mkdir(directory, 0o700) == 0) }
    defer { for directory in deep.dropFirst().reversed() { rmdir(directory) } }
    let path = "\(deep[3])/admin.sock"
    let thread = try serve(path) { line, reply, _ in reply.send(line) }
    #expect(try AdminClient.call(path: path, line: "a") == "a")
    #expect(AdminClient.serverPID(path: path) == getpid())
    try thread.stopAndJoin()
    #expect(access(path, F_OK) != 0)
    #expect(AdminClient.serverPID(path: path) == nil)
  }

  @Test(arguments: [
    "/tmp/" + String(repeating: "n", count: 103), String(repeating: "n", count: 4_000),
  ])
  func `a file name too long for a socket address is rejected`(path: String) throws {
    let loop = try EventLoop()
    func isPathTooLong(_ error: any Error) -> Bool {
      if case AdminSocketError.pathTooLong(path) = error { true } else { false }
    }
    #expect {
      try AdminServer(path: path, loop: loop) { _, _ in }
    } throws: { isPathTooLong($0) }
    #expect {
      try AdminClient.call(path: path, line: "a")
    } throws: { isPathTooLong($0) }
  }

  @Test func `a path at the kernel's length limit works`() throws {
    let fixture = try SocketFixture()
    let nameLength = 107 - fixture.directory.utf8.count - 1
    let path = fixture.directory + "/" + String(repeating: "n", count: nameLength)
    let thread = try serve(path) { line, reply, _ in reply.send(line) }
    #expect(try AdminClient.call(path: path, line: "a") == "a")
    try thread.stopAndJoin()
  }

  @Test func `a missing directory is an error that names the path`() throws {
    let loop = try EventLoop()
    let path = "/tmp/there-is-no-such-directory/admin"
    #expect {
      try AdminServer(path: path, loop: loop) { _, _ in }
    } throws: { error in "\(error)".contains(path) }
  }
}
