package import Operations
internal import Primitives
internal import Records

/// The merge of a register into another swarm (R5 of `RecordClock`). A register's state is its live
/// writes and its context, and a copy is written only if it adds to the target's, so copying ends.
extension LiveTables {
  func entry(of record: RecordID) -> RecordEntry? {
    recordStore.recordIndexes[record].map { recordStore.records[Int($0)] }
  }

  func dot(_ entry: RecordClock.ContextEntry) -> RecordDot {
    RecordDot(lane: lanes.ids[Int(entry.lane)], time: HybridTime(raw: entry.time))
  }

  /// Returns, for each lane, the last superseded write of a record.
  package func supersededDots(of record: RecordID) -> [RecordDot] {
    (entry(of: record)?.clock.context ?? []).map(dot).sorted()
  }

  /// Whether superseded writes of a record may have been pruned.
  package func hasFullHistory(_ record: RecordID) -> Bool {
    guard let entry = entry(of: record) else { return false }
    return entry.history.count > OperationLimits.supersededWrites
  }

  /// Returns the copies that merge a source's live writes, oldest first, and its `supersededDots`.
  ///
  /// Only the last one has a context, so that no write vanishes before its successor is there.
  package func copies(merging writes: [RecordDot], superseded: [RecordDot], into record: RecordID)
    -> [(index: Int, context: [RecordDot])]
  {
    let clock = entry(of: record)?.clock ?? RecordClock()
    let known = supersededDots(of: record)
    let live = clock.liveWrites.map { dot($0.dot) }
    func isNew(_ dot: RecordDot) -> Bool {
      dot.time.raw > clock.floor && !known.contains { $0.lane == dot.lane && dot.time <= $0.time }
    }
    var missing = writes.indices.filter { index in
      let dot = writes[index]
      return isNew(dot) && !live.contains(dot)
        && live.count { $0.lane == dot.lane && dot.time < $0.time }
          < OperationLimits.siblingsPerLane
    }
    let context = superseded.filter(isNew)
    if missing.isEmpty, !context.isEmpty { missing = Array(writes.indices.suffix(1)) }
    return missing.map { ($0, $0 == missing.last ? context : []) }
  }
}
