internal import JSONText
internal import Platform
internal import ProgramKit
internal import LoadKit

/// The benchmark of per-swarm overhead and performance isolation.
struct SwarmsBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench swarms", summary: "Measure hand-offs, isolation under load and idle swarms",
    details: """
      Starts a cluster and prints JSON: the CPU and RAM that an idle swarm adds to a node;
      the time from sending a hand-off to its claim at another node; and the latency of small
      production writes, in alternating rounds alone and while testing and research load in
      bulk.
      """, examples: ["bench swarms": "four nodes, three rounds of ten seconds"])

  private static let idleCount = 10
  private static let handoffCount = 500

  let nodes: Int
  private let seconds: Int
  private let rounds: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 4)
    seconds = options.seconds("seconds per round", default: 10)
    rounds = options.rounds()
  }

  /// Linux compares nice values only within a session, and here all nodes share the CPUs.
  var relation: ProcessLaunch.Relation { .group }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    let admin = cluster.credentials.client(cluster.endpoints, retryPolicy: .faultTolerant)
    func create(_ environment: String, as name: String? = nil) throws -> TrialSwarm {
      try TrialSwarm(
        name ?? environment,
        [
          "environment": .string(environment), "open": .bool(true), "memoryBytes": .number(1 << 40),
          "replicas": .number(nodes),
        ], by: admin, at: cluster.endpoints)
    }
    let (development, testing) = try (create("development"), create("testing"))
    let before = try usage(cluster)
    let idle = try (0..<Self.idleCount).map { try create("development", as: "idle-\($0)") }
    let (after, count) = (try usage(cluster), Self.idleCount * nodes)
    for swarm in idle { _ = try admin.send("DELETE", "\(swarm.path)?force=true") }
    _ = try admin.send("PUT", "\(development.path)/peerings/testing", ["send": ["handoff"]])
    _ = try admin.send("PUT", "\(testing.path)/peerings/development", ["accept": ["handoff"]])
    let report: JSONValue = try [
      "nodes": .number(nodes),
      "idleSwarm": [
        "bytesPerNode": .number((after.bytes - before.bytes) / count),
        "percentOfCore": .rounded((after.percent - before.percent) / Double(count), 3),
      ],
      "handoff": Self.summary(handOff(from: development, to: testing)),
      "isolation": isolation(of: create("production"), from: [testing, create("research")]),
    ]
    return report.appending(sync)
  }

  private static func percentile(_ permille: Int, _ nanoseconds: [UInt64]) -> Double {
    Double(Statistics.percentile(permille, of: nanoseconds.sorted()) ?? 0) / 1e6
  }

  private static func summary(_ nanoseconds: [UInt64]) -> JSONValue {
    [
      "count": .number(nanoseconds.count),
      "p50Milliseconds": .rounded(percentile(500, nanoseconds), 2),
      "p99Milliseconds": .rounded(percentile(990, nanoseconds), 2),
    ]
  }

  /// Returns the CPU and RAM of all nodes while they are idle.
  private func usage(_ cluster: LocalCluster) throws -> (percent: Double, bytes: Int) {
    // A swarm scrubs its files once, ten seconds after it has opened.
    SystemClock.pause(milliseconds: 15_000)
    return try (
      IdleBench.percentOfCore(cluster.processIDs, seconds: seconds).reduce(0, +),
      ProcessUsage.residentBytes(of: cluster.processIDs)
    )
  }

  private func handOff(from source: TrialSwarm, to target: TrialSwarm) throws -> [UInt64] {
    let sender = source.client()
    let question = try sender.post(
      "/v1/questions?consistency=quorum", ["text": "What is handed off?"]
    ).id(of: "a question")
    let claims = Computation {
      let client = target.client(at: 1)
      return try (0..<Self.handoffCount).map { _ in
        let reply = try client.post("/v1/inbox/claim", ["waitSeconds": .number(5)])
        let time = SystemClock.nanoseconds
        guard let message = reply["messages"]?.array?.first, message["question"] != nil else {
          throw WorkFailure("a claim", lacks: "a question")
        }
        _ = try client.post(
          "/v1/inbox/\(message["id"]?.integer ?? 0)/ack", ["token": message["token"] ?? .null])
        return time
      }
    }
    let starts = try (0..<Self.handoffCount).map { _ in
      SystemClock.pause(milliseconds: 40)
      let time = SystemClock.nanoseconds
      _ = try sender.post(
        "/v1/outbox",
        ["to": .string(target.name), "kind": "handoff", "body": ["question": .string(question)]])
      return time
    }
    return zip(try claims.value(), starts).map(-)
  }

  private func isolation(of production: TrialSwarm, from others: [TrialSwarm]) throws -> JSONValue {
    let loads = try others.map {
      Monitor(try AnswerLoad(endpoints: $0.endpoints, clientCount: nodes, bytes: 120))
    }
    var baseline: [UInt64] = []
    var underLoad: [UInt64] = []
    var operations = 0.0
    for _ in 0..<rounds {
      for swarm in others { try settle(swarm) }
      baseline += try write(to: production)
      let writes = Computation { try write(to: production) }
      SystemClock.pause(milliseconds: 100)
      let pattern = AnswerPattern(phase: .batch, level: "local")
      for result in try Threads.map(
        loads,
        { try $0.update { load in Result { try load.run(pattern, seconds: seconds) } }.get() })
      {
        if let fault = result.fault { throw WorkFailure(fault) }
        operations += result.operationsPerSecond
      }
      underLoad += try writes.value()
    }
    return [
      "alone": Self.summary(baseline), "besideBulk": Self.summary(underLoad),
      "p99Ratio": .rounded(Self.percentile(990, underLoad) / Self.percentile(990, baseline), 2),
      "bulkOperationsPerSecond": .rounded(operations / Double(rounds), 0),
    ]
  }

  /// Waits until the swarm's writes are final, so that it uses no CPU in the next round.
  private func settle(_ swarm: TrialSwarm) throws {
    for node in 0..<nodes {
      _ = try swarm.client(at: node).post(
        "/v1/questions?consistency=final", ["text": "Is all final?"])
    }
    SystemClock.pause(milliseconds: 1_000)
  }

  /// Returns the latencies of one round of `quorum` writes, 20 ms apart.
  private func write(to swarm: TrialSwarm) throws -> [UInt64] {
    let (client, end) = (swarm.client(), SystemClock.milliseconds + seconds * 1_000)
    var latencies: [UInt64] = []
    while SystemClock.milliseconds < end {
      let start = SystemClock.nanoseconds
      _ = try client.post("/v1/questions?consistency=quorum", ["text": "Is production still fast?"])
      latencies.append(SystemClock.nanoseconds - start)
      SystemClock.pause(milliseconds: 20)
    }
    return latencies
  }
}
