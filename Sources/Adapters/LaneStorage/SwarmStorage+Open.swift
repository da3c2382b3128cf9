internal import Journal
internal import Database
internal import Platform
package import Records
package import Telemetry

extension SwarmStorage {
  /// Opens or makes the directory of one swarm and tells what it holds.
  ///
  /// - Parameters:
  ///   - directory: the path; its parent must exist.
  ///   - tables: the tables of the live state. Rows made with other tables are dropped.
  ///   - options: limits and sizes.
  ///   - logger: where failures are told.
  ///   - onDurable: called on the writer's thread with the sequence up to which all is durable.
  ///   - onFailure: called once, on the thread that met the failure; the owner must stop.
  ///   - onDamage: called on any thread whenever a database is found damaged, also again; the owner
  ///     must stop and repair.
  /// - Returns: storage that is ready for steps, and what the directory held.
  /// - Throws: `OpenStorageError`, whose description says what to do.
  package static func open(
    directory: String, tables: [TableSchema], options: StorageOptions = StorageOptions(),
    logger: Logger, onDurable: @escaping @Sendable (_ throughSequence: UInt64) -> Void,
    onFailure: @escaping @Sendable (StorageFailure) -> Void,
    onDamage: @escaping @Sendable (StorageDamage) -> Void = { _ in }
  ) throws(OpenStorageError) -> (storage: SwarmStorage, recovery: Recovery) {
    let opening = Opening(directory: directory, tables: tables, options: options)
    let lock = try opening.lock()
    let (core, content) = try opening.files()
    let mark = LaneMark(content.lanes.map(\.head), owner: options.owner?.node)
    let markFile = try opening.write(mark)
    let rows = core.state
    let parts = try opening.connections(content, rows)
    let scrubber = LaneScrubber(
      directory: directory, tables: tables, seconds: options.scrubSeconds,
      wasClosed: content.wasClosed, logger: logger, onDamage: onDamage)
    let storage = SwarmStorage(
      directory: directory, options: options, lock: lock,
      files: Writer(
        core: core, checkpointer: parts.checkpointer, owner: options.owner?.node,
        markFile: markFile, mark: mark),
      readers: parts.readers, scrubber: scrubber, onDurable: onDurable
    ) { failure in
      let cause = failure.underlying?.description ?? "none"
      logger.log(.error, "storage failed; stopping", ["step": failure.description, "cause": cause])
      if let damage = failure.damage { onDamage(damage) }
      onFailure(failure)
    }
    logger.log(
      .info, "opened storage",
      [
        "directory": directory, "lanes": "\(content.lanes.count)", "closed": "\(content.wasClosed)",
        "rows": content.stateOrigin.name,
      ])
    if case .damaged(let findings) = content.stateOrigin {
      logger.log(
        .warning, "the state database was corrupt; rebuilding it from the lanes",
        ["file": "\(directory)/\(StateSchema.file)", "found": findings.joined(separator: "; ")])
    }
    return (storage, parts.recovery)
  }
}

/// The steps of opening a directory.
private struct Opening: Sendable {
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

  /// Opens both files, checks them against each other and notes that they are open now.
  func files() throws(OpenStorageError) -> (WriterCore, RecoveredContent) {
    let log = try wrap(.log) { try OpenedLog(directory: directory, options) }
    let state = try wrap(.state) { try openRows(behind: log.store) }
    let content = RecoveredContent(
      lanes: log.lanes, applied: state.applied, rowSet: state.rowSet, proofs: log.proofs,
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
      let cleared = try log.store.withWriter(.meta) { log in
        Result { try LogSchema.setMeta(LogSchema.cleanKey, nil, in: log.connection) }
      }
      try cleared.get()
    }
    return (WriterCore(log: log.store, state: state.store), content)
  }

  private func openRows(behind log: LogStore) throws -> (
    store: RowStore, applied: Frontier, rowSet: [UInt8], origin: StateOrigin
  ) {
    let state = try OpenedState.open(
      directory: directory, tables: tables, cacheBytes: options.stateCacheBytes)
    let (applied, rowSet, origin) = (state.applied, state.rowSet, state.origin)
    let writer = StateWriter(
      connection: state.connection, tables: state.layout, rowSet: rowSet, applied: applied)
    return (try RowStore(writer, behind: log, in: directory, options), applied, rowSet, origin)
  }

  /// Opens the connections that only read or move.
  func connections(
    _ content: RecoveredContent, _ rows: RowStore
  ) throws(OpenStorageError) -> (
    recovery: Recovery, checkpointer: Checkpointer,
    readers: Readers
  ) {
    do throws(SQLiteError) {
      return (
        try Recovery(content, directory: directory),
        try Checkpointer(DatabaseFile.log.file(in: directory), pagesMax: options.checkpointPages),
        try Readers(directory: directory, options: options, rows: rows)
      )
    } catch {
      throw OpenStorageError(.database, directory: directory, underlying: error)
    }
  }

  /// Says what a failure on one file means for the directory.
  private func wrap<Result>(
    _ file: DatabaseFile, _ body: () throws -> Result
  ) throws(OpenStorageError) -> Result {
    do { return try body() } catch { throw OpenStorageError(error, in: file, directory: directory) }
  }
}
