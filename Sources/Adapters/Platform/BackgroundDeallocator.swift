/// Frees large values on a thread of its own, for an owner whom others wait for.
///
/// Letting go of a hundred thousand objects takes a tenth of a second.
package final class BackgroundDeallocator: Sendable {
  private struct Heap: Sendable {
    var values: [any Sendable] = []
    var weight = 0
    var isStopping = false
  }

  private let heap: Monitor<Heap>
  private let weightMax: Int
  private let thread: WorkerThread

  /// Starts the thread. While `weightMax` or more waits for it, owners free what is theirs.
  package init(weightMax: Int) {
    let heap = Monitor(Heap())
    self.heap = heap
    self.weightMax = weightMax
    thread = WorkerThread(isBackground: true) {
      while BackgroundDeallocator.next(heap) != nil {}
    }
  }

  /// Frees what waits.
  deinit {
    heap.update { $0.isStopping = true }
    thread.join()
  }

  /// Takes a value away from its owner, who is left with `nil`.
  package func take<Value: Sendable>(_ value: inout Value?, weight: Int) {
    heap.update { heap in
      guard heap.weight < weightMax, let taken = value.take() else { return }
      heap.values.append(taken)
      heap.weight += weight
    }
    value = nil
  }

  private static func next(_ heap: Monitor<Heap>) -> [any Sendable]? {
    heap.wait { heap -> [any Sendable]?? in
      guard !heap.values.isEmpty else { return heap.isStopping ? .some(nil) : nil }
      defer { heap = Heap(isStopping: heap.isStopping) }
      return heap.values
    }
  }
}
