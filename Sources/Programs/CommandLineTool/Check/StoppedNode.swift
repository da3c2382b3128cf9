internal import Encryption
internal import Configuration
internal import ExecutionCore
internal import ControlStorage
internal import Database
internal import Journal
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import SwarmRuntime
internal import SwarmState

/// The stored data of a stopped node, as parts that each have a check and a repair.
struct StoppedNode {
  /// A checked file or directory, with its repair.
  struct Part {
    let path: String
    /// A summary of its contents.
    var facts: [String] = []
    /// The problems found; empty if it is valid.
    var findings: [String] = []
    /// A description of the repair.
    let repair: String
    /// Performs the repair, and returns lines that describe the result.
    let apply: () throws -> [String]
  }

  /// The maximum number of findings shown per part.
  private static let findingsMax = 10
  private static let newLaneFinding =
    "a new lane was requested; if other nodes kept running after this copy was made, remove "
    + "data/ instead: its old Raft log and votes could undo acknowledged writes"

  private let directory: String
  private let data: String
  private let databases: String

  /// Locates the data of a node directory, and checks that the node is stopped.
  init(_ directory: String) throws {
    self.directory = directory
    let node = try NodeEncryption(directory)
    if node.isEncrypted || Files.exists(node.conversionMarker) { try node.unlock() }
    try node.checkDataKeys()
    data = node.data
    databases = Files.resolve("main", in: data)
    guard Files.isDirectory(databases) else {
      throw ConfigurationError(source: directory, reason: "the node has no data yet")
    }
    // Check the Raft log first: a node under repair holds only that lock, and probing the database
    // lock could keep the node from acquiring it.
    for path in [control, databases] where Files.isDirectory(path) {
      try DirectoryRepair.checkIsUnlocked(path)
    }
  }

  private init(_ directory: String, data: String) {
    (self.directory, self.data, databases) = (directory, data, Files.resolve("main", in: data))
  }

  /// The node's other swarms, whose directories have the layout of its data.
  private var swarms: [StoppedNode] {
    Files.namesIfReadable(in: "\(data)/swarms").sorted().map {
      StoppedNode(directory, data: "\(data)/swarms/\($0)")
    }.filter { Files.isDirectory($0.databases) }
  }

  private var control: String { Files.resolve(ControlLogCheck.name, in: data) }

  func parts(wantsNewLane: Bool) throws -> [Part] {
    // Blocks are restored first, while their files are in place.
    var parts = try StoppedNode.journalParts(in: data) + databaseParts(wantsNewLane: wantsNewLane)
    parts += MemoryFilesCheck(swarm: databases)?.parts ?? []
    if Files.isDirectory(control) { parts.append(try controlPart()) }
    for (path, keyring) in try StoppedNode.corruptKeyFiles(in: data) {
      parts.append(
        Part(
          path: path, findings: [StoppedNode.keyFinding], repair: "rewrite it from the other copy"
        ) {
          try keyring.rewrite()
          return ["rewritten"]
        })
    }

    let ledger = Files.resolve("finality/ledger", in: data)
    if Files.isDirectory(ledger) {
      parts.append(
        Part(
          path: ledger, findings: LedgerDatabase.findings(ledger, tables: Ledger.schemas),
          repair: "set it aside; the node fetches the blocks from its peers and executes them again"
        ) { ["set aside as \(try LedgerDatabase.setAside(ledger))"] })

    }
    return try parts + swarms.flatMap { try $0.parts(wantsNewLane: wantsNewLane) }
  }

  static let keyFinding = "one of its two copies of the data keys is corrupt"

  /// The key files of a swarm and of the Raft log beside it that have one bad copy.
  static func corruptKeyFiles(in data: String) throws -> [(path: String, keyring: Keyring)] {
    try [data, "\(data)/control"].filter { try KeyFile.exists(in: $0) }.map {
      ("\($0)/\(KeyFile.name)", try Keyring.open($0))
    }.filter { !$0.1.isIntact }
  }

  /// Clears the node's own corruption markers, since all data was checked here. A repair that needs
  /// a snapshot is left to the node's next start.
  func clearRepairMarkers() throws {
    for swarm in swarms { try swarm.clearRepairMarkers() }
    let repairLog = RepairLog(directory: databases)
    let marker = needsSnapshot ? try repairLog.marker() : nil
    try repairLog.clear()
    if let marker {
      try repairLog.record(marker.corruption, atMilliseconds: SystemClock.wallMilliseconds)
    }
  }

  /// Whether lanes lack their first bundles, so that neither lanes nor rows can be rebuilt locally.
  private var needsSnapshot: Bool { Rejoin.hasBases(data: data) }

  // MARK: Lanes and rows

  private func databaseParts(wantsNewLane: Bool) throws -> [Part] {
    let rejoinPlan = needsSnapshot ? "rejoin from a snapshot at the next start" : nil
    var log = Part(
      path: Files.resolve(DatabaseFile.log.name, in: databases),
      repair: rejoinPlan ?? """
        keep every valid bundle, set the file aside and start a new lane; peers supply the rest, \
        and the rows are rebuilt
        """
    ) { try repair(.log) }
    var state = Part(
      path: Files.resolve(DatabaseFile.state.name, in: databases),
      repair: rejoinPlan
        ?? "set the file aside; the rows are rebuilt from the lanes at the next start"
    ) { try repair(.state) }
    if Files.exists(log.path) {
      do {
        let reports = try Verification.runEach(
          directory: databases, tables: LiveTables.storedSchemas)
        log.facts = [
          "\(reports.log.lanes) lanes, \(reports.log.bundles) bundles, "
            + "\(reports.log.operations) operations"
        ]
        state.facts = ["\(reports.state.rows) rows"]
        log.findings = StoppedNode.findingLines(reports.log)
        state.findings = StoppedNode.findingLines(reports.state)
        // The rows are ahead of the lanes, so the lanes have lost their tail.
        if reports.state.findings.contains(where: { $0.kind == .applied }) {
          log.findings += state.findings
        }
      } catch let error as SQLiteError {
        let isState = error.path.hasSuffix(DatabaseFile.state.name)
        if isState { state.findings = ["\(error)"] } else { log.findings = ["\(error)"] }
      }
    } else if Files.exists(state.path) {
      log.findings = ["the lanes are missing, but the rows exist"]
    } else if JournalMark.read(of: databases) != nil {
      log.findings = ["the lanes are missing"]
    }
    if wantsNewLane { log.findings.append(StoppedNode.newLaneFinding) }
    // Unreadable lanes, or an interrupted lane repair, take precedence: that repair also rebuilds
    // the rows.
    if let marker = try? RepairLog(directory: databases).marker() {
      let nodeFindings = marker.corruption.findings.map { "the node found: \($0)" }
      switch marker.corruption.file {
      case .log: log.findings += nodeFindings
      case .state: state.findings += nodeFindings
      }
    }
    return log.findings.isEmpty ? [log, state] : [log]
  }

  private static func findingLines(_ report: VerificationReport) -> [String] {
    var lines = report.findings.prefix(findingsMax).map(\.description)
    if report.findingCount > lines.count {
      lines.append("and \(report.findingCount - lines.count) more")
    }
    return lines
  }

  private func repair(_ file: DatabaseFile) throws -> [String] {
    let repairLog = RepairLog(directory: databases)
    // An interrupted repair resumes with its original file names; a marker that is unreadable, or
    // for another file, is replaced.
    let marker = try? repairLog.marker()
    if marker?.corruption.file != file {
      try repairLog.clear()
      try repairLog.record(
        StorageCorruption(file, ["found by recover"]), atMilliseconds: SystemClock.wallMilliseconds)
    }
    if needsSnapshot { return ["the node rejoins from a snapshot at the next start"] }
    // Create an empty stand-in for a missing file, so that its quarantine records the loss as
    // handled.
    let rows = DatabaseFile.state.file(in: databases)
    if rows.isLost, !rows.exists { try Files.create(rows.path, []) }
    let report = try DirectoryRepair(
      directory: databases, droppedMeta: [NodeConfiguration.epochKey]
    ).run()
    guard let report else { return [] }
    var lines: [String] = []
    if let salvage = report.salvage {
      lines.append(
        "\(salvage.kept) bundles kept, \(salvage.rescued) waiting for missing predecessors, "
          + "\(salvage.rejected) lost"
          + (salvage.gaps > 0 ? ", besides those on unreadable pages" : ""))
    }
    return lines + report.quarantinedPaths.map { "set aside as \($0)" }
  }

  // MARK: Raft log

  private func controlPart() throws -> Part {
    let repair = try ControlRepair(node: directory, data: data)
    return Part(
      path: control, findings: repair.report.corruptions.map(\.description), repair: repair.plan
    ) {
      try repair.run(isForced: true).map { ["set aside as \($0)"] } ?? []
    }
  }
}
