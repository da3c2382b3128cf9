internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit
internal import Simulator

/// The clients of a scenario, with what they need to write.
struct ScenarioClients: Sendable {
  let books = Monitor(ScenarioBooks())
  let addresses: [PlainAddress]
  let operatorToken: String
  let scenario: Scenario
  let seed: UInt64
  /// The token of each client that writes to lanes.
  let tokens: [String]

  /// Registers agents and defines collections while everything is well.
  init(_ scenario: Scenario, _ stage: DrillStage, seed: UInt64) throws {
    (self.scenario, self.seed) = (scenario, seed)
    (addresses, operatorToken) = (stage.addresses, stage.operatorToken)
    let endpoints = stage.cluster.endpoints
    tokens = try (0..<scenario.clients.count).map {
      try DrillAgent($0, at: [endpoints[0]], level: "quorum").token
    }
    guard !tokens.isEmpty else { return }
    let setup = APIClient(endpoints: [endpoints[0]], token: tokens[0], persistence: .patient)
    for (collection, policy) in LaneClient.collections {
      _ = try setup.send(
        "PUT", "/v1/collections/\(collection)?consistency=quorum", ["policy": .string(policy)],
        key: APIClient.freshKey())
    }
    // A node that knows the collections knows the agents too, which were written before.
    for endpoint in endpoints {
      let reader = APIClient(endpoints: [endpoint], persistence: .patient)
      for (collection, _) in LaneClient.collections {
        _ = try reader.get("/v1/collections/\(collection)")
      }
    }
  }

  /// Starts a thread for each client, which works until the group is cancelled.
  func start(in threads: ThreadGroup) {
    for number in 0..<scenario.commands.count {
      threads.start { CommandClient(number, of: self).run(threads) }
    }
    for number in tokens.indices { threads.start { LaneClient(number, of: self).run(threads) } }
  }
}
