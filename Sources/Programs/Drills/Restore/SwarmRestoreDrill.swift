internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import LoadKit
internal import ControlCore

/// `drill restore --environment`: deletes one swarm on all its hosts, and restores it from its
/// scheduled backups.
struct SwarmRestoreDrill {
  let environment: SwarmEnvironment
  let megabytes: Int
  let clients: Int
  let objectiveSeconds: Int

  func run(_ cluster: LocalCluster, _ context: DrillContext) throws -> DrillVerdict {
    let backups = DrillBackups(context)
    let name = "\(environment)"
    let node = cluster.file.nodes[0]
    let operatorClient = cluster.credentials.client(cluster.endpoints, retryPolicy: .faultTolerant)
    let swarm = try TrialSwarm(
      name,
      [
        "environment": .string(name), "open": .bool(true), "backupEverySeconds": .number(2),
        "memoryBytes": .number(1 << 40), "hosts": .strings(cluster.file.nodes.prefix(4).map(\.id)),
      ], by: operatorClient, at: cluster.endpoints)
    let writes = SwarmWrites(swarm, level: "final")
    var answers = try AnswerLoad(endpoints: swarm.endpoints, clientCount: clients, bytes: 1_000)
    let configuration = try NodeConfiguration(loading: node.dir).hosting(named: name)
    try writes.during {
      while Files.byteCount(of: "\(configuration.swarmDirectory)/main/log.db") < megabytes
        * 1_000_000
      {
        try answers.submitFinal(seconds: 2, inBatches: true)
        try context.signals.pause(milliseconds: 10)
      }
    }
    // Writes after the last scheduled backup would otherwise be lost, as the schedule allows.
    try context.command(["backup", "create", node.dir, "--swarm", name])
    _ = try operatorClient.send("DELETE", "\(swarm.path)?force=true")
    let lostAt = SystemClock.milliseconds
    try context.command([
      "swarm", "restore", name, "--dir", node.dir, "--from",
      Files.resolve(configuration.settings.backup?.directory ?? "", in: node.dir), "--secret",
      backups.secret,
    ])
    try writes.write(through: 0)
    let time = SystemClock.milliseconds - lostAt
    try writes.verify()
    var verdict = DrillVerdict()
    verdict.add("environment", .text(name), "environment")
    verdict.add("writes", .number(writes.count), "questions, memories and keys read back")
    verdict.add("restoredMilliseconds", .number(time), "from the loss to a final write, ms")
    verdict.add("objectiveMilliseconds", .number(objectiveSeconds * 1_000), "objective, ms")
    verdict.require(
      time / 1_000 < objectiveSeconds,
      else: "the restore took \(time / 1_000) s; the limit is \(objectiveSeconds) s")
    try verdict.addShutdown(of: cluster)
    return verdict
  }
}
