internal import JSONText

extension ControlVerdict {
  /// One entry of the verdict, with a JSON key and value and a display name and value.
  package struct Statistic {
    let key: String
    let json: JSONValue
    /// The display name; empty for JSON-only entries.
    package let name: String
    /// The formatted value.
    package let value: String
    /// Whether the value violates a guarantee.
    package let isFailure: Bool

    fileprivate init(
      _ key: String, _ json: JSONValue, _ name: String = "", _ value: String = "",
      isFailure: Bool = false
    ) {
      self.key = key
      self.json = json
      self.name = name
      self.value = value
      self.isFailure = isFailure
    }
  }

  /// The displayed entries, in order.
  package var statistics: [Statistic] { all.filter { !$0.name.isEmpty } }

  /// The verdict as one JSON object; times are in nanoseconds.
  package var json: [UInt8] {
    var extra =
      workload.map { $0.json + [JSONMember(key: "skipped", value: .strings(skippedStatements))] }
      ?? []
    if let retries {
      extra.append(JSONMember(key: "retries", value: .number(retries.count)))
      extra.append(JSONMember(key: "failovers", value: .number(retries.failovers)))
    }
    if let phases {
      extra.append(JSONMember(key: "unavailable", value: .strings(phases.notes)))
      extra.append(JSONMember(key: "phases", value: phases.json))
    }
    return Self.object(all + extra.map { Statistic($0.key, $0.value) }).compact
  }

  /// The tables about the levels: what agents saw, and what the nodes served.
  var tables: [PhaseReport.Table] {
    func table(_ caption: String, _ tiers: [WriteGaps], _ columns: (WriteGaps) -> [Statistic])
      -> [PhaseReport.Table]
    {
      let rows = tiers.map { [Self.name(of: $0)] + columns($0).filter { !$0.name.isEmpty } }
      guard let header = rows.first?.map(\.name) else { return [] }
      return [PhaseReport.Table(caption: caption, rows: [header] + rows.map { $0.map(\.value) })]
    }
    let effort = retries.map { " (retries: \($0.count), failovers: \($0.failovers))" } ?? ""
    return table("the writes of agents" + effort, tiers.filter(\.hasCalls), Self.callStatistics)
      + table(
        "the longest wait for any node, overall and after a fault", tiers, Self.waitStatistics)
      + (phases?.tables ?? [])
  }

  private var all: [Statistic] {
    [
      Statistic("scenario", .string(scenario)), Statistic("outcome", .string(outcome.rawValue)),
      Statistic("command", .string(command)), Statistic("seed", .number(seed)),
      Statistic(
        "durationNanoseconds", .number(nanoseconds), "duration", Milliseconds.brief(nanoseconds)),
      Statistic(
        "acknowledged", .number(acknowledged), "acknowledged writes", Grouped.text(acknowledged)),
      Statistic(
        "lost", .number(lostCount), "lost", Grouped.text(lostCount), isFailure: lostCount > 0),
      Statistic("lostWrites", .strings(lostWrites)),
      Statistic("leaderChanges", .number(leaderChanges), "leader changes", "\(leaderChanges)"),
      Statistic(
        "healNanoseconds", .number(healNanoseconds), hadFaults ? "time to converge" : "",
        healNanoseconds.map(Milliseconds.brief) ?? "never", isFailure: healNanoseconds == nil),
      Statistic(
        "tiers", .array(tiers.filter(\.hasCalls).map { Self.object(Self.statistics(of: $0)) })),
      Self.statistic(linearizability),
      Statistic(
        "faults", .number(violations.count), guaranteeNames,
        violations.isEmpty ? "no faults" : "\(violations.count) faults",
        isFailure: !violations.isEmpty),
      Statistic("faultLines", .strings(violations.entries.map(\.line))),
      Statistic(
        "expectations",
        .array(
          expectations.map {
            ["text": .string($0.text), "found": .string($0.actual), "met": .bool($0.isMet)]
          })),
      Statistic("conflicts", .number(conflictCount), "conflicts", Grouped.text(conflictCount)),
      Statistic(
        "conflictList",
        .array(
          conflicts.map {
            ["key": .string($0.key), "policy": .string($0.policy), "detail": .string($0.detail)]
          })),
    ]
  }

  /// Names only what ran, so that "no faults" claims no more than that.
  private var guaranteeNames: String {
    violations.isEmpty ? checkedGuarantees.joined(separator: ", ") : "revisions, locks, watches"
  }

  private static func statistics(of tier: WriteGaps) -> [Statistic] {
    [name(of: tier)] + callStatistics(of: tier) + waitStatistics(of: tier)
  }

  private static func name(of tier: WriteGaps) -> Statistic {
    Statistic("tier", .string(tier.tier.rawValue), "level", tier.tier.rawValue)
  }

  private static func callStatistics(of tier: WriteGaps) -> [Statistic] {
    func count(_ name: String, _ number: Int) -> Statistic {
      Statistic(name, .number(number), name, Grouped.text(number))
    }
    func latency(_ name: String, _ percent: Int) -> Statistic {
      let value = tier.latencies.percentile(percent)
      return Statistic(
        "\(name)Nanoseconds", .number(value), name, value.map(Milliseconds.brief) ?? "–")
    }
    return [
      count("acknowledged", tier.acknowledged), count("unknown", tier.unknown),
      count("refused", tier.refused), latency("p50", 50), latency("p99", 99),
      latency("slowest", 100),
    ]
  }

  private static func waitStatistics(of tier: WriteGaps) -> [Statistic] {
    func outage(_ nanoseconds: UInt64) -> String {
      tier.outages.isEmpty ? "–" : Milliseconds.brief(nanoseconds)
    }
    func gaps(_ gaps: [WriteGaps.Gap]) -> JSONValue {
      .array(
        gaps.map {
          [
            "start": .number($0.start), "end": .number($0.end), "attempts": .number($0.attempts),
            "closed": .bool($0.isClosed),
          ]
        })
    }
    return [
      Statistic("pauseMedianNanoseconds", .number(tier.pauseMedian)),
      Statistic(
        "pauseMaxNanoseconds", .number(tier.pauseMax), "longest pause",
        Milliseconds.brief(tier.pauseMax)),
      Statistic("outages", .number(tier.outages.count)),
      Statistic(
        "outageMedianNanoseconds", .number(tier.outageMedian), "outage median",
        outage(tier.outageMedian)),
      Statistic(
        "outageMaxNanoseconds", .number(tier.outageMax), "outage max", outage(tier.outageMax)),
      Statistic("longestPauses", gaps(tier.longestPauses)),
      Statistic("outageList", gaps(tier.outages)),
    ]
  }

  private static func statistic(_ report: Linearizability.Report?) -> Statistic {
    guard let report else { return Statistic("linearizability", .null) }
    let size = "\(Grouped.text(report.operationCount)) operations on \(report.keyCount) keys"
    let text =
      switch report.outcome {
      case .linearizable: "linearizable (\(size))"
      case .violated: "not linearizable (\(report.violatedKeys.count) keys; \(size))"
      case .undecided: "undecided (\(report.undecidedKeys.count) keys; \(size))"
      }
    return Statistic(
      "linearizability",
      [
        "outcome": .string(report.outcome.rawValue), "keys": .number(report.keyCount),
        "operations": .number(report.operationCount), "steps": .number(report.stepCount),
        "violatedKeys": .strings(report.violatedKeys),
        "undecidedKeys": .strings(report.undecidedKeys),
        "explanation": .strings(report.explanation?.lines ?? []),
      ], report.operationCount == 0 ? "" : "control state", text,
      isFailure: report.outcome != .linearizable)
  }

  private static func object(_ statistics: [Statistic]) -> JSONValue {
    .object(statistics.map { JSONMember(key: $0.key, value: $0.json) })
  }
}
