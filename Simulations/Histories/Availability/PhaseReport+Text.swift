extension PhaseReport {
  /// A table with a header row, and a sentence that says how to read it.
  struct Table {
    let caption: String
    let rows: [[String]]
  }

  /// The limit on phases in a table, and on notes; the JSON form has all phases.
  private static let shownMax = 12
  private static let labelLengthMax = 36

  /// A sentence for each time that no node served a level, for a second or to the end of a phase.
  package var notes: [String] {
    var notes: [String] = []
    var notedUntil: [WriteTier: UInt64] = [:]
    for phase in phases {
      for level in phase.levels {
        guard level.cluster.served < level.cluster.probes || level.reason != nil else { continue }
        guard let outage = level.cluster.outage, outage.end > notedUntil[level.tier, default: 0],
          outage.wait >= Self.second || !level.cluster.isAvailable
        else { continue }
        notedUntil[level.tier] = outage.end
        let length =
          Milliseconds.brief(outage.wait) + (outage.isClosed ? "" : ", until the end of the run")
        notes.append(
          "\(level.tier.rawValue) was unavailable from \(Self.time(outage.start - origin)) for "
            + "\(length) (\(phase.label)): "
            + (level.reason ?? "a quorum was connected, but had not resumed yet"))
      }
    }
    let hidden = notes.count - Self.shownMax
    return notes.prefix(Self.shownMax) + (hidden > 0 ? ["and \(hidden) more outages"] : [])
  }

  /// The availability and the latency of each phase.
  var tables: [Table] {
    guard let first = phases.first else { return [] }
    let shown = phases.prefix(Self.shownMax)
    let hidden = phases.count - shown.count
    let more = hidden > 0 ? [["\(hidden) more phases are in the JSON report"]] : []
    let tiers = first.levels.map(\.tier.rawValue)
    let availability = shown.flatMap { phase in
      [[Self.title(of: phase)] + phase.levels.map { Self.share($0.cluster) }]
        + Self.exceptions(in: phase)
    }
    let latency = shown.enumerated().flatMap { index, phase in
      [[Self.title(of: phase)] + phase.levels.map { Self.latency($0.cluster) }]
        + (index == 0 ? Self.nodeLatencies(in: phase) : [])
    }
    return [
      Table(
        caption: "availability: the probes that some node served, and the outage; "
          + "– is too short to tell",
        rows: [["phase"] + tiers] + availability + more),
      Table(
        caption: "latency of the served probes: p50 / p99",
        rows: [["phase"] + tiers] + latency + more),
    ]
  }

  /// Returns a row for each group of nodes that missed the same levels while others served them.
  private static func exceptions(in phase: Phase) -> [[String]] {
    var groups: [(missed: [Bool], nodes: [Int])] = []
    for node in phase.levels.first?.nodes.indices ?? 0..<0 {
      let missed = phase.levels.map { level in
        let figures = level.nodes[node]
        guard figures.served < figures.probes else { return false }
        let isLeftOut = figures.served == 0 && level.cluster.served > 0
        return isLeftOut || figures.outageWait >= level.cluster.outageWait + second / 2
      }
      guard missed.contains(true) else { continue }
      if let index = groups.firstIndex(where: { $0.missed == missed }) {
        groups[index].nodes.append(node)
      } else {
        groups.append((missed, [node]))
      }
    }
    return groups.map { group in
      let name = group.nodes.count == 1 ? "node" : "worst of nodes"
      let cells = phase.levels.map { level in
        let figures = group.nodes.map { level.nodes[$0] }
        return figures.max { $0.outageWait < $1.outageWait }.map(share) ?? "–"
      }
      return ["  \(name) " + group.nodes.map { "\($0 + 1)" }.joined(separator: ",")] + cells
    }
  }

  private static func nodeLatencies(in phase: Phase) -> [[String]] {
    (phase.levels.first?.nodes.indices ?? 0..<0).map { node in
      ["  node \(node + 1)"] + phase.levels.map { latency($0.nodes[node]) }
    }
  }

  private static func title(of phase: Phase) -> String {
    let isLong = phase.label.count > labelLengthMax
    let label = isLong ? phase.label.prefix(labelLengthMax - 1) + "…" : phase.label[...]
    return "\(time(phase.start)): \(label)"
  }

  /// Formats an instant of the run to a tenth of a second.
  private static func time(_ nanoseconds: UInt64) -> String {
    let tenths = (nanoseconds + second / 20) / (second / 10)
    return tenths % 10 == 0 ? "\(tenths / 10) s" : "\(tenths / 10).\(tenths % 10) s"
  }

  private static func share(_ figures: Figures) -> String {
    guard figures.probes > 0 else { return "–" }
    guard figures.served < figures.probes, let outage = figures.outage else { return "100%" }
    return "\(100 * figures.served / figures.probes)%, \(Milliseconds.brief(outage.wait))"
  }

  private static func latency(_ figures: Figures) -> String {
    guard !figures.latencies.isEmpty else { return "–" }
    return [50, 99].compactMap(figures.latencies.percentile).map(Milliseconds.brief)
      .joined(separator: " / ")
  }
}
