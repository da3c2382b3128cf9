internal import Synchronization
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
  /// Queued queries are batched into one request.
  private static let queryBatchMax = 16
  private static let queuedMax = 256

  private struct Job {
    let texts: [String]
    let completion: Completion
  }

  private let queries = Worker<Job>(jobsMax: queuedMax)
  private let batches = Worker<Job>()
  private let isStopping = Atomic(false)

  init(_ settings: EmbeddingSettings, key: String?) {
    func serve(_ queue: Worker<Job>, limit: Int, prefix: String, timeout: Int) {
      queue.start { [self] queue in
        let client = EmbeddingClient(settings, key: key) {
          self.isStopping.load(ordering: .relaxed)
        }
        while let jobs = queue.nextBatch(limit: limit) {
          Embedder.perform(jobs) { texts throws(EmbeddingFault) in
            try client.send(texts.map { prefix + $0 }, timeoutMilliseconds: timeout)
          }
        }
      }
    }
    serve(
      batches, limit: 1, prefix: settings.documentPrefix, timeout: Self.batchTimeoutMilliseconds)
    for _ in 0..<Self.queryThreads {
      serve(
        queries, limit: Self.queryBatchMax, prefix: settings.queryPrefix,
        timeout: Self.queryTimeoutMilliseconds)
    }
  }

  /// Embeds the query of a recall. Returns false if the queue is full.
  func embed(query: String, completion: @escaping Completion) -> Bool {
    queries.submit(Job(texts: [query], completion: completion)) == .accepted
  }

  /// Embeds memories. The caller has one batch in flight at a time.
  func embed(memories: [String], completion: @escaping Completion) {
    _ = batches.submit(Job(texts: memories, completion: completion))
  }

  /// Stops the threads without completing queued jobs.
  func stop() {
    isStopping.store(true, ordering: .relaxed)
    queries.cancel()
    batches.cancel()
  }

  private static func perform(_ jobs: [Job], by send: EmbeddingClient.Send) {
    do {
      let batch = try EmbeddingClient.embed(jobs.flatMap(\.texts), by: send)
      var rest = batch.vectors[...]
      for job in jobs {
        var slice = batch
        slice.vectors = Array(rest.prefix(job.texts.count))
        rest.removeFirst(job.texts.count)
        job.completion(.success(slice))
      }
    } catch {
      for job in jobs { job.completion(.failure(error)) }
    }
  }
}
