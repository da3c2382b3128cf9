internal import Journal
internal import Configuration
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Telemetry

/// Sets a corrupt ledger aside and counts that in the swarm's repair log, so that a faulty disk
/// cannot cause endless rebuilds.
///
/// ```
/// found ─► counted ─► marker ─► opening: too often? ─► set aside ─► marker removed
/// ```
///
/// If only the Merkle tree is corrupt, its file is removed and the ledger is kept.
struct LedgerRepair {
  /// The name of the file that marks the ledger as corrupt for the next open.
  private static let markerName = "damaged"
  /// The marker's prefix when only the tree is corrupt.
  private static let treePrefix = "tree: "

  /// The ledger's directory.
  let directory: String
  /// Used in the instructions to the operator.
  let nodeDirectory: String
  let repairLog: RepairLog
  let logger: Logger

  init(_ setup: SwarmSetup) {
    directory = setup.paths.ledger.installed
    nodeDirectory = setup.configuration.directory
    repairLog = setup.repairLog
    logger = setup.logger
  }

  private var marker: String { "\(directory)/\(LedgerRepair.markerName)" }

  /// Durably records the corruption, unless a repair is already pending.
  func record(_ corruption: LedgerCorruption) throws {
    guard !Files.exists(marker) else { return }
    try repairLog.appendHistory(RepairLog.ledgerName, atMilliseconds: SystemClock.wallMilliseconds)
    let prefix = corruption.isTreeOnly ? LedgerRepair.treePrefix : ""
    try StoredFile.replace(marker, with: Array("\(prefix)\(corruption.finding)\n".utf8))
  }

  /// Sets the ledger aside if it is marked as corrupt. Throws after too many recent repairs, which
  /// indicate another fault.
  func runIfMarked() throws {
    guard Files.exists(marker) else { return }
    if try repairLog.isExhausted(atMilliseconds: SystemClock.wallMilliseconds) {
      throw StartError(
        "the ledger in \(directory) is corrupt; this node's databases were repaired "
          + "\(RepairLog.repairsMax) times within an hour, so the disk or RAM of this host is "
          + "probably faulty; check them, then run: swarmoracle recover "
          + "\(ShellText.quoted(nodeDirectory)) --apply")
    }
    // An unreadable marker counts as corruption of the whole ledger.
    let finding = String(decoding: (try? StoredFile.read(marker)) ?? [], as: UTF8.self)
    if finding.hasPrefix(LedgerRepair.treePrefix) {
      try TreeFile.remove(from: directory)
      try Files.remove(marker)
      logger.log(
        .warning, "the ledger's Merkle tree is corrupt; rebuilding it from the rows",
        ["found": String(finding.dropFirst(LedgerRepair.treePrefix.count).dropLast())])
      return
    }
    let path = try LedgerDatabase.setAside(directory)
    try Files.remove(marker)
    logger.log(
      .warning, "set the corrupt ledger aside; rebuilding it from peers' blocks",
      ["found": String(finding.dropLast()), "setAside": path])
  }
}
