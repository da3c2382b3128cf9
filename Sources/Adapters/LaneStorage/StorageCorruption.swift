internal import Database

/// Corruption of a database, which must be repaired before the node continues.
package struct StorageCorruption: Error, Hashable, Sendable {
  package static let findingsMax = 20

  package let file: DatabaseFile
  /// At most `findingsMax` findings.
  package let findings: [String]

  package init(_ file: DatabaseFile, _ findings: [String]) {
    self.file = file
    self.findings = Array(findings.prefix(StorageCorruption.findingsMax))
  }

  /// Extracts the corruption from an error; `nil` if the disk, the caller or another file is at
  /// fault.
  package init?(_ error: any Error) {
    switch error {
    case let corruption as StorageCorruption: self = corruption
    case let failure as StorageFailure:
      guard let corruption = failure.corruption else { return nil }
      self = corruption
    case let openError as OpenStorageError:
      guard let corruption = openError.corruption else { return nil }
      self = corruption
    case let error as StoredValueError: self.init(.log, ["\(error)"])
    case let error as SQLiteError where error.isCorruption:
      guard let file = DatabaseFile.allCases.first(where: { error.path.hasSuffix("/\($0.name)") })
      else { return nil }
      self.init(file, ["\(error)"])
    // open set: read closures throw errors that only their callers know
    default: return nil
    }
  }
}

extension StorageCorruption: CustomStringConvertible {
  package var description: String { "\(file.name) is corrupt: \(findings.joined(separator: "; "))" }
}

extension OpenStorageError {
  /// The corruption that prevents opening; `nil` for any other cause.
  package var corruption: StorageCorruption? {
    switch reason {
    case .logCorrupt(let findings): StorageCorruption(.log, findings)
    case .logBehindState: StorageCorruption(.log, [description])
    case .database: underlying.flatMap { StorageCorruption($0) }
    // Rows derived from pruned bundles cannot be rebuilt locally.
    case .locked, .newerVersion, .rowsLost, .system: nil
    }
  }
}

extension StorageFailure {
  /// The corruption that caused the failure; `nil` if the disk or the caller is at fault.
  package var corruption: StorageCorruption? { underlying.flatMap { StorageCorruption($0) } }
}
