package import Platform

/// What is wrong with a file of a control log.
package struct ControlDamage: Hashable, Sendable {
  /// The file's name in the directory.
  package let file: String
  /// Where in the file, in bytes.
  package let offset: UInt64
  /// What was found there.
  package let finding: String

  init(_ file: String, at offset: Int = 0, _ finding: String) {
    self.file = file
    self.offset = UInt64(offset)
    self.finding = finding
  }
}

extension ControlDamage: CustomStringConvertible {
  package var description: String { "\(file) at byte \(offset): \(finding)" }
}

extension IOError {
  package static let closed = IOError("use", "closed storage", code: 0)
}

/// Why the directory of a control log could not be opened; nothing durable was changed in it.
package struct OpenControlStorageError: Error, Hashable, Sendable {
  /// What is wrong.
  package enum Reason: Hashable, Sendable {
    /// Another process holds the directory; `nil` when it did not say which.
    case locked(processIdentifier: Int32?)
    /// Something that was durable is gone or changed.
    case damaged([ControlDamage])
    /// The operating system refused an operation.
    case system(ControlStorageFailure)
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
