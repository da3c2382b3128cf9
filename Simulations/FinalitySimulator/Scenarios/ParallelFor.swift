internal import Synchronization

/// An executor that runs `body` for each index below `count`, in any order and possibly
/// concurrently, and returns when all are done. The caller supplies the threads.
package typealias ParallelFor = (_ count: Int, _ body: @escaping @Sendable (Int) -> Void) -> Void

/// Helpers for running work on a `ParallelFor`.
enum Parallel {
  /// Runs the iterations sequentially.
  static func serial(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) {
    for index in 0..<count { body(index) }
  }

  /// Returns the result of `work` for each index below `count`, in index order.
  static func map<Output: Sendable>(
    _ count: Int, _ executor: ParallelFor, _ work: @escaping @Sendable (Int) -> Output
  ) -> [Output] {
    let results = Mutex([Output?](repeating: nil, count: count))
    executor(count) { index in
      let result = work(index)
      results.withLock { $0[index] = result }
    }
    let done = results.withLock { $0.compactMap(\.self) }
    precondition(done.count == count, "\(done.count) of \(count) pieces of work were done")
    return done
  }
}
