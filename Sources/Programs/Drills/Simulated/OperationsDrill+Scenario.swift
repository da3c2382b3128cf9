internal import ProgramKit
internal import Simulator

/// `drill operations` as a scenario file, with one `procedure` statement for each episode.
extension OperationsDrill {
  private static let named: KeyValuePairs<String, Procedure> = [
    "key-rotation": .runbook(.keyRotation), "settings": .runbook(.nodeSettings),
    "edge": .runbook(.edge),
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

  /// Throws unless the procedures can run in their order. A number is an episode of the seed's plan.
  init(_ scenario: Scenario, seed: UInt64) throws {
    let allowed = ["procedure", "nodes", "seed", "encrypted", "protocol", "disk", "disk latency"]
    guard OperationsPlan.sizes.contains(scenario.nodeCount),
      scenario.statements.allSatisfy(allowed.contains)
    else {
      throw UsageError("'procedure' needs 3 to 7 nodes, and brings its own clients and faults")
    }
    let plan = OperationsPlan(
      seed: seed, nodes: scenario.nodeCount, episodes: OperationsPlan.episodesMax)
    let rosters = [OperationsPlan.Roster(founders: plan.founderCount)] + plan.episodes.map(\.roster)
    let isEncrypted = scenario.full.features.contains(.encrypted)
    var (roster, remaining) = (rosters.first, Self.named.dropFirst())
    let procedures = try scenario.full.procedures.map { name -> Procedure in
      if let number = Int(name), (1..<rosters.count).contains(number), roster == rosters[number - 1]
      {
        roster = rosters[number]
        return .planned(plan.episodes[number - 1])
      }
      if name == Self.named[0].key, isEncrypted, roster != nil { return Self.named[0].value }
      (roster, remaining) = (nil, remaining.drop { $0.key != name })
      guard let entry = remaining.popFirst() else {
        throw UsageError(
          "'procedure \(name)' cannot run here; first come the numbers of episodes, none skipped "
            + "that changes the members, and key-rotation if encrypted; then, in this order: "
            + Self.named.dropFirst().map(\.key).joined(separator: ", "))
      }
      return entry.value
    }
    self.init(plan, procedures, isEncrypted: isEncrypted)
  }
}
