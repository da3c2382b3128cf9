internal import LedgerStorage
internal import Platform
internal import Configuration
internal import ExecutionCore
internal import JSONText
internal import LaneStorage
internal import ProgramKit

/// The `verify` command, which checks stored data offline.
enum VerifyCommand {
  static let command = Subcommand(
    "verify", group: .check, summary: "Verify stored data: every hash, signature, proof and row",
    usage: "DIR",
    details: """
      DIR is the directory of a cluster, a node or one swarm's databases. The command is
      read-only and safe to use on a running node. Exits 1 if it finds a problem.
      """,
    options: [
      .output, .value("threads", "N", "number of threads that verify lanes (default: 2)"),
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("verify swarm", "every node of the cluster in ./swarm"),
      Subcommand.Example("verify n1 -o json", "one node, as JSON"),
    ]
  ) { arguments, console in
    let directory = try arguments.argument(0, "the directory DIR")
    let threads = try arguments.integer("threads", in: 1...64, default: 2)
    let paths = try StoredSwarms.directories(in: directory)
    guard !paths.isEmpty else {
      throw ConfigurationError(
        source: directory,
        reason: "not the directory of a cluster, node or swarm, or it has no data yet")
    }
    var isValid = true
    var entries: [JSONValue] = []
    for path in paths {
      let report: VerificationReport
      do { report = try StoredSwarms.verify(path, threads: threads) } catch {
        console.error("cannot verify \(path): \(error)")
        isValid = false
        continue
      }
      isValid = isValid && report.isIntact
      if arguments.wantsJSON {
        entries.append(json(path, report))
      } else {
        show(path, report, console)
      }
    }
    let memories = paths.compactMap(MemoryFilesCheck.init(swarm:))
    isValid = isValid && memories.allSatisfy(\.findings.isEmpty)
    if !arguments.wantsJSON { for check in memories { check.show(console) } }
    var logs: [JSONValue] = []
    for path in paths.compactMap(controlLog) {
      let check = try ControlLogCheck(path)
      isValid = isValid && check.isValid
      if arguments.wantsJSON { logs.append(check.json) } else { check.show(console) }
    }
    let ledgerFindings = paths.flatMap(VerifyCommand.ledgerFindings)
    let keyFindings = try paths.flatMap {
      try StoppedNode.corruptKeyFiles(in: Files.parent(of: $0))
    }.map { "\($0.path): \(StoppedNode.keyFinding)" }
    let journalFindings = try paths.flatMap {
      try StoppedNode.journalFindings(in: Files.parent(of: $0))
    }
    let otherFindings = ledgerFindings + keyFindings + journalFindings
    isValid = isValid && otherFindings.isEmpty
    for finding in otherFindings where !arguments.wantsJSON {
      console.line(console.colored(finding, .red))
    }
    if arguments.wantsJSON {
      let all =
        [
          "sound": .bool(isValid),
          "directories": .array(entries),
          "memories": .array(memories.map(\.json)),
          "controlLogs": .array(logs), "keyFindings": .strings(keyFindings),
          "journalFindings": .strings(journalFindings),
          "ledgerFindings": .array(ledgerFindings.map { .string($0) }),
        ] as JSONValue
      console.write(all)
    }
    return isValid ? ExitStatus.success : ExitStatus.failure
  }

  /// Checks the ledger of the swarm whose lanes are at `path`.
  static func ledgerFindings(_ path: String) -> [String] {
    let ledger = Files.resolve("finality/ledger", in: Files.parent(of: path))
    return LedgerDatabase.findings(ledger, tables: Ledger.schemas).map { "\(ledger): \($0)" }
  }

  /// Returns the Raft log directory next to a swarm's directory, if there is one.
  private static func controlLog(beside swarm: String) -> String? {
    guard let end = swarm.lastIndex(of: "/") else { return nil }
    let path = Files.resolve(ControlLogCheck.name, in: String(swarm[..<end]))
    return Files.isDirectory(path) ? path : nil
  }

  private static func show(_ path: String, _ report: VerificationReport, _ console: Console) {
    console.line(console.colored(path, .bold))
    console.line(
      "  \(report.lanes) lanes, \(report.bundles) bundles, \(report.operations) operations, "
        + "\(report.rows) rows, \(report.proofs) proofs of equivocation")
    for finding in report.findings { console.line("  \(console.colored("\(finding)", .red))") }
    let omitted = report.findingCount - report.findings.count
    if omitted > 0 { console.line("  and \(omitted) more findings") }
    console.line(
      report.isIntact
        ? console.colored("  valid", .green)
        : console.colored("  \(report.findingCount) findings", .red))
  }

  private static func json(_ path: String, _ report: VerificationReport) -> JSONValue {
    [
      "directory": .string(path),
      "sound": .bool(report.isIntact),
      "lanes": .number(report.lanes),
      "bundles": .number(report.bundles),
      "operations": .number(report.operations),
      "rows": .number(report.rows),
      "proofs": .number(report.proofs),
      "bytes": .number(report.bytes),
      "milliseconds": .number(report.nanoseconds / 1_000_000),
      "findingCount": .number(report.findingCount),
      "findings": .array(report.findings.map { .string("\($0)") }),
    ]
  }
}
