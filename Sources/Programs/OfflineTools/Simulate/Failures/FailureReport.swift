internal import Histories
package import JSONText
package import ProgramKit

/// The result of `simulate failures`, as text, JSON and a picture.
package struct FailureReport {
  private typealias Level = FailureOutcome.Level

  private static let baselineLabel = "no fault"

  private let model: FailureModel
  private let outcomes: [FailureOutcome]

  package init(_ model: FailureModel, _ outcomes: [FailureOutcome]) {
    self.model = model
    self.outcomes = outcomes
  }

  /// Whether no run violated a guarantee. A level that a failure stops is no violation.
  package var isPassed: Bool { violations.isEmpty }

  /// Renders the layout, a table with a row for each failure, and the explanations.
  package func text(_ console: Console) -> String {
    let titles = ["failure"] + FailureOutcome.levelNames
    var table = Table(titles.map { ($0.uppercased(), .left) })
    for row in rows { table.append([Table.Cell(row.label)] + row.levels.map(Self.tableCell)) }
    let legend = "In ms, at the slowest surviving node that serves the level: outage (p50/p99)."
    let conclusions = findings + violations.map { console.colored($0, .red) }
    let paragraphs = [summary + notes, [table.text(console) + legend], conclusions]
    return paragraphs.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }
      .joined(separator: "\n")
  }

  package var json: JSONValue {
    let nodes = model.layout.nodes.map { node -> JSONValue in
      [
        "name": .string(node.name), "region": node.region.isEmpty ? .null : .string(node.region),
        "role": .string("\(node.role)"), "validator": .bool(node.isValidator),
      ]
    }
    return [
      "passed": .bool(isPassed), "nodes": .array(nodes), "notes": .strings(model.notes),
      "noFault": .array(baseline.map { json(of: $0, lacking: nil) }),
      "failures": .array(outcomes.map(json)),
    ]
  }

  /// A self-contained page with the table as a matrix.
  package var html: String {
    FailureMatrix(
      subtitle: summary[0], levels: FailureOutcome.levelNames,
      rows: rows.map { FailureMatrix.Row($0.label, $0.levels.map(Self.matrixCell)) },
      sections: [
        ("Violated guarantees", violations), ("Lost levels", findings),
        ("Layout", summary.dropFirst() + notes),
      ]
    ).html
  }

  /// Every run is the same until its failure, so the first that got there stands for all.
  private var baseline: [Level] { outcomes.map(\.baseline).first { !$0.isEmpty } ?? [] }

  private var rows: [(label: String, levels: [Level?])] {
    let rows =
      [(Self.baselineLabel, baseline)] + outcomes.map { ($0.scenario.failure.label, $0.levels) }
    return rows.map { label, levels in
      (label, FailureOutcome.levelNames.map { name in levels.first { $0.name == name } })
    }
  }

  private var summary: [String] {
    let layout = model.layout
    let regions = layout.regions.map { "\($0.name) (\($0.nodes.count))" }.joined(separator: ", ")
    let size = "\(layout.nodes.count) nodes" + (regions.isEmpty ? "" : " in \(regions)")
    let roles = ClusterLayout.Electorate.allCases.map { electorate in
      "\(electorate): " + names(of: layout.members(of: electorate)).joined(separator: ", ")
    }
    return ["\(size); round trips of up to \(model.longestRoundTripMilliseconds) ms"] + roles
  }

  private var notes: [String] { model.notes.map { "note: \($0)" } }

  private var violations: [String] {
    outcomes.flatMap { outcome in
      outcome.violations.map { "FAIL \(outcome.scenario.failure.label): \($0)" }
    }
  }

  /// A sentence for each lost quorum, and for each measurement that the quorums do not explain.
  private var findings: [String] {
    outcomes.flatMap { outcome in
      let failure = outcome.scenario.failure
      let shortfalls = model.layout.shortfalls(without: failure.nodes)
      return shortfalls.map { $0.text(losing: failure.label) }
        + outcome.levels.compactMap { level in
          anomaly(of: level, in: outcome).map { "without \(failure.label), \(level.name) \($0)" }
        }
    }
  }

  private func anomaly(of level: Level, in outcome: FailureOutcome) -> String? {
    guard shortfall(of: level, in: outcome) == nil else {
      return level.isAvailable ? "was served in a run that had not assigned the roles yet" : nil
    }
    guard level.isAvailable else {
      return "did not recover in time: " + (level.reason ?? "no surviving node served it")
    }
    let survivors = outcome.scenario.survivors
    let stalled = level.nodes.filter { !$0.isAvailable }.compactMap { survivors[$0.node] }
    return stalled.isEmpty ? nil : "did not recover at \(stalled.joined(separator: ", "))"
  }

  /// The verdict's reason is about the best side of the partition, which may be the lost one.
  private func shortfall(of level: Level, in outcome: FailureOutcome) -> ClusterLayout.Shortfall? {
    model.layout.shortfalls(without: outcome.scenario.failure.nodes)
      .first { $0.electorate.levels.contains(level.name) }
  }

  private func names(of indices: [Int]) -> [String] { indices.map { model.layout.nodes[$0].name } }

  private func json(of outcome: FailureOutcome) -> JSONValue {
    let failure = outcome.scenario.failure
    return [
      "name": .string(failure.name), "label": .string(failure.label),
      "lost": .strings(names(of: failure.nodes)),
      "levels": .array(
        outcome.levels.map { json(of: $0, lacking: shortfall(of: $0, in: outcome)) }),
      "violations": .strings(outcome.violations),
    ]
  }

  private func json(of level: Level, lacking shortfall: ClusterLayout.Shortfall?) -> JSONValue {
    [
      "tier": .string(level.name), "available": .bool(level.isAvailable),
      "servingNodes": .number(level.serving.count),
      "outageNanoseconds": .number(level.outageNanoseconds),
      "p50Nanoseconds": .number(level.p50Nanoseconds),
      "p99Nanoseconds": .number(level.p99Nanoseconds),
      "reason": .text(shortfall?.reason ?? level.reason), "remedy": .text(shortfall?.remedy),
    ]
  }

  private static func tableCell(_ level: Level?) -> Table.Cell {
    guard let level else { return "-" }
    guard level.isAvailable else { return Table.Cell("unavailable", .red) }
    return Table.Cell("up \(milliseconds(level.outageNanoseconds)) (\(latency(level)))", .green)
  }

  private static func matrixCell(_ level: Level?) -> FailureMatrix.Cell {
    guard let level else { return .unknown }
    guard level.isAvailable else { return .unavailable }
    return .available(
      outage: "\(milliseconds(level.outageNanoseconds)) ms", latency: "\(latency(level)) ms")
  }

  private static func latency(_ level: Level) -> String {
    "\(milliseconds(level.p50Nanoseconds))/\(milliseconds(level.p99Nanoseconds))"
  }

  private static func milliseconds(_ nanoseconds: Int64?) -> String {
    nanoseconds.map { "\(($0 + 500_000) / 1_000_000)" } ?? "-"
  }
}
