internal import JSONText
internal import ProgramKit

/// The result of a drill: violated guarantees and metrics, each in report order.
struct DrillVerdict {
  var failures: [String] = []
  private(set) var metrics: [ReportField<Void>] = []
  /// A row for each node, round or step.
  var table = Table([])
  /// Lines that help to understand a failure.
  var details: [String] = []

  var isPassed: Bool { failures.isEmpty }

  /// Records a failure unless the condition holds.
  mutating func require(_ condition: Bool, else failure: @autoclosure () -> String) {
    if !condition { failures.append(failure()) }
  }

  /// Adds a metric; one without a label appears only in JSON.
  mutating func add(_ key: String, _ value: ReportValue, _ label: String? = nil) {
    metrics.append(ReportField(key, label) { _ in value })
  }

  /// Sets the table, which appears in JSON under `key`.
  mutating func addTable<Row>(_ key: String, _ rows: [Row], _ columns: [ReportField<Row>]) {
    add(key, .rows(columns, rows))
    table = columns.table(of: rows)
  }

  /// Records the acknowledged writes that each node lacks.
  mutating func require(noneMissing missing: [[String]]) {
    for (node, writes) in zip(1..., missing) where !writes.isEmpty {
      let examples = writes.prefix(5).joined(separator: ", ")
      failures.append("node \(node) is missing \(writes.count) acknowledged writes: \(examples)")
    }
  }

  /// Records abandoned writes, and responses that no fault explains.
  mutating func require(noneAbandoned count: Int = 0, noneUnexpected responses: [String]) {
    require(count == 0, else: "\(count) writes were never decided")
    failures += responses.map { "unexpected response: \($0)" }
  }

  /// Stops the nodes, verifies their directories, and records the result.
  mutating func addShutdown(of cluster: LocalCluster) throws {
    let shutdown = try DrillShutdown(stopping: cluster)
    failures += shutdown.failures(nodes: cluster.indices.count)
    add("directoriesVerified", .number(shutdown.verifiedCount), "directories verified")
  }

  /// The labelled metrics, one per line.
  func facts(_ console: Console) -> String { metrics.facts(of: ()).text(console) }

  /// Returns the last lines of the text report: details, failures, and PASS or FAIL.
  func conclusion(_ console: Console) -> String {
    let last = isPassed ? console.colored("PASS", .green) : console.colored("FAIL", .red)
    return (details + failures.map { console.colored($0, .red) } + [last]).map { $0 + "\n" }
      .joined()
  }

  var json: JSONValue {
    let head: JSONValue = ["passed": .bool(isPassed), "failures": .strings(failures)]
    return .object((head.object ?? []) + metrics.members(of: ()))
  }
}
