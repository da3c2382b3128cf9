internal import Database
internal import Platform
internal import Synchronization

/// How long a work of a reading thread may take. None waits for works of another kind.
package enum ReadKind: Sendable {
  /// What peers and agents ask for most: a few rows or bundles.
  case short
  /// What takes as long as a question has answers: few are done at a time, however many ask.
  case long
  /// What this node cannot go on without.
  case urgent
}

/// The reading threads, each with connections of its own, behind a bounded queue for each kind.
struct Readers: Sendable {
  /// A read; it gets no reader when storage closes before its turn.
  typealias Work = @Sendable (Reader?) -> Void

  private let short: Worker<Work>
  private let long: Worker<Work>
  private let urgent: Worker<Work>

  /// Opens the connections and starts the threads.
  init(directory: String, options: StorageOptions, rows: RowStore) throws(SQLiteError) {
    precondition(options.readerCount > 0 && options.longReaderCount > 0, "no readers of some kind")
    short = Worker(jobsMax: options.queuedReadsMax)
    long = Worker(jobsMax: options.queuedReadsMax)
    urgent = Worker(jobsMax: options.queuedReadsMax)
    let counts = [(short, options.readerCount), (long, options.longReaderCount), (urgent, 1)]
    do throws(SQLiteError) {
      for pool in counts.flatMap(repeatElement) {
        let reader = Mutex(
          try Reader(directory: directory, cacheBytes: options.readerCacheBytes, buffered: rows))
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

  /// Reads that wait for a thread.
  var pendingCount: Int { short.pendingCount + long.pendingCount + urgent.pendingCount }

  /// Fails the reads that wait, and ends the threads and their connections after those in progress.
  func stop() {
    for pool in [short, long, urgent] { pool.cancel { $0(nil) } }
  }
}
