internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import LoadKit
internal import ScenarioLanguage

/// Swarms besides `main` in `drill operations`.
extension DrillOperator {
  /// Runs an episode. If it leaves the membership unchanged, an extra swarm runs concurrently and
  /// must lose no write.
  func runWithSwarm(_ episode: OperationsPlan.Episode) throws {
    guard [.rollingRestart, .diskReplacement, .leaderTransfer].contains(episode.procedure) else {
      return try run(episode)
    }
    try withSwarm(on: Array(roster.members.prefix(4))) { _ in try run(episode) }
  }

  /// Replaces every host of a swarm under load, and kills a host during each replacement.
  func moveSwarm() throws {
    let members = roster.members
    let count = min(members.count - 1, 3)
    try withSwarm(on: Array(members.prefix(count))) { swarm in
      for index in 0..<count {
        let old = members[index]
        let new = members[(index + count) % members.count]
        try changeHost("PUT", new, at: swarm.path, killing: index == 0 ? new : nil)
        try changeHost(
          "DELETE", old, at: swarm.path, killing: index == 0 ? nil : members[index + index % 2])
      }
    }
  }

  func changeHost(_ method: String, _ node: Int, at path: String, killing victim: Int? = nil)
    throws
  {
    _ = try callAnyMember("a change of hosts") {
      try $0.send(method, "\(path)/hosts/\(self[node].id)")
    }
    if let victim {
      try crash(victim)
      try cluster.start([victim + 1])
    }
    try callAnyMember("the end of a change of hosts") { client in
      guard let hosts = try client.get(path)["hosts"]?.array,
        hosts.allSatisfy({ $0["state"] == "active" })
      else { throw WorkFailure(try client.text("\(path)/health")) }
    }
  }

  /// Creates a swarm, loads it while `body` runs, reads everything back, and terminates it.
  func withSwarm(on hosts: [Int], _ body: (TrialSwarm) throws -> Void) throws {
    let swarm = try TrialSwarm(
      "drill", ["hosts": .strings(hosts.map { self[$0].id }), "encrypted": .bool(isEncrypted)],
      by: client(of: hosts[0]),
      at: roster.members.map { self[$0].api })
    var writes = SwarmWrites(swarm)
    try writes.setRetention(seconds: 5, scope: "all")
    try writes.during { try body(swarm) }
    try writes.verify()
    try retry("settled questions to expire") { try writes.verifyExpiry() }
    try SwarmWrites(swarm, level: "final").write(through: 0)
    _ = try client(of: hosts[0]).send(
      "DELETE", "\(swarm.path)?force=true", retryPolicy: .faultTolerant)
    try retry("the swarm's files to be in the trash") {
      for node in roster.members
      where Files.namesIfReadable(in: "\(self[node].dir)/data/swarms").contains(where: {
        $0.hasPrefix(swarm.name)
      }) {
        throw WorkFailure("node \(node + 1) still has them")
      }
    }
  }
}
