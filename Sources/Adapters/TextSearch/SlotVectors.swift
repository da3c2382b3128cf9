internal import Retrieval

/// The vectors of one model by the slots of a `TextIndex`, of which some have none.
struct SlotVectors: Sendable {
  private(set) var index: VectorIndex
  /// By slot: the place in `index`, or -1.
  private var places: [Int32] = []

  init(numberCount: Int) { index = VectorIndex(numberCount: numberCount) }

  func has(_ slot: Int) -> Bool { places[slot] >= 0 }

  /// Adds the next slot.
  mutating func append(_ vector: TextVector?) {
    places.append(-1)
    if let vector { set(vector, at: places.count - 1) }
  }

  mutating func set(_ vector: TextVector, at slot: Int) {
    clear(slot)
    places[slot] = Int32(index.count)
    index.append(vector, owner: UInt32(slot))
  }

  /// Removes a slot, which the last one takes.
  mutating func remove(_ slot: Int) {
    clear(slot)
    places.swapAt(slot, places.count - 1)
    places.removeLast()
    if slot < places.count, has(slot) { index.setOwner(of: Int(places[slot]), to: UInt32(slot)) }
    places.shrinkIfSparse()
  }

  private mutating func clear(_ slot: Int) {
    guard has(slot) else { return }
    if let moved = index.remove(at: Int(places[slot])) { places[Int(moved)] = places[slot] }
    places[slot] = -1
  }

  /// The cosine of a question and a slot's vector in millionths, if there are both.
  func cosine(_ question: PreparedVector?, at slot: Int) -> Int32? {
    guard let question, has(slot) else { return nil }
    return index.cosine(question, at: Int(places[slot]))
  }

  /// Offers the vectors of allowed slots that are nearest to a question, with cosine and slot.
  func offer(
    nearestTo question: PreparedVector, wanted: Int, among slots: SlotSet?, _ workspace: Workspace,
    to take: (Int32, UInt32) -> Void
  ) {
    guard index.count > 0 else { return }
    let allowed = slots.map { slots in
      var allowed = SlotSet(limit: index.count)
      slots.forEach { if has($0) { allowed.insert(Int(places[$0])) } }
      return allowed
    }
    index.offer(nearestTo: question, wanted: wanted, among: allowed, workspace, to: take)
  }
}
