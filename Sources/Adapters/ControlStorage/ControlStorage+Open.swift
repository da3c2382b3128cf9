package import Journal
package import Platform
package import Records
package import Telemetry

extension ControlStorage {
  /// Opened storage with its recovered state.
  package struct Opened: Sendable {
    package let storage: ControlStorage
    /// The state that the node starts from.
    package let recovery: ControlRecovery
    /// Whether the directory was new, and so has the given Raft incarnation.
    package let isNew: Bool
  }

  /// Opens a directory, creating it if missing, and recovers its state.
  ///
  /// - Parameters:
  ///   - path: the directory, whose parent must exist.
  ///   - newRaftIncarnation: the incarnation for a new Raft log; durable before this returns.
  ///   - options: the limits.
  ///   - logger: the log for failures.
  ///   - onDurable: called on the writer thread with the highest durable sequence, in ascending
  ///     order. It must return quickly and not call `flush` or `close`.
  ///   - onFailure: called at most once, on the writer thread, when storage fails.
  /// - Returns: the running storage and its recovered state.
  /// - Throws: `OpenJournalError` if the directory is unusable; durable data is left unchanged.
  package static func open(
    directory path: String, newRaftIncarnation: UInt64, options: ControlStorageOptions = .init(),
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
          directory, BlockWriter(),
          after: HardStateSlot(counter: 0, raftIncarnation: newRaftIncarnation))
        scan = try DirectoryScan(directory)
      }
      guard let recovery = scan.recovery, let slots = scan.slots, let log = scan.log else {
        throw OpenJournalError.Reason.corrupt(scan.corruptions)
      }
      let disk = try ControlDisk(
        directory, scan, slots, log: log, recovery, segmentBytes: options.segmentBytes,
        reserve: options.reserve)
      for block in log.chain.restorableBlocks {
        logger.log(.warning, "restored a block of the Raft log", ["block": "\(block)"])
      }
      if let torn = log.tornSegment {
        logger.log(
          .warning, "discarded a torn write at the end of the Raft log",
          ["file": torn.file, "offset": String(torn.end)])
      }
      var shared = ControlDisk.SharedState()
      shared.observe(disk)
      let writer = GroupWriter(
        disk, shared: shared, stepsMax: options.queuedStepsMax, bytesMax: options.queuedBytesMax,
        onDurable: onDurable
      ) { failure in
        logger.log(.error, "Raft storage failed; stopping", ["cause": failure.description])
        onFailure(failure)
      }
      let storage = ControlStorage(
        files: directory, raftIncarnation: disk.raftIncarnation, lock: lock, writer: writer)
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
