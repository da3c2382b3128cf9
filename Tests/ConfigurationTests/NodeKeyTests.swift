import Platform
import Configuration
import Glibc
import Testing

@Suite struct NodeKeyTests {
  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  @Test func `round-trip a node key`() throws {
    let path = directory.file("node.key")
    let key = try NodeKey.create(at: path)
    #expect(try NodeKey(contentsOf: path).node == key.node)
    #expect(try Files.status(of: path).mode == 0o600)
    #expect(try Files.read(path).count == 65)
  }

  @Test func `are never overwritten`() throws {
    let path = directory.file("node.key")
    let key = try NodeKey.create(at: path)
    let message = Examples.errorMessage { _ = try NodeKey.create(at: path) }
    #expect(message == "could not create \(path): File exists")
    #expect(try NodeKey(contentsOf: path).node == key.node)
  }

  @Test(
    arguments: [
      (0o600, 1_000, 1_000, true), (0o400, 1_000, 7, true), (0o440, 0, 1_000, true),
      (0o640, 0, 2_000, true), (0o440, 0, 7, false), (0o440, 1_000, 1_000, false),
      (0o460, 0, 1_000, false), (0o450, 0, 1_000, false), (0o444, 0, 1_000, false),
      (0o404, 0, 1_000, false),
    ] as [(UInt32, UInt32, UInt32, Bool)])
  func `may be owned by root and readable by the process's group`(
    mode: UInt32, owner: UInt32, group: UInt32, isSecret: Bool
  ) {
    let access = SecretFile.Access(mode: mode, owner: owner, group: group)
    #expect(access.isSecret(toGroups: [1_000, 2_000]) == isSecret)
  }

  @Test(arguments: [0o604, 0o620, 0o602, 0o644, 0o660] as [UInt32])
  func `are rejected when other users can read or write them`(mode: UInt32) throws {
    let path = directory.file("node.key")
    _ = try NodeKey.create(at: path)
    #expect(chmod(path, mode) == 0)
    let message = Examples.errorMessage { _ = try NodeKey(contentsOf: path) }
    #expect(message.hasSuffix("run: chmod 600 \(path)"), "\(message)")
    #expect(chmod(path, 0o600) == 0)
    _ = try NodeKey(contentsOf: path)
  }

  @Test func `are reported in one error after a copy lost their modes`() throws {
    let names = ["node.key", "operator.token", "sound"].map { directory.file($0) }
    for path in names { try Files.create(path, Array("x".utf8), mode: 0o600) }
    try SecretFile.check(names)
    for path in names.prefix(2) { #expect(chmod(path, 0o755) == 0) }
    #expect(
      Examples.errorMessage { try SecretFile.check(names) }
        == "\(names[0]) is mode 755: other users can read or write this secret and 1 "
        + "more; run: chmod 600 \(names[0]) \(names[1])")
  }

  @Test(arguments: ["", "\n", "00", String(repeating: "0", count: 63) + "g"])
  func `are rejected when they contain no valid seed`(text: String) throws {
    let path = directory.file("node.key")
    try Files.create(path, Array(text.utf8), mode: 0o600)
    #expect(
      Examples.errorMessage { _ = try NodeKey(contentsOf: path) }
        .contains("expected a seed of 64 hexadecimal digits"))
  }

  @Test(arguments: ["\r\n", "\n\n", " ", "\t \r\n"])
  func `are read without a BOM or surrounding whitespace`(end: String) throws {
    let token = OperatorToken.generate()
    let path = directory.file("operator.token")
    try Files.create(path, Array("\u{FEFF} \(token.text)\(end)".utf8), mode: 0o600)
    #expect(try OperatorToken(contentsOf: path).digest == token.digest)
    let key = try NodeKey.create(at: directory.file("node.key"))
    let text = String(decoding: try Files.read(directory.file("node.key")), as: UTF8.self)
    try Files.create(directory.file("copy.key"), Array((text.dropLast() + end).utf8), mode: 0o600)
    #expect(try NodeKey(contentsOf: directory.file("copy.key")).node == key.node)
  }

  @Test func `round-trip an operator token`() throws {
    let path = directory.file("operator.token")
    let token = OperatorToken.generate()
    try token.create(at: path)
    let loaded = try OperatorToken(contentsOf: path)
    #expect(loaded.text == token.text)
    #expect(loaded.digest == token.digest)
    #expect(OperatorToken.generate().text != token.text)
    #expect(try Files.status(of: path).mode == 0o600)
    #expect(chmod(path, 0o644) == 0)
    #expect(throws: ConfigurationError.self) { try OperatorToken(contentsOf: path) }
  }

  @Test func `are read with CRLF, with a BOM or as UTF-16`() throws {
    let path = directory.file("operator.token")
    let token = OperatorToken.generate().text
    let withCRLF = "\(token)\r\n"
    let utf16: [UInt8] = withCRLF.utf8.flatMap { byte -> [UInt8] in [byte, 0] }
    let encodings: [[UInt8]] = [
      Array(withCRLF.utf8), [0xEF, 0xBB, 0xBF] + Array(token.utf8), [0xFF, 0xFE] + utf16,
    ]
    for bytes in encodings {
      try Files.replace(path, with: bytes, mode: 0o600)
      #expect(try OperatorToken(contentsOf: path).text == token)
    }
  }

  @Test func `are named in the error when missing`() {
    let path = directory.file("none")
    #expect(
      Examples.errorMessage { _ = try NodeKey(contentsOf: path) }
        == "could not stat \(path): No such file or directory")
  }
}

@Suite struct ConfigurationFilesTests {
  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  @Test func `are replaced atomically`() throws {
    let path = directory.file("a")
    try Files.replace(path, with: Array("one".utf8))
    try Files.replace(path, with: Array("two, longer".utf8), mode: 0o600)
    #expect(try Files.read(path) == Array("two, longer".utf8))
    #expect(try Files.status(of: path).mode == 0o600)
    #expect(!Files.exists("\(path).new-\(getpid())"))
  }

  @Test func `are rejected above the size limit`() throws {
    let path = directory.file("a")
    try Files.create(path, [UInt8](repeating: 1, count: 100_000))
    #expect(try Files.read(path, limit: 100_000).count == 100_000)
    #expect(throws: ConfigurationError.self) { try Files.read(path, limit: 99_999) }
  }

  @Test func `support reading their tail`() throws {
    let path = directory.file("log")
    #expect(Int(Files.byteCount(of: path)) == 0)
    try Files.create(path, Array("old new".utf8))
    #expect(Int(Files.byteCount(of: path)) == 7)
    #expect(try Files.readEnd(path, limit: 100, from: 4) == Array("new".utf8))
    #expect(try Files.readEnd(path, limit: 2) == Array("ew".utf8))
    #expect(try Files.readEnd(path, limit: 100, from: 90) == Array("old new".utf8))
  }

  @Test func `are saved through symlinks and into pipes`() throws {
    let (path, link) = (directory.file("result"), directory.file("link"))
    #expect(symlink(path, link) == 0)
    for text in ["the first", "another"] {
      try Files.save(link, Array(text.utf8))
      #expect(try Files.read(path) == Array(text.utf8))
    }
    var ends: [Int32] = [-1, -1]
    #expect(pipe(&ends) == 0)
    defer { for end in ends { close(end) } }
    try Files.save("/dev/fd/\(ends[1])", Array("piped".utf8))
    var bytes = [UInt8](repeating: 0, count: 9)
    #expect(read(ends[0], &bytes, bytes.count) == 5)
    #expect(throws: IOError.self) { try Files.save(directory.file("none/x"), []) }
  }

  @Test func `have their directories created recursively`() throws {
    let path = directory.file("a/b/c")
    try Files.makeDirectory(path)
    try Files.makeDirectory(path)
    #expect(Files.isDirectory(path))
    try Files.create(directory.file("file"), [])
    #expect(throws: IOError.self) { try Files.makeDirectory(directory.file("file/x")) }
  }

  @Test func `reject a working directory whose name is not valid UTF-8`() async {
    await #expect(processExitsWith: .success) {
      let parent = try TemporaryDirectory()
      let name = parent.file("f").utf8CString.dropLast() + [CChar(bitPattern: 0xFC), 0]
      let path = Array(name)
      precondition(mkdir(path, 0o700) == 0 && chdir(path) == 0)
      let message = Examples.errorMessage { _ = try Files.absolute("swarm") }
      precondition(rmdir(path) == 0)
      precondition(message.hasSuffix("is not valid UTF-8; rename it"), message)
    }
  }

  @Test func `resolve to absolute paths`() throws {
    #expect(Files.resolve("/x", in: "/d") == "/x")
    #expect(Files.resolve("x", in: "/d") == "/d/x")
    #expect(try Files.absolute("/a/b") == "/a/b")
    #expect(try Files.absolute("./x").hasSuffix("/x"))
    #expect(try Files.absolute("./x").contains("./") == false)
  }
}
