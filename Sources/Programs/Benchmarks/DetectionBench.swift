internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import Simulator

/// The benchmark of failure detection time, and of false positives under packet loss.
struct DetectionBench: ClusterBenchmark {
  static let help = CommandHelp(
    "bench detection", summary: "Measure failure detection time and false positives",
    details: """
      Starts a cluster, kills one node at a time (SIGKILL) and measures how long it takes
      until all others mark it down. It then drops half of all packets on every link and
      counts how often a live node is marked down. Prints JSON.
      """,
    examples: ["bench detection": "twenty nodes, about a minute"])

  /// The time that the others have to detect a death.
  private static let timeoutMilliseconds = 30_000

  let nodes: Int
  private let rounds: Int
  private let lossSeconds: Int
  private let lossPercent: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(atLeast: 3, default: 20)
    rounds = options.rounds("number of kills")
    lossSeconds = options.seconds("seconds of packet loss", default: 30)
    lossPercent = options.integer(
      "loss", "packet loss in percent", in: 0...100, default: 50, placeholder: "P")
  }

  /// The times at which the other nodes detected one death.
  private struct Death {
    let informed: Int
    let first: Int?
    let median: Int?
    /// `nil` when somebody did not learn of it.
    let all: Int?
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    var cluster = cluster
    let nodes = cluster.probes(timeoutMilliseconds: 1_000)
    let deaths = try (0..<rounds).map { _ in try kill(in: &cluster, nodes, console) }
    console.error("dropping \(lossPercent) % of all packets for \(lossSeconds) s")
    let falseDowns = try countFalseDowns(nodes, cluster)
    func median(_ read: (Death) -> Int?) -> JSONValue {
      let known = deaths.compactMap(read)
      guard known.count == deaths.count else { return .null }
      return .number(Int(Statistics.median(known.map(Double.init))))
    }
    let figures: JSONValue = [
      "nodes": .number(nodes.count), "rounds": .number(rounds),
      "informed": .number(deaths.map(\.informed).min()), "firstMilliseconds": median(\.first),
      "medianMilliseconds": median(\.median), "allMilliseconds": median(\.all),
      "allMillisecondsSpread": Spread(deaths.compactMap(\.all).map(Double.init)).json,
      "lossPercent": .number(lossPercent),
      "lossSeconds": .number(lossSeconds), "falseDowns": .number(falseDowns),
      "residentBytes": .number(try ProcessUsage.residentBytes(of: cluster.processIDs)),
    ]
    return figures.appending(sync)
  }

  /// Kills a node, waits until all know, and brings it back.
  private func kill(
    in cluster: inout LocalCluster, _ nodes: [APIClient], _ console: Console
  ) throws -> Death {
    let victim = try self.victim(nodes)
    console.error("killing node \(victim + 1) of \(nodes.count)")
    let start = SystemClock.nanoseconds
    try cluster.kill(victim + 1)
    let times = learnTimes(of: victim, cluster.file.nodes[victim].id, nodes, from: start)
    let known = times.compactMap { $0 }.sorted()
    console.error("\(known.count) of \(nodes.count - 1) nodes detected it; restarting it")
    try cluster.start([victim + 1])
    try cluster.waitUntilReady([victim + 1])
    try cluster.waitForView()
    return Death(
      informed: known.count, first: known.first,
      median: known.isEmpty ? nil : known[known.count / 2],
      all: known.count == nodes.count - 1 ? known.last : nil)
  }

  /// A node that does not lead: the leader's death is known sooner.
  private func victim(_ nodes: [APIClient]) throws -> Int {
    for (index, node) in nodes.enumerated().reversed() {
      let view = ControlView(querying: node)
      if let view, view.role != "leader" { return index }
    }
    throw WorkFailure("no follower found")
  }

  /// For each node, after how many milliseconds it held another for down.
  private func learnTimes(
    of victim: Int, _ id: String, _ nodes: [APIClient], from start: UInt64
  ) -> [Int?] {
    var times = [Int?](repeating: nil, count: nodes.count)
    let deadline = SystemClock.milliseconds + DetectionBench.timeoutMilliseconds
    while SystemClock.milliseconds < deadline {
      var isWaiting = false
      for (index, node) in nodes.enumerated() where index != victim && times[index] == nil {
        let view = ControlView(querying: node)
        if view?.state(of: id) == "down" {
          times[index] = Int((SystemClock.nanoseconds - start) / 1_000_000)
        } else {
          isWaiting = true
        }
      }
      guard isWaiting else { break }
      SystemClock.pause(milliseconds: 10)
    }
    return times
  }

  /// Counts how often a node came to hold a living one for down while packets are lost.
  private func countFalseDowns(_ nodes: [APIClient], _ cluster: LocalCluster) throws -> Int {
    let ids = cluster.file.nodes.map(\.id)
    var scenario = Scenario(name: "loss")
    scenario.network.delay = TimeRange(.zero, .zero)
    scenario.network.lossMillionths = UInt64(lossPercent * 10_000)
    let links = LinkFaults(nodeCount: nodes.count, network: scenario.network)
    for (index, node) in cluster.file.nodes.enumerated() {
      try AdminRequests.send(
        AdminRequests.faults(links.links(of: index), ids: ids, seed: UInt64(index)), to: node)
    }
    var held = Set<[Int]>()
    var count = 0
    let end = SystemClock.milliseconds + lossSeconds * 1_000
    while SystemClock.milliseconds < end {
      for (index, node) in nodes.enumerated() {
        guard let view = ControlView(querying: node) else { continue }
        for (other, id) in ids.enumerated() where other != index {
          let isDown = view.state(of: id) == "down"
          if isDown, held.insert([index, other]).inserted { count += 1 }
          if !isDown { held.remove([index, other]) }
        }
      }
      SystemClock.pause(milliseconds: 100)
    }
    for node in cluster.file.nodes {
      try AdminRequests.send(AdminRequests.faults([], ids: ids, seed: 0), to: node)
    }
    return count
  }
}
