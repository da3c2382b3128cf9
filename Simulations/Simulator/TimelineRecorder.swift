internal import Histories
internal import Primitives
internal import ScenarioLanguage

/// A recorder of a run's faults and of the intervals in which nodes were down, paused or leading.
struct TimelineRecorder {
  private struct Interval {
    let node: Int
    let state: Timeline.NodeState
    let start: UInt64
    var end: UInt64
  }

  private let name: String
  private let nodeCount: Int
  private var intervals: [Interval] = []
  /// Per node, the index of its open interval of being down; `leaderIntervals` is analogous.
  private var downIntervals: [Int?]
  private var leaderIntervals: [Int?]
  private var faults: [(label: String, at: UInt64)] = []

  init(_ name: String, nodeCount: Int) {
    self.name = name
    self.nodeCount = nodeCount
    downIntervals = Array(repeating: nil, count: nodeCount)
    leaderIntervals = Array(repeating: nil, count: nodeCount)
  }

  mutating func recordStart(_ node: Int, at now: Instant) {
    if let open = downIntervals[node] { close(open, at: now) }
    downIntervals[node] = nil
  }

  mutating func recordCrash(_ node: Int, at now: Instant) {
    recordRole(node, leads: nil, at: now)
    downIntervals[node] = open(node, .down, at: now)
  }

  mutating func recordRole(_ node: Int, leads term: UInt64?, at now: Instant) {
    if let open = leaderIntervals[node] { close(open, at: now) }
    leaderIntervals[node] = nil
    if let term { leaderIntervals[node] = open(node, .leader(term: term), at: now) }
  }

  mutating func record(_ fault: Fault, at now: Instant) {
    faults.append((fault.label, now.nanoseconds))
  }

  mutating func record(
    _ state: Timeline.NodeState, of node: Int, from start: Instant, for duration: TimeSpan
  ) {
    close(open(node, state, at: start), at: start + duration)
  }

  private mutating func open(_ node: Int, _ state: Timeline.NodeState, at now: Instant) -> Int {
    intervals.append(Interval(node: node, state: state, start: now.nanoseconds, end: .max))
    return intervals.count - 1
  }

  private mutating func close(_ index: Int, at now: Instant) {
    intervals[index].end = now.nanoseconds
  }

  /// Renders the run as an HTML page.
  func html(of world: World, _ verdict: Verdict) -> String {
    var timeline = Timeline(
      title: name, start: 0, end: max(1, verdict.simulated.nanoseconds))
    let outcome = verdict.violation.map { "violated \($0.checker.rawValue)" } ?? "no violations"
    timeline.subtitle = "seed \(verdict.seed), virtual time; \(outcome)"
    for node in 0..<nodeCount { _ = timeline.addNode("node \(node + 1)") }
    for interval in intervals {
      timeline.add(interval.state, node: interval.node, from: interval.start, to: interval.end)
    }
    for partition in world.ledger.partitions {
      timeline.addPartition(partition.groups, from: partition.start, to: partition.end)
    }
    for fault in faults { timeline.addFault(fault.label, at: fault.at) }
    timeline.addWrites(world.attempts)
    timeline.questions = world.questionRecords
    timeline.verdict = world.summary(of: verdict, faults: faults.map(\.at))
    // A run ends when all nodes have converged.
    if verdict.convergedAfter != nil { timeline.setConvergence(at: verdict.simulated.nanoseconds) }
    return timeline.html
  }
}
