import CommandLineTool
import Configuration
import JSONText
import Platform
import Primitives
import ProgramTestKit
import Testing

/// The directories that `node join` creates, and the plan for the Helm chart.
@Suite struct JoinCommandTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private var plan: String { directory.file("plan") }
  private var node: String { directory.file("node") }

  init() throws {
    directory = try TestDirectory()
    let result = tool.transcript("cluster", "plan", "--helm", "db.prod", "--dir", plan)
    try #require(result.status == 0, "\(result.errors)")
  }

  private func write(_ text: String, to name: String) throws -> String {
    try Files.replace(directory.file(name), with: Array(text.utf8))
    return directory.file(name)
  }

  private func unpack(_ archive: String, settings: String = "{}") throws -> (
    status: Int32, output: String, errors: String
  ) {
    tool.transcript(
      "node", "join", archive, "--dir", node, "--master-key", "\(plan)/master-keys/db-0.key",
      "--settings", try write(settings, to: "settings.json"), "--no-start")
  }

  @Test func `an archive becomes a node that has yet to ask whether its cluster has run`() throws {
    #expect(try unpack("\(plan)/node-1.tar").output == "db-0 is in \(node)\n")
    let loaded = try NodeConfiguration(loading: node)
    #expect(loaded.masterKey != nil && loaded.plannedGroup != nil)
    #expect(Files.exists(loaded.path(NodeConfiguration.inquiryFileName)))
    #expect(try unpack("\(plan)/node-1.tar").status == 0)
    #expect(try unpack("\(plan)/node-2.tar").errors.contains("already holds a node"))
  }

  @Test func `settings are merged at every run, and undone when they are taken out`() throws {
    let archive = "\(plan)/node-1.tar"
    _ = try unpack(archive, settings: #"{"zone": "a", "backup": {"directory": "b"}} // ours"#)
    #expect(try NodeConfiguration(loading: node).settings.backup?.directory == "b")
    #expect(try unpack(archive, settings: #"{"zome": "b"}"#).errors.contains("zome"))
    #expect(try NodeConfiguration(loading: node).settings.zone == "a")
    _ = try unpack(archive, settings: #"{"region": "eu"}"#)
    let settings = try NodeConfiguration(loading: node).settings
    #expect(settings.region == "eu" && settings.zone == "" && settings.backup == nil)
  }

  @Test func `a planned node listens in the family of the address that it is given`() throws {
    _ = tool.transcript(
      "node", "join", "\(plan)/node-1.tar", "--dir", node, "--advertise", "fd00::10", "--no-start")
    let settings = try NodeSettings(contentsOf: "\(node)/node.json")
    #expect(settings.transportListen.map(\.description) == ["[::]:4001"])
    #expect(settings.apiListen.description == "[::]:8001")
    // The first run named no master key.
    #expect(try unpack("\(plan)/node-1.tar").status == 0)
    #expect(try NodeConfiguration(loading: node).masterKey != nil)
  }

  @Test func `a damaged archive creates no node`() throws {
    let bytes = try Files.read("\(plan)/node-1.tar")
    var escaping = bytes
    escaping.replaceSubrange(512..<524, with: "node-1/../x\0".utf8)
    for damaged in [Array(bytes.prefix(3_000)), escaping] {
      try Files.replace(directory.file("damaged.tar"), with: damaged)
      let result = try unpack(directory.file("damaged.tar"))
      #expect(result.status == 1 && result.errors.contains("not an archive from cluster plan"))
    }
    #expect(!Files.exists(node))
  }

  @Test func `a node of a group gets its name, its protection and no vote`() throws {
    let settings = """
      {"name": "db-4", "transport": {"listen": ["127.0.0.1:0"]}, "api": {"listen": "127.0.0.1:0"}}
      """
    let result = tool.transcript(
      "node", "join", "\(plan)/group.invitation", "--dir", node, "--advertise", "192.0.2.9",
      "--settings", try write(settings, to: "name.json"), "--no-start")
    try #require(result.status == 0, "\(result.errors)")
    let loaded = try NodeConfiguration(loading: node)
    #expect(loaded.settings.apiURL == "https://db-4.db-peers.prod.svc.cluster.local:8001")
    #expect(loaded.settings.transportAdvertise.description == "192.0.2.9:4001")
    #expect(loaded.masterKey != nil && loaded.settings.access == .closed)
    #expect(loaded.operatorKey != nil && loaded.genesis.voter(loaded.node) == nil)
  }

  @Test func `the chart's values hold none of the operator's secrets`() throws {
    let values = try JSONValue.parse(Files.read("\(plan)/values.json"))
    let archives = try (0..<4).map {
      try #require(Base64.bytes(values["founders"]?["db-\($0)"]?["archive"]?.string ?? ""))
    }
    #expect(archives[0] == (try Files.read("\(plan)/node-1.tar")))
    let contents = ([values.compact] + archives).map { String(decoding: $0, as: UTF8.self) }
    for name in ["operator.key", "operator.token", "ca.key", "backup.secret"] {
      let lines = try Files.read("\(plan)/\(name)").split(separator: 0x0a)
      let secret = try #require(lines.filter { $0.first != 0x23 }.max { $0.count < $1.count })
      #expect(
        !contents.contains { $0.contains(String(decoding: secret, as: UTF8.self)) }, "\(name)")
    }
  }

  @Test func `a lost CA is replaced, and clients trust both until all nodes are renewed`() throws {
    let old = try Files.read("\(plan)/ca.crt")
    #expect(tool.transcript("cluster", "credentials", "--new-ca", "--dir", plan).status == 1)
    try Files.remove("\(plan)/ca.key")
    #expect(tool.transcript("cluster", "credentials", "--new-ca", "--dir", plan).status == 0)
    let issued = directory.file("issued")
    let result = tool.transcript(
      "cluster", "credentials", "*.db.example", "--dir", plan, "--to", issued)
    #expect(result.status == 0, "\(result.errors)")
    let bundle = try Files.read("\(issued)/ca.crt")
    #expect(bundle.count > old.count && bundle.suffix(old.count) == old[...])
    #expect(try Files.read("\(issued)/api.crt").firstRange(of: old) == nil)
  }
}
