internal import Configuration
internal import JSONText
internal import LoadKit
internal import ProgramKit
internal import ScenarioLanguage

/// The two peered swarms that `drill operations` keeps through every procedure. The strict one
/// changes validators manually, and the one with three hosts loses finality with any of them.
extension DrillOperator {
  func createStandingSwarms() throws {
    let operatorClient = try client(of: 0)
    standingSwarms = try [
      ("strict", "staging", roster.members.prefix(4), "trio"),
      ("trio", "testing", roster.members.suffix(3), "strict"),
    ].map { name, environment, hosts, peer in
      var writes = SwarmWrites(
        try TrialSwarm(
          name,
          ["environment": .string(environment), "hosts": .strings(hosts.map { self[$0].id })],
          by: operatorClient, at: cluster.endpoints))
      writes.peer = peer
      writes.pauseMilliseconds = 1_000
      return writes
    }
    for writes in standingSwarms { try writes.addPeering(by: operatorClient) }
    try syncRecord(into: standingSwarms[1])
  }

  /// Leaves a copy from a terminated swarm in a standing one, where it must keep its origin.
  private func syncRecord(into target: SwarmWrites) throws {
    let operatorClient = try client(of: 0)
    let source = try TrialSwarm("origin", by: operatorClient, at: cluster.endpoints)
    for (swarm, other) in [(source, target.swarm), (target.swarm, source)] {
      let agent = try swarm.client().get("/v1/agents/me")["id"] ?? .null
      _ = try operatorClient.send(
        "PUT", "\(swarm.path)/peerings/\(other.name)",
        ["send": ["sync"], "accept": ["sync"], "agent": agent], retryPolicy: .faultTolerant)
    }
    let writer = source.client()
    let path = "/v1/records/synced/key"
    _ = try writer.send("PUT", "/v1/collections/synced", ["policy": "lww"])
    _ = try writer.send("PUT", path, ["value": "copied"])
    let body: JSONValue = ["collection": "synced", "everySeconds": .number(1)]
    let sync = try writer.post(
      "/v1/outbox", ["to": .string(target.swarm.name), "kind": "sync", "body": body])
    target.expect("originLane", at: path)
    try retry("the copy of a record", target.verify)
    _ = try writer.send("DELETE", "/v1/outbox/\(sync["id"]?.integer ?? 0)")
    try asOperator("swarm", "terminate", source.name, "--force")
  }

  func withStandingLoad(_ body: () throws -> Void) throws {
    let swarms = standingSwarms
    try swarms[0].during { try swarms[1].during(body) }
  }

  /// Checks that both have all their writes, finalize new ones, and are fully protected.
  func checkStandingSwarms() throws {
    for writes in standingSwarms {
      try retry("finality in \(writes.swarm.name)") {
        try SwarmWrites(writes.swarm, level: "final").write(through: 0)
      }
      try writes.write(through: 1)
      try retry("the writes of \(writes.swarm.name)", writes.verify)
      try callAnyMember("the protection of \(writes.swarm.name)") { client in
        let protection = try client.get("\(writes.swarm.path)/health")["protection"] ?? .null
        guard protection["warnings"] == [], protection["problems"] == [],
          protection["hosts"] == protection["validators"]
        else {
          throw WorkFailure(String(decoding: protection.compact, as: UTF8.self))
        }
      }
    }
  }

  func hosts(of swarm: TrialSwarm) throws -> [Int] {
    let ids =
      try callAnyMember("the hosts") { try $0.get(swarm.path) }["hosts"]?.array?.map {
        $0["node"]?.string
      } ?? []
    return cluster.file.nodes.indices.filter { ids.contains(self[$0].id) }
  }

  /// Recovers the swarms that a lost host has left without a validator quorum.
  func recoverSwarms(stalledBy node: Int) throws {
    for swarm in standingSwarms.map(\.swarm) {
      let hosts = try hosts(of: swarm)
      guard hosts.contains(node), hosts.count < 4 else { continue }
      try waitForEndOfFault()
      let survivors = hosts.filter { $0 != node }.map { self[$0].dir }
      try asOperator("swarm", "terminate", swarm.name, "--force")
      try context.command(
        ["swarm", "recover", swarm.name, "--dir", survivors[0], "--apply", "--timeout", "2m"]
          + survivors.flatMap { ["--from", $0] })
    }
  }

  func evict(_ nodes: [Int], from swarm: TrialSwarm) throws {
    try asOperator(
      "swarm", "hosts", swarm.name, "--remove", nodes.map { self[$0].id }.joined(separator: ","),
      "--force", "--timeout", "1m")
  }

  /// Runs a command against the first member.
  @discardableResult
  func asOperator(_ arguments: String...) throws -> String {
    let node = self[roster.members[0]]
    return try context.command(
      arguments + ["--api", node.api, "--token-file", cluster.file.operatorTokenFile])
  }
}
