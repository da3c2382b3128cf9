/// An imminent change to the files of a `Directory`.
package enum FileOperation: Hashable, Sendable {
  /// A file is created or opened for writing.
  case open(file: String)
  /// Disk space is allocated.
  case reserve(file: String, byteCount: Int)
  /// Bytes are written; `isDurable` when they are on the disk when the write returns.
  case write(file: String, offset: Int, byteCount: Int, isDurable: Bool)
  /// Earlier writes are made durable.
  case sync(file: String)
  /// A file gets its final name.
  case rename(from: String, to: String)
  /// A file is removed.
  case remove(file: String)
  /// The names in the directory are made durable.
  case syncDirectory
}

/// A hook before each `FileOperation`, with which tests inject faults or copy the files as a crash
/// at that moment would leave them.
package struct FileInterception: Sendable {
  /// The outcome of an intercepted operation.
  package enum Verdict: Hashable, Sendable {
    /// The operation runs.
    case proceed
    /// The operation fails with an error number, without running.
    case fail(code: Int32)
    /// Only the first bytes are written, then it fails with an error number.
    case tear(byteCount: Int, code: Int32)
  }

  /// Decides before each operation, on the thread that does it.
  package let decide: @Sendable (FileOperation) -> Verdict

  package init(_ decide: @escaping @Sendable (FileOperation) -> Verdict) {
    self.decide = decide
  }

  /// Throws unless the operation may proceed.
  func check(_ operation: FileOperation, _ verb: String, _ name: String) throws(IOError) {
    switch decide(operation) {
    case .proceed: return
    case .fail(let code), .tear(_, let code): throw IOError(verb, name, code: code)
    }
  }
}
