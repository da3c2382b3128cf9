internal import Platform

/// Files and directories that appear in a directory together, or not at all, whenever their maker
/// is interrupted.
///
/// They are made in a directory of their own inside it, `last` as the last one, and then moved to
/// their place, `last` again as the last one. So whoever finds `last` finds all; an interrupted
/// move is gone on with, and an interrupted making leaves nothing that counts.
package final class StagedFiles {
  /// The name of the directory in which they are made.
  package static let name = ".unfinished"

  /// Where the files are to be made.
  package let place: String
  /// Whether an interrupted move was gone on with: the files are there.
  package let wentOn: Bool
  private let directory: String
  private let last: String
  /// Held as long as the files are made: two makers would take each other's for remains.
  private let lock: DiskFile

  /// Begins with nothing: goes on with a move that was interrupted, and removes what else is left.
  ///
  /// `last` is the file whose presence says that all the others are there. It must be written as a
  /// whole, by ``Files/replace(_:with:mode:)``.
  package init(in directory: String, last: String) throws {
    lock = try Directory(directory).lock()
    self.directory = directory
    self.last = last
    place = Files.resolve(StagedFiles.name, in: directory)
    wentOn = Files.exists(Files.resolve(last, in: place))
    if wentOn { try moveAll() }
    try Files.removeTree(place)
  }

  /// Makes the files with `body` and moves them to their place. A failure of `body` leaves nothing.
  package func make(_ body: (_ place: String) throws -> Void) throws {
    do {
      try Files.makeDirectory(place, mode: 0o700)
      try body(place)
      precondition(Files.exists(Files.resolve(last, in: place)), "\(last) was not made")
      try checkPlaces()
    } catch {
      // What cannot be removed now is by the next try.
      try? Files.removeTree(place)
      throw error
    }
    try moveAll()
    try Files.removeTree(place)
  }

  /// Moves what has not been moved yet.
  private func moveAll() throws {
    try checkPlaces()
    for name in try Files.names(in: place).filter({ $0 != last }) + [last] {
      try Files.move(Files.resolve(name, in: place), to: Files.resolve(name, in: directory))
    }
  }

  /// Nothing is moved over something else.
  private func checkPlaces() throws {
    for name in try Files.names(in: place) {
      let target = Files.resolve(name, in: directory)
      guard !Files.exists(target) else {
        throw ConfigurationError(
          source: target, reason: "this already exists; move it away, or choose another --dir")
      }
    }
  }
}
