import Glibc
import Platform
import StorageTestKit
import Testing

@Suite struct StreamTests {
  private let bytes = (0..<300_000).map { UInt8($0 % 251) }

  @Test func `a non-blocking pipe carries more than its buffer holds`() throws {
    var ends: [Int32] = [-1, -1]
    try #require(pipe(&ends) == 0)
    defer { for end in ends { close(end) } }
    for end in ends { try #require(fcntl(end, F_SETFL, O_NONBLOCK) == 0) }
    let writer = Computation { [ends] in try ByteStream(ends[1], name: "pipe").write(bytes) }
    var received: [UInt8] = []
    while received.count < bytes.count, let chunk = try ByteStream(ends[0], name: "pipe").read() {
      received += chunk
    }
    try writer.value()
    #expect(received == bytes)
  }

  @Test func `a full device is reported with its name`() {
    #expect(throws: IOError("write", "/dev/full", code: ENOSPC)) {
      try Files.save("/dev/full", [1])
    }
  }

  @Test func `a copied tree is complete, private and overwrites nothing`() throws {
    let temporary = try TemporaryDirectory()
    defer { withExtendedLifetime(temporary) {} }
    let (source, copy) = ("\(temporary.path)/source", "\(temporary.path)/copy")
    try Files.makeDirectory("\(source)/a/b")
    try Files.create("\(source)/a/b/file", bytes)
    try Files.copyTree(source, to: copy)
    #expect(Files.contents(of: "\(copy)/a/b/file") == bytes)
    #expect(try Files.status(of: "\(copy)/a/b/file").mode == 0o600)
    #expect(throws: IOError("create", "\(copy)/a/b/file", code: EEXIST)) {
      try Files.copyTree(source, to: copy)
    }
  }

  @Test func `a failed replacement leaves no temporary file`() throws {
    let temporary = try TemporaryDirectory()
    try Files.makeDirectory("\(temporary.path)/target")
    #expect(throws: IOError("replace", "\(temporary.path)/target", code: EISDIR)) {
      try Files.replace("\(temporary.path)/target", with: [1])
    }
    #expect(try Files.names(in: temporary.path) == ["target"])
  }
}
