internal import Primitives
package import Records

/// The capacity of the buffer of recent arrivals.
package struct ArrivalLimits: Sendable {
  /// The maximum number of operations or other individually delivered items.
  package var operations = 65_536
  /// Their maximum total size.
  package var bytes = 32 << 20

  package init() {}
}

/// A ring buffer of the bundles, final blocks and control-plane changes that this node persisted
/// most recently, in arrival order.
///
/// The order is causal but differs between nodes. Subscribers read in this order, so a position
/// always lies between two arrivals. The content is opaque to this type.
///
/// Invariants:
/// - **F1** Each number of a part arrives once, after all lower ones.
/// - **F2** The oldest arrival is evicted first. Every part tracks its last evicted number, so no
///   subscriber resumes across a gap.
package struct Arrivals<Content> {
  /// One entry of the buffer.
  fileprivate struct Arrival {
    let part: PositionPart
    /// The number to which the part advances.
    let number: UInt64
    let content: Content
    let operationCount: Int
    let byteCount: Int
  }

  /// A part's latest number, last evicted number, and the offsets of its buffered arrivals.
  private struct Extent {
    private(set) var last: UInt64 = 0
    private(set) var lastEvicted: UInt64 = 0
    /// The arrivals that advanced the part, by number. The buffered ones start at `first`.
    private var entries: [(number: UInt64, index: UInt64)] = []
    private var first = 0

    /// Starts with everything through `number` treated as evicted.
    init(through number: UInt64 = 0) {
      last = number
      lastEvicted = number
    }

    mutating func append(_ number: UInt64, at offset: UInt64) {
      last = number
      entries.append((number, offset))
    }

    mutating func removeFirst() {
      lastEvicted = entries[first].number
      first += 1
      guard first >= 64, first >= entries.count / 2 else { return }
      entries.removeFirst(first)
      first = 0
    }

    /// Returns the offset of the first arrival after `number`, which must not be evicted; `nil` if
    /// there is none.
    func offset(after number: UInt64) -> UInt64? {
      guard number < last else { return nil }
      precondition(
        number >= lastEvicted, "F2: \(number) lacks pruned entries, through \(lastEvicted)")
      let next = (first..<entries.count - 1).partitionPoint { entries[$0].number <= number }
      return entries[next].index
    }
  }

  private let limits: ArrivalLimits
  /// The ring's storage; its size is a power of two.
  private var slots: [Arrival?] = Array(repeating: nil, count: 64)
  private var operationCount = 0
  private var byteCount = 0
  /// The offset of the first buffered arrival; `end` is one past the last.
  package private(set) var first: UInt64 = 0
  package private(set) var end: UInt64 = 0
  /// The position after all arrivals.
  package private(set) var position = SwarmPosition()
  /// The swarm that positions refer to.
  package var swarm: UInt64? {
    get { position.swarm }
    set { position.swarm = newValue }
  }

  private var lanes = SortedMap<LaneID, Extent>()
  private var height: Extent
  private var revision: Extent
  /// Forked lanes, each with the last number common to both branches and the height up to which a
  /// position may refer to the other branch.
  private var forks = SortedMap<LaneID, (common: UInt64, height: UInt64)>()
  /// Whether two lanes share the id prefix by which positions identify them.
  private var hasPrefixCollision = false

  /// Starts at the node's current state. In `forked` lanes, later arrivals may belong to another
  /// branch than the node delivered before.
  package init(
    holding frontier: Frontier, height: UInt64 = 0, revision: UInt64 = 0, forked: [LaneID] = [],
    limits: ArrivalLimits = ArrivalLimits()
  ) {
    self.limits = limits
    self.height = Extent(through: height)
    self.revision = Extent(through: revision)
    position.height = height
    position.revision = revision
    for (lane, number) in frontier.entries {
      checkPrefixCollision(lane)
      lanes[lane] = Extent(through: number)
      position.advance(lane, to: number)
    }
    for lane in forked { forks[lane] = (frontier[lane], height) }
  }

  /// Appends an arrival that advances `part` to `number`.
  package mutating func append(
    _ part: PositionPart, to number: UInt64, _ content: Content, operationCount: Int, byteCount: Int
  ) {
    let previous = extent(of: part).last
    precondition(number > previous, "F1: \(number) comes after \(previous)")
    if case .lane(let lane) = part {
      precondition(number == previous + 1, "F1: bundle \(number) comes after \(previous)")
      if previous == 0 { checkPrefixCollision(lane) }
      if forks[lane] != nil { forks[lane]?.height = position.height }
    }
    if end - first == UInt64(slots.count) { grow() }
    slots[slot(end)] = Arrival(
      part: part, number: number, content: content, operationCount: operationCount,
      byteCount: byteCount)
    let offset = end
    update(part) { $0.append(number, at: offset) }
    end += 1
    position.advance(part, to: number)
    self.operationCount += operationCount
    self.byteCount += byteCount
    while self.operationCount > limits.operations || self.byteCount > limits.bytes { removeFirst() }
  }

  /// Advances the control-plane revision when there is nothing to deliver since the last arrival.
  package mutating func advance(revision: UInt64) {
    position.revision = max(position.revision, revision)
  }

  /// Returns whether a bundle has arrived, even if it was evicted since.
  package func contains(_ lane: LaneID, _ number: UInt64) -> Bool {
    number <= lanes[lane]?.last ?? 0
  }

  // MARK: Subscriber queries

  /// The buffered arrival at an offset.
  subscript(offset: UInt64) -> (part: PositionPart, number: UInt64, content: Content) {
    guard (first..<end).contains(offset), let arrival = slots[slot(offset)] else {
      preconditionFailure("position \(offset) is not in \(first)..<\(end)")
    }
    return (arrival.part, arrival.number, arrival.content)
  }

  /// Returns whether any arrival after a position was evicted.
  func isEvicted(after cursor: SwarmPosition, _ kind: PositionParts) -> Bool {
    if kind.contains(.height), height.lastEvicted > cursor.height { return true }
    if kind.contains(.revision), revision.lastEvicted > cursor.revision { return true }
    guard kind.contains(.lanes) else { return false }
    return lanes.entries.contains { $0.value.lastEvicted > cursor[$0.key] }
  }

  /// Returns whether a position's lanes may refer to other bundles than they do on this node.
  func isAmbiguous(_ cursor: SwarmPosition) -> Bool {
    hasPrefixCollision
      || forks.entries.contains {
        cursor[$0.key] > $0.value.common && cursor.height <= $0.value.height
      }
  }

  /// Returns whether an arrival is new to a subscriber. After a prefix collision a position cannot
  /// decide this, but resuming subscribers are reset, so every later arrival is new.
  func isNew(_ part: PositionPart, _ number: UInt64, after cursor: SwarmPosition) -> Bool {
    hasPrefixCollision || cursor[part] < number
  }

  /// Returns the offset of the first arrival after a position; none of those may be evicted. Costs
  /// one binary search per lane however old the position is, because thousands of subscribers may
  /// resume at once.
  func offset(after cursor: SwarmPosition, _ parts: PositionParts) -> UInt64 {
    var first = end
    if parts.contains(.lanes) {
      for (lane, extent) in lanes.entries {
        if let offset = extent.offset(after: cursor[lane]) { first = min(first, offset) }
      }
    }
    if parts.contains(.height), let offset = height.offset(after: cursor.height) {
      first = min(first, offset)
    }
    if parts.contains(.revision), let offset = revision.offset(after: cursor.revision) {
      first = min(first, offset)
    }
    return first
  }

  // MARK: The ring

  private func slot(_ offset: UInt64) -> Int { Int(offset & UInt64(slots.count - 1)) }

  private mutating func grow() {
    var newSlots: [Arrival?] = Array(repeating: nil, count: 2 * slots.count)
    for offset in first..<end {
      newSlots[Int(offset & UInt64(newSlots.count - 1))] = slots[slot(offset)]
    }
    slots = newSlots
  }

  private mutating func removeFirst() {
    guard let arrival = slots[slot(first)] else {
      preconditionFailure("a counted entry is missing")
    }
    slots[slot(first)] = nil
    first += 1
    operationCount -= arrival.operationCount
    byteCount -= arrival.byteCount
    update(arrival.part) { $0.removeFirst() }
  }

  private func extent(of part: PositionPart) -> Extent {
    switch part {
    case .lane(let lane): lanes[lane] ?? Extent()
    case .height: height
    case .revision: revision
    }
  }

  private mutating func update(_ part: PositionPart, _ change: (inout Extent) -> Void) {
    switch part {
    case .lane(let lane): change(&lanes[lane, default: Extent()])
    case .height: change(&height)
    case .revision: change(&revision)
    }
  }

  /// Checks whether a new lane's id prefix collides with another lane's.
  private mutating func checkPrefixCollision(_ lane: LaneID) {
    let start = SwarmPosition.LanePrefix(lane)
    let offset = lanes.position(of: start.lowerBound)
    if offset < lanes.count, lanes.entries[offset].key != lane,
      SwarmPosition.LanePrefix(lanes.entries[offset].key) == start
    {
      hasPrefixCollision = true
    }
  }
}

extension Arrivals: Sendable where Content: Sendable {}
extension Arrivals.Arrival: Sendable where Content: Sendable {}
