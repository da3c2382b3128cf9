/// Why a file is not taken as an archive, or a row of archives does not lead anywhere.
package struct ArchiveError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The file or directory.
  package let path: String
  /// What is wrong, and what would help where that is known.
  package let reason: String

  /// One line: `x.soar: it ends too early`.
  package var description: String { "\(path): \(reason)" }
}

/// What is wrong inside an archive, for whoever knows which one it is.
struct ArchiveFault: Error {
  let reason: String

  init(_ reason: String) { self.reason = reason }

  func at(_ path: String) -> ArchiveError { ArchiveError(path: path, reason: reason) }
}
