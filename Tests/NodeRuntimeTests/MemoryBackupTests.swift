import Platform
import Configuration
import Glibc
import HTTPClient
import JSONText
import Primitives
import Records
import Testing

/// Backups of memories on real nodes; `drill restore` covers the restored cluster.
@Suite(.waitsForNodes)
struct MemoryBackupTests {
  /// Runs the binary and returns its exit status and output.
  private func run(_ arguments: String...) throws -> (status: Int32, text: String) {
    let child = try NodeChild(arguments)
    let status = child.waitForExit()
    return (status, child.log)
  }

  private func makeSecret(_ path: String) throws -> String {
    let secret = ArchiveSecret.generate()
    try secret.create(at: path)
    return secret.recipient.text
  }

  /// Writes one final memory to a new space with one replica; returns the space and its replica.
  private func remember(_ swarm: TestSwarm, _ token: String) throws -> (id: String, node: Int) {
    let level = "?consistency=final&timeout=30000"
    var space = JSONValue.null
    try swarm.eventually("the cluster has the protocol version for spaces") {
      let created = try swarm.send(
        "POST", "/v1/spaces\(level)", token: token, #"{"name":"notes","holders":1}"#)
      space = try JSONValue.parse(created.body)
      return created.status == 201
    }
    let id = try #require(space["id"]?.string)
    let details = try JSONValue.parse(try swarm.send("GET", "/v1/spaces/\(id)", token: token).body)
    let replicaID = details["holders"]?.array?.first?.string
    let index = swarm.genesis.voters.first { $0.node.key.hexadecimal == replicaID }
      .flatMap { voter in swarm.members.firstIndex { $0.api == voter.api } }
    let replica = try #require(index, "\(details)") + 1
    // Write at the replica, so that no other node holds a temporary copy.
    try swarm.eventually("the replica takes the memory") {
      try swarm.send(
        "POST", "/v1/memories\(level)", to: replica, token: token, key: "tea",
        #"{"text":"Ann likes tea.","space":"\#(id)"}"#
      ).status < 300
    }
    return (id, replica)
  }

  /// Waits until a node has executed everything that is currently final.
  private func waitForFinality(_ swarm: TestSwarm, _ token: String, at number: Int) throws {
    try swarm.eventually("a later write is final there") {
      try swarm.send(
        "POST", "/v1/questions?consistency=final", to: number, token: token,
        #"{"text":"Is the memory final here?"}"#
      ).status == 201
    }
  }

  @Test func `a space whose replica is down is listed as missing, and added when it returns`()
    throws
  {
    let swarm = try TestSwarm(voters: 4) { _ in
    } settings: {
      $0.backup = BackupSettings(directory: "archives")
      $0.backup?.everySeconds = 86_400
    }
    var nodes = try (1...4).map { try swarm.start($0) }
    defer { for node in nodes { node.crash() } }
    let token = try swarm.register("keeper", level: "final")
    let (secret, other) = ("\(swarm.root)/secret", "\(swarm.root)/other")
    let setting = #"{"value":["\#(try makeSecret(secret))"]}"#
    try swarm.eventually("the recipient is set") {
      try swarm.send("PUT", "/v1/settings/backupRecipients", token: swarm.token.text, setting)
        .status == 200
    }
    let space = try remember(swarm, token)
    let backupNode = space.node % 4 + 1
    let directory = swarm.members[backupNode - 1].directory
    let archives = "\(directory)/archives"
    try waitForFinality(swarm, token, at: backupNode)
    nodes[space.node - 1].crash()
    try swarm.eventually("a backup reaches the block with the memory") {
      _ = try swarm.ask("Is there another block?", token: token, level: "final", at: backupNode)
      return try run("backup", "create", directory, "--full").status == 1
    }
    let incomplete = try run("backup", "create", directory)
    #expect(incomplete.status == 1 && incomplete.text.contains("missing space \(space.id)"))
    #expect(nodes[backupNode - 1].line(containing: "trouble=backup-incomplete") != nil)
    #expect(try run("backup", "list", archives).status == 1)

    nodes[space.node - 1] = try swarm.start(space.node)
    var last = incomplete
    try swarm.eventually("an increment adds the space") {
      last = try run("backup", "create", directory)
      return last.status == 0
    }
    let isFilled = last.text.contains("increment") && last.text.contains(", 1 memories,")
    #expect(isFilled, "\(last.text)")
    #expect(try swarm.metric("swarmoracle_backup_spaces_missing", of: backupNode) == 0)
    #expect(try run("backup", "verify", archives, "--secret", secret).status == 0)

    // A recipient that the command names can decrypt the archive, but no key of a space.
    let named = "\(swarm.root)/named"
    let created = try run(
      "backup", "create", directory, "--to", named, "--recipient", try makeSecret(other))
    #expect(created.status == 0, "\(created.text)")
    let locked = try run("backup", "verify", named, "--secret", other)
    // On a busy host, the write may have added a key before the space's first one arrived.
    let keys = try #require(created.text.firstMatch(of: /[1-9][0-9]* space keys/)).output
    #expect(locked.status == 1, "\(locked.text)")
    #expect(locked.text.contains("cannot decrypt \(keys)"), "\(locked.text)")
    #expect(try run("backup", "verify", named, "--secret", secret).status == 0)
  }

  @Test func `a stopped node backs up its spaces once node settings name a recipient`() throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    defer { node.crash() }
    _ = try remember(swarm, try swarm.register("keeper", level: "final"))
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
    let (directory, archives) = (swarm.members[0].directory, "\(swarm.root)/archives")
    let refused = try run("backup", "create", directory, "--to", archives)
    #expect(refused.status == 1 && refused.text.contains("settings backupRecipients"))
    #expect(Files.namesIfReadable(in: archives).isEmpty)
    let plain = try run("backup", "create", directory, "--to", archives, "--allow-incomplete")
    #expect(plain.status == 0 && plain.text.contains("missing space"), "\(plain.text)")
    #expect(try run("backup", "create", directory, "--to", archives).status == 1, "nothing is new")
    let without = try run("backup", "verify", archives)
    #expect(without.status == 1 && without.text.contains("1 memories is not in this backup"))
    #expect(try run("backup", "verify", archives, "--allow-incomplete").status == 0)

    let path = "\(directory)/\(NodeSettings.fileName)"
    var settings = try NodeSettings(contentsOf: path)
    settings.backup = BackupSettings(directory: archives)
    // The second recipient needs a full backup too, since it cannot decrypt the first.
    for secret in ["\(swarm.root)/first", "\(swarm.root)/second"] {
      settings.backup?.recipients = [try makeSecret(secret)]
      try Files.replace(path, with: settings.json)
      let created = try run("backup", "create", directory)
      #expect(created.status == 0 && created.text.contains(": full,"), "\(created.text)")
      let found = try run("backup", "verify", archives, "--secret", secret, "-o", "json")
      #expect(try JSONValue.parse(Array(found.text.utf8))["memories"]?.integer == 1)
    }
  }
}
