/// An invalid archive file, or a broken chain of archives.
package struct ArchiveError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The file or directory.
  package let path: String
  /// The problem, and its remedy if known.
  package let reason: String

  /// One line: `x.soar: it ends too early`.
  package var description: String { "\(path): \(reason)" }

  package init(path: String, reason: String) {
    self.path = path
    self.reason = reason
  }
}

/// An error inside an archive. The caller adds the path to make an `ArchiveError`.
struct ArchiveFault: Error {
  let reason: String

  init(_ reason: String) { self.reason = reason }

  func at(_ path: String) -> ArchiveError { ArchiveError(path: path, reason: reason) }
}
