internal import Migrations
internal import SwarmRuntime
internal import LaneStorage
internal import Configuration
internal import ControlStorage
internal import Database
internal import Encryption
internal import Journal
internal import Platform
internal import ProgramKit
internal import VoteStorage

/// The encryption of a stopped node's existing files, in place.
///
/// ```
/// verify ─► marker ─► keys ─► each file: copy, sync, rename ─► secrets ─► marker removed
/// ```
///
/// Every step is idempotent. The marker file shows that a conversion is in progress, and prevents
/// anything else from opening the node.
struct NodeConversion {
  /// The entries of a swarm's directory that hold data. Anything else is public, or not the node's.
  private static let entries = [
    Genesis.swarmName, "finality", "incoming", "rejoin", "hosted-since", StoredControl.fileName,
    LossLog.name,
    Genesis.swarmName + JournalMark.suffix, "control" + JournalMark.suffix,
  ]
  private static let copySuffix = ".encrypting"

  let node: NodeEncryption

  /// Whether the data is encrypted already, or partly.
  var hasBegun: Bool {
    Files.exists(node.conversionMarker) || Files.exists("\(node.data)/\(KeyFile.name)")
  }

  private var control: String { "\(node.data)/control" }

  private var swarms: [String] {
    [node.data]
      + ["swarms", "trash"].flatMap { NodeConversion.children(of: "\(node.data)/\($0)") }.filter(
        Files.isDirectory)
  }

  /// Rejects data that cannot be converted completely, before anything is changed.
  func check() throws {
    for path in NodeConversion.files(below: node.data) {
      guard !Files.isLink(path) else {
        throw ConfigurationError(
          source: path,
          reason: "the target of this link would stay in plaintext; move the file here")
      }
      let name = path.dropFirst(node.data.count)
      guard
        name.contains(Quarantine.infix) || name.contains("/joining/")
          || name.hasPrefix("/restoring/")
      else { continue }
      throw ConfigurationError(
        source: path,
        reason:
          "a repair or restore left this behind, and it would stay in plaintext; run the node "
          + "until it is healthy, then delete what remains of it")
    }
    guard Files.isDirectory("\(node.data)/\(Genesis.swarmName)") else { return }
    for part in try StoppedNode(node.directory).parts(wantsNewLane: false) {
      if let finding = part.findings.first {
        throw ConfigurationError(
          source: part.path, reason: "\(finding); see '\(ThisProgram.name) recover' first")
      }
    }
  }

  /// Converts the remaining files, and calls `didConvert` for each.
  func run(under master: MasterKey, didConvert: (String) -> Void) throws {
    if !hasBegun, Files.isDirectory(node.data) { try Files.create(node.conversionMarker, []) }
    guard Files.exists(node.conversionMarker) else { return try node.wrapSecrets(under: master) }
    for scope in swarms + [control] { try Keyring.create(in: scope, under: master) }
    let roots =
      [control] + swarms.flatMap { swarm in NodeConversion.entries.map { "\(swarm)/\($0)" } }
    for path in roots.flatMap(NodeConversion.files) where Files.exists(path) {
      if try convert(path) { didConvert(path) }
    }
    try PeersMigration.removeSuperseded(node: node.directory, data: node.data)
    try node.wrapSecrets(under: master)
    try Files.remove(node.conversionMarker)
  }

  private func convert(_ path: String) throws -> Bool {
    let (name, copy) = (Files.name(of: path), path + NodeConversion.copySuffix)
    if [".new", ".tmp", ".rewrite", NodeConversion.copySuffix].contains(where: { name.contains($0) }
    ) {
      // Temporary files, which their stores would recreate.
      try Files.remove(path)
      return false
    }
    guard name != "lock", name != KeyFile.name, !name.contains(".db-") else { return false }
    try SQLiteFile(path: copy).remove()
    do {
      if name.hasSuffix(".db") {
        try SQLiteFile(path: path).encrypt(through: copy)
      } else if let blocks = ControlStorage.headerBlocks(of: name)
        ?? VoteJournal.headerBlocks(of: name)
        ?? (name == TailJournal.name ? TailJournal.headerBlocks : nil)
      {
        try JournalFile.encrypt(path, headerBlocks: blocks, through: copy)
      } else {
        try StoredFile.encrypt(path, through: copy)
      }
    } catch {
      // The next attempt removes what remains.
      try? SQLiteFile(path: copy).remove()
      let remedy = path.hasPrefix("\(node.data)/trash/") ? "empty the trash" : "fix the cause"
      throw ConfigurationError(
        source: path, reason: "\(error); \(remedy), and run the command again")
    }
    return true
  }

  private static func children(of directory: String) -> [String] {
    Files.namesIfReadable(in: directory).map { "\(directory)/\($0)" }
  }

  private static func files(below path: String) -> [String] {
    Files.isDirectory(path) ? children(of: path).flatMap(files) : [path]
  }
}
