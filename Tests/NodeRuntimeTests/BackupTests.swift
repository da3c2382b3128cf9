import Platform
import AdminSocket
import Archives
import Configuration
import Glibc
import HTTPClient
import JSONText
import Records
import SwarmRuntime
import Telemetry
import Testing

/// Archives of real nodes.
@Suite(.waitsForNodes)
struct BackupTests {
  private static func archives(_ swarm: TestSwarm) -> String { "\(swarm.root)/archives" }

  /// Checks everything that archives hold against what the cluster began with.
  private func check(_ swarm: TestSwarm) throws -> ArchiveReport {
    try ArchiveVerifier.check(ArchiveSet([Self.archives(swarm)]), trust: swarm.genesis)
  }

  private func order(_ swarm: TestSwarm, isFull: Bool = false) -> BackupOrder {
    var order = BackupOrder()
    order.directory = Self.archives(swarm)
    order.isFull = isFull
    return order
  }

  /// Makes an archive of a voter that does not run.
  private func archive(
    _ swarm: TestSwarm, isFull: Bool = false, at now: UInt64
  ) throws -> BackupOutcome {
    let configuration = try NodeConfiguration(loading: swarm.places[0].directory)
    return try BackupRun(configuration, order(swarm, isFull: isFull), at: now, .silent).runStopped()
  }

  private func stop(_ node: NodeChild) {
    node.send(SIGTERM)
    #expect(node.waitForEnd() == 0)
  }

  @Test func `a young cluster is archived from its first block, then what is new`() throws {
    let swarm = try TestSwarm(voters: 1)
    var node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    _ = try swarm.ask("What is in the first archive?", token: token, level: "final")
    let height = try swarm.metric("swarmoracle_finality_executed_height")
    stop(node)
    let full = try #require(try archive(swarm, at: 1_000).made)
    #expect(full.isFull)
    #expect(full.link.height >= UInt64(height))
    #expect(try archive(swarm, at: 2_000).made == nil, "nothing is new")
    node = try swarm.start(1)
    _ = try swarm.ask("What is in the second one?", token: token, level: "final")
    stop(node)
    let increment = try #require(try archive(swarm, at: 3_000).made)
    #expect(increment.header.previous == full.link)
    let report = try check(swarm)
    #expect(report.height == increment.link.height)
    #expect(report.snapshotHeight == 0)
    #expect(report.operations >= 3)
    #expect(report.controlIndex != nil)
  }

  @Test func `a full archive begins with a snapshot, also when history is gone`() throws {
    let swarm = try TestSwarm(voters: 1) {
      $0.snapshotBlocks = 32
    } settings: {
      $0.historySeconds = 1
      $0.absenceSeconds = 1
    }
    let node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    let first = try call(swarm, #"{"command":"backup","to":"\#(Self.archives(swarm))"}"#)
    #expect(first["full"]?.bool == true)
    var number = 0
    try swarm.eventually("the node lets go of something") {
      number += 1
      _ = try swarm.ask("What is number \(number)?", token: token, level: "final")
      return try swarm.metric("swarmoracle_bundles_pruned_total") > 0
    }
    // What the first one is to be followed by is not there any more.
    let second = try call(swarm, #"{"command":"backup","to":"\#(Self.archives(swarm))"}"#)
    #expect(second["full"]?.bool == true, "\(second)")
    let report = try check(swarm)
    #expect(report.snapshotHeight >= 32)
    #expect(report.rows > 0)
    #expect(Int64(report.height) == second["height"]?.integer)
  }

  private func call(_ swarm: TestSwarm, _ line: String) throws -> JSONValue {
    let path = "\(swarm.places[0].directory)/\(NodeConfiguration.adminSocketName)"
    return try JSONValue.parse(
      Array(try AdminClient.call(path: path, line: line, timeoutMilliseconds: 40_000).utf8))
  }

  @Test(arguments: [false, true])
  func `a change of keys alone makes an increment, and only one`(isEncrypted: Bool) throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    var order = #"{"command":"backup","to":"\#(Self.archives(swarm))""#
    let secret = isEncrypted ? ArchiveSecret.generate() : nil
    order += secret.map { #","recipients":["\#($0.recipient.text)"]}"# } ?? "}"
    try swarm.eventually("the protocol version has risen, and nothing is new") {
      try swarm.get("/v1/control", from: 1)["rules"]?["inForce"]?.integer
        == Int64(ProtocolVersion.latest) && call(swarm, order)["file"]?.string == nil
    }
    func controlIndex() throws -> UInt64 {
      let archives = try ArchiveSet([Self.archives(swarm)], secret: secret)
      return try #require(try ArchiveVerifier.check(archives, trust: swarm.genesis).controlIndex)
    }
    let before = try controlIndex()
    #expect(try swarm.send("PUT", "/v1/kv/a", token: token, #"{"value":"1"}"#).status < 300)
    #expect(try call(swarm, order)["full"]?.bool == false)
    #expect(try controlIndex() > before)
    try swarm.eventually("nothing is new") { try call(swarm, order)["file"]?.string == nil }
  }

  @Test func `a node makes archives by itself, and gives all to the program`() throws {
    let swarm = try TestSwarm(voters: 1) { _ in
    } settings: {
      $0.backup = BackupSettings(directory: "../archives")
      $0.backup?.everySeconds = 1
      $0.backup?.command = "copy"
    }
    let book = "\(swarm.root)/taken"
    let program = "\(swarm.places[0].directory)/copy"
    // It fails the first time.
    let script = """
      #!/bin/sh
      [ -e "\(book).tried" ] || { touch "\(book).tried"; exit 3; }
      basename "$1" >>"\(book)"
      """
    try Files.create(program, Array(script.utf8), mode: 0o755)
    var node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    var number = 0
    try swarm.eventually("there are three archives") {
      number += 1
      _ = try swarm.ask("What is number \(number)?", token: token, level: "final")
      return try swarm.metric("swarmoracle_backups_total") >= 3
    }
    #expect(node.line(containing: "the backup copy command failed", "status 3") != nil)
    // However the node ends, no half archive counts.
    node.crash()
    let made = try check(swarm)
    #expect(made.height > 0)
    node = try swarm.start(1)
    _ = try swarm.ask("What comes after a crash?", token: token, level: "final")
    let height = try swarm.metric("swarmoracle_finality_executed_height")
    try swarm.eventually("archives go on") {
      try swarm.metric("swarmoracle_backup_height") >= height
    }
    try swarm.eventually("the program has all") {
      let names = try Files.names(in: Self.archives(swarm)).filter { $0.hasSuffix(".soar") }
      guard Files.exists(book) else { return false }
      let taken = String(decoding: try Files.readText(book), as: UTF8.self)
        .split(separator: "\n").map(String.init)
      return Set(taken) == Set(names)
    }
    #expect(try swarm.metric("swarmoracle_backups_failed_total") == 0)
    #expect(try check(swarm).height >= UInt64(height))
  }

  @Test func `a cluster whose nodes are all gone comes back from archives`() throws {
    let drill = try NodeChild(["drill", "restore", "--megabytes", "1", "--clients", "4"])
    let status = drill.waitForEnd()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "deleted their directories") != nil)
  }

  @Test func `a directory that cannot be had is told, and the node serves on`() throws {
    let swarm = try TestSwarm(voters: 1) { _ in
    } settings: {
      $0.backup = BackupSettings(directory: "node.json")
      $0.backup?.everySeconds = 1
    }
    let node = try swarm.start(1)
    defer { node.crash() }
    #expect(node.line(containing: " WARN ", "trouble=backup-late") != nil, "\(node.log)")
    #expect(try swarm.metric("swarmoracle_backups_failed_total") > 0)
    #expect(try swarm.send("GET", "/ready").status == 200)
  }
}
