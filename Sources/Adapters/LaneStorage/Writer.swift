internal import Database
internal import Journal
internal import Records

/// The lanes' side of a `GroupWriter`: named values, then all queued steps with one sync, then
/// pruning and checkpoints.
struct Writer: GroupLog {
  static let closed = StorageFailure(.closed)

  let holder: WriterHolder
  let rows: RowStore
  /// The checkpointer of the log.
  let checkpointer: Checkpointer
  /// The requests that go with the group being written.
  var requests = WriterRequests()

  mutating func beginGroup(_ shared: inout WriterShared) { swap(&requests, &shared.requests) }

  mutating func write(_ group: [QueuedStep], for writer: GroupWriter<Writer>) throws(StorageFailure)
  {
    defer { requests = WriterRequests() }
    for request in requests.values {
      try holder.withCore { (core) throws(StorageFailure) in
        try core.storeMeta(request.key, request.value)
      }
      request.completion()
    }
    if let last = group.last?.batch.sequence {
      try holder.withCore { (core) throws(StorageFailure) in try core.commit(group) }
      writer.acknowledge(through: last, stepCount: group.count) { $0.statistics.groups += 1 }
    }
    if let pruning = requests.pruning {
      pruning.completion(
        try holder.withCore { (core) throws(StorageFailure) in try core.prune(to: pruning.positions)
        })
    }
    let isFinished = try holder.withCore { [checkpointer] (core) throws(StorageFailure) in
      do throws(SQLiteError) { return try checkpointer.advance(core.log.connection) } catch {
        throw StorageFailure(.checkpoint, error)
      }
    }
    if isFinished { writer.update { $0.statistics.checkpoints += 1 } }
  }
}
