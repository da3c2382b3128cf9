internal import Database
internal import LaneStorage
internal import MemoryStorage
internal import Platform
internal import Primitives
internal import ServiceKit
internal import Telemetry

/// The reason to close a swarm and repair a memory database.
struct MemoryCorruption: Error {
  let file: MemoryFile
  let finding: String
}

/// The handling of corruption in `texts.db` and `keys.db`: logs, health condition, metrics and
/// repair.
///
/// A corrupt file is repaired like the other databases, while the swarm is closed, so that no state
/// read from it survives.
struct MemoryStoreMonitor {
  /// A message from the engine's thread.
  enum Report: Sendable {
    case maintained([MemoryMaintenance.Event], MemoryStoreStatistics)
    case openFailed(any Error)
  }

  /// The time that replication may need to detect missing data.
  private static let detectionDelay = TimeSpan.seconds(6)

  var statistics = MemoryStoreStatistics()
  var isScrubRequested = false
  /// The last failure that was logged; it is retried every minute.
  var lastFailure: String?
  /// The last corruption, until all lost data has been fetched again.
  private var corruption: (reason: String, noticedAt: Instant)?

  mutating func recordCorruption(_ reason: String, at now: Instant) {
    corruption = (reason, now + MemoryStoreMonitor.detectionDelay)
  }

  /// Returns the reason for the condition `memories-damaged` while it is active.
  mutating func checkCorruption(at now: Instant, isComplete: @autoclosure () -> Bool) -> String? {
    if let corruption, corruption.noticedAt <= now, isComplete() { self.corruption = nil }
    return corruption?.reason
  }
}

extension SwarmHost {
  func handle(_ report: MemoryStoreMonitor.Report) {
    switch report {
    case .maintained(let events, let statistics):
      memoryStore.statistics = statistics
      for event in events { handle(event) }
    case .openFailed(let error):
      if let corruption = StorageCorruption(error) { return repair(corruption) }
      fail("the memory databases could not be opened: \(error)")
    }
  }

  private func handle(_ event: MemoryMaintenance.Event) {
    let directory = setup.paths.memories
    switch event {
    case .corrupt(let file, let finding):
      logger.log(
        .error, "a database is corrupt", ["file": file.path(in: directory), "found": finding])
      close(because: MemoryCorruption(file: file, finding: finding))
    case .corruptRows(let count):
      let path = MemoryFile.texts.path(in: directory)
      logger.log(
        .error, "found corrupt memories; fetching them again", ["file": path, "texts": "\(count)"])
      memoryStore.recordCorruption(
        "\(memoryStore.statistics.corruptRows) memories in \(path) failed their checksum", at: now)
    case .scrubbed(let bytes):
      guard memoryStore.isScrubRequested else { return }
      memoryStore.isScrubRequested = false
      logger.log(.info, "scrubbed the memory databases", ["bytes": "\(bytes)"])
    case .failed(let reason):
      guard reason != memoryStore.lastFailure else { return }
      memoryStore.lastFailure = reason
      logger.log(.warning, "maintenance of the memory databases failed", ["reason": reason])
    }
  }

}

/// Repair, before the databases are opened.
extension MemoryStoreMonitor {
  static func mark(
    _ file: MemoryFile, _ finding: String, _ setup: SwarmSetup
  ) throws {
    try RepairLog(directory: setup.paths.swarm.installed)
      .appendHistory(file.rawValue, atMilliseconds: SystemClock.wallMilliseconds)
    try MemoryRepair(directory: setup.paths.memories).mark(file, finding: finding)
  }

  /// Repairs the databases that are marked or cannot be opened. Returns a summary, if there were
  /// any.
  static func repair(_ setup: SwarmSetup) throws -> String? {
    let repair = MemoryRepair(directory: setup.paths.memories)
    try adoptAfterRejoin(setup, repair)
    var repaired: [String] = []
    for file in MemoryFile.allCases {
      if repair.markedFinding(file) == nil, let finding = try repair.startupFinding(file) {
        try mark(file, finding, setup)
      }
      let path = file.path(in: repair.directory)
      if let finding = repair.markedFinding(file) {
        try SwarmRepair.checkRepairLimit("\(path) is corrupt: \(finding)", setup)
        setup.logger.logCondition(.repairing, finding, [LogField("file", path)], at: .warning)
        try repair.setAside(file)
      }
      for salvage in try repair.salvage(file, didAdvance: { setup.logger.report(.advanced) }) {
        repaired.append("\(salvage.keptCount) rows of \(salvage.path) were salvaged")
        setup.logger.log(
          .warning, "repaired the database; fetching missing data from peers",
          [
            "setAside": salvage.path, "kept": "\(salvage.keptCount)",
            "lost": "\(salvage.corruptCount)",
          ])
      }
    }
    return repaired.isEmpty ? nil : repaired.joined(separator: ", ")
  }

  /// Recovers the memories that a rejoin from a snapshot set aside with the swarm's directory.
  private static func adoptAfterRejoin(
    _ setup: SwarmSetup, _ repair: MemoryRepair
  ) throws {
    let data = setup.paths.root
    let prefix = setup.paths.lanesName + Quarantine.infix
    let names = Files.namesIfReadable(in: data).filter { $0.hasPrefix(prefix) }
    for name in names.sorted(by: >) {
      let other = "\(data)/\(name)/\(MemoryFile.directoryName)"
      guard Files.isDirectory(other) else { continue }
      try Files.makeDirectory(setup.paths.swarm.installed)
      try repair.adopt(other, timestamp: String(name.dropFirst(prefix.count)))
    }
  }
}
