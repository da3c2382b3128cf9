package import Journal
package import Platform

/// A failure to open the directory of a control log; nothing durable was changed in it.
package struct OpenControlStorageError: Error, Hashable, Sendable {
  /// What is wrong.
  package enum Reason: Hashable, Sendable {
    /// Another process holds the directory; `nil` when it did not say which.
    case locked(processIdentifier: Int32?)
    /// Something that was durable is gone or changed.
    case damaged([JournalDamage])
    /// The operating system refused an operation.
    case system(IOError)
  }

  /// What is wrong.
  package let reason: Reason
  /// The directory.
  package let directory: String

  init(_ reason: Reason, directory: String) {
    self.reason = reason
    self.directory = directory
  }
}

extension OpenControlStorageError: CustomStringConvertible {
  package var description: String {
    switch reason {
    case .locked(let holder):
      let name = holder.map { "process \($0)" } ?? "another process"
      return "\(directory) is in use by \(name); stop it first"
    case .damaged(let damages):
      let list = damages.map(\.description).joined(separator: "; ")
      return
        """
        \(directory) is corrupt (\(list)); move the directory away and start the node again: it \
        rejoins the Raft group as a new incarnation; never start from a copy of the old files, \
        because a node that forgets its vote can elect two leaders
        """
    case .system(let failure):
      return "\(directory): \(failure)"
    }
  }
}
