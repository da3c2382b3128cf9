internal import Primitives

/// A min-heap of items by deadline. Insertion and removal are O(log n).
struct Deadlines<Item: Sendable>: Sendable {
  private struct Entry: Sendable {
    let due: Instant
    let item: Item
  }

  private var heap: [Entry] = []

  var count: Int { heap.count }

  var nextDue: Instant? { heap.first?.due }

  mutating func add(_ item: Item, at due: Instant) {
    heap.append(Entry(due: due, item: item))
    var child = heap.count - 1
    while child > 0 {
      let parent = (child - 1) / 2
      guard heap[child].due < heap[parent].due else { break }
      heap.swapAt(child, parent)
      child = parent
    }
  }

  /// Removes and returns the earliest item, if it is due.
  mutating func takeDue(at now: Instant) -> Item? {
    guard let first = heap.first, first.due <= now else { return nil }
    heap.swapAt(0, heap.count - 1)
    heap.removeLast()
    var parent = 0
    while true {
      var least = parent
      for child in [2 * parent + 1, 2 * parent + 2]
      where child < heap.count && heap[child].due < heap[least].due {
        least = child
      }
      if least == parent { break }
      heap.swapAt(parent, least)
      parent = least
    }
    return first.item
  }

  mutating func filter(_ isIncluded: (Item) -> Bool) {
    heap = heap.filter { isIncluded($0.item) }.sorted { $0.due < $1.due }
  }

  mutating func removeAll() { heap.removeAll() }
}
