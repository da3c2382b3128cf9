internal import Database
internal import LaneStorage
internal import Platform

/// The data that a rejoining node replaces. With its own snapshot, that is only the corrupt part.
enum RejoinScope: String {
  /// The rows: restored from the snapshot, then updated by replaying the lanes.
  case rows
  /// Lanes and rows: bundles newer than the snapshot are salvaged.
  case lanes
  /// The executed ledger: blocks since the snapshot come from peers.
  case ledger
  /// Everything, from a peer's snapshot: this node's own are too old, or it has none.
  case all

  /// Renames the data to be replaced with `suffix`. Anything found under the original name
  /// afterwards was installed since.
  func setAside(_ paths: SwarmPaths, suffix: String) throws {
    if self == .rows {
      let aside = Quarantine(directory: paths.swarm.installed, timestamp: suffix)
      let file = DatabaseFile.state.name
      // A write-ahead log left by a crash must not be applied to the new database.
      if !Files.exists(aside.path(of: file)) || !Files.exists(paths.rows) {
        try aside.move(file)
      }
    }
    var directories: [String] = []
    if self == .lanes || self == .all { directories.append(paths.swarm.installed) }
    if self == .ledger || self == .all { directories.append(paths.ledger.installed) }
    for directory in directories {
      let aside = "\(directory)\(Quarantine.infix)\(suffix)"
      if !Files.exists(aside) { try Files.moveIfPresent(directory, to: aside) }
    }
  }
}
