package import Platform

/// A failure to open a journal's directory; nothing durable was changed in it.
package struct OpenJournalError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The kinds of failure.
  package enum Reason: Error, Hashable, Sendable {
    /// Another process holds the directory lock; `nil` if its PID is unknown.
    case locked(processIdentifier: Int32?)
    /// Durable data is missing or altered.
    case corrupt([JournalCorruption])
    /// The journal was written for another owner.
    case foreign(owner: String)
    /// A system call failed.
    case system(IOError)
  }

  package let reason: Reason
  private let directory: String
  private let recovery: String

  /// Classifies an error thrown while opening. `recovery` describes how a node recovers without the
  /// directory.
  package init(_ error: any Error, directory: String, recovery: String) {
    self.directory = directory
    self.recovery = recovery
    reason =
      switch error {
      case let reason as Reason: reason
      case let failure as IOError: .system(failure)
      case let corruption as JournalCorruption: .corrupt([corruption])
      case let lockError as DirectoryLock.Held:
        .locked(processIdentifier: lockError.processIdentifier)
      default: preconditionFailure("opening a journal threw \(error)")
      }
  }

  package var description: String {
    switch reason {
    case .locked(let holder): DirectoryLock.advice(directory, holder: holder)
    case .corrupt(let corruptions):
      "\(directory) is corrupt (\(corruptions.map(\.description).joined(separator: "; "))); "
        + "move the directory away and start the node again: \(recovery)"
    case .foreign(let owner): "\(directory) belongs to \(owner); use a separate directory"
    case .system(let failure): "\(directory): \(failure)"
    }
  }
}
