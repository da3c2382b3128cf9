internal import Database
internal import Platform
internal import Records

/// A step in the writer's queue.
struct QueuedStep: Sendable {
  let batch: StorageBatch
  /// The resulting applied frontier, for a step that replays stored bundles.
  let applied: Frontier?
  let attachments: [Attachment]
  /// The approximate memory size.
  let byteCount: Int

  init(_ batch: StorageBatch, applied: Frontier? = nil, attachments: [Attachment] = []) {
    self.attachments = attachments
    self.batch = batch
    self.applied = applied
    let otherBytes = batch.withheld.reduce(batch.rowsHash.count + batch.rowByteCount) {
      $0 + $1.bytes.count
    }
    byteCount = batch.bundles.reduce(otherBytes) { $0 + $1.header.bodyByteCount + 512 }
  }
}

/// The write connections of both databases.
///
/// Invariant:
/// - S1: `state.db` never reflects a bundle that is not durable in `log.db` or its tail.
struct WriterCore: Sendable {
  let log: LogStore
  let state: RowStore

  /// Makes one group durable.
  func commit(_ group: [QueuedStep]) throws(StorageFailure) {
    let batches = group.map(\.batch)
    let rows = batches.flatMap(\.rows)
    try log.commit(batches, group.flatMap(\.attachments), mayUseTail: !state.isLowOnSpace)
    var applied: [LaneID: UInt64] = [:]
    for step in group {
      for head in step.batch.heads {
        applied[head.lane] = head.number
      }
      for entry in step.applied?.entries ?? [] {
        try log.flush()
        let head = try log.withWriter(.log) { $0.head(of: entry.lane) }
        precondition(entry.number <= head, "S1: applied \(entry.number) of a lane held to \(head)")
        applied[entry.lane] = max(entry.number, applied[entry.lane] ?? 0)
      }
    }
    let rowsHash = batches.last { !$0.rowsHash.isEmpty }?.rowsHash ?? []
    try state.add(
      StateWriter.Step(
        sequence: batches.last?.sequence ?? 0, rows: rows, rowsHash: rowsHash, applied: applied,
        byteCount: batches.reduce(rowsHash.count + 256) { $0 + $1.rowByteCount }))
  }

  /// Durably stores or removes a metadata value.
  func storeMeta(_ key: String, _ value: [UInt8]?) throws(StorageFailure) {
    try log.withWriter(.meta) { log throws(SQLiteError) in
      let connection = log.connection
      try connection.transaction { () throws(SQLiteError) in
        try LogSchema.setMeta(key, value, in: connection)
        try MetadataChecksum.storeMeta(connection)
      }
    }
  }

  /// Prunes some or all bundles up to `positions`.
  ///
  /// The rows are synced first, since they cannot be rebuilt afterwards. Nothing is pruned while
  /// the disk is full.
  func prune(
    to positions: [LanePosition]
  ) throws(StorageFailure) -> Result<[LaneHead], StoredValueError> {
    try state.flush()
    do throws(StorageFailure) {
      try state.withWriter { (writer) throws(SQLiteError) in try writer.sync() }
    } catch  where error.underlying?.isDiskFull == true {
      return .success([])
    }
    return try log.withWriter(.log) { log throws(SQLiteError) in
      do {
        return .success(try BackgroundJob.expiry.hold { try log.prune(to: positions) })
      } catch let error as SQLiteError {
        guard error.isDiskFull else { throw error }
        return .success([])
      } catch {
        return .failure(error as? StoredValueError ?? StoredValueError("\(error)"))
      }
    }
  }

  /// Empties the tail and both write-ahead logs; false if that has to be tried again.
  func clearJournals(cleaningPages: Bool) throws(StorageFailure) -> Bool {
    try state.flush()
    var isStateLogEmpty = false
    try state.withWriter { (writer) throws(SQLiteError) in
      isStateLogEmpty = try state.checkpointer.truncateLog(
        writer.connection, cleaningPages: cleaningPages)
    }
    guard isStateLogEmpty else { return false }
    try log.flush()
    let isLogEmpty = try log.withWriter(.checkpoint) {
      [checkpointer = log.checkpointer] log throws(SQLiteError) in
      try checkpointer.truncateLog(log.connection, cleaningPages: cleaningPages)
    }
    if isLogEmpty { try log.maintain(zeroingTail: true) }
    return isLogEmpty
  }

  /// Leaves the files complete and marked as closed.
  func close(_ directory: String) throws(StorageFailure) {
    try state.flush()
    try state.withWriter { (writer) throws(SQLiteError) in
      try writer.connection.checkpointUnlessBlocked(truncating: true)
    }
    try log.removeTail()
    try log.withWriter(.checkpoint) { log throws(SQLiteError) in
      do throws(SQLiteError) {
        try LogSchema.setMeta(LogSchema.cleanKey, [1], in: log.connection)
        try log.connection.checkpointUnlessBlocked(truncating: true)
      } catch  where error.isDiskFull {
        // Without the flag, the next startup merely checks more.
      }
    }
  }
}
