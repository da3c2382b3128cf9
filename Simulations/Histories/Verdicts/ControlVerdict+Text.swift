extension ControlVerdict {
  /// The verdict as plain text, without a trailing newline.
  package var text: String {
    var lines = ["\(outcome.rawValue)  \(scenario)" + (seed.map { "  seed \($0)" } ?? ""), ""]
    if let notes = phases?.notes, !notes.isEmpty { lines += notes.map { "  ! \($0)" } + [""] }
    let rows = statistics
    let width = rows.map(\.name.count).max() ?? 0
    lines += rows.map { "  \(Self.pad($0.name, width))  \($0.value)\($0.isFailure ? "  ✗" : "")" }
    lines += tierLines
    for expectation in expectations {
      let mark = expectation.isMet ? "✓" : "✗"
      lines.append("  \(mark) \(expectation.text): \(expectation.actual)")
    }
    lines += Self.section("skipped", skippedStatements)
    lines += Self.section("lost writes", lostWrites, of: lostCount)
    lines += Self.section("faults", violations.entries.map(\.line), of: violations.count)
    lines += Self.section("why", linearizability?.explanation?.lines ?? [])
    lines += Self.section(
      "conflicts", conflicts.map { "\($0.key) (\($0.policy)): \($0.detail)" }, of: conflictCount)
    lines += ["", "again: \(command)"]
    return lines.joined(separator: "\n")
  }

  private var tierLines: [String] {
    let tableBlocks = tables.map { [$0.caption] + TextTable.lines($0.rows) }
    let workloadLines = (phases == nil ? workload?.lines : workload?.summaryLines) ?? []
    let blocks = (tableBlocks + [workloadLines]).filter { !$0.isEmpty }
    return blocks.isEmpty ? [] : [""] + blocks.flatMap { $0.map { "  " + $0 } + [""] }
  }

  private static func section(_ title: String, _ entries: [String], of count: Int? = nil)
    -> [String]
  {
    guard !entries.isEmpty else { return [] }
    let hidden = (count ?? entries.count) - entries.count
    return ["", "\(title):"] + entries.map { "  \($0)" }
      + (hidden > 0 ? ["  and \(hidden) more"] : [])
  }

  private static func pad(_ text: String, _ width: Int) -> String {
    text + String(repeating: " ", count: max(0, width - text.count))
  }

}
