package import Primitives

/// A min-heap of events by time. Ties are broken by insertion order, for determinism.
package struct EventHeap<Payload: Sendable>: Sendable {
  private struct Entry: Sendable {
    let instant: Instant
    let sequence: UInt64
    let payload: Payload

    func precedes(_ other: Entry) -> Bool {
      instant == other.instant ? sequence < other.sequence : instant < other.instant
    }
  }

  private var entries: [Entry] = []
  private var pushCount: UInt64 = 0

  package init() {}

  package var count: Int { entries.count }

  /// The time of the earliest event.
  package var earliest: Instant? { entries.first?.instant }

  /// Adds an event.
  package mutating func push(_ payload: Payload, at instant: Instant) {
    pushCount += 1
    entries.append(Entry(instant: instant, sequence: pushCount, payload: payload))
    var child = entries.count - 1
    while child > 0 {
      let parent = (child - 1) / 2
      guard entries[child].precedes(entries[parent]) else { return }
      entries.swapAt(child, parent)
      child = parent
    }
  }

  /// Removes and returns the earliest event.
  package mutating func pop() -> (instant: Instant, payload: Payload)? {
    guard let first = entries.first, let last = entries.popLast() else { return nil }
    guard !entries.isEmpty else { return (first.instant, first.payload) }
    entries[0] = last
    var parent = 0
    while true {
      var least = parent
      for child in [2 * parent + 1, 2 * parent + 2] where child < entries.count {
        if entries[child].precedes(entries[least]) { least = child }
      }
      guard least != parent else { break }
      entries.swapAt(parent, least)
      parent = least
    }
    return (first.instant, first.payload)
  }
}
