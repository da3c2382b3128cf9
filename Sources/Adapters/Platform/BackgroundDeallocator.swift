/// Frees large values on a background thread, for a latency-sensitive owner.
///
/// Releasing a hundred thousand objects takes a tenth of a second.
package final class BackgroundDeallocator: Sendable {
  private let worker: Worker<(value: any Sendable, weight: Int)>

  /// Starts the thread. While `weightMax` or more is queued, owners free their values themselves.
  package init(weightMax: Int) {
    worker = Worker(weightMax: weightMax) { $0.weight }
    worker.start(isBackground: true) { while $0.nextBatch() != nil {} }
  }

  deinit { worker.finish() }

  /// Moves a value out for deallocation, leaving `nil`.
  package func take<Value: Sendable>(_ value: inout Value?, weight: Int) {
    if let value = value.take() { _ = worker.submit((consume value, weight)) }
  }
}
