import Platform
import Configuration
import Foundation
import Records
import Telemetry
import Testing

@Suite struct NodeConfigurationTests {
  private static let minimal = """
    {"version": 1, "name": "one", "transport": {"listen": ["127.0.0.1:4001"]},
     "api": {"listen": "127.0.0.1:8001"}}
    """

  @Test func `need only a name and two addresses`() throws {
    let settings = try NodeSettings(json: Array(Self.minimal.utf8))
    let expected = NodeSettings(
      name: "one", transport: try Examples.address("127.0.0.1:4001"),
      api: try Examples.address("127.0.0.1:8001"))
    #expect(settings == expected)
  }

  @Test func `round-trip through JSON`() throws {
    var settings = try NodeSettings(json: Array(Self.minimal.utf8))
    #expect(try NodeSettings(json: settings.json) == settings)
    settings.transportListen = [try Examples.address("[::]:1"), try Examples.address("0.0.0.0:1")]
    settings.transportAdvertise = AdvertisedAddress(try Examples.address("[2001:db8::1]:1"))
    settings.transportSeeds = try SeedAddress.list("node-2:1,192.0.2.1:2,[2001:db8::2]:3")
    settings.apiTLS = NodeSettings.TLSFiles(certificate: "a.pem", privateKey: "/k.pem")
    settings.transportPacketBytes = 8_952
    settings.apiOrigins = [
      "https://app.example", "http://localhost:5173", "http://[::1]:8080", "https://192.0.2.1",
    ]
    settings.webhookHosts = ["hooks.internal", "10.1.0.0/16", "::1"]
    settings.apiConsistency = .local
    settings.logLevel = .debug
    settings.isReadOnly = true
    settings.limits.pendingWrites = 77
    settings.limits.parkedBytes = 4 << 30
    settings.backup = BackupSettings(directory: "archives")
    settings.backup?.recipients = ["sor1_a"]
    settings.backup?.command = "/bin/copy"
    settings.joinTokenFile = "t"
    settings.dataDirectory = "/var/lib/x"
    #expect(try NodeSettings(json: settings.json) == settings)
  }

  @Test(arguments: [
    ("\"one\"", "\"a/b\"", "node.json: name is \"a/b\": expected 1 to 64 letters"),
    ("\"one\"", "5", "name is 5: expected a string"),
    ("[\"127.0.0.1:4001\"]", "[]", "transport.listen is []: expected a list of 1 to 8"),
    ("[\"127.0.0.1:4001\"]", "[7]", "transport.listen[0] is 7: expected a numeric address"),
    ("127.0.0.1:4001", "host:1", "transport.listen[0] is \"host:1\""),
    ("127.0.0.1:4001", "0.0.0.0:1", "transport.advertise is \"0.0.0.0:1\": other hosts cannot"),
    (
      "4001\"]", "4001\"], \"seeds\": [\"a:1\", \"b\"]",
      "transport.seeds[1] is \"b\": expected a host"
    ),
    (
      "4001\"]", "4001\"], \"seeds\": \"a:1\"",
      "transport.seeds is \"a:1\": expected a list of up to 64"
    ),
    ("4001\"]", "4001\"], \"packetBytes\": 1199", "transport.packetBytes is 1199: expected"),
    ("127.0.0.1:8001", "[::]:1", "api.advertise is \"[::]:1\": other hosts cannot connect"),
    ("{\"listen\": \"127.0.0.1:8001\"}", "[]", "api: expected an object"),
    ("8001\"", "8001\", \"certificateFile\": \"c\"", "api.certificateFile is \"c\": requires"),
    ("8001\"", "8001\", \"privateKeyFile\": \"c\"", "api.privateKeyFile is \"c\": requires"),
    ("8001\"", "8001\", \"origins\": \"*\"", "api.origins is \"*\": expected a list of up to 64"),
    (
      "8001\"", "8001\", \"consistency\": \"final\"",
      "api.consistency is \"final\": expected quorum or local"
    ),
    (
      "8001\"", "8001\", \"webhookHosts\": [\"a\", \"10.0.0.1/8\"]",
      "api.webhookHosts[1] is \"10.0.0.1/8\": expected a lowercase host name"
    ),
    ("8001\"", "8001\", \"port\": 1", "api.port: unknown key; valid keys are advertise"),
    ("8001\"}", "8001\"}, \"logLevel\": \"loud\"", "expected one of debug, info, warning, error"),
    ("8001\"}", "8001\"}, \"limits\": {\"pendingWrites\": 0}", "limits.pendingWrites is 0: exp"),
    ("8001\"}", "8001\"}, \"limits\": {\"x\": 0}", "limits.x: unknown key"),
    ("8001\"}", "8001\"}, \"backup\": {}", "backup.directory: the key is missing"),
    ("8001\"}", "8001\"}, \"backup\": {\"directory\": \"\"}", "expected a file name"),
    (
      "8001\"}", "8001\"}, \"backup\": {\"directory\": \"b\", \"everySeconds\": 0}",
      "backup.everySeconds is 0: expected an integer from 1"
    ),
    (
      "8001\"}", "8001\"}, \"backup\": {\"directory\": \"b\", \"fullSeconds\": 299}",
      "backup.fullSeconds is 299: expected at least everySeconds"
    ),
    (
      "8001\"}", "8001\"}, \"backup\": {\"directory\": \"b\", \"recipients\": [\"x\"]}",
      "backup.recipients[0] is \"x\": expected a public key"
    ),
    ("8001\"}", "8001\"}, \"keyFile\": \"\"", "keyFile is \"\": expected a file name"),
    ("8001\"}", "8001\"}, \"dataDirectory\": \"a\\u0000\"", "expected a file name"),
    ("\"version\": 1, ", "", "version: the key is missing"),
    ("\"version\": 1", "\"version\": 1, \"version\": 1", "duplicate key"),
    ("\"name\"", "\"nmae\"", "name: the key is missing"),
  ])
  func `name the invalid field`(find: String, replacement: String, expected: String) throws {
    let range = try #require(Self.minimal.firstRange(of: find))
    let changed = Self.minimal.replacingCharacters(in: range, with: replacement)
    let message = Examples.errorMessage { _ = try NodeSettings(json: Array(changed.utf8)) }
    #expect(message.contains(expected), "\(message)")
  }

  @Test(arguments: [
    "*", "null", "app.example", "https://", "https://app.example/", "https://App.example",
    "https://app.example:443", "http://app.example:80", "ws://app.example", "https://a b",
    "https://*.example", "https://user@app.example", "https://app.example:x", "https://::1",
  ])
  func `reject an origin that no browser sends`(text: String) throws {
    let changed = Self.minimal.replacing("8001\"", with: "8001\", \"origins\": [\"\(text)\"]")
    let message = Examples.errorMessage { _ = try NodeSettings(json: Array(changed.utf8)) }
    #expect(
      message.contains("api.origins[0] is \"\(text)\": expected a browser origin"), "\(message)")
  }

  @Test func `match the example in the repository`() throws {
    let example = Array(#filePath.split(separator: "/").dropLast(3)).joined(separator: "/")
    let bytes = try Files.read("/\(example)/configs/node.example.json")
    let settings = try NodeSettings(json: bytes)
    #expect(settings.json == bytes)
  }
}

@Suite struct NodeDirectoryTests {
  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  private func settings() throws -> NodeSettings {
    NodeSettings(
      name: "one", transport: try Examples.address("127.0.0.1:4001"),
      api: try Examples.address("127.0.0.1:8001"))
  }

  private func write(
    _ settings: NodeSettings, isVoter: Bool = true, joinToken: JoinToken? = nil
  ) throws -> NodeKey {
    let key = try NodeKey.create(at: directory.file("node.key"))
    let voter = Voter(
      node: key.node, transport: settings.transportListen[0], api: settings.apiListen)
    let genesis = try Genesis(
      name: "example", createdMilliseconds: Examples.created,
      voters: isVoter ? [voter] : [try Examples.voter(1)], protocolVersion: nil)
    try NodeConfiguration.write(
      settings, genesis: genesis, operatorToken: .generate(), joinToken: joinToken,
      in: directory.path)
    return key
  }

  @Test func `loads as it was written`() throws {
    let key = try write(settings())
    let configuration = try NodeConfiguration(loading: directory.path)
    #expect(configuration.node == key.node)
    #expect(configuration.genesis.voters.count == 1)
    #expect(configuration.joinToken == nil)
    #expect(configuration.dataDirectory == directory.file("data"))
  }

  @Test(arguments: ["data/backups", "./data//backups", "other/../data"])
  func `rejects backups inside the data directory`(path: String) throws {
    var settings = try settings()
    settings.backup = BackupSettings(directory: path)
    _ = try write(settings)
    let message = Examples.errorMessage { _ = try NodeConfiguration(loading: directory.path) }
    #expect(message.contains("would be lost with it"), "\(message)")
  }

  @Test func `loads with a join token for its cluster`() throws {
    let joinToken = try Examples.joinToken()
    _ = try write(settings(), isVoter: false, joinToken: joinToken)
    let configuration = try NodeConfiguration(loading: directory.path)
    #expect(configuration.joinToken == joinToken)
    #expect(try Files.status(of: directory.file("join.ticket")).mode == 0o600)
  }

  @Test func `is rejected when the node is not a voter and has no join token`() throws {
    _ = try write(settings(), isVoter: false)
    let message = Examples.errorMessage { _ = try NodeConfiguration(loading: directory.path) }
    #expect(message.contains("is not a voter in genesis.json"), "\(message)")
  }

  @Test func `is rejected when its join token is for another cluster`() throws {
    _ = try write(settings(), joinToken: Examples.joinToken())
    let message = Examples.errorMessage { _ = try NodeConfiguration(loading: directory.path) }
    #expect(message.contains("the join token is for cluster"), "\(message)")
  }

  @Test func `is rejected when its TLS files are missing`() throws {
    var settings = try settings()
    settings.apiTLS = NodeSettings.TLSFiles(certificate: "c.pem", privateKey: "k.pem")
    _ = try write(settings)
    let message = Examples.errorMessage { _ = try NodeConfiguration(loading: directory.path) }
    #expect(message.contains("api.certificateFile is \(directory.file("c.pem")): no such file"))
  }

  @Test func `is not written twice`() throws {
    _ = try write(settings())
    #expect(throws: IOError.self) { try write(settings()) }
  }
}

@Suite struct ClusterFileFormatTests {
  private static let file = ClusterFile(
    cluster: "ab", operatorTokenFile: "/d/operator.token",
    nodes: [
      ClusterFile.Node(
        index: 1, id: "01", pid: 4_242, startTicks: 77, api: "http://127.0.0.1:8001",
        quic: "127.0.0.1:4001", dir: "/d/node-1"),
      ClusterFile.Node(
        index: 2, id: "02", pid: 4_243, startTicks: 78, api: "http://127.0.0.1:8002",
        quic: "127.0.0.1:4002", dir: "/d/node-2"),
    ])

  @Test func `round-trips through its file`() throws {
    let directory = try TemporaryDirectory()
    var file = Self.file
    file.rebase(to: directory.path)
    file.nodes[1].pid = 0
    file.nodes[1].startTicks = 0
    try file.write(in: directory.path)
    #expect(try ClusterFile(in: directory.path) == file)
    // A node that never started has no pid in the file, so that it is never signalled.
    let text = String(decoding: file.json, as: UTF8.self)
    #expect(text.components(separatedBy: "\"pid\"").count == 2)
  }

  @Test func `rebases its paths when its directory has moved`() throws {
    let directory = try TemporaryDirectory()
    var file = Self.file
    file.nodes[1].dir = "/elsewhere/node-2"
    try file.write(in: directory.path)
    let moved = try ClusterFile(in: directory.path + "/")
    #expect(moved.operatorTokenFile == directory.file("operator.token"))
    #expect(moved.nodes.map(\.dir) == [directory.file("node-1"), "/elsewhere/node-2"])
    file.rebase(to: "/")
    #expect(file.nodes[0].dir == "/node-1" && file.operatorTokenFile == "/operator.token")
  }

  @Test func `has the field names that other programs read`() {
    let text = String(decoding: Self.file.json, as: UTF8.self)
    for name in ["cluster", "nodes", "index", "id", "pid", "api", "quic", "dir"] {
      #expect(text.contains("\"\(name)\": "))
    }
  }

  @Test(arguments: [
    ("4242", "1", "nodes[0].pid is 1: expected"), ("4242", "0", "nodes[0].pid is 0"),
    ("4242", "-4242", "pid is -4242"), ("\"index\": 2", "\"index\": 1", "nodes[1].index is 1"),
    ("\"dir\"", "\"dri\"", "nodes[0].dir: the key is missing"),
  ])
  func `names the invalid field`(find: String, replacement: String, expected: String) throws {
    let text = String(decoding: Self.file.json, as: UTF8.self)
    let range = try #require(text.firstRange(of: find))
    let changed = text.replacingCharacters(in: range, with: replacement)
    let message = Examples.errorMessage { _ = try ClusterFile(json: Array(changed.utf8)) }
    #expect(message.contains(expected), "\(message)")
  }
}
