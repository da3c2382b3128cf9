internal import JSONText

extension ControlVerdict {
  /// One thing that the verdict says: to programs under its key, to people under its name.
  package struct Figure {
    let key: String
    let json: JSONValue
    /// What it is; empty when only programs are told.
    package let name: String
    /// How much, in words.
    package let value: String
    /// Whether it breaks a promise.
    package let isBad: Bool

    fileprivate init(
      _ key: String, _ json: JSONValue, _ name: String = "", _ value: String = "",
      isBad: Bool = false
    ) {
      self.key = key
      self.json = json
      self.name = name
      self.value = value
      self.isBad = isBad
    }
  }

  /// What people are told, in the order in which it is read.
  package var figures: [Figure] { all.filter { !$0.name.isEmpty } }

  /// The verdict as one JSON object; times are in nanoseconds.
  package var json: [UInt8] {
    let more =
      workload.map { $0.json + [JSONMember(key: "skipped", value: .strings(skipped))] } ?? []
    return Self.object(all + more.map { Figure($0.key, $0.value) }).compact
  }

  /// The tiers as cells: the head and one row each.
  package var tierRows: [[String]] {
    let rows = tiers.map { Self.figures(of: $0).filter { !$0.name.isEmpty } }
    return rows.prefix(1).map { $0.map(\.name) } + rows.map { $0.map(\.value) }
  }

  private var all: [Figure] {
    [
      Figure("scenario", .string(scenario)), Figure("outcome", .string(outcome.rawValue)),
      Figure("command", .string(command)), Figure("seed", .number(seed)),
      Figure(
        "durationNanoseconds", .number(nanoseconds), "duration", Milliseconds.brief(nanoseconds)),
      Figure(
        "acknowledged", .number(acknowledged), "acknowledged writes", Grouped.text(acknowledged)),
      Figure("lost", .number(lostCount), "lost", Grouped.text(lostCount), isBad: lostCount > 0),
      Figure("lostWrites", .strings(lost)),
      Figure("leaderChanges", .number(leaderChanges), "leader changes", "\(leaderChanges)"),
      Figure(
        "healNanoseconds", .number(healNanoseconds), hadFaults ? "time to heal" : "",
        healNanoseconds.map(Milliseconds.brief) ?? "never", isBad: healNanoseconds == nil),
      Figure("tiers", .array(tiers.map { Self.object(Self.figures(of: $0)) })),
      Self.figure(linearizability),
      Figure(
        "faults", .number(faults.count), "revisions, locks, watches",
        faults.isEmpty ? "no faults" : "\(faults.count) faults", isBad: !faults.isEmpty),
      Figure("faultLines", .strings(faults.kept.map(\.line))),
      Figure(
        "expectations",
        .array(
          expectations.map {
            ["text": .string($0.text), "found": .string($0.found), "met": .bool($0.isMet)]
          })),
      Figure("conflicts", .number(conflictCount), "conflicts", Grouped.text(conflictCount)),
      Figure(
        "conflictList",
        .array(
          conflicts.map {
            ["key": .string($0.key), "policy": .string($0.policy), "detail": .string($0.detail)]
          })),
    ]
  }

  private static func figures(of tier: WriteGaps) -> [Figure] {
    func outage(_ nanoseconds: UInt64) -> String {
      tier.outages.isEmpty ? "–" : Milliseconds.brief(nanoseconds)
    }
    func count(_ name: String, _ number: Int) -> Figure {
      Figure(name, .number(number), name, Grouped.text(number))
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
      Figure("tier", .string(tier.tier.rawValue), "tier", tier.tier.rawValue),
      count("acknowledged", tier.acknowledged), count("unknown", tier.unknown),
      count("refused", tier.refused),
      Figure("pauseMedianNanoseconds", .number(tier.pauseMedian)),
      Figure(
        "pauseMaxNanoseconds", .number(tier.pauseMax), "longest pause",
        Milliseconds.brief(tier.pauseMax)),
      Figure("outages", .number(tier.outages.count)),
      Figure(
        "outageMedianNanoseconds", .number(tier.outageMedian), "outage median",
        outage(tier.outageMedian)),
      Figure(
        "outageMaxNanoseconds", .number(tier.outageMax), "outage max", outage(tier.outageMax)),
      Figure("longestPauses", gaps(tier.longestPauses)), Figure("outageList", gaps(tier.outages)),
    ]
  }

  private static func figure(_ report: Linearizability.Report?) -> Figure {
    guard let report else { return Figure("linearizability", .null) }
    let size = "\(Grouped.text(report.operationCount)) operations on \(report.keyCount) keys"
    let text =
      switch report.outcome {
      case .linearizable: "linearizable (\(size))"
      case .violated: "not linearizable (\(report.violatedKeys.count) keys; \(size))"
      case .undecided: "undecided (\(report.undecidedKeys.count) keys; \(size))"
      }
    return Figure(
      "linearizability",
      [
        "outcome": .string(report.outcome.rawValue), "keys": .number(report.keyCount),
        "operations": .number(report.operationCount), "steps": .number(report.stepCount),
        "violatedKeys": .strings(report.violatedKeys),
        "undecidedKeys": .strings(report.undecidedKeys),
        "explanation": .strings(report.explanation?.lines ?? []),
      ], "control state", text, isBad: report.outcome != .linearizable)
  }

  private static func object(_ figures: [Figure]) -> JSONValue {
    .object(figures.map { JSONMember(key: $0.key, value: $0.json) })
  }
}
