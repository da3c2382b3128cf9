internal import Retrieval

/// One model's vectors, keyed by `TextIndex` slot. A slot may have no vector.
struct SlotVectors: Sendable {
  private(set) var index: VectorIndex
  /// Each slot's position in `index`, or -1.
  private var positions: [Int32] = []

  init(dimensions: Int) { index = VectorIndex(dimensions: dimensions) }

  func hasVector(_ slot: Int) -> Bool { positions[slot] >= 0 }

  /// Adds the next slot.
  mutating func append(_ vector: TextVector?) {
    positions.append(-1)
    if let vector { set(vector, at: positions.count - 1) }
  }

  mutating func set(_ vector: TextVector, at slot: Int) {
    clear(slot)
    positions[slot] = Int32(index.count)
    index.append(vector, owner: UInt32(slot))
  }

  /// Removes a slot by moving the last one into it.
  mutating func remove(_ slot: Int) {
    clear(slot)
    positions.swapAt(slot, positions.count - 1)
    positions.removeLast()
    if slot < positions.count, hasVector(slot) {
      index.setOwner(of: Int(positions[slot]), to: UInt32(slot))
    }
    positions.shrinkIfSparse()
  }

  private mutating func clear(_ slot: Int) {
    guard hasVector(slot) else { return }
    if let moved = index.remove(at: Int(positions[slot])) {
      positions[Int(moved)] = positions[slot]
    }
    positions[slot] = -1
  }

  /// Returns the cosine of a query and a slot's vector in millionths; `nil` if either is missing.
  func cosine(_ query: PreparedVector?, at slot: Int) -> Int32? {
    guard let query, hasVector(slot) else { return nil }
    return index.cosine(query, at: Int(positions[slot]))
  }

  /// Passes the cosine and slot of the query's nearest neighbors among `slots` to `collect`.
  func offer(
    nearestTo query: PreparedVector, limit: Int, among slots: SlotSet?, _ workspace: Workspace,
    to collect: (Int32, UInt32) -> Void
  ) {
    guard index.count > 0 else { return }
    let allowed = slots.map { slots in
      var allowed = SlotSet(limit: index.count)
      slots.forEach { if hasVector($0) { allowed.insert(Int(positions[$0])) } }
      return allowed
    }
    index.offer(nearestTo: query, limit: limit, among: allowed, workspace, to: collect)
  }
}
