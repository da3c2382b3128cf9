internal import Configuration
internal import Glibc
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// Many agents that remember and recall in turn, a few at a time.
struct RememberingAgents: LoadServers {
  let name = "SwarmOracle"
  let durability = "synced by the node that took it"
  let processes: [pid_t]
  private let crowd: AgentCrowd

  /// Registers the agents, which takes connections to all nodes.
  init(_ cluster: LocalCluster, count: Int) throws {
    processes = cluster.file.nodes.map(\.pid)
    var crowd = AgentCrowd(cluster)
    try crowd.grow(to: count, in: cluster)
    self.crowd = crowd
  }

  func client(_ number: Int, of count: Int) -> (address: PlainAddress, dialect: any Dialect) {
    let address = crowd.addresses[number % crowd.addresses.count]
    let recall: JSONValue = ["query": "sorting letters", "limit": .number(3)]
    let requests = stride(from: number, to: crowd.agents.count, by: count).flatMap { place in
      let episode: JSONValue = [
        "kind": "episode", "task": .string("Sort the letters of day \(place)"),
        "reward": .fixedPoint(5, scale: 1),
      ]
      return [("/v1/memories", episode), ("/v1/memories/recall", recall)].map { path, body in
        PlainRequest("POST", path, token: crowd.agents[place].token, body: body.compact)
          .bytes(to: address.host)
      }
    }
    return (address, HTTPDialect(requests))
  }
}

/// The verb that measures many agents.
enum AgentsBenchVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench agents", group: .check, summary: "Measure memory writes and searches with many agents",
      details: """
        Starts a cluster and registers many agents. A few at a time, in turn and through all
        nodes, store a memory and recall it. A write counts once it is on the disk of the
        node that accepted it. Prints JSON: each round and the medians, CPU time, RAM of all
        nodes, and the disk's fsync latency. Clients and nodes share this host's CPUs. Use a
        release build.
        """,
      options: [
        .value("nodes", "N", "number of nodes (default: 3)"),
        .value("agents", "N", "number of agents (default: 10000)"),
        .value("clients", "N", "number of concurrently active agents (default: 10)"),
        .value("seconds", "S", "seconds per round (default: 10)"),
        .value("rounds", "N", "number of rounds (default: 3)"),
      ],
      examples: [
        Subcommand.Example("bench agents", "about a minute"),
        Subcommand.Example("bench agents --agents 100 --seconds 3", "a quick run"),
      ]
    ) { arguments, console in
      let nodes = try arguments.integer("nodes", in: 1...ClusterFile.nodesMax, default: 3)
      let count = try arguments.integer("agents", in: 1...1_000_000, default: 10_000)
      let clients = try arguments.integer("clients", in: 1...1_024, default: 10)
      let seconds = try arguments.integer("seconds", in: 1...3_600, default: 10)
      let rounds = try arguments.integer("rounds", in: 1...100, default: 3)
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(nodeCount: nodes, launcher: launcher, console: console)
      return try bench.run { cluster in
        console.error("registering \(count) agents …")
        let agents = try RememberingAgents(cluster, count: count)
        // Or the first round pays for the registrations, and may be refused for their sake.
        _ = try FinalityBench.settle(cluster.file.nodes.map(\.api))
        var results = LoadRounds()
        for number in 1...rounds {
          let figures = try LoadRound(clients: min(clients, count), seconds: seconds)
            .measure(agents)
          results.rounds.append(figures)
          console.error("\(number)/\(rounds): \(Int(figures.operationsPerSecond))/s")
        }
        console.error(results.summary)
        let settings: JSONValue = [
          "nodes": .number(nodes), "agents": .number(count), "seconds": .number(seconds),
          "durability": .string(agents.durability),
        ]
        return .object(
          (settings.object ?? []) + DiskSync.figures.members(of: sync)
            + (results.json.object ?? []))
      }
    }
  }
}
