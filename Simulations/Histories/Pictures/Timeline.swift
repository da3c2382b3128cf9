/// The data of a run's chart: nodes, faults, leaders, writes and the verdict.
///
/// Instants are nanoseconds on the run's clock, clipped to the run. Intervals and faults beyond
/// their limits are counted and reported as omitted.
package struct Timeline: Sendable {
  /// A node state that the chart highlights.
  package enum NodeState: Equatable, Sendable {
    /// The process is not running.
    case down
    /// The process is suspended.
    case paused
    /// Its disk or its links are slowed.
    case slow
    /// It is the Raft leader in this term.
    case leader(term: UInt64)
  }

  struct Interval: Sendable {
    let node: Int
    let state: NodeState
    let start: UInt64
    let end: UInt64
  }

  struct Partition: Sendable {
    let groups: [[Int]]
    let start: UInt64
    let end: UInt64
  }

  struct Fault: Sendable {
    let label: String
    let at: UInt64
    let node: Int?
  }

  /// A histogram over time of successful and failed writes at one consistency level.
  struct Strip: Sendable {
    let tier: WriteTier
    var successes = [Int](repeating: 0, count: Timeline.binCount)
    var failures = [Int](repeating: 0, count: Timeline.binCount)
  }

  package static let nodesMax = 128
  /// The limit on state intervals, and separately on partitions.
  package static let intervalsMax = 20_000
  package static let faultsMax = 500
  /// The number of time bins per strip.
  static let binCount = 348

  /// The scenario's name or another title.
  package let title: String
  package var subtitle = ""
  package let start: UInt64
  package let end: UInt64
  package var verdict: ControlVerdict?
  package var questions: [QuestionRecord] = []
  /// The time at which all nodes converged.
  package private(set) var convergence: UInt64?

  private(set) var nodes: [String] = []
  private(set) var intervals: [Interval] = []
  private(set) var partitions: [Partition] = []
  private(set) var faults: [Fault] = []
  private(set) var strips: [Strip] = []
  /// The number of intervals and faults beyond the limits.
  private(set) var omittedCount = 0

  /// Requires `start < end`.
  package init(title: String, start: UInt64, end: UInt64) {
    precondition(start < end, "a run from \(start) to \(end)")
    self.title = title
    self.start = start
    self.end = end
  }

  /// Appends a node and returns its index.
  package mutating func addNode(_ name: String) -> Int {
    precondition(nodes.count < Self.nodesMax, "more than \(Self.nodesMax) nodes in a picture")
    nodes.append(name)
    return nodes.count - 1
  }

  /// Adds an interval that a node spent in `state`.
  package mutating func add(_ state: NodeState, node: Int, from start: UInt64, to end: UInt64) {
    precondition(nodes.indices.contains(node), "node \(node) of \(nodes.count)")
    guard let (start, end) = clipped(start, end) else { return }
    guard intervals.count < Self.intervalsMax else { return omittedCount += 1 }
    intervals.append(Interval(node: node, state: state, start: start, end: end))
  }

  /// Adds a network partition between `groups`.
  package mutating func addPartition(_ groups: [[Int]], from start: UInt64, to end: UInt64) {
    for node in groups.joined() {
      precondition(nodes.indices.contains(node), "node \(node) of \(nodes.count)")
    }
    guard let (start, end) = clipped(start, end) else { return }
    guard partitions.count < Self.intervalsMax else { return omittedCount += 1 }
    partitions.append(Partition(groups: groups, start: start, end: end))
  }

  /// Marks a fault, at one node or at all of them.
  package mutating func addFault(_ label: String, at instant: UInt64, node: Int? = nil) {
    if let node { precondition(nodes.indices.contains(node), "node \(node) of \(nodes.count)") }
    guard instant >= start, instant <= end else { return }
    guard faults.count < Self.faultsMax else { return omittedCount += 1 }
    faults.append(Fault(label: label, at: instant, node: node))
  }

  /// Bins writes by consistency level and response time, or call time if there was no response.
  package mutating func addWrites(_ attempts: some Sequence<WriteAttempt>) {
    for attempt in attempts {
      let instant = attempt.returned ?? attempt.call
      guard instant >= start, instant <= end else { continue }
      let bin = min(Self.binCount - 1, Int(scaled(instant, to: UInt64(Self.binCount))))
      let strip = strip(of: attempt.tier)
      switch attempt.outcome {
      case .acknowledged: strips[strip].successes[bin] += 1
      case .unknown, .refused: strips[strip].failures[bin] += 1
      }
    }
  }

  /// Records when all nodes converged.
  package mutating func setConvergence(at instant: UInt64) {
    convergence = instant >= start && instant <= end ? instant : nil
  }

  /// Maps an instant of the run to `0...width`.
  func scaled(_ instant: UInt64, to width: UInt64) -> UInt64 {
    let offset = min(max(instant, start), end) - start
    let product = offset.multipliedFullWidth(by: width)
    // The offset is at most the divisor, so the quotient is at most `width`.
    return offset == end - start ? width : (end - start).dividingFullWidth(product).quotient
  }

  private func clipped(_ start: UInt64, _ end: UInt64) -> (UInt64, UInt64)? {
    let clipped = (max(start, self.start), min(end, self.end))
    return clipped.0 < clipped.1 ? clipped : nil
  }

  private mutating func strip(of tier: WriteTier) -> Int {
    if let index = strips.firstIndex(where: { $0.tier == tier }) { return index }
    strips.append(Strip(tier: tier))
    let order = WriteTier.allCases
    strips.sort {
      (order.firstIndex(of: $0.tier) ?? 0) < (order.firstIndex(of: $1.tier) ?? 0)
    }
    return strips.firstIndex { $0.tier == tier } ?? 0
  }
}
