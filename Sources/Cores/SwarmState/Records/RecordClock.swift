internal import Operations
internal import Primitives
internal import Records
internal import Wire

/// A write to a record that nothing supersedes; its value is in storage.
struct LiveWrite {
  let stamp: CompactStamp
  let priority: UInt8
  let isDelete: Bool
  /// For a copy from another swarm, the original write.
  var origin: RecordClock.ContextEntry?

  /// The lane and time by which contexts refer to it.
  var dot: RecordClock.ContextEntry { origin ?? .init(lane: stamp.lane, time: stamp.time) }
}

/// The causal clock that tracks which writes of a record, or additions of an element, are live.
///
/// A multi-value register after Almeida, Baquero, Gonçalves, Preguiça and Fonte, "Scalable and
/// accurate causality tracking for eventually consistent stores" (2014): causality is a timestamp
/// per lane, since a lane's operations have increasing times, and each live write keeps its own
/// dot, so that two clients of one node can be concurrent too. The state depends only on the set of
/// operations, not on their arrival order, even if a Byzantine node references writes that arrive
/// later or never:
///
/// - **R1** A context dot counts if its time is below that of the operation that carries it, so
///   future writes cannot be superseded.
/// - **R2** A write is superseded if a counted dot of its lane has its time or a later one. A node
///   that holds a write holds all earlier ones of the lane, so a client that saw one saw the
///   others.
/// - **R3** It is also superseded if its lane wrote `siblings` later ones to the record.
/// - **R4** It is also superseded if its time is at most the *floor*. A lane's last time is that of
///   its last write or counted dot; the floor is the last time of the lane that comes after the
///   `OperationLimits.recordLanes` lanes with the greatest ones, or zero. Entries at or below the
///   floor are dropped, which bounds the clock.
/// - **R5** A copy from another swarm has the lane and time of its original in all rules, so swarms
///   that sync a record are replicas of one register. It is superseded by that original, and by a
///   copy of it with a smaller stamp.
///
/// All five rules are monotonic in the set of operations: a superseded write stays superseded, so
/// it need not be kept.
struct RecordClock {
  /// The time up to which a lane's writes are superseded.
  struct ContextEntry: Equatable {
    let lane: UInt32
    var time: UInt64
  }

  /// The time at or below which every write is superseded (R4).
  private(set) var floor: UInt64 = 0
  /// The greatest counted dot above the floor for each lane, unordered.
  private(set) var context: [ContextEntry] = []
  /// The live writes, unordered.
  private(set) var liveWrites: [LiveWrite] = []

  /// The time of the latest live write if there are several; otherwise 0.
  var conflictTime: UInt64 {
    liveWrites.count > 1 ? liveWrites.reduce(0) { max($0, $1.stamp.time) } : 0
  }

  /// Supersedes the writes of a lane up to a time (R2).
  mutating func observe(lane: UInt32, time: UInt64) {
    guard time > floor else { return }
    if let index = context.firstIndex(where: { $0.lane == lane }) {
      guard time > context[index].time else { return }
      context[index].time = time
    } else {
      context.append(ContextEntry(lane: lane, time: time))
    }
    liveWrites.removeAll { $0.dot.lane == lane && $0.dot.time <= time }
    trim()
  }

  /// Adds a write; only the last `siblings` writes of its lane stay live (R3).
  mutating func add(
    _ write: LiveWrite, siblings: Int, precedes: (CompactStamp, CompactStamp) -> Bool
  ) {
    let dot = write.dot
    guard !covers(dot) else { return }
    if let twin = liveWrites.firstIndex(where: { $0.dot == dot }) {
      let other = liveWrites[twin]
      if write.origin != nil, other.origin == nil || precedes(other.stamp, write.stamp) { return }
      if other.origin != nil { liveWrites.remove(at: twin) }
    }
    liveWrites.append(write)
    let laneWrites = liveWrites.indices.filter { liveWrites[$0].dot.lane == dot.lane }
    if laneWrites.count > siblings,
      let oldest = laneWrites.min(by: { RecordClock.isOlder(liveWrites[$0], liveWrites[$1]) })
    {
      liveWrites.remove(at: oldest)
    }
    trim()
  }

  /// Whether the context or the floor supersedes a dot.
  private func covers(_ dot: ContextEntry) -> Bool {
    let seenTime = context.first { $0.lane == dot.lane }?.time ?? floor
    return dot.time <= seenTime
  }

  /// Compares two writes of the same lane.
  private static func isOlder(_ left: LiveWrite, _ right: LiveWrite) -> Bool {
    (left.dot.time, left.stamp.number, left.stamp.index)
      < (right.dot.time, right.stamp.number, right.stamp.index)
  }

  /// Raises the floor when there are too many lanes (R4).
  private mutating func trim() {
    guard context.count + liveWrites.count > OperationLimits.recordLanes else { return }
    var lastTimes = SortedMap<UInt32, UInt64>()
    for entry in context { lastTimes[entry.lane] = max(lastTimes[entry.lane] ?? 0, entry.time) }
    for write in liveWrites {
      lastTimes[write.dot.lane] = max(lastTimes[write.dot.lane] ?? 0, write.dot.time)
    }
    guard lastTimes.count > OperationLimits.recordLanes else { return }
    let times = lastTimes.entries.map(\.value).sorted(by: >)
    let newFloor = times[OperationLimits.recordLanes]
    precondition(newFloor > floor, "R4: the floor would decrease from \(floor) to \(newFloor)")
    floor = newFloor
    context.removeAll { $0.time <= newFloor }
    liveWrites.removeAll { $0.dot.time <= newFloor }
  }
}

// MARK: - The stored form

/// The stored form: floor, then the lanes in ascending ID order.
///
/// ```
/// floor var | count var | (lane 32 | time 8)... | count var | write...
/// write: lane 32 | time 8 | number var | index var | priority, 128 added for a deletion
///        and 64 for a copy | of a copy: lane 32 | time 8
/// ```
extension RecordClock {
  /// Encodes the clock canonically: one set of operations has one encoding. `laneID` and `precedes`
  /// resolve dense lane indices.
  func encoded(laneID: (UInt32) -> LaneID, precedes: (CompactStamp, CompactStamp) -> Bool)
    -> [UInt8]
  {
    var writer = WireWriter(capacity: 16 + context.count * 40 + liveWrites.count * 48)
    writer.writeVariable(floor)
    writer.writeVariable(UInt64(context.count))
    let dots = context.map { RecordDot(lane: laneID($0.lane), time: HybridTime(raw: $0.time)) }
    for dot in dots.sorted() {
      writer.write(dot.lane.digest)
      writer.write(dot.time.raw)
    }
    writer.writeVariable(UInt64(liveWrites.count))
    for write in liveWrites.sorted(by: { precedes($0.stamp, $1.stamp) }) {
      writer.write(laneID(write.stamp.lane).digest)
      writer.write(write.stamp.time)
      writer.writeVariable(write.stamp.number)
      writer.writeVariable(UInt64(write.stamp.index))
      writer.write(write.priority | (write.isDelete ? 128 : 0) | (write.origin == nil ? 0 : 64))
      guard let origin = write.origin else { continue }
      writer.write(laneID(origin.lane).digest)
      writer.write(origin.time)
    }
    return writer.bytes
  }

  /// Decodes a stored clock and rejects invalid ones. `index` maps a lane to its dense index.
  init(decoding bytes: [UInt8], siblings: Int, index: (LaneID) -> UInt32) throws(WireError) {
    var cursor = WireCursor()
    let span = bytes.span.bytes
    floor = try cursor.readVariable(span)
    let contextCount = try cursor.readCount(span, limit: OperationLimits.recordLanes, bytesEach: 40)
    var lastLane: LaneID?
    for _ in 0..<contextCount {
      let lane = LaneID(digest: try cursor.readDigest(span))
      if let lastLane, lastLane >= lane { throw .notCanonical }
      lastLane = lane
      let time = try cursor.readUInt64(span)
      guard time > floor else { throw .invalid("a name at or below the floor") }
      context.append(ContextEntry(lane: index(lane), time: time))
    }
    let liveCount = try cursor.readCount(
      span, limit: OperationLimits.recordLanes * siblings, bytesEach: 43)
    for _ in 0..<liveCount {
      let lane = index(LaneID(digest: try cursor.readDigest(span)))
      let time = try cursor.readUInt64(span)
      let number = try cursor.readVariable(span)
      let operationIndex = try cursor.readVariable(span, limit: UInt64(UInt32.max))
      let flags = try cursor.readUInt8(span)
      guard UInt64(flags & 63) <= OperationLimits.priority.upperBound else { throw .overLimit }
      var write = LiveWrite(
        stamp: CompactStamp(time: time, number: number, lane: lane, index: UInt32(operationIndex)),
        priority: flags & 63, isDelete: flags & 128 != 0)
      if flags & 64 != 0 {
        write.origin = try ContextEntry(
          lane: index(LaneID(digest: cursor.readDigest(span))), time: cursor.readUInt64(span))
      }
      guard !covers(write.dot) else { throw .invalid("a superseded write is still live") }
      liveWrites.append(write)
    }
    try cursor.expectEnd(span)
  }
}
