package import Database
internal import Platform
internal import Primitives
package import Records

/// A failure to open or use the ledger's database.
package struct LedgerError: Error, Hashable, Sendable {
  /// The kinds of failure.
  package enum Reason: Hashable, Sendable {
    /// Another process holds the directory lock; `nil` if its PID is unknown.
    case locked(processIdentifier: Int32?)
    /// The file was written by a newer release.
    case newerVersion(found: Int64, known: Int64)
    /// The file has rows of a table unknown to this release.
    case unknownTable(Int64)
    /// The file belongs to another chain.
    case otherChain(found: ChainID)
    /// The file is corrupt. It can be set aside and rebuilt from peers' blocks.
    case corrupt([LedgerFinding])
    /// A system call failed.
    case system(code: Int32, operation: String)
    /// SQLite failed for another reason: a full disk, an I/O error.
    case database(SQLiteError)
    /// An earlier commit failed, so the on-disk state is unknown until the file is reopened.
    case stopped
  }

  package let reason: Reason
  package let directory: String

  init(_ reason: Reason, directory: String) {
    self.reason = reason
    self.directory = directory
  }

  /// Whether the remedy is to set the file aside and rebuild it.
  package var isCorruption: Bool {
    switch reason {
    case .corrupt: true
    case .locked, .newerVersion, .unknownTable, .otherChain, .system, .database, .stopped: false
    }
  }
}

extension LedgerError: CustomStringConvertible {
  /// The problem and its remedy.
  package var description: String {
    switch reason {
    case .locked(let holder):
      return DirectoryLock.advice(directory, holder: holder)
    case .newerVersion(let found, let known):
      return
        """
        \(directory)/ledger.db has version \(found), but this binary supports up to \(known); run \
        a newer release
        """
    case .unknownTable(let number):
      return
        """
        \(directory)/ledger.db has rows of table \(number), which this binary does not support; \
        run a newer release
        """
    case .otherChain(let found):
      return
        """
        \(directory)/ledger.db belongs to chain \(found.digest.short); use a separate directory \
        for each chain
        """
    case .corrupt(let findings):
      let list = findings.map(\.description).joined(separator: "; ")
      return "\(directory)/ledger.db is corrupt (\(list)); it will be set aside and rebuilt"
    case .system(let code, let operation):
      return "\(directory): could not \(operation): \(SystemError.text(code))"
    case .database(let error):
      return "\(directory)/ledger.db: \(error)"
    case .stopped:
      return "\(directory)/ledger.db failed earlier; restart the node"
    }
  }
}

extension LedgerError {
  /// Classifies a SQLite error.
  init(_ error: SQLiteError, directory: String) {
    if let versions = error.newerVersion {
      self.init(
        .newerVersion(found: versions.found, known: versions.supported), directory: directory)
      return
    }
    let finding = LedgerFinding("database", error.context, error.message)
    self.init(
      error.isCorruption ? .corrupt([finding]) : .database(error), directory: directory)
  }

  /// Runs `body`, which uses the ledger's files in `directory`, and classifies its failure.
  static func wrapping<Value>(
    in directory: String, _ body: () throws -> Value
  ) throws(LedgerError) -> Value {
    do {
      return try body()
    } catch let error as SQLiteError {
      throw LedgerError(error, directory: directory)
    } catch let error as IOError {
      throw LedgerError(.system(code: error.code, operation: error.operation), directory: directory)
    } catch let lockError as DirectoryLock.Held {
      throw LedgerError(
        .locked(processIdentifier: lockError.processIdentifier), directory: directory)
    } catch {
      preconditionFailure("\(error) is not a failure of storage")
    }
  }
}
