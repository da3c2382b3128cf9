internal import Database
internal import LaneStorage
internal import Platform

/// What a node that joins again replaces: with a snapshot of its own no more than what is damaged.
enum RejoinScope: String {
  /// The rows: they are those of the snapshot, and the lanes lead on from there.
  case rows
  /// Lanes and rows: what the lanes held beyond the snapshot is taken back.
  case lanes
  /// The executed ledger: blocks since the snapshot come from peers.
  case ledger
  /// All of it, by a snapshot that others have: this node's own are too old, or it has none.
  case all

  /// Sets aside what is to be replaced, under names that end with `mark`. What is there under its
  /// own name after that was installed since.
  func setAside(_ paths: SwarmPaths, mark: String) throws {
    if self == .rows {
      let aside = Quarantine(directory: paths.swarm.own, timestamp: mark)
      let file = DatabaseFile.state.name
      // A write-ahead log that a crash has left behind must not meet the next database.
      if !Files.exists(aside.path(of: file)) || !Files.exists(paths.rows) {
        try aside.move(file)
      }
    }
    var directories: [String] = []
    if self == .lanes || self == .all { directories.append(paths.swarm.own) }
    if self == .ledger || self == .all { directories.append(paths.ledger.own) }
    for directory in directories {
      let aside = "\(directory)\(Quarantine.infix)\(mark)"
      if !Files.exists(aside) { try Files.moveIfPresent(directory, to: aside) }
    }
  }
}
