internal import Database
internal import Platform
internal import Records

/// The result of a repair.
package struct RepairReport: Hashable, Sendable {
  package let corruption: StorageCorruption
  /// The salvage counters, if the lanes were corrupt and this run copied them.
  package internal(set) var salvage: SalvageReport?
  /// The new paths of the corrupt files.
  package internal(set) var quarantinedPaths: [String] = []
}

/// Repairs a closed directory whose marker names a corrupt database.
///
/// - `state.db` is set aside; opening creates a new one and the owner replays the lanes.
/// - The intact part of `log.db` is copied, then the file is set aside and replaced by the copy;
///   the rest comes from peers. The rows may be ahead of the copy, so `state.db` is set aside too.
///   Owner metadata that must not survive, above all the lane epoch, is dropped: a lane that may
///   have lost its tail is never continued.
///
/// Every step is durable before the next, so a crash may follow any of them. The marker is removed
/// last, and an interrupted repair resumes from the directory's contents.
///
/// | In the directory | Next |
/// |---|---|
/// | `log.db`, nothing set aside | copy again, set `log.db` aside |
/// | `log.db` set aside, no new one | set its write-ahead log aside, rename the copy |
/// | both | set `state.db` aside |
package struct DirectoryRepair {
  /// The crash points of a repair.
  package enum Step: Hashable, Sendable {
    /// The copy of the lanes is complete and synced.
    case copied
    /// A file was renamed.
    case moved(String)
    /// The copy was renamed to `log.db`.
    case replaced
  }

  /// The name of the copy until it is complete.
  private static let copy = "log.db.new"

  private let directory: String
  private let droppedMeta: [String]
  private let didAdvance: () -> Void
  private let didReach: (Step) throws -> Void

  /// Describes a repair.
  ///
  /// - Parameters:
  ///   - directory: the path of one swarm's directory, which must not be open.
  ///   - droppedMeta: metadata keys that the new lanes must not inherit.
  ///   - didAdvance: called whenever a part of the lanes is copied.
  ///   - didReach: called after each step; an error ends the repair as a crash would.
  package init(
    directory: String, droppedMeta: [String], didAdvance: @escaping () -> Void = {},
    didReach: @escaping (Step) throws -> Void = { _ in }
  ) {
    self.directory = directory
    self.droppedMeta = droppedMeta
    self.didAdvance = didAdvance
    self.didReach = didReach
  }

  /// Throws if a process has the directory open.
  package static func checkIsUnlocked(_ directory: String) throws(OpenStorageError) {
    do {
      try DirectoryLock(directory: directory).release()
    } catch {
      throw OpenStorageError(error, in: .log, directory: directory)
    }
  }

  /// Performs the repair that the marker requests; `nil` without a marker.
  package func run() throws -> RepairReport? {
    let repairLog = RepairLog(directory: directory)
    guard let marker = try repairLog.marker() else { return nil }
    let lock = try DirectoryLock(directory: directory)
    defer { lock.release() }
    let quarantine = Quarantine(directory: directory, timestamp: marker.suffix)
    var report = RepairReport(corruption: marker.corruption)
    if marker.corruption.file == .log { report.salvage = try replaceLog(quarantine, marker) }
    // After the lanes are replaced, the rows may be ahead of them.
    if !Files.exists(quarantine.path(of: StateSchema.file)) || isLeftover(StateSchema.file) {
      try move(StateSchema.file, quarantine)
    }
    report.quarantinedPaths = DatabaseFile.allCases.map { quarantine.path(of: $0.name) }
      .filter(Files.exists)
    try repairLog.removeMarker()
    return report
  }

  /// Whether the database is missing but one of its auxiliary files remains.
  private func isLeftover(_ file: String) -> Bool {
    !Files.exists("\(directory)/\(file)")
      && SQLiteFile.suffixes.contains { Files.exists("\(directory)/\(file)\($0)") }
  }

  private func replaceLog(
    _ quarantine: Quarantine, _ marker: RepairLog.Marker
  ) throws -> SalvageReport? {
    let path = "\(directory)/\(LogSchema.file)"
    var report: SalvageReport?
    try LaneMark.retire(of: directory)
    if !Files.exists(quarantine.path(of: LogSchema.file)) {
      report = try salvage(path, marker.withdrawal)
      try didReach(.copied)
      try move(LogSchema.file, quarantine)
    } else if !Files.exists(path) {
      try move(LogSchema.file, quarantine)
    }
    if !Files.exists(path) {
      // The copy already contains the tail's valid bundles.
      try TailJournal.remove(from: directory)
      try Files.moveIfPresent("\(directory)/\(DirectoryRepair.copy)", to: path)
      try didReach(.replaced)
    }
    return report
  }

  private func move(_ file: String, _ quarantine: Quarantine) throws {
    try quarantine.move(file) { try didReach(.moved($0)) }
  }

  private func salvage(_ path: String, _ withdrawal: LanePosition?) throws -> SalvageReport {
    let copy = "\(directory)/\(DirectoryRepair.copy)"
    let rescueFile = RescuedBundles.database(in: directory)
    try SQLiteFile(path: copy).remove()
    // The write-ahead log and the tail of a missing file may still have bundles.
    if !Files.exists(path) { try Files.create(path, [], mode: 0o600) }
    var salvage = try LogSalvage(
      corrupt: path, target: copy, rescueDatabase: rescueFile, withdrawal: withdrawal)
    salvage.didCommit = didAdvance
    let report = try salvage.run(droppingMeta: droppedMeta)
    // Both write-ahead logs were checkpointed and synced.
    try SQLiteFile(path: copy).removeLog()
    _ = try RescuedBundles(directory: directory)?.removeIfEmpty()
    return report
  }
}
