internal import ProgramKit
internal import ScenarioLanguage

/// `drill operations` as a scenario file, with one `procedure` statement for each episode.
extension OperationsDrill {
  private static let named: KeyValuePairs<String, Procedure> = [
    "key-rotation": .runbook(.keyRotation), "settings": .runbook(.nodeSettings),
    "edge": .runbook(.edge), "group": .runbook(.group),
    "full-disk": .runbook(.fullDisk), "repair": .runbook(.repair),
    "lost-votes": .runbook(.lostVotes),
    "lost-writes": .runbook(.lostWrites), "swarm-restore": .runbook(.swarmRestore),
    "quorum-loss": .runbook(.quorumLoss), "swarm-move": .swarmMove, "panel-faults": .panelFaults,
  ]

  /// Returns the statements of a whole drill. Even seeds are encrypted.
  static func statements(of plan: OperationsPlan) -> [String] {
    let isEncrypted = plan.seed.isMultiple(of: 2)
    var number = 0
    return ["nodes \(plan.founderCount)"] + (isEncrypted ? ["encrypted"] : [])
      + procedures(of: plan, isEncrypted: isEncrypted).map { procedure in
        guard let episode = procedure.plan else {
          return "procedure \(named.first { $1.name == procedure.name }?.key ?? "")"
        }
        number += 1
        return "procedure \(number)  # \(episode)"
      }
  }

  private static func requirement(of name: String) -> String {
    if Int(name) != nil {
      return "must be 1 to \(OperationsPlan.episodesMax), precede the named procedures, and follow "
        + "every earlier episode that changes the members"
    }
    if name == named[0].key { return "needs 'encrypted', and must precede the other named ones" }
    return (named.contains { $0.key == name } ? "is out of order" : "is unknown")
      + "; the order is " + named.map(\.key).joined(separator: ", ")
  }

  /// Throws unless the procedures can run in order. A number is an episode of the seed's plan.
  init(_ scenario: Scenario, seed: UInt64) throws {
    let allowed = ["procedure", "nodes", "seed", "encrypted", "protocol", "disk", "disk latency"]
    guard OperationsPlan.sizes.contains(scenario.nodeCount) else {
      throw UsageError("'procedure' needs 3 to 7 nodes")
    }
    if let other = scenario.statements.first(where: { !allowed.contains($0) }) {
      throw UsageError("'procedure' has its own clients, faults and checks: remove '\(other)'")
    }
    let plan = OperationsPlan(
      seed: seed, nodes: scenario.nodeCount, episodes: OperationsPlan.episodesMax)
    let rosters = [OperationsPlan.Roster(founders: plan.founderCount)] + plan.episodes.map(\.roster)
    let isEncrypted = scenario.full.features.contains(.encrypted)
    var roster = rosters.first
    var remaining = Self.named.dropFirst()
    let procedures = try scenario.full.procedures.map { name -> Procedure in
      if let number = Int(name), (1..<rosters.count).contains(number), roster == rosters[number - 1]
      {
        roster = rosters[number]
        return .planned(plan.episodes[number - 1])
      }
      if name == Self.named[0].key, isEncrypted, roster != nil { return Self.named[0].value }
      roster = nil
      remaining = remaining.drop { $0.key != name }
      guard let entry = remaining.popFirst() else {
        throw UsageError("'procedure \(name)' \(Self.requirement(of: name))")
      }
      return entry.value
    }
    self.init(plan, procedures, isEncrypted: isEncrypted)
  }
}
