internal import Platform

/// A set of files and directories that is created atomically, even if the process is interrupted.
///
/// They are created in a staging subdirectory and then moved into place, with `marker` last in both
/// steps, so its presence implies that all files exist. An interrupted move is resumed, and an
/// interrupted creation is discarded.
package final class StagedFiles {
  /// The name of the staging directory.
  package static let name = ".unfinished"

  /// The path of the staging directory.
  package let staging: String
  /// Whether an interrupted move was resumed, in which case the files now exist.
  package let didResume: Bool
  private let directory: String
  private let marker: String
  /// Held during creation: concurrent writers would delete each other's files as stale.
  private let lock: DiskFile

  /// Resumes an interrupted move, and removes any other leftovers.
  ///
  /// `marker` is the file whose presence implies that all others exist. It must be written
  /// atomically, by ``Files/replace(_:with:mode:)``.
  package init(in directory: String, marker: String) throws {
    lock = try Directory(directory).lock()
    self.directory = directory
    self.marker = marker
    staging = Files.resolve(StagedFiles.name, in: directory)
    didResume = Files.exists(Files.resolve(marker, in: staging))
    if didResume { try moveAll() }
    try Files.removeTree(staging)
  }

  /// Creates the files with `body` and moves them into place. If `body` throws, nothing is left.
  package func make(_ body: (_ staging: String) throws -> Void) throws {
    do {
      try Files.makeDirectory(staging, mode: 0o700)
      try body(staging)
      precondition(Files.exists(Files.resolve(marker, in: staging)), "\(marker) was not made")
      try checkDestinations()
    } catch {
      // The next attempt removes any leftovers.
      try? Files.removeTree(staging)
      throw error
    }
    try moveAll()
    try Files.removeTree(staging)
  }

  /// Moves the remaining staged files into place.
  private func moveAll() throws {
    try checkDestinations()
    for name in try Files.names(in: staging).filter({ $0 != marker }) + [marker] {
      try Files.move(Files.resolve(name, in: staging), to: Files.resolve(name, in: directory))
    }
  }

  /// Throws if a move would overwrite an existing file.
  private func checkDestinations() throws {
    for name in try Files.names(in: staging) {
      let target = Files.resolve(name, in: directory)
      guard !Files.exists(target) else {
        throw ConfigurationError(
          source: target, reason: "this already exists; move it away, or choose another --dir")
      }
    }
  }
}
