internal import AgentService
internal import Configuration
internal import CoreKit
internal import LaneStorage
internal import MemoryStorage
internal import Primitives
internal import Reactor
internal import Telemetry

/// The reason for a restart after which a memory database is repaired.
struct MemoryDamage: Error {}

/// The node's response to damage of `texts.db` and `keys.db`: log, trouble, metrics and repair.
///
/// A damaged file is repaired like the other databases, before it is opened: the node writes a
/// marker and replaces its process, so that nothing survives that was read from the file.
final class MemoryStoreWatch {
  /// A message from the library's thread.
  enum Report: Sendable {
    case maintained([MemoryMaintenance.Event], MemoryStoreStatistics)
    case notOpened(any Error)
  }

  /// How long replication may take to notice that something is missing.
  private static let noticeSpan = TimeSpan.seconds(6)

  private unowned let node: NodeHost
  /// Has the library's thread begin a scrub.
  var requestScrub: () -> Void = {}
  private(set) var statistics = MemoryStoreStatistics()
  /// The last damage, until everything is fetched again.
  private var damage: (reason: String, noticedAt: Instant)?
  private var isScrubRequested = false
  /// The last failure that was logged; it is retried every minute.
  private var lastFailure: String?

  init(of node: NodeHost) {
    self.node = node
  }

  var scrubSeconds: Int { node.configuration.settings.scrubSeconds }

  /// Makes the function by which another thread reports.
  func makeReporter() -> @Sendable (Report) -> Void {
    let handle = node.loop.handle
    let host = LoopBound(node)
    return { report in _ = handle.post { _ in host.value?.memoryStore.receive(report) } }
  }

  func beginScrub() {
    isScrubRequested = true
    requestScrub()
  }

  func noteDamage(_ reason: String) {
    damage = (reason, node.moment.instant + MemoryStoreWatch.noticeSpan)
  }

  /// The reason for the trouble `memories-damaged`, while the node has it.
  func lookAtDamage() -> String? {
    if let damage, damage.noticedAt <= node.moment.instant,
      node.memories?.isComplete == true
    {
      self.damage = nil
    }
    return damage?.reason
  }

  private func receive(_ report: Report) {
    switch report {
    case .maintained(let events, let statistics):
      self.statistics = statistics
      for event in events { handle(event) }
    case .notOpened(let error):
      if let damage = StorageDamage(error) { return node.main.repair(damage) }
      node.fail("the memory databases could not be opened: \(error)")
    }
  }

  private func handle(_ event: MemoryMaintenance.Event) {
    let directory = MemoryStoreWatch.directory(node.configuration)
    switch event {
    case .damaged(let file, let finding):
      node.logger.log(
        .error, "a database is corrupt",
        [LogField("file", file.path(in: directory)), LogField("found", finding)])
      guard node.fatal == nil else { return }
      do {
        try MemoryStoreWatch.mark(file, finding, node.configuration)
        // After a restart for another reason the marker is found as well.
        if node.main.restart == nil { node.main.beginAnew(because: MemoryDamage()) }
      } catch {
        node.fail("found corruption but could not record it: \(error)")
      }
    case .corruptRows(let count):
      let path = MemoryFile.texts.path(in: directory)
      node.logger.log(
        .error, "found corrupt memories; fetching them again",
        [LogField("file", path), LogField("texts", "\(count)")])
      noteDamage("\(statistics.corruptRows) memories in \(path) failed their checksum")
    case .scrubbed(let bytes):
      guard isScrubRequested else { return }
      isScrubRequested = false
      node.logger.log(.info, "scrubbed the memory databases", [LogField("bytes", "\(bytes)")])
    case .failed(let reason):
      guard reason != lastFailure else { return }
      lastFailure = reason
      node.logger.log(
        .warning, "maintenance of the memory databases failed", [LogField("reason", reason)])
    }
  }

  // MARK: Before the databases are opened

  private static func directory(_ configuration: NodeConfiguration) -> String {
    "\(NodeRepair.directory(configuration))/\(MemoryFile.directoryName)"
  }

  private static func mark(
    _ file: MemoryFile, _ finding: String, _ configuration: NodeConfiguration
  ) throws {
    try RepairLog(directory: NodeRepair.directory(configuration))
      .count(file.rawValue, atMilliseconds: WallClock.milliseconds())
    try MemoryRepair(directory: directory(configuration)).mark(file, finding: finding)
  }

  /// Repairs the databases that are marked or cannot be opened; returns what was damaged, if any.
  static func repair(_ configuration: NodeConfiguration, _ logger: Logger) throws -> String? {
    let repair = MemoryRepair(directory: directory(configuration))
    try adoptAfterRejoin(configuration, repair)
    var repaired: [String] = []
    for file in MemoryFile.allCases {
      if repair.markedFinding(file) == nil, let finding = try repair.findingAtOpening(file) {
        try mark(file, finding, configuration)
      }
      let path = file.path(in: repair.directory)
      if let finding = repair.markedFinding(file) {
        try NodeRepair.requireFewRepairs("\(path) is corrupt: \(finding)", configuration)
        logger.tell(.repairing, finding, [LogField("file", path)], at: .warning)
        try repair.setAside(file)
      }
      for salvage in try repair.salvage(file, didAdvance: { logger.report(.advanced) }) {
        repaired.append("\(salvage.keptCount) rows of \(salvage.path) were salvaged")
        logger.log(
          .warning, "repaired the database; fetching missing data from peers",
          [
            LogField("setAside", salvage.path), LogField("kept", "\(salvage.keptCount)"),
            LogField("lost", "\(salvage.corruptCount)"),
          ])
      }
    }
    return repaired.isEmpty ? nil : repaired.joined(separator: ", ")
  }

  /// Takes the memories back that joining by a snapshot has set aside with the swarm's directory.
  private static func adoptAfterRejoin(
    _ configuration: NodeConfiguration, _ repair: MemoryRepair
  ) throws {
    let data = configuration.dataDirectory
    let prefix = NodeProgram.swarmName + SetAside.infix
    let names = FileSystem.names(in: data).filter { $0.hasPrefix(prefix) }
    for name in names.sorted(by: >) {
      let other = "\(data)/\(name)/\(MemoryFile.directoryName)"
      guard Files.isDirectory(other) else { continue }
      try Files.makeDirectory(NodeRepair.directory(configuration))
      try repair.adopt(other, mark: String(name.dropFirst(prefix.count)))
    }
  }
}
