package import Database
internal import Platform
internal import Primitives
package import Records

/// Why the ledger's database could not be opened or used.
package struct LedgerError: Error, Hashable, Sendable {
  /// What is wrong.
  package enum Reason: Hashable, Sendable {
    /// Another process holds the directory; `nil` when it did not say which.
    case locked(processIdentifier: Int32?)
    /// The file was written by a newer program.
    case newerVersion(found: Int64, known: Int64)
    /// The file has rows of a table that this program does not know.
    case unknownTable(Int64)
    /// The file is that of another chain.
    case otherChain(found: ChainID)
    /// The file is not what was written. It can be set aside and rebuilt from blocks of others.
    case damaged([LedgerFinding])
    /// The operating system refused an operation.
    case system(code: Int32, operation: String)
    /// SQLite failed for another reason: a full disk, an I/O error.
    case database(SQLiteError)
    /// An earlier commit failed: nobody knows what the disk holds before the file is opened anew.
    case stopped
  }

  /// What is wrong.
  package let reason: Reason
  /// The directory.
  package let directory: String

  init(_ reason: Reason, directory: String) {
    self.reason = reason
    self.directory = directory
  }

  /// Whether setting the file aside and building it anew is the way on.
  package var isDamage: Bool {
    switch reason {
    case .damaged: true
    case .locked, .newerVersion, .unknownTable, .otherChain, .system, .database, .stopped: false
    }
  }
}

extension LedgerError: CustomStringConvertible {
  /// What is wrong and what to do about it.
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
    case .damaged(let findings):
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
  /// What SQLite's answer means.
  init(_ error: SQLiteError, directory: String) {
    if let versions = error.newerVersion {
      self.init(.newerVersion(found: versions.found, known: versions.known), directory: directory)
      return
    }
    let finding = LedgerFinding("database", error.context, error.message)
    self.init(
      error.isCorruption ? .damaged([finding]) : .database(error), directory: directory)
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
    } catch let held as DirectoryLock.Held {
      throw LedgerError(.locked(processIdentifier: held.processIdentifier), directory: directory)
    } catch {
      preconditionFailure("\(error) is not a failure of storage")
    }
  }
}
