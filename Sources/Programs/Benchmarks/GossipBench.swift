internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The benchmark of how soon a write to one member of a cluster reaches all others.
struct GossipBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench gossip", summary: "Measure how fast a write reaches every node",
    details: """
      Starts a cluster and subscribes to the events of every node. Asks a question at each
      node in turn and measures the time until the last node reports it, which a node does
      once the write is on its disk. With --vs serf, the same number of Serf agents gossip
      user events in alternating rounds. Prints JSON: latencies, CPU time, RAM, and the
      disk's fsync latency. All processes share this host's CPUs. Use a release build.
      """,
    examples: [
      "bench gossip": "thirty nodes, about a minute",
      "bench gossip --vs serf --nodes 10": "compare with Serf in the same run",
    ])

  let nodes: Int
  private let events: Int
  private let perSecond: Int
  private let rounds: Int
  private let peer: PeerProgram?

  init(_ options: inout OptionReader) {
    nodes = options.nodes(atLeast: 2, default: 30)
    events = options.integer("events", "writes per round", in: 1...10_000, default: 50)
    perSecond = options.integer("rate", "writes per second", in: 1...1_000, default: 5)
    rounds = options.rounds()
    peer = options.peer("compare with serf, from Debian's package", of: [.serf])
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    var members = [try GossipTarget.nodes(cluster)]
    if let peer { members.append(try .serf(PeerProcesses(peer, beside: cluster), count: nodes)) }
    let results = try measure(members)
    for (members, results) in zip(members, results) {
      console.error("\(members.name): \(results.summary)")
    }
    let settings: JSONValue = [
      "nodes": .number(nodes), "rounds": .number(rounds), "eventsPerSecond": .number(perSecond),
      "meaning": .string(members[0].guarantee),
    ]
    let report = settings.appending(sync, results[0].json)
    guard members.count > 1 else { return report }
    let other: JSONValue = [
      "name": .string(members[1].name), "meaning": .string(members[1].guarantee),
    ]
    let medians = results.map { Statistics.median($0.medians) }
    return report.appending([
      "peer": other.appending(results[1].json),
      "ratio": ["p50": .rounded(medians[0] / max(medians[1], 1), 2)],
    ])
  }

  /// Measures the systems in alternating rounds.
  private func measure(_ members: [GossipTarget]) throws -> [GossipResult] {
    let trackers = try members.map(subscribe)
    var results = members.map { _ in GossipResult() }
    // The warm-up.
    for (members, tracker) in zip(members, trackers) {
      _ = try round(members, tracker, "first", count: 5)
    }
    for number in 1...rounds {
      for index in members.indices {
        let processes = members[index].processes
        let before = try processes.map(ProcessUsage.runningThreadsSeconds).reduce(0, +)
        let times = try round(members[index], trackers[index], "\(number)", count: events)
        let after = try processes.map(ProcessUsage.runningThreadsSeconds).reduce(0, +)
        let fullLatencies = times.compactMap(\.last)
        results[index].fullLatencies += fullLatencies
        results[index].halfLatencies += times.map { $0[$0.count / 2] }
        results[index].medians.append(
          Double(Statistics.percentile(500, of: fullLatencies.sorted()) ?? 0))
        results[index].microsecondsPerEvent.append(max(0, after - before) * 1e6 / Double(events))
        results[index].residentBytes = try ProcessUsage.residentBytes(of: processes)
      }
    }
    return results
  }

  private func subscribe(to target: GossipTarget) throws -> ArrivalTracker {
    let tracker = try ArrivalTracker(
      peer: "it", errorPrefix: "a server's event stream ended", timeoutSeconds: 30)
    try tracker.connections.open(
      target.subscriptions.map {
        ($0.address, StreamDialect(preface: $0.greeting, log: tracker.log))
      })
    // Drains the initial responses.
    try tracker.connections.run(nanoseconds: 1_000_000_000)
    return tracker
  }

  /// Publishes events at rotating members, and returns the delivery latencies of each event.
  private func round(
    _ target: GossipTarget, _ tracker: ArrivalTracker, _ name: String, count: Int
  ) throws -> [[UInt32]] {
    let start = SystemClock.nanoseconds
    return try (0..<count).map { number in
      SystemClock.wait(until: start + UInt64(1_000_000_000 / perSecond * number))
      let text = "What is round \(name) number \(number)?"
      return try tracker.latencies(
        of: text, count: nodes,
        timeout: "\(tracker.log.arrivals.count) of \(nodes) servers reported the event within 30 s"
      ) { [publish = target.publish] in try publish(text, number * 7 % nodes) }
    }
  }
}

/// The results of all rounds for one system.
private struct GossipResult: Sendable {
  /// For each event, the time until the last member received it, in microseconds.
  var fullLatencies: [UInt32] = []
  /// For each event, the time until half of the members received it, in microseconds.
  var halfLatencies: [UInt32] = []
  /// The median of `last` in each round.
  var medians: [Double] = []
  /// The CPU time of all members per event, including idle overhead.
  var microsecondsPerEvent: [Double] = []
  /// The resident memory of all members at the end.
  var residentBytes = 0

  /// A one-line summary.
  var summary: String {
    let sorted = fullLatencies.sorted()
    let milliseconds = [500, 990].map { Int(Statistics.percentile($0, of: sorted) ?? 0) / 1_000 }
    return "reached the last node after \(milliseconds[0]) ms, p99 \(milliseconds[1]) ms"
  }

  var json: JSONValue {
    let fullLatencies = fullLatencies.sorted()
    return [
      "events": .number(fullLatencies.count),
      "halfP50Microseconds": .number(Statistics.percentile(500, of: halfLatencies.sorted())),
      "allP50Microseconds": .number(Statistics.percentile(500, of: fullLatencies)),
      "allP99Microseconds": .number(Statistics.percentile(990, of: fullLatencies)),
      "allMaxMicroseconds": .number(fullLatencies.last),
      "allP50Spread": Spread(medians).json,
      "cpuMicrosecondsPerEvent": .number(Int(Statistics.median(microsecondsPerEvent))),
      "residentBytes": .number(residentBytes),
    ]
  }
}
