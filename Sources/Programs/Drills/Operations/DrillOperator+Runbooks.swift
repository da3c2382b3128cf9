internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit
internal import ScenarioLanguage
internal import VirtualOS

/// A procedure of the manual that needs real files or commands, and so is not in a simulated plan.
enum Runbook: String, CaseIterable {
  case keyRotation = "key rotation"
  case nodeSettings = "read-only node, retention, off-site backups"
  case edge = "edge node"
  case group = "group invitation"
  case fullDisk = "full disk"
  case repair = "repair of data and Raft log"
  case lostVotes = "lost votes, new lanes"
  case lostWrites = "acknowledged loss"
  case swarmRestore = "swarm restore"
  case quorumLoss = "quorum loss and recovery"
}

extension DrillOperator {
  func run(_ runbook: Runbook, round: Int) throws {
    let node = roster.members[round % roster.members.count]
    switch runbook {
    case .keyRotation: try clients.underLoad { try rotateKeys(round: round) }
    case .nodeSettings: try changeSettings(of: node)
    case .edge: try addAndRemoveEdge()
    case .group: try joinAndReplaceGroup()
    case .fullDisk:
      if let machine = context.kernel?.machine(self[node].dir) {
        try fillDisk(of: node, fill: { machine.freeBytes = 0 }, free: { machine.freeBytes = nil })
      } else {
        try fillDisk(of: node)
      }
    case .repair: try repair(node)
    case .lostVotes: try loseVotes()
    case .lostWrites: try loseWrites(of: node)
    case .swarmRestore: try restoreSwarm()
    case .quorumLoss: try recoverFromQuorumLoss()
    }
    try publishMembers()
    for member in roster.members { try waitUntilReady(member) }
  }

  func take(_ step: OperationsPlan.Step) throws {
    try perform(step)
    roster.apply(step)
  }

  /// Stops all members, and starts them again after `body`.
  private func whileStopped(_ body: () throws -> Void) throws {
    try cluster.stop(cluster.running)
    try body()
    try cluster.start(roster.members.map { $0 + 1 })
  }

  private func changeSettings(of node: Int) throws {
    let path = "\(self[node].dir)/\(NodeSettings.fileName)"
    let offSite = DrillBackups(context, named: "off-site")
    let original = try NodeSettings(contentsOf: path)
    let script = "\(context.directory)/copy"
    try Files.makeDirectory(offSite.directory)
    try Files.create(
      script, Array("#!/bin/sh\nexec cp \"$1\" \(ShellText.quoted(offSite.directory))\n".utf8),
      mode: 0o700)
    context.kernel?.programs[script] = { [directory = offSite.directory] paths in
      do {
        let archive = try Files.read(paths[0], limit: .max)
        try Files.replace("\(directory)/\(Files.name(of: paths[0]))", with: archive)
        return 0
      } catch {
        // The node reports the exit status.
        return 1
      }
    }
    var settings = original
    settings.isReadOnly = true
    settings.historySeconds = 1
    settings.backup = BackupSettings(directory: "backups")
    settings.backup?.command = script
    settings.backup?.everySeconds = 2
    try Files.replace(path, with: settings.json)
    try take(.restart(node))
    do {
      _ = try client(of: node).send("PUT", "/v1/kv/read-only", ["value": "x"])
      throw WorkFailure("the read-only node \(node + 1) accepted a write")
    } catch let refusal as APIRefusal where refusal.kind == "read-only" {}
    try retry("an off-site backup") {
      try offSite.verifyNode(
        in: offSite.directory, ["--genesis", "\(self[node].dir)/\(Genesis.fileName)"])
    }
    try Files.replace(path, with: original.json)
    try take(.restart(node))
  }

  private func addAndRemoveEdge() throws {
    let node = roster.nodeCount
    try take(.join(node, asVoter: false))
    try member("role", self[node].id, "edge")
    for writes in standingSwarms {
      var throughEdge = writes
      throughEdge.swarm.nodes = [self[node].api]
      try throughEdge.write(through: 0)
    }
    try take(.remove(node))
  }

  /// Moves a node to a file system that only it sees, fills that, and frees it again.
  private func fillDisk(of node: Int) throws {
    let launcher = cluster.launcher
    let mount = [
      "-rm", "sh", "-c", #"mount -t tmpfs -o size=512m,mode=700 none "$0" && exec "$@""#,
    ]
    // A host without the program cannot run the procedure either.
    let probe = try? context.execute(mount + [context.directory, "true"], program: "unshare")
    guard let probe, probe.isSuccess else {
      skippedProcedures.append("full disk: this host does not permit `unshare -rm`")
      return
    }
    try stop(node)
    try loseDisk(of: node)
    try Files.makeDirectory("\(self[node].dir)/data")
    cluster.launcher = NodeLauncher(program: "unshare") {
      mount + ["data", launcher.program] + launcher.arguments($0)
    }
    defer { cluster.launcher = launcher }
    try start(node)
    let filler = try DiskFile(creating: "/proc/\(self[node].pid)/cwd/data/filler")
    try fillDisk(of: node) {
      try filler.reserve(filler.byteCount() + Int(DiskSpace(of: filler.path).bytes))
    } free: {
      try filler.truncate()
    }
    cluster.launcher = launcher
    try take(.replaceDisk(node))
  }

  private func fillDisk(of node: Int, fill: () throws -> Void, free: () throws -> Void) throws {
    try retry("the condition disk-full") {
      try fill()
      // The node notices a full disk when a file must grow, and refuses writes from then on.
      _ = try? client(of: node).register(
        AgentRegistration(APIClient.freshKey(), "Fills a disk in a drill"), level: "quorum")
      try expectCondition("the disk is full", at: node)
    }
    try free()
    try waitUntilReady(node)
    try writeAtQuorum()
  }

  func expectCondition(_ name: String, at node: Int) throws {
    let health = try context.execute(["node", "health", "--dir", self[node].dir])
    guard (health.output + health.errors).contains(name) else { throw WorkFailure(health.output) }
  }

  private func repair(_ node: Int) throws {
    try stop(node)
    let data = "\(self[node].dir)/data"
    let swarms = [data] + Files.namesIfReadable(in: "\(data)/swarms").map { "\(data)/swarms/\($0)" }
    for path in ["\(data)/control/hard-state"] + swarms.map({ "\($0)/main/state.db" }) {
      let file = try DiskFile(updating: path)
      try file.write([UInt8](repeating: 0, count: min(file.byteCount(), 65_536)), at: 0)
    }
    guard try !context.execute(["doctor", self[node].dir]).isSuccess else {
      throw WorkFailure("doctor finds no corruption")
    }
    try context.command(["recover", self[node].dir, "--apply"])
    try start(node)
  }

  private func loseVotes() throws {
    let victims = roster.validators.dropFirst()
    try whileStopped {
      for node in roster.members {
        try context.command(["recover", self[node].dir, "--new-lane", "--apply"])
      }
      for node in victims { try Files.removeTree("\(self[node].dir)/data/finality/votes") }
    }
    for node in victims {
      _ = try retry("node \(node + 1) to vote") {
        try context.command(["validators", "resume", "--dir", self[node].dir])
      }
    }
  }

  /// Loses a write that only one node has, which must report that until the operator accepts it.
  private func loseWrites(of node: Int) throws {
    try cluster.stop(cluster.running.filter { $0 != node + 1 })
    _ = try client(of: node).register(
      AgentRegistration("lost", "Is lost in a drill"), level: "local")
    try whileStopped { try DiskFile(updating: "\(self[node].dir)/data/main/log.db").truncate() }
    try retry("the condition data-lost") {
      try expectCondition("data-lost", at: node)
    }
    try context.command(["node", "acknowledge-loss", "--dir", self[node].dir])
  }

  private func restoreSwarm() throws {
    let swarm = standingSwarms[0].swarm
    let backups = DrillBackups(context, named: "swarm-backups")
    _ = try retry("a backup") {
      try context.command([
        "backup", "create", cluster.directory, "--all", "--to", backups.directory,
      ])
    }
    try asOperator("swarm", "terminate", swarm.name, "--force")
    try context.command([
      "swarm", "restore", swarm.name, "--timeout", "2m", "--dir",
      self[roster.members[0]].dir, "--from", backups.directory, "--secret", backups.secret,
    ])
  }

  /// Loses two of three voters, which host the three-host swarm. More losses could take all
  /// replicas of a memory. The survivors take `quorum` writes that cannot become final.
  private func recoverFromQuorumLoss() throws {
    let voters = try hosts(of: standingSwarms[1].swarm)
    let count = roster.members.count
    for node in voters + roster.members.filter({ !voters.contains($0) }) {
      try take(.setRole(node, isVoter: voters.contains(node)))
    }
    try retry("three voters") {
      let members = try client(of: voters[0]).get("/v1/members")["members"]?.array ?? []
      let votingIDs = members.filter { $0["votes"] == .bool(true) }.map { $0["node"]?.string }
      guard Set(votingIDs) == Set(voters.map { self[$0].id }) else {
        throw WorkFailure("the roles are changing")
      }
    }
    try take(.loseHost(voters[2]))
    try writeAtQuorum()
    try take(.loseHost(voters[1]))
    try whileStopped {
      try context.command(["recover", self[voters[0]].dir, "--sole-voter", "--apply"])
    }
    for swarm in standingSwarms.map(\.swarm) {
      let hosts = try hosts(of: swarm)
      let lost = hosts.filter(lostNodes.contains)
      // Validators that still have their quorum must consent, in a strict swarm by hand.
      if swarm.name == "strict", !lost.isEmpty, 3 * lost.count < hosts.count {
        try changeValidators([], lost, of: hosts, in: swarm.name, reader: swarm.admin())
      }
      try retry("the eviction") { try evict(lostNodes.sorted(), from: swarm) }
    }
    for node in lostNodes.sorted() {
      _ = try retry("the removal") { try asOperator("member", "remove", self[node].id, "--force") }
    }
    try writeAtQuorum()
    for member in roster.members { try cluster.kill(member + 1) }
    let directory = "\(context.directory)/recovered"
    try context.command(
      ["swarm", "recover", "main", "--apply"] + roster.members.flatMap { ["--from", self[$0].dir] }
        + DrillBackups.planOptions(nodes: count, in: directory, isEncrypted: isEncrypted))
    lostNodes = []
    roster = OperationsPlan.Roster(founders: count)
    try startCluster(in: directory)
  }

  func writeAtQuorum() throws {
    try publishMembers()
    for writes in standingSwarms {
      try retry("a write to \(writes.swarm.name)") { try writes.write(through: 0) }
    }
    try retry("writes to main", clients.writeAtQuorum)
  }
}
