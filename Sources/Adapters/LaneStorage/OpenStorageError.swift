package import Database
internal import Platform
internal import Primitives
package import Records

/// A failure to open a swarm's directory; no bundle, row or metadata was changed.
package struct OpenStorageError: Error, Sendable {
  /// The kinds of failure.
  package enum Reason: Hashable, Sendable {
    /// Another process holds the directory lock; `nil` if its PID is unknown.
    case locked(processIdentifier: Int32?)
    /// A file was written by a newer release.
    case newerVersion(file: String, found: Int64, known: Int64)
    /// SQLite or the checks found the lanes corrupt.
    case logCorrupt(findings: [String])
    /// The rows reflect a bundle that the lanes lack, so the disk lost synced data.
    case logBehindState(lane: LaneID, held: UInt64, applied: UInt64)
    /// The rows are missing or corrupt, and cannot be rebuilt because a lane is pruned.
    case rowsLost(lane: LaneID, base: UInt64)
    /// A system call failed.
    case system(code: Int32, operation: String)
    /// SQLite failed for a reason other than corruption.
    case database
  }

  package let reason: Reason
  package let directory: String
  /// SQLite's error, when there is one.
  package let underlying: SQLiteError?

  init(_ reason: Reason, directory: String, underlying: SQLiteError? = nil) {
    self.reason = reason
    self.directory = directory
    self.underlying = underlying
  }

  /// Classifies a failure to lock the directory or to open one of its databases.
  init(_ error: any Error, in file: DatabaseFile, directory: String) {
    switch error {
    case let error as OpenStorageError: self = error
    case let lockError as DirectoryLock.Held:
      self.init(.locked(processIdentifier: lockError.processIdentifier), directory: directory)
    case let error as IOError:
      self.init(.system(code: error.code, operation: error.operation), directory: directory)
    case let error as SQLiteError where error.isCorruptOrMismatched:
      self.init(.logCorrupt(findings: [error.message]), directory: directory)
    default:
      if let versions = (error as? SQLiteError)?.newerVersion {
        let found = versions.found
        let known = versions.supported
        self.init(.newerVersion(file: file.name, found: found, known: known), directory: directory)
      } else {
        self.init(.database, directory: directory, underlying: error as? SQLiteError)
      }
    }
  }
}

extension OpenStorageError: CustomStringConvertible {
  /// The problem and its remedy, without the underlying error.
  package var description: String {
    let freshStart =
      """
      move the directory away and start the node again: it joins with a new lane epoch and \
      fetches every lane from its peers; never start from a copy of the old files, because a node \
      that reuses sequence numbers in its lane is excluded for equivocation
      """
    switch reason {
    case .locked(let holder):
      return DirectoryLock.advice(directory, holder: holder)
    case .newerVersion(let file, let found, let known):
      return
        """
        \(directory)/\(file) has version \(found), but this binary supports up to \(known); run a \
        newer release
        """
    case .logCorrupt(let findings):
      let list = findings.joined(separator: "; ")
      return "\(directory)/log.db is corrupt (\(list)); \(freshStart)"
    case .logBehindState(let lane, let held, let applied):
      return """
        \(directory)/log.db or log.tail has lost durable bundles: lane \(lane.digest.short) ends \
        at \(held) but bundle \(applied) was applied; \(freshStart)
        """
    case .rowsLost(let lane, let base):
      return
        """
        \(directory)/state.db lacks the rows derived from lane \(lane.digest.short) up to bundle \
        \(base), and log.db begins after that bundle; \(freshStart)
        """
    case .system(let code, let operation):
      return "\(directory): could not \(operation): \(SystemError.text(code))"
    case .database:
      return "\(directory) could not be opened"
    }
  }
}

/// A fatal storage error: the owner must stop too and reopen the directory.
package struct StorageFailure: Error, Hashable, Sendable {
  /// The operation that failed.
  package enum Step: Hashable, Sendable {
    /// Appending to the lanes, the sync included.
    case log
    /// Changing the rows.
    case state
    /// Checkpointing a write-ahead log.
    case checkpoint
    /// Storing or reading metadata.
    case meta
    /// Storage was already closed.
    case closed
  }

  package let step: Step
  /// SQLite's error; `nil` when storage was closed.
  package let underlying: SQLiteError?

  init(_ step: Step, _ underlying: SQLiteError? = nil) {
    self.step = step
    self.underlying = underlying
  }
}

extension StorageFailure: CustomStringConvertible {
  package var description: String {
    switch step {
    case .log: "appending to the lanes failed"
    case .state: "updating the rows failed"
    case .checkpoint: "checkpointing a write-ahead log failed"
    case .meta: "storing a named value failed"
    case .closed: "storage is closed"
    }
  }
}
