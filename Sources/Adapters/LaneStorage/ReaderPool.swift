internal import Database
internal import Platform
internal import Records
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

/// The reading threads, by the kind of what they read.
struct Readers: Sendable {
  let short: ReaderPool
  let long: ReaderPool
  let urgent: ReaderPool

  /// Opens the connections and starts the threads.
  init(directory: String, options: StorageOptions) throws(SQLiteError) {
    precondition(
      options.readerCount > 0 && options.longReaderCount > 0, "no readers of some kind")
    short = try ReaderPool(
      directory: directory, options: options, threadCount: options.readerCount)
    long = try ReaderPool(
      directory: directory, options: options, threadCount: options.longReaderCount)
    urgent = try ReaderPool(directory: directory, options: options, threadCount: 1)
  }

  subscript(kind: ReadKind) -> ReaderPool {
    switch kind {
    case .short: short
    case .long: long
    case .urgent: urgent
    }
  }

  /// Reads that wait for a thread.
  var pendingCount: Int { short.pendingCount + long.pendingCount + urgent.pendingCount }

  /// Ends the threads once they have done what they are at; what waits is given up.
  func stop() {
    for pool in [short, long, urgent] { pool.stop() }
  }
}

/// Threads that read, each with connections of its own; what they should read waits in one bounded
/// queue.
final class ReaderPool: Sendable {
  /// What a reading thread does; without a reader it only says that nothing is read any more.
  typealias Work = @Sendable (Reader?) -> Void

  private let queue: Monitor<Queue>
  private let threads: [WorkerThread]
  private let queuedMax: Int

  private struct Queue: Sendable {
    var works: [Work] = []
    var isStopping = false
  }

  /// Opens the connections and starts the threads.
  init(directory: String, options: StorageOptions, threadCount: Int) throws(SQLiteError) {
    let queue = Monitor(Queue())
    var holders: [ReaderHolder] = []
    for _ in 0..<threadCount {
      holders.append(
        try ReaderHolder(directory: directory, cacheBytes: options.readerCacheBytes))
    }
    self.queue = queue
    queuedMax = options.queuedReadsMax
    threads = holders.map { holder in
      WorkerThread {
        while let work = ReaderPool.next(queue) {
          holder.run(work)
        }
      }
    }
  }

  /// Reads that wait for a thread.
  var pendingCount: Int { queue.read { $0.works.count } }

  /// Queues `work` unless too much waits.
  func submit(_ work: @escaping Work) -> SubmitResult {
    queue.update { queue in
      if queue.isStopping { return .stopped }
      if queue.works.count >= queuedMax { return .busy }
      queue.works.append(work)
      return .accepted
    }
  }

  /// Ends the threads once they have done what they are at; what waits is given up.
  func stop() {
    let works = queue.update { queue in
      queue.isStopping = true
      defer { queue.works = [] }
      return queue.works
    }
    for work in works { work(nil) }
    for thread in threads {
      thread.join()
    }
  }

  private static func next(_ queue: Monitor<Queue>) -> Work? {
    queue.wait { queue -> Work?? in
      // The queue is short, so that moving its rest costs less than a ring would be to read.
      if !queue.works.isEmpty { return .some(queue.works.removeFirst()) }
      return queue.isStopping ? .some(nil) : nil
    }
  }
}

/// A reader between works.
private final class ReaderHolder: Sendable {
  private let reader: Mutex<Reader>

  init(directory: String, cacheBytes: Int) throws(SQLiteError) {
    reader = Mutex(try Reader(directory: directory, cacheBytes: cacheBytes))
  }

  func run(_ work: ReaderPool.Work) {
    reader.withLock { work($0) }
  }
}
