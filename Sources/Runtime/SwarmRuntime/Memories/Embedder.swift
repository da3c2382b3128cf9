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
  /// Queries that wait together go in one request.
  private static let queriesAtOnce = 16
  private static let queuedMax = 256

  private struct Work {
    let texts: [String]
    let completion: Completion
  }

  private let queries = Worker<Work>(jobsMax: queuedMax)
  private let batches = Worker<Work>()
  private let isStopping = Atomic(false)

  init(_ settings: EmbeddingSettings, key: String?) {
    func serve(_ queue: Worker<Work>, limit: Int, prefix: String, timeout: Int) {
      queue.start { [self] queue in
        let client = EmbeddingClient(settings, key: key) {
          self.isStopping.load(ordering: .relaxed)
        }
        while let works = queue.nextBatch(limit: limit) {
          Embedder.perform(works) { texts throws(EmbeddingFault) in
            try client.send(texts.map { prefix + $0 }, timeoutMilliseconds: timeout)
          }
        }
      }
    }
    serve(
      batches, limit: 1, prefix: settings.documentPrefix, timeout: Self.batchTimeoutMilliseconds)
    for _ in 0..<Self.queryThreads {
      serve(
        queries, limit: Self.queriesAtOnce, prefix: settings.queryPrefix,
        timeout: Self.queryTimeoutMilliseconds)
    }
  }

  /// Embeds the query of a recall; false when too many wait.
  func embed(query: String, completion: @escaping Completion) -> Bool {
    queries.submit(Work(texts: [query], completion: completion)) == .accepted
  }

  /// Embeds memories. The caller has one batch under way at a time.
  func embed(memories: [String], completion: @escaping Completion) {
    _ = batches.submit(Work(texts: memories, completion: completion))
  }

  /// Ends the threads; what waits is not completed.
  func stop() {
    isStopping.store(true, ordering: .relaxed)
    queries.cancel()
    batches.cancel()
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
