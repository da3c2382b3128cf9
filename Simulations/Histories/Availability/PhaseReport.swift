internal import JSONText

/// The availability and latency of each level in each phase between faults.
package struct PhaseReport: Sendable {
  /// The probes of one level in one phase, at one node or in the cluster.
  package struct Figures: Sendable {
    /// Whether a probe was served in the last second that has probes.
    package let isAvailable: Bool
    /// The probes whose result the phase decided.
    package let probes: Int
    package let served: Int
    /// The sample with the longest wait.
    let outage: LevelProbes.Sample?
    /// The latencies of the served probes, ascending. The cluster's are those of all nodes.
    let latencies: [UInt64]

    /// The outage in nanoseconds.
    package var outageWait: UInt64 { outage?.wait ?? 0 }

    fileprivate init(_ level: LevelProbes, phase: Int, node: Int?) {
      let decided = level.samples(inPhase: phase, at: node).filter { $0.status != .inFlight }
      let lastStart = decided.last?.start ?? 0
      isAvailable = decided.contains {
        $0.status == .served && lastStart - $0.start <= PhaseReport.second
      }
      probes = decided.count
      served = decided.count { $0.status == .served }
      outage = level.outage(inPhase: phase, at: node)
      latencies = (node.map { [$0] } ?? Array(level.nodes.indices))
        .flatMap { level.samples(inPhase: phase, at: $0) }
        .filter { $0.status == .served }.compactMap(\.latency).sorted()
    }

    fileprivate var members: [JSONMember] {
      let json: JSONValue = [
        "available": probes == 0 ? .null : .bool(isAvailable), "probes": .number(probes),
        "served": .number(served), "outageNanoseconds": .number(outageWait),
        "p50Nanoseconds": .number(latencies.percentile(50)),
        "p99Nanoseconds": .number(latencies.percentile(99)),
      ]
      return json.object ?? []
    }
  }

  /// One level in one phase.
  package struct Level: Sendable {
    package let tier: WriteTier
    package let cluster: Figures
    package let nodes: [Figures]
    /// The quorum that was missing, if some probes were not served.
    package let reason: String?
  }

  /// One phase. Its times count from the start of the run.
  package struct Phase: Sendable {
    package let label: String
    package let start: UInt64
    package let end: UInt64
    package let levels: [Level]
  }

  static let second: UInt64 = 1_000_000_000

  package let phases: [Phase]
  /// The start of the run.
  let origin: UInt64

  /// Summarizes the levels of one run. `quorums` has an entry for each phase, or none.
  package init(_ levels: [LevelProbes], quorums: [Quorums]) {
    let origin = levels.first?.phases[0].start ?? 0
    self.origin = origin
    guard let first = levels.first else {
      phases = []
      return
    }
    phases = first.phases.indices.filter { first.phases[$0].start < first.end }.map { index in
      let entries = levels.map { level in
        let cluster = Figures(level, phase: index, node: nil)
        let isDoubtful = cluster.served < cluster.probes || cluster.probes == 0
        let isExplainable = isDoubtful && index < quorums.count
        return Level(
          tier: level.tier, cluster: cluster,
          nodes: level.nodes.indices.map { Figures(level, phase: index, node: $0) },
          reason: isExplainable ? quorums[index].shortfall(of: level.tier) : nil)
      }
      return Phase(
        label: first.phases[index].label, start: first.phases[index].start - origin,
        end: first.end(ofPhase: index) - origin, levels: entries)
    }
  }

  /// Returns whether the run ended while a node, or every node, had stopped serving a level.
  package func endsUnavailable(_ tier: WriteTier, at node: Int?) -> Bool {
    guard let level = phases.last?.levels.first(where: { $0.tier == tier }) else { return false }
    let figures = node.map { level.nodes[$0] } ?? level.cluster
    guard figures.probes > 0, !figures.isAvailable, let outage = figures.outage else {
      return false
    }
    return !outage.isClosed
  }

  /// The phases for a JSON report. Node numbers start at 1.
  var json: JSONValue {
    .array(
      phases.map { phase in
        [
          "label": .string(phase.label), "startNanoseconds": .number(phase.start),
          "endNanoseconds": .number(phase.end), "levels": .array(phase.levels.map(Self.json)),
        ]
      })
  }

  private static func json(of level: Level) -> JSONValue {
    let nodes = level.nodes.enumerated().map { node, figures in
      JSONValue.object([JSONMember(key: "node", value: .number(node + 1))] + figures.members)
    }
    return .object(
      [JSONMember(key: "tier", value: .string(level.tier.rawValue))] + level.cluster.members + [
        JSONMember(key: "reason", value: level.reason.map(JSONValue.string) ?? .null),
        JSONMember(key: "nodes", value: .array(nodes)),
      ])
  }
}
