internal import Database
internal import Platform

/// The scheduling class of a read. Reads never wait for those of another kind.
package enum ReadKind: Sendable {
  /// A few rows or bundles, as in most peer and agent requests.
  case short
  /// A read whose cost grows with a question's answers. Few run at once, regardless of load.
  case long
  /// A read that blocks this node's progress.
  case urgent
}

/// The reader threads, each with its own connections, behind one bounded queue per kind.
struct Readers: Sendable {
  /// A read; it receives `nil` if storage closes before it runs.
  typealias Work = @Sendable (Reader?) -> Void

  private let short: Worker<Work>
  private let long: Worker<Work>
  private let urgent: Worker<Work>

  /// Opens the connections and starts the threads.
  init(directory: String, options: StorageOptions, rows: RowStore) throws(SQLiteError) {
    precondition(options.readerCount > 0 && options.longReaderCount > 0, "a reader pool is empty")
    short = Worker(jobsMax: options.queuedReadsMax)
    long = Worker(jobsMax: options.queuedReadsMax)
    urgent = Worker(jobsMax: options.queuedReadsMax)
    let counts = [(short, options.readerCount), (long, options.longReaderCount), (urgent, 1)]
    do throws(SQLiteError) {
      for pool in counts.flatMap(repeatElement) {
        let reader = Lock(
          try Reader(directory: directory, cacheBytes: options.readerCacheBytes, rowBuffer: rows))
        pool.start { pool in reader.withLock { while let work = pool.next() { work($0) } } }
      }
    } catch {
      stop()
      throw error
    }
  }

  subscript(kind: ReadKind) -> Worker<Work> {
    switch kind {
    case .short: short
    case .long: long
    case .urgent: urgent
    }
  }

  /// The number of queued reads.
  var pendingCount: Int { short.pendingCount + long.pendingCount + urgent.pendingCount }

  /// Fails the queued reads, waits for the running ones, and closes the threads' connections.
  func stop() {
    for pool in [short, long, urgent] { pool.cancel { $0(nil) } }
  }
}
