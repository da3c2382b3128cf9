internal import Database
internal import Journal
internal import Records

/// The lanes' side of a `GroupWriter`: named values, then all queued steps with one sync, then
/// pruning and checkpoints.
struct Writer: GroupLog {
  static let closed = StorageFailure(.closed)

  let holder: WriterHolder
  /// The checkpointer of each file.
  let checkpointers: [(file: DatabaseFile, checkpointer: Checkpointer)]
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
    let finished = try advanceCheckpoints()
    if finished > 0 { writer.update { $0.statistics.checkpoints += finished } }
  }

  /// Returns the number of checkpoints that were finished.
  private func advanceCheckpoints() throws(StorageFailure) -> UInt64 {
    try holder.withCore { (core) throws(StorageFailure) in
      var finished: UInt64 = 0
      for (file, checkpointer) in checkpointers {
        do throws(SQLiteError) {
          if try checkpointer.advance(core.connection(to: file)) { finished += 1 }
        } catch {
          throw StorageFailure(.checkpoint, error)
        }
      }
      return finished
    }
  }
}
