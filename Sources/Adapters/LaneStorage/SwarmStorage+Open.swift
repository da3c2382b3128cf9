internal import Journal
internal import Database
internal import Platform
package import Records
package import Telemetry

extension SwarmStorage {
  /// Opens or creates a swarm's directory and recovers its contents.
  ///
  /// - Parameters:
  ///   - directory: the path; its parent must exist.
  ///   - tables: the tables of the live state. Rows with a different schema are dropped.
  ///   - options: limits and sizes.
  ///   - logger: the log for failures.
  ///   - onDurable: called on the writer thread with the highest durable sequence.
  ///   - onFailure: called once, on the failing thread; the owner must stop.
  ///   - onCorruption: called on any thread, possibly repeatedly, when a database is found corrupt;
  ///     the owner must stop and repair.
  /// - Returns: the running storage and the recovered contents.
  /// - Throws: `OpenStorageError`, whose description says what to do.
  package static func open(
    directory: String, tables: [TableSchema], options: StorageOptions = StorageOptions(),
    logger: Logger, onDurable: @escaping @Sendable (_ throughSequence: UInt64) -> Void,
    onFailure: @escaping @Sendable (StorageFailure) -> Void,
    onCorruption: @escaping @Sendable (StorageCorruption) -> Void = { _ in }
  ) throws(OpenStorageError) -> (storage: SwarmStorage, recovery: Recovery) {
    let opener = Opener(directory: directory, tables: tables, options: options)
    let lock = try opener.lock()
    let (core, content) = try opener.files()
    let mark = LaneMark(content.lanes.map(\.head), owner: options.owner?.node)
    let markFile = try opener.write(mark)
    let rows = core.state
    let parts = try opener.connections(content, rows)
    let scrubber = LaneScrubber(
      directory: directory, tables: tables, seconds: options.scrubSeconds,
      wasClosed: content.wasClosed, logger: logger, onCorruption: onCorruption)
    let storage = SwarmStorage(
      directory: directory, options: options, lock: lock,
      files: Writer(
        core: core, owner: options.owner?.node,
        markFile: markFile, mark: mark),
      readers: parts.readers, scrubber: scrubber, onDurable: onDurable
    ) { failure in
      let cause = failure.underlying?.description ?? "none"
      logger.log(.error, "storage failed; stopping", ["step": failure.description, "cause": cause])
      if let corruption = failure.corruption { onCorruption(corruption) }
      onFailure(failure)
    }
    logger.log(
      .info, "opened storage",
      [
        "directory": directory, "lanes": "\(content.lanes.count)", "closed": "\(content.wasClosed)",
        "rows": content.stateOrigin.name,
      ])
    if case .corrupt(let findings) = content.stateOrigin {
      logger.log(
        .warning, "the state database was corrupt; rebuilding it from the lanes",
        ["file": "\(directory)/\(StateSchema.file)", "found": findings.joined(separator: "; ")])
    }
    return (storage, parts.recovery)
  }
}

/// The steps of opening a directory.
private struct Opener: Sendable {
  let directory: String
  let tables: [TableSchema]
  let options: StorageOptions

  func lock() throws(OpenStorageError) -> DirectoryLock {
    try wrap(.log) {
      try Directory(directory).make()
      return try DirectoryLock(directory: directory)
    }
  }

  func write(_ mark: LaneMark) throws(OpenStorageError) -> JournalMark? {
    guard options.owner != nil else { return nil }
    return try wrap(.log) {
      let file = try JournalMark(of: directory)
      try file?.write(mark.counters)
      return file
    }
  }

  /// Opens both files, checks them against each other and clears the clean-shutdown flag.
  func files() throws(OpenStorageError) -> (WriterCore, RecoveredContent) {
    let log = try wrap(.log) { try OpenedLog(directory: directory, options) }
    let state = try wrap(.state) { try openRows(behind: log.store) }
    let content = RecoveredContent(
      lanes: log.lanes, applied: state.applied, rowsHash: state.rowsHash, proofs: log.proofs,
      withheld: log.withheld, wasClosed: log.wasClosed, stateOrigin: state.origin)
    let heads = content.heads
    for entry in content.applied.entries where entry.number > heads[entry.lane] {
      throw OpenStorageError(
        .logBehindState(lane: entry.lane, held: heads[entry.lane], applied: entry.number),
        directory: directory)
    }
    for lane in log.lanes where content.applied[lane.head.lane] < lane.base?.number ?? 0 {
      throw OpenStorageError(
        .rowsLost(lane: lane.head.lane, base: lane.base?.number ?? 0), directory: directory)
    }
    try wrap(.log) {
      let result = try log.store.withWriter(.meta) { log in
        Result { try LogSchema.setMeta(LogSchema.cleanKey, nil, in: log.connection) }
      }
      try result.get()
    }
    return (WriterCore(log: log.store, state: state.store), content)
  }

  private func openRows(behind log: LogStore) throws -> (
    store: RowStore, applied: Frontier, rowsHash: [UInt8], origin: StateOrigin
  ) {
    let state = try OpenedState.open(
      directory: directory, tables: tables, cacheBytes: options.stateCacheBytes)
    let applied = state.applied
    let rowsHash = state.rowsHash
    let origin = state.origin
    let writer = StateWriter(
      connection: state.connection, tables: state.layout, rowsHash: rowsHash, applied: applied)
    let rows = try RowStore(writer, behind: log, in: directory, tables: tables, options)
    return (rows, applied, rowsHash, origin)
  }

  /// Opens the read connections.
  func connections(
    _ content: RecoveredContent, _ rows: RowStore
  ) throws(OpenStorageError) -> (
    recovery: Recovery,
    readers: Readers
  ) {
    do throws(SQLiteError) {
      return (
        try Recovery(content, directory: directory),

        try Readers(directory: directory, options: options, rows: rows)
      )
    } catch {
      throw OpenStorageError(.database, directory: directory, underlying: error)
    }
  }

  /// Converts an error on one file into an `OpenStorageError`.
  private func wrap<Result>(
    _ file: DatabaseFile, _ body: () throws -> Result
  ) throws(OpenStorageError) -> Result {
    do { return try body() } catch { throw OpenStorageError(error, in: file, directory: directory) }
  }
}
