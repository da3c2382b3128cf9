internal import Primitives
package import Platform

/// The quarantine of corrupt databases: they are renamed with the time of detection, not deleted.
package struct Quarantine: Hashable, Sendable {
  /// The separator between the file name and the timestamp.
  package static let infix = ".damaged-"

  package let directory: String
  /// The time of detection, which ends each name.
  package let timestamp: String

  /// Chooses a timestamp that none of `files` has been quarantined under.
  package init(directory: String, files: [String]) {
    var seconds = SystemClock.wallMilliseconds / 1_000
    var timestamp = Quarantine.text(of: seconds)
    // On a collision within one second, use the next second.
    while files.contains(where: {
      Files.exists(Quarantine(directory: directory, timestamp: timestamp).path(of: $0))
    }) {
      seconds += 1
      timestamp = Quarantine.text(of: seconds)
    }
    self.init(directory: directory, timestamp: timestamp)
  }

  package init(directory: String, timestamp: String) {
    self.directory = directory
    self.timestamp = timestamp
  }

  /// Returns a file's quarantine path.
  package func path(of file: String) -> String {
    "\(directory)/\(file)\(Quarantine.infix)\(timestamp)"
  }

  /// Moves a database, then its write-ahead log and index.
  ///
  /// Renaming the database is the commit point, and files left behind by a crash can be moved
  /// later. An orphaned log cannot be mistaken for a new database's, because the new one is created
  /// last. `didMove` is called with each name once its move is durable.
  package func move(_ file: String, didMove: (String) throws -> Void) throws {
    for suffix in SQLiteFile.suffixes {
      try move(file, suffix)
      try didMove(file + suffix)
    }
  }

  /// Moves a database, then its write-ahead log and index.
  package func move(_ file: String) throws(IOError) {
    for suffix in SQLiteFile.suffixes { try move(file, suffix) }
  }

  /// Quarantines a directory, if it exists, and returns its new path.
  package static func move(directory path: String) throws(IOError) -> String {
    let name = Files.name(of: path)
    let destination = Quarantine(directory: Files.parent(of: path), files: [name]).path(of: name)
    try Files.moveIfPresent(path, to: destination)
    return destination
  }

  /// Returns the paths of a database's quarantined copies, oldest first.
  package static func paths(of file: String, in directory: String) -> [String] {
    let names = Files.namesIfReadable(in: directory).filter { name in
      name.hasPrefix(file + infix)
        && !SQLiteFile.suffixes.dropFirst().contains(where: name.hasSuffix)
    }
    return names.sorted().map { "\(directory)/\($0)" }
  }

  private func move(_ file: String, _ suffix: String) throws(IOError) {
    try Files.moveIfPresent("\(directory)/\(file)\(suffix)", to: path(of: file) + suffix)
  }

  /// The basic format of ISO 8601, such as `20260131T081500Z`.
  private static func text(of seconds: UInt64) -> String {
    CalendarTime.text(milliseconds: seconds * 1_000).prefix(19).filter { !"-:".contains($0) } + "Z"
  }
}
