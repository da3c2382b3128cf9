internal import Database
internal import LaneStorage
internal import MemoryStorage
internal import Platform
internal import Primitives
internal import ServiceKit
internal import Telemetry

/// The reason to close a swarm and repair a memory database.
struct MemoryDamage: Error {
  let file: MemoryFile
  let finding: String
}

/// The node's response to damage of `texts.db` and `keys.db`: log, trouble, metrics and repair.
///
/// A damaged file is repaired like the other databases, while the swarm is closed, so that nothing
/// survives that was read from the file.
struct MemoryStoreWatch {
  /// A message from the engine's thread.
  enum Report: Sendable {
    case maintained([MemoryMaintenance.Event], MemoryStoreStatistics)
    case notOpened(any Error)
  }

  /// How long replication may take to notice that something is missing.
  private static let noticeSpan = TimeSpan.seconds(6)

  var statistics = MemoryStoreStatistics()
  var isScrubRequested = false
  /// The last failure that was logged; it is retried every minute.
  var lastFailure: String?
  /// The last damage, until everything is fetched again.
  private var damage: (reason: String, noticedAt: Instant)?

  mutating func noteDamage(_ reason: String, at now: Instant) {
    damage = (reason, now + MemoryStoreWatch.noticeSpan)
  }

  /// The reason for the trouble `memories-damaged`, while the node has it.
  mutating func lookAtDamage(at now: Instant, isComplete: @autoclosure () -> Bool) -> String? {
    if let damage, damage.noticedAt <= now, isComplete() { self.damage = nil }
    return damage?.reason
  }
}

extension SwarmHost {
  func handle(_ report: MemoryStoreWatch.Report) {
    switch report {
    case .maintained(let events, let statistics):
      memoryStore.statistics = statistics
      for event in events { handle(event) }
    case .notOpened(let error):
      if let damage = StorageCorruption(error) { return repair(damage) }
      fail("the memory databases could not be opened: \(error)")
    }
  }

  private func handle(_ event: MemoryMaintenance.Event) {
    let directory = setup.paths.memories
    switch event {
    case .corrupt(let file, let finding):
      logger.log(
        .error, "a database is corrupt", ["file": file.path(in: directory), "found": finding])
      close(because: MemoryDamage(file: file, finding: finding))
    case .corruptRows(let count):
      let path = MemoryFile.texts.path(in: directory)
      logger.log(
        .error, "found corrupt memories; fetching them again", ["file": path, "texts": "\(count)"])
      memoryStore.noteDamage(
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
extension MemoryStoreWatch {
  static func mark(
    _ file: MemoryFile, _ finding: String, _ setup: SwarmSetup
  ) throws {
    try RepairLog(directory: setup.paths.swarm.own)
      .appendHistory(file.rawValue, atMilliseconds: SystemClock.wallMilliseconds)
    try MemoryRepair(directory: setup.paths.memories).mark(file, finding: finding)
  }

  /// Repairs the databases that are marked or cannot be opened; returns what was damaged, if any.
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
        try SwarmRepair.requireFewRepairs("\(path) is corrupt: \(finding)", setup)
        setup.logger.tell(.repairing, finding, [LogField("file", path)], at: .warning)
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

  /// Takes the memories back that joining by a snapshot has set aside with the swarm's directory.
  private static func adoptAfterRejoin(
    _ setup: SwarmSetup, _ repair: MemoryRepair
  ) throws {
    let data = setup.paths.root
    let prefix = setup.paths.lanesName + Quarantine.infix
    let names = Files.namesIfReadable(in: data).filter { $0.hasPrefix(prefix) }
    for name in names.sorted(by: >) {
      let other = "\(data)/\(name)/\(MemoryFile.directoryName)"
      guard Files.isDirectory(other) else { continue }
      try Files.makeDirectory(setup.paths.swarm.own)
      try repair.adopt(other, mark: String(name.dropFirst(prefix.count)))
    }
  }
}
