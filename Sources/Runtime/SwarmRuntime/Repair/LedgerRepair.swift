internal import Journal
internal import Configuration
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Telemetry

/// Sets a damaged ledger aside, and counts that in the book of the repairs of lanes and rows, so
/// that a broken disk does not keep a node making its ledger anew for ever.
///
/// ```
/// found ─► counted ─► marker ─► opening: too often? ─► set aside ─► marker removed
/// ```
///
/// When only the tree over its rows is damaged the file of that is removed, and the ledger stays.
struct LedgerRepair {
  /// The file's name by which an opening knows that the ledger was found damaged.
  private static let markerName = "damaged"
  /// Begins the marker when only the tree is damaged.
  private static let treeWord = "tree: "

  /// The ledger's directory.
  let directory: String
  /// The node's directory, for who is told what to do.
  let nodeDirectory: String
  let books: RepairLog
  let logger: Logger

  init(_ setup: SwarmSetup) {
    directory = setup.paths.ledger.own
    nodeDirectory = setup.configuration.directory
    books = setup.repairLog
    logger = setup.logger
  }

  private var marker: String { "\(directory)/\(LedgerRepair.markerName)" }

  /// Writes down durably what was found, once until it is repaired.
  func note(_ damage: LedgerDamage) throws {
    guard !Files.exists(marker) else { return }
    try books.appendHistory(RepairLog.ledgerName, atMilliseconds: SystemClock.wallMilliseconds)
    let word = damage.isOfTree ? LedgerRepair.treeWord : ""
    try StoredFile.replace(marker, with: Array("\(word)\(damage.finding)\n".utf8))
  }

  /// Sets the ledger aside if damage of it is written down; throws when that was so often lately
  /// that something else is wrong.
  func carryOut() throws {
    guard Files.exists(marker) else { return }
    guard try books.isExhausted(atMilliseconds: SystemClock.wallMilliseconds) == false else {
      throw StartError(
        "the ledger in \(directory) is corrupt; this node's databases were repaired "
          + "\(RepairLog.repairsMax) times within an hour, so the disk or RAM of this host is "
          + "probably faulty; check them, then run: swarmoracle recover "
          + "\(ShellText.quoted(nodeDirectory)) --apply")
    }
    // An unreadable marker stands for damage to the whole ledger.
    let finding = String(decoding: (try? StoredFile.read(marker)) ?? [], as: UTF8.self)
    if finding.hasPrefix(LedgerRepair.treeWord) {
      try TreeFile.remove(from: directory)
      try Files.remove(marker)
      logger.log(
        .warning, "the ledger's Merkle tree is corrupt; rebuilding it from the rows",
        ["found": String(finding.dropFirst(LedgerRepair.treeWord.count).dropLast())])
      return
    }
    let path = try LedgerDatabase.setAside(directory)
    try Files.remove(marker)
    logger.log(
      .warning, "set the corrupt ledger aside; rebuilding it from peers' blocks",
      ["found": String(finding.dropLast()), "setAside": path])
  }
}
