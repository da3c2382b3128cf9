/// An indexed binary heap of timers, in which rescheduling costs O(log n).
///
/// Timers due at the same nanosecond fire in the order in which they were armed.
package struct TimerQueue {
  private struct Timer {
    var handler: () -> Void
    var repeats: Bool
  }

  private struct Entry {
    var deadline: UInt64
    var sequence: UInt64
    var slot: Slot

    func isBefore(_ other: Entry) -> Bool {
      (deadline, sequence) < (other.deadline, other.sequence)
    }
  }

  private var timers = SlotTable<Timer>()
  private var heap: [Entry] = []
  /// The heap position of each slot index, -1 when unarmed.
  private var positions: [Int] = []
  private var sequence: UInt64 = 0

  /// The earliest deadline, or `nil` when no timer is armed.
  package var earliest: UInt64? { heap.first?.deadline }

  package init() {}

  /// Adds a disarmed timer. Unless it `repeats`, it is removed when it fires.
  package mutating func insert(_ handler: @escaping () -> Void, repeats: Bool) -> TimerToken {
    let slot = timers.insert(Timer(handler: handler, repeats: repeats))
    while positions.count <= Int(slot.index) { positions.append(-1) }
    positions[Int(slot.index)] = -1
    return TimerToken(slot: slot)
  }

  /// Arms or reschedules a timer.
  package mutating func arm(_ token: TimerToken, at deadline: UInt64) {
    precondition(timers.contains(token.slot), "\(token) was armed after it was removed")
    let position = positions[Int(token.slot.index)]
    if position >= 0 {
      if heap[position].deadline == deadline { return }
      sequence += 1
      heap[position].deadline = deadline
      heap[position].sequence = sequence
      siftUp(position)
      siftDown(positions[Int(token.slot.index)])
    } else {
      sequence += 1
      heap.append(Entry(deadline: deadline, sequence: sequence, slot: token.slot))
      positions[Int(token.slot.index)] = heap.count - 1
      siftUp(heap.count - 1)
    }
  }

  mutating func disarm(_ token: TimerToken) {
    guard timers.contains(token.slot) else { return }
    let position = positions[Int(token.slot.index)]
    if position >= 0 { removeEntry(at: position) }
  }

  /// Removes a timer.
  package mutating func remove(_ token: TimerToken) {
    disarm(token)
    timers.remove(token.slot)
  }

  /// Pops the next due timer and returns its handler, or `nil` if none is due.
  package mutating func popDue(at now: UInt64) -> (() -> Void)? {
    guard let first = heap.first, first.deadline <= now else { return nil }
    removeEntry(at: 0)
    guard let timer = timers.value(at: first.slot) else {
      preconditionFailure("an armed timer has no handler")
    }
    if !timer.repeats { timers.remove(first.slot) }
    return timer.handler
  }

  private mutating func removeEntry(at position: Int) {
    positions[Int(heap[position].slot.index)] = -1
    let last = heap.removeLast()
    guard position < heap.count else { return }
    heap[position] = last
    positions[Int(last.slot.index)] = position
    siftUp(position)
    siftDown(positions[Int(last.slot.index)])
  }

  private mutating func siftUp(_ start: Int) {
    var position = start
    while position > 0 {
      let parent = (position - 1) / 2
      guard heap[position].isBefore(heap[parent]) else { return }
      swapEntries(position, parent)
      position = parent
    }
  }

  private mutating func siftDown(_ start: Int) {
    var position = start
    while true {
      var smallest = position
      let left = 2 * position + 1
      if left < heap.count, heap[left].isBefore(heap[smallest]) { smallest = left }
      if left + 1 < heap.count, heap[left + 1].isBefore(heap[smallest]) { smallest = left + 1 }
      guard smallest != position else { return }
      swapEntries(position, smallest)
      position = smallest
    }
  }

  private mutating func swapEntries(_ first: Int, _ second: Int) {
    heap.swapAt(first, second)
    positions[Int(heap[first].slot.index)] = first
    positions[Int(heap[second].slot.index)] = second
  }
}
