internal import JSONText
internal import LoadKit
internal import ProgramKit

/// The benchmark of many agents that take turns storing and recalling memories, a few at a time.
struct AgentsBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench agents", summary: "Measure memory writes and searches with many agents",
    details: """
      Starts a cluster and registers many agents. A few at a time, in turn and through all
      nodes, store a memory and recall it, with consistency=local. With --reads, they read
      a question instead, in alternating rounds by default and with consistency=local:
      first on an idle cluster, then while others write. Prints JSON: each round and the
      medians, CPU time, RAM of all nodes, and the disk's fsync latency. Clients and nodes
      share this host's CPUs. Use a release build.
      """,
    examples: [
      "bench agents": "about a minute",
      "bench agents --agents 100 --seconds 3": "a quick run",
      "bench agents --reads --nodes 4 --clients 64": "the cost of default reads",
    ])

  let nodes: Int
  private let agents: Int
  private let clients: Int
  private let seconds: Int
  private let rounds: Int
  private let comparesReads: Bool

  init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 3)
    agents = options.integer("agents", "number of agents", in: 1...1_000_000, default: 10_000)
    clients = options.clients("number of concurrently active agents", atMost: 1_024, default: 10)
    seconds = options.seconds("seconds per round", default: 10)
    rounds = options.rounds()
    comparesReads = options.flag("reads", "compare default reads with local ones")
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    console.error("registering \(agents) agents …")
    var pool = AgentPool(cluster)
    try pool.grow(to: agents, in: cluster)
    // Otherwise the first round pays for the registrations, and their backlog may cause rejections.
    try cluster.settle()
    let settings: JSONValue = [
      "nodes": .number(nodes), "agents": .number(agents), "seconds": .number(seconds),
    ]
    guard !comparesReads else {
      let comparison = try ReadComparison(cluster, pool, clients: clients, seconds: seconds)
      return settings.appending(sync, try comparison.measure(rounds: rounds, console))
    }
    let target = LoadTarget(processes: cluster.processIDs) { Self.client($0, of: $1, pool) }
    let results = LoadRounds(
      rounds: try (1...rounds).map { number in
        let result = try target.measure(clients: min(clients, agents), seconds: seconds)
        console.error("\(number)/\(rounds): \(Int(result.operationsPerSecond))/s")
        return result
      })
    console.error(results.summary)
    return settings.appending(["durability": .string(target.durability)], sync, results.json)
  }

  private static func client(_ number: Int, of count: Int, _ pool: AgentPool) -> LoadClient {
    let address = pool.addresses[number % pool.addresses.count]
    let recall: JSONValue = ["query": "sorting letters", "limit": .number(3)]
    let requests = stride(from: number, to: pool.agents.count, by: count).flatMap { index in
      let episode: JSONValue = [
        "kind": "episode", "task": .string("Sort the letters of day \(index)"),
        "reward": .fixedPoint(5, scale: 1),
      ]
      return [("/v1/memories", episode), ("/v1/memories/recall", recall)].map { path, body in
        PlainRequest(
          "POST", path + "?consistency=local", token: pool.agents[index].token, body: body.compact
        )
        .bytes(to: address.host)
      }
    }
    return (address, HTTPCodec(requests))
  }
}
