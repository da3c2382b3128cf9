internal import Operations
internal import Records

/// A stamp with its lane as a dense index: 24 bytes instead of 56.
struct CompactStamp: Equatable {
  let time: UInt64
  let number: UInt64
  let lane: UInt32
  let index: UInt32

  /// Compares like `OperationStamp`; `lanes` maps lane indices to IDs.
  func precedes(_ other: CompactStamp, _ lanes: [LaneID]) -> Bool {
    if time != other.time { return time < other.time }
    if lane != other.lane { return lanes[Int(lane)] < lanes[Int(other.lane)] }
    if number != other.number { return number < other.number }
    return index < other.index
  }
}

/// The lanes that stamps reference, by dense index, and their owners. An index never changes, and
/// stamp order does not depend on it.
struct LaneDirectory {
  private(set) var ids: [LaneID] = []
  /// For each lane, the first lane of the same node; itself until its node is known.
  private(set) var owners: [UInt32] = []
  // Used only for lookup.
  private var firstLanes: [NodeID: UInt32] = [:]
  private var indexes: [LaneID: UInt32] = [:]

  /// Returns the index of a lane, allocating one on first use.
  mutating func index(of lane: LaneID) -> UInt32 {
    if let existingIndex = indexes[lane] { return existingIndex }
    let index = UInt32(ids.count)
    ids.append(lane)
    owners.append(index)
    indexes[lane] = index
    return index
  }

  /// Records the node of a lane; returns whether that changed its owner.
  mutating func assign(_ lane: LaneID, to node: NodeID) -> Bool {
    let index = index(of: lane)
    let firstLane = firstLanes[node] ?? index
    firstLanes[node] = firstLane
    if owners[Int(index)] == firstLane { return false }
    owners[Int(index)] = firstLane
    return true
  }

  mutating func compact(_ stamp: OperationStamp) -> CompactStamp {
    precondition(
      (0...Int(UInt32.max)).contains(stamp.index), "index \(stamp.index) within a bundle")
    return CompactStamp(
      time: stamp.time.raw, number: stamp.number, lane: index(of: stamp.lane),
      index: UInt32(stamp.index))
  }

  func expand(_ stamp: CompactStamp) -> OperationStamp {
    OperationStamp(
      time: HybridTime(raw: stamp.time), lane: ids[Int(stamp.lane)], number: stamp.number,
      index: Int(stamp.index))
  }

  /// Compares compact stamps like `OperationStamp`.
  func precedes(_ left: CompactStamp, _ right: CompactStamp) -> Bool { left.precedes(right, ids) }
}
