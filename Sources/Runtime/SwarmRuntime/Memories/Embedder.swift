internal import Configuration
internal import Platform

/// The threads that wait for an embedding server: one for memories, and some for queries, so that a
/// backfill does not delay a recall. Completions are called once, on any thread.
final class Embedder: Sendable {
  typealias Completion = @Sendable (Result<EmbeddingClient.Batch, EmbeddingFault>) -> Void

  /// The timeout for the embedding of a recall's query.
  static let queryTimeoutMilliseconds = 1_500
  /// A small model on a busy CPU takes seconds for a batch.
  private static let batchTimeoutMilliseconds = 30_000
  private static let queryThreads = 4
  /// Queries that wait together go in one request.
  private static let queriesAtOnce = 16
  private static let queuedMax = 256

  private struct Work {
    let texts: [String]
    let completion: Completion
  }

  private struct Queue {
    var queries: [Work] = []
    var batches: [Work] = []
    var isStopping = false
  }

  private let queue: Monitor<Queue>
  private let threads: [WorkerThread]

  init(_ settings: EmbeddingSettings, key: String?) {
    let queue = Monitor(Queue())
    self.queue = queue
    threads = (0...Embedder.queryThreads).map { number in
      WorkerThread {
        let client = EmbeddingClient(settings, key: key) { queue.read(\.isStopping) }
        let isQuery = number > 0
        let prefix = isQuery ? settings.queryPrefix : settings.documentPrefix
        let timeout =
          isQuery ? Embedder.queryTimeoutMilliseconds : Embedder.batchTimeoutMilliseconds
        while let works = Embedder.next(queue, isQuery: isQuery) {
          Embedder.perform(works) { texts throws(EmbeddingFault) in
            try client.send(texts.map { prefix + $0 }, timeoutMilliseconds: timeout)
          }
        }
      }
    }
  }

  /// Embeds the query of a recall; false when too many wait.
  func embed(query: String, completion: @escaping Completion) -> Bool {
    queue.update { queue in
      guard queue.queries.count < Embedder.queuedMax else { return false }
      queue.queries.append(Work(texts: [query], completion: completion))
      return true
    }
  }

  /// Embeds memories. The caller has one batch under way at a time.
  func embed(memories: [String], completion: @escaping Completion) {
    queue.update { $0.batches.append(Work(texts: memories, completion: completion)) }
  }

  /// Ends the threads; what waits is not completed.
  func stop() {
    queue.update { $0.isStopping = true }
    for thread in threads { thread.join() }
  }

  private static func next(_ queue: Monitor<Queue>, isQuery: Bool) -> [Work]? {
    queue.wait { queue -> [Work]?? in
      guard !queue.isStopping else { return .some(nil) }
      let works = Array(isQuery ? queue.queries.prefix(queriesAtOnce) : queue.batches.prefix(1))
      guard !works.isEmpty else { return nil }
      if isQuery { queue.queries.removeFirst(works.count) } else { queue.batches.removeFirst() }
      return works
    }
  }

  private static func perform(_ works: [Work], by send: EmbeddingClient.Send) {
    do {
      let batch = try EmbeddingClient.embed(works.flatMap(\.texts), by: send)
      var rest = batch.vectors[...]
      for work in works {
        var own = batch
        own.vectors = Array(rest.prefix(work.texts.count))
        rest.removeFirst(work.texts.count)
        work.completion(.success(own))
      }
    } catch {
      for work in works { work.completion(.failure(error)) }
    }
  }
}
