internal import Primitives
package import Platform

/// The quarantine of damaged databases: they are renamed with the time of the finding, not deleted.
package struct SetAside: Hashable, Sendable {
  /// What every such name has between that of the file and the time.
  package static let infix = ".damaged-"

  /// The directory of the files.
  package let directory: String
  /// The end of the names: the time of the finding.
  package let mark: String

  /// Chooses a name by the time, which none of `files` was given earlier.
  package init(directory: String, files: [String]) {
    var seconds = SystemClock.wallMilliseconds / 1_000
    var mark = SetAside.text(of: seconds)
    // Two findings within a second: the later one gets a later name.
    while files.contains(where: {
      Files.exists(SetAside(directory: directory, mark: mark).path(of: $0))
    }) {
      seconds += 1
      mark = SetAside.text(of: seconds)
    }
    self.init(directory: directory, mark: mark)
  }

  package init(directory: String, mark: String) {
    self.directory = directory
    self.mark = mark
  }

  /// Where a file goes.
  package func path(of file: String) -> String { "\(directory)/\(file)\(SetAside.infix)\(mark)" }

  /// Moves a database and what belongs to it, the database first.
  ///
  /// Once the database has its new name the finding is settled, and what a crash left behind of it
  /// can follow later: nobody takes a write-ahead log without its database for a new one's, because
  /// the new one comes last. `didMove` is called with each name once its move is durable.
  package func move(_ file: String, didMove: (String) throws -> Void) throws {
    for suffix in SQLiteFile.suffixes {
      try move(file, suffix)
      try didMove(file + suffix)
    }
  }

  /// Moves a database and what belongs to it, in the same order.
  package func move(_ file: String) throws(IOError) {
    for suffix in SQLiteFile.suffixes { try move(file, suffix) }
  }

  /// Sets a directory aside, if it exists, and returns its new path.
  package static func move(directory path: String) throws(IOError) -> String {
    let name = Files.name(of: path)
    let aside = SetAside(directory: Files.parent(of: path), files: [name]).path(of: name)
    try Files.moveIfPresent(path, to: aside)
    return aside
  }

  /// The paths of the copies of a database that were set aside, oldest first.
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
