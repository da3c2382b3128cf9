internal import Primitives
package import Records

/// How much of what came lately is kept.
package struct ArrivalLimits: Sendable {
  /// Operations, or other things that are told one by one.
  package var operations = 65_536
  /// Bytes of them.
  package var bytes = 32 << 20

  package init() {}
}

/// The latest of what came to a node's disk, in the order in which it came: bundles, final blocks,
/// changes of the control state.
///
/// That order puts causes first; other nodes have others. Whoever follows goes through it, so that
/// a position always stands between two arrivals. What it holds is neither read nor indexed here.
///
/// Invariants:
/// - **F1** A number of a part comes once, and after all lower ones.
/// - **F2** What is let go of is what came first. How far that was is known of every part, so that
///   nobody goes on behind a gap.
package struct Arrivals<Content> {
  /// Something that came.
  fileprivate struct Arrival {
    let part: PositionPart
    /// The number to which it moves the part.
    let number: UInt64
    let content: Content
    let operationCount: Int
    let byteCount: Int
  }

  /// How far a part is, how far it is not kept any more, and where the rest lies.
  private struct Extent {
    private(set) var last: UInt64 = 0
    private(set) var gone: UInt64 = 0
    /// The arrivals that moved the part, by number: those that are kept begin at `first`.
    private var marks: [(number: UInt64, place: UInt64)] = []
    private var first = 0

    /// Begins behind what is not kept here.
    init(through number: UInt64 = 0) {
      last = number
      gone = number
    }

    mutating func append(_ number: UInt64, at place: UInt64) {
      last = number
      marks.append((number, place))
    }

    mutating func removeFirst() {
      gone = marks[first].number
      first += 1
      guard first >= 64, first >= marks.count / 2 else { return }
      marks.removeFirst(first)
      first = 0
    }

    /// Where what follows a number begins, all of which is kept; `nil` when nothing does.
    func place(after number: UInt64) -> UInt64? {
      guard number < last else { return nil }
      precondition(number >= gone, "F2: \(number) lacks what is gone, through \(gone)")
      let next = (first..<marks.count - 1).partitionPoint { marks[$0].number <= number }
      return marks[next].place
    }
  }

  private let limits: ArrivalLimits
  /// The arrivals by their places, around a ring whose size is a power of two.
  private var slots: [Arrival?] = Array(repeating: nil, count: 64)
  private var operationCount = 0
  private var byteCount = 0
  /// The place of the first arrival that is kept, and the one behind the last.
  package private(set) var first: UInt64 = 0
  package private(set) var end: UInt64 = 0
  /// The position that has all arrivals behind it.
  package private(set) var position = SwarmPosition()
  /// The swarm that positions name.
  package var swarm: UInt64? {
    get { position.swarm }
    set { position.swarm = newValue }
  }

  private var lanes = SortedMap<LaneID, Extent>()
  private var height: Extent
  private var revision: Extent
  /// Lanes of which there was another version, each with the last number that both have, and the
  /// height up to which a position may mean the other one.
  private var forks = SortedMap<LaneID, (common: UInt64, height: UInt64)>()
  /// Whether positions cannot tell two of the lanes apart.
  private var hasTwins = false

  /// Begins at a node that holds this much. Of lanes that are known to fork, what comes next may be
  /// another version of what the node has shown before.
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
      note(lane)
      lanes[lane] = Extent(through: number)
      position.advance(lane, to: number)
    }
    for lane in forked { forks[lane] = (frontier[lane], height) }
  }

  /// Takes what came next: it moves a part to a number.
  package mutating func append(
    _ part: PositionPart, to number: UInt64, _ content: Content, operationCount: Int, byteCount: Int
  ) {
    let former = extent(of: part).last
    precondition(number > former, "F1: \(number) comes after \(former)")
    if case .lane(let lane) = part {
      precondition(number == former + 1, "F1: bundle \(number) comes after \(former)")
      if former == 0 { note(lane) }
      if forks[lane] != nil { forks[lane]?.height = position.height }
    }
    if end - first == UInt64(slots.count) { grow() }
    slots[slot(end)] = Arrival(
      part: part, number: number, content: content, operationCount: operationCount,
      byteCount: byteCount)
    let place = end
    update(part) { $0.append(number, at: place) }
    end += 1
    position.advance(part, to: number)
    self.operationCount += operationCount
    self.byteCount += byteCount
    while self.operationCount > limits.operations || self.byteCount > limits.bytes { removeFirst() }
  }

  /// Takes note that the control state is this far, with nothing to tell since the last arrival.
  package mutating func reach(revision: UInt64) {
    position.revision = max(position.revision, revision)
  }

  /// Whether the arrivals hold or held a bundle.
  package func include(_ lane: LaneID, _ number: UInt64) -> Bool {
    number <= lanes[lane]?.last ?? 0
  }

  // MARK: What followers ask

  /// What moves which part to which number at a place.
  subscript(place: UInt64) -> (part: PositionPart, number: UInt64, content: Content) {
    guard (first..<end).contains(place), let arrival = slots[slot(place)] else {
      preconditionFailure("place \(place) is not in \(first)..<\(end)")
    }
    return (arrival.part, arrival.number, arrival.content)
  }

  /// Whether something that a position lacks is not kept any more.
  func isGone(after seen: SwarmPosition, _ kind: PositionParts) -> Bool {
    kind.contains(.lanes) && lanes.entries.contains { $0.value.gone > seen[$0.key] }
      || kind.contains(.height) && height.gone > seen.height
      || kind.contains(.revision) && revision.gone > seen.revision
  }

  /// Whether the lanes of a position may mean something else than they do here.
  func isDoubtful(_ seen: SwarmPosition) -> Bool {
    hasTwins
      || forks.entries.contains {
        seen[$0.key] > $0.value.common && seen.height <= $0.value.height
      }
  }

  /// Whether an arrival is new to a follower. Of twins a position does not say: who comes with one
  /// is reset, so that whatever arrives later is new.
  func isNew(_ part: PositionPart, _ number: UInt64, after seen: SwarmPosition) -> Bool {
    hasTwins || seen[part] < number
  }

  /// The place of the first arrival that a position lacks, all of which are kept. However far back
  /// that is, it takes a search for each lane: thousands may come at once with old cursors.
  func place(after seen: SwarmPosition, _ parts: PositionParts) -> UInt64 {
    var first = end
    if parts.contains(.lanes) {
      for (lane, extent) in lanes.entries {
        if let place = extent.place(after: seen[lane]) { first = min(first, place) }
      }
    }
    if parts.contains(.height), let place = height.place(after: seen.height) {
      first = min(first, place)
    }
    if parts.contains(.revision), let place = revision.place(after: seen.revision) {
      first = min(first, place)
    }
    return first
  }

  // MARK: The ring

  private func slot(_ place: UInt64) -> Int { Int(place & UInt64(slots.count - 1)) }

  private mutating func grow() {
    var larger: [Arrival?] = Array(repeating: nil, count: 2 * slots.count)
    for place in first..<end {
      larger[Int(place & UInt64(larger.count - 1))] = slots[slot(place)]
    }
    slots = larger
  }

  private mutating func removeFirst() {
    guard let arrival = slots[slot(first)] else { preconditionFailure("counted what is not there") }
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

  /// Looks whether a new lane's name begins as that of another.
  private mutating func note(_ lane: LaneID) {
    let start = SwarmPosition.LanePrefix(lane)
    let place = lanes.position(of: start.lowerBound)
    if place < lanes.count, lanes.entries[place].key != lane,
      SwarmPosition.LanePrefix(lanes.entries[place].key) == start
    {
      hasTwins = true
    }
  }
}

extension Arrivals: Sendable where Content: Sendable {}
extension Arrivals.Arrival: Sendable where Content: Sendable {}
