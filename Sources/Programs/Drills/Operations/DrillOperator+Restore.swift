internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// The loss of the whole cluster, and its restore.
extension DrillOperator {
  /// Restores from the archives of a current node and of one that was cut off and made the last
  /// backup.
  func restore(from node: Int, nodeCount: Int) throws {
    restoreCount += 1
    let backups = DrillBackups(context, named: "backups-\(restoreCount)")
    let hiddenQuestion = try commitHiddenAnswer(at: node)
    let acknowledged = clients.writes.value.recent
    // After a linearizable read the node has applied every command that was acknowledged before.
    _ = try retry("the Raft log") { try client(of: node).get("/v1/settings") }
    try backUp(node, to: backups.directory)
    let lastKey = try backUpAcrossPartition(node, to: backups.directory)
    for member in roster.members { try cluster.kill(member + 1) }
    clients.writes.update { $0.loseCluster(keeping: acknowledged) }
    for old in cluster.file.nodes { try Files.removeTree(old.dir) }

    _ = try backups.verify()
    let directory = Files.resolve("restored-\(restoreCount)", in: context.directory)
    try backups.restore(nodes: nodeCount, in: directory, isEncrypted: isEncrypted)
    try startCluster(in: directory) { try checkHiddenAnswer(to: hiddenQuestion, at: $0) }
    guard let lastKey else { return }
    _ = try retry("the key that the lagging node lacked") { try client(of: 0).get(lastKey) }
  }

  /// Replaces the cluster with a new one, whose nodes start in a random order. `check` gets a node
  /// as soon as enough run for finality.
  func startCluster(in directory: String, check: (Int) throws -> Void = { _ in }) throws {
    cluster = try LocalCluster(opening: directory, launcher: context.launcher)
    var order = Array(cluster.file.nodes.indices)
    random.shuffle(&order)
    let quorum = order.count - (order.count - 1) / 3
    try cluster.start(order.prefix(quorum).map { $0 + 1 })
    try check(order[0])
    try cluster.start(order.map { $0 + 1 })
    for index in order { try waitUntilReady(index) }
  }

  /// Backs up all swarms, `main` at a node that holds every write acknowledged so far.
  private func backUp(_ node: Int, to directory: String) throws {
    let inspection = NodeInspection(cluster.endpoints)
    for target in try roster.members.map(inspection.state) {
      try retry("node \(node + 1) to hold the acknowledged writes") {
        guard try NodeState.missing(inspection.state(node).syncedFrontier, of: target.frontier) == 0
        else { throw WorkFailure("it lags") }
      }
    }
    for source in [[self[node].dir, "--swarm", Genesis.swarmName], [cluster.directory]] {
      _ = try retry("a backup") {
        try context.command(["backup", "create", "--to", directory] + source)
      }
    }
  }

  /// Cuts off another node, writes a key, and backs up both sides, the lagging one last. Returns
  /// the key's path; `nil` if Raft cannot spare a node.
  private func backUpAcrossPartition(_ node: Int, to directory: String) throws -> String? {
    let spare = roster.members.filter { member in
      member != node && (roster.voters.count > 2 || !roster.voters.contains(member))
    }
    guard !spare.isEmpty else { return nil }
    let lagging = spare[random.next(below: spare.count)]
    try isolate([lagging])
    let path = "/v1/kv/before-restore-\(restoreCount)"
    _ = try retry("a key") { try client(of: node).send("PUT", path, ["value": "new"]) }
    for member in [node, lagging] {
      try retry("a backup of node \(member + 1)") {
        let target = "\(directory)-\(member + 1)"
        // The command fails for the memories on the other side, yet writes an archive.
        let run = try context.execute([
          "backup", "create", self[member].dir, "--swarm", Genesis.swarmName, "--to", target,
        ])
        guard let name = Files.namesIfReadable(in: target).first else {
          throw WorkFailure(run.errors)
        }
        try Files.move("\(target)/\(name)", to: "\(directory)/node-\(member + 1)-\(name)")
      }
    }
    return path
  }

  private func writer(at node: Int) -> APIClient {
    APIClient(
      endpoints: [self[node].api], token: clients.fixture.writer.token, retryPolicy: .faultTolerant)
  }

  /// Returns the path of a new question that has one hidden answer.
  private func commitHiddenAnswer(at node: Int) throws -> String {
    let client = writer(at: node)
    let terms: JSONValue = [
      "text": "Does a hidden answer survive?", "mode": "bft", "minimumAnswers": .number(1),
      "deadlineSeconds": WriteFixture.deadline,
    ]
    let question = try client.send(
      "POST", "/v1/questions?consistency=final", terms, key: APIClient.freshKey())
    let path = "/v1/questions/\(try question.id(of: "a question"))"
    _ = try client.send(
      "POST", "\(path)/answers?consistency=final", ["value": "yes"], key: APIClient.freshKey())
    return path
  }

  private func checkHiddenAnswer(to question: String, at node: Int) throws {
    let client = writer(at: node)
    _ = try retry("the question to close") {
      try client.send("POST", "\(question)/close?consistency=quorum")
    }
    let count = try retry("the question to settle") {
      let outcome = try client.get("\(question)/consensus")
      guard outcome["settled"] == .bool(true) else { throw WorkFailure("it is not settled") }
      return outcome["answersCounted"]?.integer
    }
    guard count == 1 else { throw WorkFailure("a hidden answer does not count after the restore") }
  }
}
