internal import SwarmBackend
internal import CoreKit
internal import Memories
internal import MemoryStorage
internal import Primitives
internal import Reactor
internal import ServiceKit
internal import Telemetry

/// The event loop's state of the embedding server, and of the memories that wait for it.
struct EmbeddingState {
  /// The bounds of the exponential backoff after a failed batch.
  static let retryDelays = TimeSpan.milliseconds(250)...TimeSpan.seconds(8)
  /// The bounds of the exponential backoff for texts that the server rejected.
  static let deferrals = TimeSpan.seconds(2)...TimeSpan.seconds(600)

  let embedder: Embedder
  /// The model as of the server's last response.
  var model: EmbeddingModel
  /// Whether a batch is in flight or scheduled for retry, and whether memories arrived meanwhile.
  var isBusy = false
  var hasNewMemories = false
  var retryDelay = retryDelays.lowerBound
  var deferral = deferrals.lowerBound
  var isRetryScheduled = false
  var isRetryDue = false
  /// The failures of the last batch and of the last query.
  var batchFailure: String?
  var queryFailure: (reason: String, at: Instant)?
  /// The times at which the queue became nonempty and was last counted.
  var behindSince: Instant?
  var countedAt: Instant?
  var counters = EmbeddingCounters()
}

/// Embedding: memories in the background, with retries; queries within a short timeout.
extension MemoryReplicator {
  private static let batchSize = 32
  /// Deferred memories that one retry queues again.
  private static let retryBatchSize = 1_024
  /// The time after a failed query during which recalls skip the server.
  private static let queryCooldown = TimeSpan.seconds(1)
  /// The lag that raises a health condition; also the condition's duration after a failed query.
  private static let lagMax = TimeSpan.seconds(60)

  var hasEmbeddingModel: Bool { embedding != nil }

  private func updateEmbedding(_ body: (inout EmbeddingState) -> Void) {
    guard var state = embedding else { return }
    body(&state)
    embedding = state
  }

  // MARK: Queries

  func embed(_ query: String, completion: @escaping (Embedding?) -> Void) {
    let timeout = TimeSpan.milliseconds(UInt64(Embedder.queryTimeoutMilliseconds))
    let isPaused =
      embedding?.queryFailure.map { moment.instant < $0.at + Self.queryCooldown } ?? false
    let timeoutFault = EmbeddingFault(
      reason: "no response within \(Embedder.queryTimeoutMilliseconds) ms")
    let wait = swarm.waits.begin(
      .reading, until: moment.instant + (isPaused ? .zero : timeout),
      onTimeout: .failure(timeoutFault)
    ) { [weak self] (result: Result<EmbeddingClient.Batch, EmbeddingFault>) in
      completion(self?.handle(query: result, isPaused: isPaused))
    }
    guard !isPaused else { return }
    // A query that finds the queue full times out.
    _ = embedding?.embedder.embed(query: query) { [inbox] result in
      inbox.call { $0.waits.end(wait, with: result) }
    }
  }

  private func handle(
    query result: Result<EmbeddingClient.Batch, EmbeddingFault>, isPaused: Bool
  ) -> Embedding? {
    switch result {
    case .success(let batch):
      embedding?.queryFailure = nil
      if let numbers = batch.vectors[0], let model = observe(batch) {
        return Embedding(numbers: numbers, model: model.tag)
      }
    case .failure(let fault):
      if !isPaused { embedding?.queryFailure = (fault.reason, moment.instant) }
    }
    embedding?.counters.fallbacks += 1
    return nil
  }

  /// Returns the model that produced a batch, and notifies the engine if it has changed.
  private func observe(_ batch: EmbeddingClient.Batch) -> EmbeddingModel? {
    guard let currentModel = embedding?.model else { return nil }
    let model = currentModel.having(dimensions: batch.dimensions)
    guard model != currentModel else { return model }
    embedding?.model = model
    withEngine {
      try $0.use(model)
    } completion: { [weak self] result in
      if case .failure = result { self?.embedding?.model = currentModel }
      self?.embedMemories()
    }
    return model
  }

  // MARK: Memories

  /// Embeds memories that lack a vector, batch by batch, until none remain.
  func embedMemories() {
    guard let state = embedding, isRunning else { return }
    guard !state.isBusy else { return updateEmbedding { $0.hasNewMemories = true } }
    updateEmbedding {
      $0.isBusy = true
      $0.hasNewMemories = false
    }
    let isRetryDue = state.isRetryDue
    if isRetryDue {
      updateEmbedding {
        $0.isRetryDue = false
        $0.isRetryScheduled = false
      }
    }
    // Counting is linear in the size of the backlog.
    let isCountDue = state.countedAt.map { moment.instant >= $0 + .seconds(1) } ?? true
    withEngine { engine -> ([UnembeddedText], (pending: Int, deferred: Int)?) in
      guard !engine.store.isDiskFull else { throw MemoryFault.failed("the disk is full") }
      if isRetryDue { try engine.retryDeferred(limit: Self.retryBatchSize) }
      let texts = try engine.unembeddedTexts(limit: Self.batchSize)
      return (
        texts, isCountDue || texts.count < Self.batchSize ? try engine.embeddingBacklog() : nil
      )
    } completion: { [weak self] result in
      guard let self else { return }
      guard case .success(let (texts, backlog)) = result else { return resume(after: .seconds(1)) }
      if let backlog { recordBacklog(backlog) }
      guard !texts.isEmpty else {
        updateEmbedding {
          $0.isBusy = false
          $0.batchFailure = nil
        }
        if let embedding, embedding.hasNewMemories { embedMemories() }
        return
      }

      embedding?.embedder.embed(memories: texts.map(\.words)) { [inbox] result in
        inbox.call { $0.memories?.handle(result, for: texts) }
      }
    }
  }

  private func handle(
    _ result: Result<EmbeddingClient.Batch, EmbeddingFault>, for texts: [UnembeddedText]
  ) {
    guard let state = embedding else { return }
    switch result {
    case .failure(let fault):
      embedding?.counters.failures += 1
      embedding?.batchFailure = fault.reason
      embedding?.retryDelay = min(state.retryDelay.doubled, EmbeddingState.retryDelays.upperBound)
      resume(after: max(state.retryDelay, .seconds(min(fault.retryAfterSeconds ?? 0, 60))))
    case .success(let batch):
      updateEmbedding {
        $0.batchFailure = nil
        $0.retryDelay = EmbeddingState.retryDelays.lowerBound
      }
      if let reason = batch.refusal {
        swarm.logger.log(.warning, "the embedding server rejected a memory", ["reason": reason])
      }
      guard let model = observe(batch) else { return }
      withEngine { engine -> Void in
        try engine.use(model)
        try engine.store(zip(texts, batch.vectors).map { ($0, $1) })
      } completion: { [weak self] result in
        // Memories whose vectors were not stored are still in the queue.
        if case .failure = result {
          self?.resume(after: .seconds(1))
        } else {
          self?.resume(after: .zero)
        }
      }
    }
  }

  private func resume(after delay: TimeSpan) {
    loop.schedule(at: loop.now() + delay.nanoseconds) { [weak self] in
      self?.embedding?.isBusy = false
      self?.embedMemories()
    }
  }

  /// Records the size of the queue, and schedules the retry of deferred memories.
  private func recordBacklog(_ backlog: (pending: Int, deferred: Int)) {
    guard var state = embedding else { return }
    defer { embedding = state }
    state.countedAt = moment.instant
    state.behindSince = backlog.pending == 0 ? nil : state.behindSince ?? moment.instant
    (state.counters.pending, state.counters.deferred) = backlog
    guard backlog.pending == 0 else { return }
    if backlog.deferred == 0 { state.deferral = EmbeddingState.deferrals.lowerBound }
    guard backlog.deferred > 0, !state.isRetryScheduled else { return }
    state.isRetryScheduled = true
    loop.schedule(at: loop.now() + state.deferral.nanoseconds) { [weak self] in
      self?.embedding?.isRetryDue = true
      self?.embedMemories()
    }
    state.deferral = min(state.deferral.doubled, EmbeddingState.deferrals.upperBound)
  }

  // MARK: Reports

  private var lag: TimeSpan { embedding?.behindSince.map(moment.instant.since) ?? .zero }

  var embeddingCounters: EmbeddingCounters {
    var counters = embedding?.counters ?? EmbeddingCounters()
    counters.lagSeconds = lag.nanoseconds / 1_000_000_000
    return counters
  }

  /// The reason why semantic search is degraded, if it is.
  var embeddingCondition: String? {
    guard let state = embedding else { return nil }
    let summary = "\(state.counters.pending) memories are waiting to be embedded"
    if let reason = state.batchFailure { return "\(summary), and the server is failing: \(reason)" }
    if let (reason, time) = state.queryFailure, moment.instant < time + Self.lagMax {
      return "the server did not embed the last query: \(reason)"
    }
    return lag >= Self.lagMax ? summary : nil
  }
}

extension TimeSpan {
  fileprivate var doubled: TimeSpan { TimeSpan(nanoseconds: 2 * nanoseconds) }
}

/// The work of the embedding server, for metrics.
struct EmbeddingCounters {
  var pending = 0
  var deferred = 0
  var lagSeconds: UInt64 = 0
  var failures: UInt64 = 0
  var fallbacks: UInt64 = 0
}

extension EmbeddingCounters: MetricSource {
  static let metrics: Metrics<EmbeddingCounters> = [
    "swarmoracle_embedding_pending": Metric(
      "Memories on this node waiting to be embedded.", \.pending),
    "swarmoracle_embedding_deferred": Metric(
      "Memories rejected by the embedding server and waiting for a retry.", \.deferred),
    "swarmoracle_embedding_lag_seconds": Metric(
      "Time since the embedding queue was last empty.", \.lagSeconds),
    "swarmoracle_embedding_failures_total": Metric(
      "Embedding batches that failed because of a server error.", \.failures),
    "swarmoracle_embedding_fallbacks_total": Metric(
      "Searches that fell back to the built-in embeddings because the query was not embedded.",
      \.fallbacks),
  ]
}
