internal import Configuration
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
  var memories: String { "\(swarm.own)/\(MemoryFile.directoryName)" }
  /// The progress of a `Rejoin`.
  var rejoin: String { "\(root)/rejoin" }

  /// What this node serves.
  var served: String { "\(finality)/snapshots" }
  /// One of these.
  func served(_ height: UInt64) -> String { "\(served)/\(height)" }
  /// The heights of which something of a snapshot is there, oldest first.
  private var heights: [UInt64] {
    // Without the directory there is nothing to serve.
    let names = (try? Directory(served).names()) ?? []
    return names.compactMap { UInt64($0) }.sorted()
  }
  /// The heights of what it serves, oldest first. A snapshot's manifest is written last and removed
  /// first.
  var heightsServed: [UInt64] {
    heights.filter { Files.exists("\(served($0))/\(SwarmPaths.manifestName)") }
  }
  /// What it is fetching.
  var incoming: String { "\(root)/incoming" }
  /// What it makes of it, before it becomes its own.
  var joining: String { "\(root)/joining" }
  /// There once what stands in `joining` is whole.
  var ready: String { "\(joining)/ready" }
  /// The lanes and live tables, as they are made and where they belong.
  var swarm: (made: String, own: String) {
    ("\(joining)/\(lanesName)", "\(root)/\(lanesName)")
  }
  /// The executed ledger, likewise.
  var ledger: (made: String, own: String) {
    ("\(joining)/ledger", "\(finality)/ledger")
  }

  /// The rows, where they belong.
  var rows: String { "\(swarm.own)/\(DatabaseFile.state.name)" }

  /// Whether lanes and rows are there.
  var hasLanesAndRows: Bool {
    Files.exists(rows) && Files.exists("\(swarm.own)/\(DatabaseFile.log.name)")
  }
  /// Whether something of lanes, rows and ledger is not there.
  var isIncomplete: Bool { !hasLanesAndRows || !Files.exists(ledger.own) }

  /// Makes the names durable that a killed process has left in the page cache.
  func syncNames() throws(IOError) {
    for directory in [swarm.own, finality, incoming, joining] {
      try Files.syncNames(below: directory)
    }
    for name in [swarm.own, root] { try Files.syncName(name) }
  }

  /// Removes what is there of snapshots of some heights. What cannot be removed stays; the first
  /// reason is thrown in the end.
  func removeServed(where isObsolete: (UInt64) -> Bool) throws {
    var failure: (any Error)?
    for height in heights where isObsolete(height) {
      do { try SnapshotExport.remove(served(height)) } catch { failure = failure ?? error }
    }
    if let failure { throw failure }
  }

  static let manifestName = "manifest"
  static let partsName = "parts"

  /// Whether this node has neither lanes nor a ledger of its own.
  var isFresh: Bool { !Files.exists(swarm.own) && !Files.exists(ledger.own) }
}

/// Directories that are thrown away.
enum Rubbish {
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
