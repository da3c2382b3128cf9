internal import Platform
internal import Synchronization

/// Work on several threads at once.
package enum Threads {
  /// Maps the elements concurrently, one thread each.
  package static func map<Element: Sendable, Value: Sendable>(
    _ elements: [Element], _ body: @escaping @Sendable (Element) throws -> Value
  ) throws -> [Value] {
    let values = elements.map { element in Computation { try body(element) } }
    return try values.map { try $0.value() }
  }

  /// Runs `body` for each index in `0..<count` on up to `threads` threads, and waits for all of
  /// them.
  package static func forEach(
    _ count: Int, threads: Int, _ body: @escaping @Sendable (Int) -> Void
  ) {
    let next = Atomic(0)
    let work: @Sendable () -> Void = {
      while true {
        let index = next.add(1, ordering: .relaxed).oldValue
        guard index < count else { return }
        body(index)
      }
    }
    let workers = (0..<min(threads, count)).map { _ in WorkerThread(work) }
    for worker in workers { worker.join() }
  }
}
