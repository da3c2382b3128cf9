/// A binary min-heap of events, ordered by time and then by insertion.
struct EventQueue<QueuedEvent> {
  private struct Item {
    let time: UInt64
    let order: UInt64
    let event: QueuedEvent

    func precedes(_ other: Item) -> Bool {
      (time, order) < (other.time, other.order)
    }
  }

  private var heap: [Item] = []
  private var nextOrder: UInt64 = 0

  /// The time of the next event.
  var first: UInt64? { heap.first?.time }

  mutating func push(_ event: QueuedEvent, at time: UInt64) {
    heap.append(Item(time: time, order: nextOrder, event: event))
    nextOrder += 1
    var child = heap.count - 1
    while child > 0, heap[child].precedes(heap[(child - 1) / 2]) {
      heap.swapAt(child, (child - 1) / 2)
      child = (child - 1) / 2
    }
  }

  mutating func pop() -> (time: UInt64, event: QueuedEvent)? {
    guard let first = heap.first, let last = heap.popLast() else { return nil }
    if !heap.isEmpty {
      heap[0] = last
      var parent = 0
      while true {
        var least = parent
        for child in [2 * parent + 1, 2 * parent + 2] where child < heap.count {
          if heap[child].precedes(heap[least]) { least = child }
        }
        if least == parent { break }
        heap.swapAt(parent, least)
        parent = least
      }
    }
    return (first.time, first.event)
  }
}
