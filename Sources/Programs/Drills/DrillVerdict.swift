internal import JSONText
internal import ProgramKit

/// What a drill comes to.
protocol DrillVerdict {
  /// What was promised and not kept; empty when all is well.
  var failures: [String] { get }
  /// Whether every promise was kept.
  var isPassed: Bool { get }
  /// What was found, in the order in which people read it.
  var figures: [ReportField<Self>] { get }
  /// What came of one node or round after the other.
  var table: Table { get }
  /// The verdict for people.
  func text(_ console: Console) -> String
}

extension DrillVerdict {
  var isPassed: Bool { failures.isEmpty }

  func text(_ console: Console) -> String {
    table.text(console) + figures.facts(of: self).text(console) + conclusion(console)
  }

  /// What was not kept, and the verdict: the last lines for people.
  func conclusion(_ console: Console) -> String {
    failures.map { console.colored($0, .red) + "\n" }.joined()
      + (isPassed ? console.colored("PASS", .green) : console.colored("FAIL", .red)) + "\n"
  }

  /// The verdict for programs.
  var json: JSONValue {
    .object(
      [
        JSONMember(key: "passed", value: .bool(isPassed)),
        JSONMember(key: "failures", value: .strings(failures)),
      ] + figures.members(of: self))
  }
}
