internal import Platform
internal import Database
internal import Journal
internal import Records

/// The `GroupLog` of the lanes. It writes metadata, then all queued steps with one sync.
struct Writer: GroupLog {
  static let closed = StorageFailure(.closed)

  let core: WriterCore

  let owner: NodeID?
  let markFile: JournalMark?
  var mark: LaneMark
  /// The requests dequeued with the current group.
  var requests = WriterRequests()

  mutating func beginGroup(_ shared: inout WriterShared) { swap(&requests, &shared.requests) }

  mutating func write(_ group: [QueuedStep], for writer: GroupWriter<Writer>) throws(StorageFailure)
  {
    defer { requests = WriterRequests() }
    for request in requests.metaUpdates {
      try core.storeMeta(request.key, request.value)
      request.completion()
    }
    if let last = group.last?.batch.sequence {
      try core.commit(group)
      for step in group { mark.add(step.batch, owner: owner) }
      try withMark { (file) throws(IOError) in try file.write(mark.counters) }
      writer.acknowledge(through: last, stepCount: group.count) { $0.statistics.groups += 1 }
    }
    if let pruning = requests.pruning {
      core.state.runInBackground { [core] in
        do throws(StorageFailure) {
          pruning.completion(try core.prune(to: pruning.positions))
        } catch { writer.fail(error) }
      }
    }
    if core.log.needsMaintenance { core.state.requestMaintenance() }
  }

  func finish(for writer: GroupWriter<Writer>) throws(StorageFailure) {
    try withMark { (file) throws(IOError) in try file.sync() }
  }

  private func withMark(_ body: (JournalMark) throws(IOError) -> Void) throws(StorageFailure) {
    do { try markFile.map(body) } catch { throw StorageFailure(.log, SQLiteError(error)) }
  }
}
