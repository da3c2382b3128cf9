internal import Configuration
internal import Database
internal import LaneStorage
internal import MemoryStorage
internal import Platform

/// The locations of one swarm's files.
///
/// `main` keeps them in the data directory itself. Every other swarm has the same layout under
/// `swarms/NAME-ID`, so that one set of offline tools reads both.
struct SwarmPaths {
  /// The directory that contains everything else.
  let root: String
  /// The name of the directory of lanes, rows and memories.
  let lanesName = Genesis.swarmName

  init(data: String) { root = data }

  var finality: String { "\(root)/finality" }
  var votes: String { "\(finality)/votes" }
  var memories: String { "\(swarm.installed)/\(MemoryFile.directoryName)" }
  /// The progress of a `Rejoin`.
  var rejoin: String { "\(root)/rejoin" }

  /// The directory of the snapshots that this node serves.
  var served: String { "\(finality)/snapshots" }
  /// The time of the last erasure that an `ErasureSweep` has completed.
  var sweepMarker: String { "\(served)/swept" }

  /// The lanes, rows and ledgers that repairs have set aside.
  var quarantined: [String] {
    let prefixes = [
      (root, lanesName + Quarantine.infix),
      (finality, Files.name(of: ledger.installed) + Quarantine.infix), (swarm.installed, ""),
      (ledger.installed, ""),
    ]
    return prefixes.flatMap { directory, prefix in
      Files.namesIfReadable(in: directory)
        .filter { $0.hasPrefix(prefix) && $0.contains(Quarantine.infix) }
        .map { "\(directory)/\($0)" }
    }
  }

  /// The directory of one served snapshot.
  func served(_ height: UInt64) -> String { "\(served)/\(height)" }
  /// The heights of all snapshots, including partial ones, oldest first.
  private var heights: [UInt64] {
    // Without the directory there is nothing to serve.
    let names = (try? Directory(served).names()) ?? []
    return names.compactMap { UInt64($0) }.sorted()
  }
  /// The heights of the complete snapshots, oldest first. A snapshot's manifest is written last and
  /// removed first.
  var heightsServed: [UInt64] {
    heights.filter { Files.exists("\(served($0))/\(SwarmPaths.manifestName)") }
  }
  /// The directory of the snapshot being downloaded.
  var downloads: String { "\(root)/incoming" }
  /// The staging directory for databases built from a snapshot.
  var staging: String { "\(root)/joining" }
  /// The marker that the content of `staging` is complete.
  var readyMarker: String { "\(staging)/ready" }
  /// The staging and final directories of the lanes and live tables.
  var swarm: (staged: String, installed: String) {
    ("\(staging)/\(lanesName)", "\(root)/\(lanesName)")
  }
  /// The staging and final directories of the ledger.
  var ledger: (staged: String, installed: String) {
    ("\(staging)/ledger", "\(finality)/ledger")
  }

  /// The final path of the row database.
  var rows: String { "\(swarm.installed)/\(DatabaseFile.state.name)" }

  var hasLanesAndRows: Bool {
    Files.exists(rows) && Files.exists("\(swarm.installed)/\(DatabaseFile.log.name)")
  }
  /// Whether the lanes, the rows or the ledger are missing.
  var isIncomplete: Bool { !hasLanesAndRows || !Files.exists(ledger.installed) }

  /// Syncs the directory entries that a killed process may have left in the page cache.
  func syncNames() throws(IOError) {
    for directory in [swarm.installed, finality, downloads, staging] {
      try Files.syncNames(below: directory)
    }
    for name in [swarm.installed, root] { try Files.syncName(name) }
  }

  /// Removes obsolete snapshots, including partial ones. Continues after errors and throws the
  /// first.
  func removeServed(where isObsolete: (UInt64) -> Bool) throws {
    var failure: (any Error)?
    for height in heights where isObsolete(height) {
      do { try SnapshotExport.remove(served(height)) } catch { failure = failure ?? error }
    }
    if let failure { throw failure }
  }

  static let manifestName = "manifest"
  static let partsName = "parts"
  static let baseTimeName = "base"

  /// Whether this node has neither lanes nor a ledger of its own.
  var isFresh: Bool { !Files.exists(swarm.installed) && !Files.exists(ledger.installed) }
}

/// Removal of directories that contain only files.
enum FlatDirectory {
  /// Removes a directory with the files in it, `first` before the others.
  static func remove(_ directory: String, first: String? = nil) throws {
    guard Files.exists(directory) else { return }
    if let first { try Files.removeIfPresent("\(directory)/\(first)") }
    for name in try Directory(directory).names() where name != "." && name != ".." {
      try Files.removeIfPresent("\(directory)/\(name)")
    }
    try Files.removeDirectory(directory)
  }
}
