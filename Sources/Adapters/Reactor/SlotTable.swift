/// A generational index into a slot table; the generation distinguishes reuses of an index.
struct Slot: Hashable, Sendable {
  let index: UInt32
  let generation: UInt32

  /// The index and generation packed into one word, for epoll's user data.
  var tag: UInt64 { UInt64(generation) << 32 | UInt64(index) }

  init(index: UInt32, generation: UInt32) {
    self.index = index
    self.generation = generation
  }

  init(tag: UInt64) {
    self.init(index: UInt32(truncatingIfNeeded: tag), generation: UInt32(tag >> 32))
  }
}

/// A slot map with O(1) lookup, in which a stale slot never resolves to a newer value.
struct SlotTable<Value> {
  private var values: [Value?] = []
  private var generations: [UInt32] = []
  private var free: [UInt32] = []

  mutating func insert(_ value: Value) -> Slot {
    if let index = free.popLast() {
      values[Int(index)] = value
      return Slot(index: index, generation: generations[Int(index)])
    }
    values.append(value)
    generations.append(1)
    return Slot(index: UInt32(values.count - 1), generation: 1)
  }

  func contains(_ slot: Slot) -> Bool { value(at: slot) != nil }

  func value(at slot: Slot) -> Value? {
    let index = Int(slot.index)
    guard index < values.count, generations[index] == slot.generation else { return nil }
    return values[index]
  }

  func value(taggedBy tag: UInt64) -> Value? { value(at: Slot(tag: tag)) }

  mutating func remove(_ slot: Slot) {
    guard contains(slot) else { return }
    let index = Int(slot.index)
    values[index] = nil
    generations[index] &+= 1
    free.append(slot.index)
  }
}
