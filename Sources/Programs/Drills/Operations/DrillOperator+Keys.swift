internal import Configuration
internal import JSONText
internal import ProgramKit
internal import ScenarioLanguage

/// The procedures of docs/encryption.md in `drill operations`.
extension DrillOperator {
  /// Starts a key rotation on every member, so that it overlaps the next step and its fault.
  func beginRotations() throws {
    for node in roster.members {
      // A node that a fault has just restarted may not be listening yet.
      _ = try retry("a key rotation") {
        // The node first finishes any rotation in progress.
        try AdminRequests.send(
          AdminRequests.line(["command": "rotate-keys"]), toNodeIn: self[node].dir,
          timeoutMilliseconds: 60_000)
      }
    }
  }

  /// Kills a member during a rotation and replaces its master key, then rotates at every member.
  func rotateKeys(round: Int) throws {
    try withSwarm(on: Array(roster.members.prefix(4))) { _ in
      let victim = roster.members[round % roster.members.count]
      try keys("rotate", at: victim)
      try crash(victim)
      try keys("rewrap", "--master-key", "\(self[victim].dir).master-\(round).key", at: victim)
      try start(victim)
      for node in roster.members {
        let oldKeys = try dataKeys(at: node)
        try keys("rotate", "--wait", at: node)
        let newKeys = try dataKeys(at: node)
        guard newKeys.count >= 2,
          zip(oldKeys, newKeys).allSatisfy({ $0["key"] != $1["key"] && $1["state"] == "active" })
        else {
          throw WorkFailure("node \(node + 1) has not retired its old keys")
        }
      }
    }
  }

  private func dataKeys(at node: Int) throws -> [JSONValue] {
    try JSONValue.parse(Array(keys("show", "-o", "json", at: node).utf8))["keys"]?.array ?? []
  }

  @discardableResult private func keys(_ arguments: String..., at node: Int) throws -> String {
    try context.command(["keys"] + arguments + ["--dir", self[node].dir])
  }
}
