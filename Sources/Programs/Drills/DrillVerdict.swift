internal import Histories
internal import JSONText
internal import ProgramKit
internal import ScenarioLanguage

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
      let examples = writes.prefix(5).joined(separator: "; ")
      failures.append("node \(node) is missing \(writes.count) acknowledged writes: \(examples)")
    }
  }

  /// Waits until the nodes have settled, and records a failure if they do not, or one has halted.
  /// Returns the state of finality that they share, if any.
  @discardableResult
  mutating func requireSettlement(of cluster: LocalCluster, _ context: DrillContext) throws
    -> FinalityView?
  {
    let injector = try FaultInjector(cluster, network: nil, seed: 1)
    let expectations = try SettlementCheck(
      scenario: Scenario(name: "built-in drill"), injector: injector, members: injector.running,
      context: context, checksHealth: false
    ).run()
    let unmet = expectations.filter { !$0.isMet }
    failures += unmet.map { "expected that \($0.text), but \($0.actual)" }
    // A single node is not compared with anything, and may still be executing.
    let timeout = unmet.isEmpty ? DrillCheck.timeoutMilliseconds : 0
    let views =
      FinalitySettlement.wait(cluster.endpoints, timeoutMilliseconds: timeout)?.views ?? []
    require(!views.isEmpty, else: "the nodes did not execute the same blocks to the same root")
    require(
      !views.contains(where: \.isHalted), else: "a node halted after detecting a contradiction")
    return views.first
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
