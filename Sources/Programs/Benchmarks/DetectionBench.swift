internal import Configuration
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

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

  /// The time allowed for the other nodes to detect a crash.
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

  /// The times at which the other nodes detected one crash.
  private struct Detection {
    let detectorCount: Int
    let first: Int?
    let median: Int?
    /// The time until all had detected it; `nil` if any node did not.
    let all: Int?
  }

  func measure(_ cluster: LocalCluster, sync: JSONValue, _ console: Console) throws -> JSONValue {
    var cluster = cluster
    let nodes = cluster.probes(timeoutMilliseconds: 1_000)
    let detections = try (0..<rounds).map { _ in try kill(in: &cluster, nodes, console) }
    console.error("dropping \(lossPercent) % of all packets for \(lossSeconds) s")
    let falseDowns = try countFalseDowns(nodes, cluster)
    func median(_ read: (Detection) -> Int?) -> JSONValue {
      let samples = detections.compactMap(read)
      guard samples.count == detections.count else { return .null }
      return .number(Int(Statistics.median(samples.map(Double.init))))
    }
    let report: JSONValue = [
      "nodes": .number(nodes.count), "rounds": .number(rounds),
      "informed": .number(detections.map(\.detectorCount).min()),
      "firstMilliseconds": median(\.first),
      "medianMilliseconds": median(\.median), "allMilliseconds": median(\.all),
      "allMillisecondsSpread": Spread(detections.compactMap(\.all).map(Double.init)).json,
      "lossPercent": .number(lossPercent),
      "lossSeconds": .number(lossSeconds), "falseDowns": .number(falseDowns),
      "residentBytes": .number(try ProcessUsage.residentBytes(of: cluster.processIDs)),
    ]
    return report.appending(sync)
  }

  /// Kills a node, waits until all others detect it, and restarts it.
  private func kill(
    in cluster: inout LocalCluster, _ nodes: [APIClient], _ console: Console
  ) throws -> Detection {
    let victim = try self.victim(nodes)
    console.error("killing node \(victim + 1) of \(nodes.count)")
    let start = SystemClock.nanoseconds
    try cluster.kill(victim + 1)
    let times = detectionTimes(of: victim, cluster.file.nodes[victim].id, nodes, from: start)
    let samples = times.compactMap { $0 }.sorted()
    console.error("\(samples.count) of \(nodes.count - 1) nodes detected it; restarting it")
    try cluster.start([victim + 1])
    try cluster.waitUntilReady([victim + 1])
    try cluster.waitForView()
    return Detection(
      detectorCount: samples.count, first: samples.first,
      median: samples.isEmpty ? nil : samples[samples.count / 2],
      all: samples.count == nodes.count - 1 ? samples.last : nil)
  }

  /// Picks a node other than the leader, whose failure is detected sooner.
  private func victim(_ nodes: [APIClient]) throws -> Int {
    for (index, node) in nodes.enumerated().reversed() {
      let view = ControlView(querying: node)
      if let view, view.role != "leader" { return index }
    }
    throw WorkFailure("no follower found")
  }

  /// Returns, for each node, the milliseconds until it marked the victim down.
  private func detectionTimes(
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

  /// Counts how often a node marks a live peer down under packet loss.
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
    var markedDown = Set<[Int]>()
    var count = 0
    let end = SystemClock.milliseconds + lossSeconds * 1_000
    while SystemClock.milliseconds < end {
      for (index, node) in nodes.enumerated() {
        guard let view = ControlView(querying: node) else { continue }
        for (other, id) in ids.enumerated() where other != index {
          let isDown = view.state(of: id) == "down"
          if isDown, markedDown.insert([index, other]).inserted { count += 1 }
          if !isDown { markedDown.remove([index, other]) }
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
