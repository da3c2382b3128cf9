internal import Database
internal import Platform
internal import Records
internal import Synchronization

/// One step with how far the rows reflect the lanes after it, where the step itself does not tell.
struct QueuedStep: Sendable {
  let batch: StorageBatch
  /// For steps that replay bundles that are already stored.
  let applied: Frontier?
  /// About how much memory the step holds.
  let byteCount: Int

  init(_ batch: StorageBatch, applied: Frontier? = nil) {
    self.batch = batch
    self.applied = applied
    let rest = batch.withheld.reduce(batch.rowSet.count + batch.rowByteCount) {
      $0 + $1.bytes.count
    }
    byteCount = batch.bundles.reduce(rest) { $0 + $1.header.bodyByteCount + 512 }
  }
}

/// The two connections that change the files.
///
/// Invariant:
/// - S1: `state.db` never reflects a bundle that `log.db` does not hold durably. The lanes are
///   committed and synced first; only then are the rows.
struct WriterCore {
  var log: LogWriter
  let state: RowStore
  /// Where writes wait when the disk is full.
  let reserve: DiskReserve?

  /// Makes one group durable.
  mutating func commit(_ group: [QueuedStep]) throws(StorageFailure) {
    let batches = group.map(\.batch)
    try reserve.write(.log) { () throws(SQLiteError) in try log.commit(batches) }
    var applied: [LaneID: UInt64] = [:]
    for step in group {
      for head in step.batch.heads {
        applied[head.lane] = head.number
      }
      for entry in step.applied?.entries ?? [] {
        let head = log.head(of: entry.lane)
        precondition(entry.number <= head, "S1: applied \(entry.number) of a lane held to \(head)")
        applied[entry.lane] = max(entry.number, applied[entry.lane] ?? 0)
      }
    }
    let rowSet = batches.last { !$0.rowSet.isEmpty }?.rowSet ?? []
    try state.add(
      StateWriter.Step(
        rows: batches.flatMap(\.rows), rowSet: rowSet, applied: applied,
        byteCount: batches.reduce(rowSet.count + 256) { $0 + $1.rowByteCount }))
  }

  /// Stores a named value, or removes it; it is synced when this returns.
  func storeMeta(_ key: String, _ value: [UInt8]?) throws(StorageFailure) {
    let connection = log.connection
    try reserve.write(.meta) { () throws(SQLiteError) in
      try connection.transaction { () throws(SQLiteError) in
        try LogSchema.setMeta(key, value, in: connection)
        try MetadataChecksum.storeMeta(connection)
      }
    }
  }

  /// Lets go of bundles up to the positions given, or of a part of them.
  ///
  /// What the rows reflect must be on the disk first: nothing leads to them again afterwards. On a
  /// full disk nothing is let go of until there is room.
  func prune(
    to positions: [LanePosition]
  ) throws(StorageFailure) -> Result<[LaneHead], StoredValueError> {
    try state.flush()
    do throws(StorageFailure) {
      try state.withWriter { (writer) throws(SQLiteError) in try writer.sync() }
    } catch  where error.underlying?.isDiskFull == true {
      return .success([])
    }
    do {
      return .success(try log.prune(to: positions))
    } catch let error as StoredValueError {
      return .failure(error)
    } catch let error as SQLiteError where error.isDiskFull {
      return .success([])
    } catch {
      throw StorageFailure(.log, error as? SQLiteError)
    }
  }

  /// Leaves the files complete and marked as closed.
  func close() throws(StorageFailure) {
    try state.flush()
    try state.withWriter { (writer) throws(SQLiteError) in
      try writer.connection.checkpointUnlessBlocked(truncating: true)
    }
    do throws(SQLiteError) {
      try LogSchema.setMeta(LogSchema.cleanKey, [1], in: log.connection)
      try log.connection.checkpointUnlessBlocked(truncating: true)
    } catch  where error.isDiskFull {
      // Without the mark the next opening looks at more.
    } catch {
      throw StorageFailure(.checkpoint, error)
    }
  }
}

extension DiskReserve? {
  /// Runs a write, waiting while the disk is full; any other error is a failure of `step`.
  fileprivate func write(
    _ step: StorageFailure.Step, _ body: () throws(SQLiteError) -> Void
  ) throws(StorageFailure) {
    do throws(SQLiteError) { try whenRoom(\.isDiskFull, body) } catch { throw .init(step, error) }
  }
}

/// Holds the writing connections for the writer's thread and for named values.
final class WriterHolder: Sendable {
  private let core: Mutex<WriterCore?>

  init(_ core: sending WriterCore) {
    self.core = Mutex(core)
  }

  /// Runs `body` on the connections, one caller at a time.
  func withCore<Result: Sendable>(
    _ body: (inout WriterCore) throws(StorageFailure) -> Result
  ) throws(StorageFailure) -> Result {
    try core.withLock { (slot) throws(StorageFailure) in
      guard var core = slot else { throw StorageFailure(.closed) }
      // Moved out and back, so that the dictionary inside is changed in place.
      slot = nil
      defer { slot = core }
      return try body(&core)
    }
  }

  /// Closes the connections.
  func close() {
    core.withLock { $0 = nil }
  }
}
