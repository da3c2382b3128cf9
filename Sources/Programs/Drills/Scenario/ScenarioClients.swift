internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Simulator

/// The clients of a scenario, with what they need to write.
struct ScenarioClients {
  private let commandClients: [CommandClient]
  private let laneClients: [LaneClient]

  /// Registers agents and defines collections while everything is well.
  init(
    _ scenario: Scenario, _ stage: DrillStage, seed: UInt64, books: ScenarioBooks
  ) throws {
    let commands = scenario.commands
    commandClients = (0..<commands.count).map { number in
      CommandClient(
        number, nodes: stage.addresses, token: stage.operatorToken, keys: commands.keys,
        periodNanoseconds: 1_000_000_000 * UInt64(commands.count) / commands.perSecond,
        seed: seed, books: books)
    }
    let clients = scenario.clients
    var lanes: [LaneClient] = []
    if clients.count > 0 {
      let endpoints = stage.cluster.file.nodes.map(\.api)
      let tokens = try (0..<clients.count).map { number in
        try DrillCast.register(number, [endpoints[0]], level: "quorum").token
      }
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
      lanes = tokens.enumerated().map { number, token in
        LaneClient(
          number, nodes: stage.addresses, token: token,
          periodNanoseconds: 1_000_000_000 * UInt64(clients.count) / clients.writesPerSecond,
          quorumMillionths: clients.quorumMillionths, seed: seed, books: books)
      }
    }
    laneClients = lanes
  }

  /// Starts a thread for each.
  func start() -> [WorkerThread] {
    commandClients.map { client in
      let client = ThreadConfined(client)
      return WorkerThread { client.value.run() }
    }
      + laneClients.map { client in
        let client = ThreadConfined(client)
        return WorkerThread { client.value.run() }
      }
  }
}

/// Hands an object over to the one thread that uses it from then on.
// Safe: whoever makes one gives the object away: the thread that is started with it is its only
// user, and starting a thread orders what was done before it.
private struct ThreadConfined<Value>: @unchecked Sendable {
  let value: Value

  init(_ value: Value) { self.value = value }
}
