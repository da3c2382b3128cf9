package import Journal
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
  ) throws(OpenJournalError) -> Opened {
    options.check()
    let directory = Directory(path, interception: options.interception)
    do {
      try directory.make()
      let lock = try DirectoryLock(directory: path)
      var scan = try DirectoryScan(directory)
      let isNew = scan.isNew
      if isNew {
        try JournalMark.remove(of: path)
        try HardStateFile.create(
          directory, BlockWriter(), after: HardStateSlot(counter: 0, life: newLife))
        scan = try DirectoryScan(directory)
      }
      guard let recovery = scan.recovery, let slots = scan.slots, let log = scan.log else {
        throw OpenJournalError.Reason.damaged(scan.damages)
      }
      let disk = try ControlDisk(
        directory, scan, slots, log: log, recovery, segmentBytes: options.segmentBytes,
        reserve: options.reserve)
      for flaw in log.chain.flaws {
        logger.log(.warning, "restored a block of the Raft log", ["block": "\(flaw)"])
      }
      if let torn = log.torn {
        logger.log(
          .warning, "discarded a torn write at the end of the Raft log",
          ["file": torn.file, "offset": String(torn.end)])
      }
      var shared = ControlDisk.Shared()
      shared.observe(disk)
      let writer = GroupWriter(
        disk, shared: shared, stepsMax: options.queuedStepsMax, bytesMax: options.queuedBytesMax,
        onDurable: onDurable
      ) { failure in
        logger.log(.error, "Raft storage failed; stopping", ["cause": failure.description])
        onFailure(failure)
      }
      let storage = ControlStorage(files: directory, life: disk.life, lock: lock, writer: writer)
      return Opened(storage: storage, recovery: recovery, isNew: isNew)
    } catch {
      throw OpenJournalError(
        error, directory: path,
        recovery: "it rejoins the Raft group as a new incarnation, if a majority is left; of "
          + "two voters run 'recover --sole-voter' at the other, and restore a single node from a "
          + "backup; never start from a copy of the old files, because a node that forgets "
          + "its vote can elect two leaders"
      )
    }
  }

}
