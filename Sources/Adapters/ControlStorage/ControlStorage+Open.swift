internal import Journal
package import Platform
package import Records
package import Telemetry

extension ControlStorage {
  /// Storage that was opened, and what it held.
  package struct Opened: Sendable {
    /// The storage, ready for steps.
    package let storage: ControlStorage
    /// What the node starts from.
    package let recovery: ControlRecovery
    /// Whether the directory was new: the life is the one that was given.
    package let isNew: Bool
  }

  /// Opens a directory, which is made when it is missing, and recovers what it holds.
  ///
  /// - Parameters:
  ///   - path: the path; its parent exists.
  ///   - newLife: the life that a new control log gets; durable before this returns.
  ///   - options: the limits.
  ///   - logger: where failures go.
  ///   - onDurable: told that all steps up to a sequence are durable, on the thread that writes;
  ///     sequences ascend. It must return soon and not call `flush` or `close`.
  ///   - onFailure: told at most once that storage has stopped, on the same thread.
  /// - Returns: the storage, running, and what its files held.
  /// - Throws: why the directory cannot be used; nothing that was durable has been changed then.
  package static func open(
    directory path: String, newLife: UInt64, options: ControlStorageOptions = .init(),
    logger: Logger = .silent, onDurable: @escaping @Sendable (UInt64) -> Void,
    onFailure: @escaping @Sendable (IOError) -> Void
  ) throws(OpenControlStorageError) -> Opened {
    options.check()
    let directory = Directory(path, interception: options.interception)
    try translate(path) { () throws(IOError) in try directory.make() }
    let lock = try takeLock(path)
    let (scan, isNew) = try translate(path) { () throws(IOError) in
      let scan = try DirectoryScan(directory)
      guard scan.isNew else { return (scan, false) }
      try HardStateFile.create(directory, BlockWriter(), life: newLife)
      return (try DirectoryScan(directory), true)
    }
    guard let recovery = scan.recovery, let slots = scan.slots, let log = scan.log else {
      throw OpenControlStorageError(.damaged(scan.damages), directory: path)
    }
    let disk = try translate(path) { () throws(IOError) in
      try ControlDisk(
        directory, scan, slots, log: log, recovery, segmentBytes: options.segmentBytes,
        reserve: options.reserve)
    }
    if let torn = log.torn {
      logger.log(
        .warning, "discarded a torn write at the end of the Raft log",
        [LogField("file", torn.file), LogField("offset", String(torn.end))])
    }
    var shared = ControlDisk.Shared()
    shared.observe(disk)
    let writer = GroupWriter(
      disk, shared: shared, stepsMax: options.queuedStepsMax, bytesMax: options.queuedBytesMax,
      onDurable: onDurable
    ) { failure in
      logger.log(.error, "Raft storage failed; stopping", [LogField("cause", failure.description)])
      onFailure(failure)
    }
    let storage = ControlStorage(files: directory, life: disk.life, lock: lock, writer: writer)
    return Opened(storage: storage, recovery: recovery, isNew: isNew)
  }

  private static func takeLock(_ path: String) throws(OpenControlStorageError) -> DirectoryLock {
    do throws(DirectoryLock.Refusal) {
      return try DirectoryLock(directory: path)
    } catch {
      switch error {
      case .held(let processIdentifier):
        throw OpenControlStorageError(
          .locked(processIdentifier: processIdentifier), directory: path)
      case .system(let code, let operation):
        throw OpenControlStorageError(
          .system(IOError(operation, path, code: code)), directory: path)
      }
    }
  }

  private static func translate<Result>(
    _ path: String, _ body: () throws(IOError) -> Result
  ) throws(OpenControlStorageError) -> Result {
    do throws(IOError) {
      return try body()
    } catch {
      throw OpenControlStorageError(.system(error), directory: path)
    }
  }
}
