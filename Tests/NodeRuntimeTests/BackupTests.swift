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

/// Backups of real nodes.
@Suite(.waitsForNodes)
struct BackupTests {
  private static func archives(_ swarm: TestSwarm) -> String { "\(swarm.root)/archives" }

  /// Verifies the entire contents of the archives against the cluster's genesis.
  private func check(_ swarm: TestSwarm) throws -> ArchiveReport {
    try ArchiveVerifier.check(ArchiveSet([Self.archives(swarm)]), trust: swarm.genesis)
  }

  private func options(_ swarm: TestSwarm, isFull: Bool = false) -> BackupOptions {
    var options = BackupOptions()
    options.directory = Self.archives(swarm)
    options.isFull = isFull
    return options
  }

  /// Backs up a stopped voter.
  private func archive(
    _ swarm: TestSwarm, isFull: Bool = false, at now: UInt64
  ) throws -> BackupOutcome {
    let configuration = try NodeConfiguration(loading: swarm.members[0].directory)
    return try BackupRun(configuration, options(swarm, isFull: isFull), at: now, .silent)
      .runOffline()
  }

  private func stop(_ node: NodeChild) {
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
  }

  @Test func `a new cluster is backed up from its first block, and then incrementally`() throws {
    let swarm = try TestSwarm(voters: 1)
    var node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    _ = try swarm.ask("What is in the first archive?", token: token, level: "final")
    let height = try swarm.metric("swarmoracle_finality_executed_height")
    stop(node)
    let full = try #require(try archive(swarm, at: 1_000).created)
    #expect(full.isFull)
    #expect(full.link.height >= UInt64(height))
    #expect(try archive(swarm, at: 2_000).created == nil, "nothing is new")
    node = try swarm.start(1)
    _ = try swarm.ask("What is in the second one?", token: token, level: "final")
    stop(node)
    let incremental = try #require(try archive(swarm, at: 3_000).created)
    #expect(incremental.header.previous == full.link)
    let report = try check(swarm)
    #expect(report.height == incremental.link.height)
    #expect(report.snapshotHeight == 0)
    #expect(report.operations >= 3)
    #expect(report.controlIndex != nil)
  }

  @Test func `a corrupt chain is replaced, and a compressed archive is not ignored`() throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    defer { node.crash() }
    _ = try swarm.register("asker", level: "final")
    stop(node)
    let first = try #require(try archive(swarm, at: 1_000).created)
    var bytes = try Files.read(first.path)
    bytes[bytes.count / 2] ^= 1
    try Files.replace(first.path, with: bytes)
    #expect(throws: ArchiveError.self) { try check(swarm) }
    let second = try #require(try archive(swarm, at: 2_000).created)
    #expect(try check(swarm).height == first.link.height)
    try Files.move(second.path, to: second.path + ".gz")
    #expect(throws: ArchiveError.self) { try ArchiveSet([Self.archives(swarm)]) }
  }

  @Test func `a full backup starts from a snapshot when history is pruned`() throws {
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
    // The history that an incremental backup would need has been pruned.
    let second = try call(swarm, #"{"command":"backup","to":"\#(Self.archives(swarm))"}"#)
    #expect(second["full"]?.bool == true, "\(second)")
    let report = try check(swarm)
    #expect(report.snapshotHeight >= 32)
    #expect(report.rows > 0)
    #expect(Int64(report.height) == second["height"]?.integer)
  }

  private func call(_ swarm: TestSwarm, _ line: String) throws -> JSONValue {
    let path = "\(swarm.members[0].directory)/\(NodeConfiguration.adminSocketName)"
    return try JSONValue.parse(
      Array(try AdminClient.call(path: path, line: line, timeoutMilliseconds: 40_000).utf8))
  }

  @Test(arguments: [false, true])
  func `a key-value change alone produces exactly one incremental backup`(isEncrypted: Bool) throws
  {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    defer { node.crash() }
    let token = try swarm.register("asker", level: "final")
    var options = #"{"command":"backup","to":"\#(Self.archives(swarm))""#
    let secret = isEncrypted ? ArchiveSecret.generate() : nil
    options += secret.map { #","recipients":["\#($0.recipient.text)"]}"# } ?? "}"
    try swarm.eventually("nothing is new") {
      try call(swarm, options)["file"]?.string == nil
    }
    func controlIndex() throws -> UInt64 {
      let archives = try ArchiveSet([Self.archives(swarm)], secret: secret)
      return try #require(try ArchiveVerifier.check(archives, trust: swarm.genesis).controlIndex)
    }
    let before = try controlIndex()
    #expect(try swarm.send("PUT", "/v1/kv/a", token: token, #"{"value":"1"}"#).status < 300)
    #expect(try call(swarm, options)["full"]?.bool == false)
    #expect(try controlIndex() > before)
    try swarm.eventually("nothing is new") { try call(swarm, options)["file"]?.string == nil }
  }

  @Test func `a node makes scheduled backups and passes each to the copy command`() throws {
    let swarm = try TestSwarm(voters: 1) { _ in
    } settings: {
      $0.backup = BackupSettings(directory: "../archives")
      $0.backup?.everySeconds = 1
      $0.backup?.command = "copy"
    }
    let copyLog = "\(swarm.root)/taken"
    let program = "\(swarm.members[0].directory)/copy"
    // The script fails on its first run.
    let script = """
      #!/bin/sh
      [ -e "\(copyLog).tried" ] || { touch "\(copyLog).tried"; exit 3; }
      basename "$1" >>"\(copyLog)"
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
    // A crash never leaves a partial archive in the set.
    node.crash()
    let report = try check(swarm)
    #expect(report.height > 0)
    node = try swarm.start(1)
    _ = try swarm.ask("What comes after a crash?", token: token, level: "final")
    let height = try swarm.metric("swarmoracle_finality_executed_height")
    try swarm.eventually("archives go on") {
      try swarm.metric("swarmoracle_backup_height") >= height
    }
    try swarm.eventually("the program has all") {
      let names = try Files.names(in: Self.archives(swarm)).filter { $0.hasSuffix(".soar") }
      guard Files.exists(copyLog) else { return false }
      let copied = String(decoding: try Files.readText(copyLog), as: UTF8.self)
        .split(separator: "\n").map(String.init)
      return Set(copied) == Set(names)
    }
    #expect(try swarm.metric("swarmoracle_backups_failed_total") == 0)
    #expect(try check(swarm).height >= UInt64(height))
  }

  @Test func `a cluster that has lost all its nodes is restored from backups`() throws {
    let drill = try NodeChild(["drill", "restore", "--megabytes", "1", "--clients", "4"])
    let status = drill.waitForExit()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "deleted their directories") != nil)
  }

  @Test func `an unusable backup directory is reported, and the node keeps serving`() throws {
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
