internal import Operations
internal import Primitives
package import Records

/// Shared records: changes merge by the policy of their collection (I7, I8).
extension LiveTables {
  mutating func define(
    _ definition: CollectionDefinition, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    let index = Int(recordStore.index(ofCollection: definition.name))
    let old = recordStore.collections[index].definition
    if let old, !lanes.precedes(compact, old.stamp) { return }
    let row = CollectionRow(definition: definition, stamp: stamp).row
    recordStore.collections[index].definition = CollectionEntry.Definition(
      policy: definition.policy, agent: definition.agent, stamp: compact, rowDigest: row.digest)
    if old == nil { recordStore.definedCollections += 1 }
    rowHash.replace(old?.rowDigest, with: row.digest)
    rows.append(row)
  }

  mutating func change(
    _ change: RecordChange, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    if let origin = change.origin {
      // A postponed copy follows later changes of its lane, so only its row reveals a duplicate.
      let isDuplicate =
        entry(of: change.name.record)?.history.contains { $0.stamp == compact } ?? false
      // No later write could supersede a copy from the future (R1).
      guard !isDuplicate, origin.time < stamp.time else { return }
    } else {
      guard recordStore.advance(to: compact) else { return }
    }
    let index = recordStore.index(ofRecord: change.name)
    let wasEmpty = recordStore.records[Int(index)].isEmpty
    let increment = deduplicate(change, in: index, stamp, into: &rows)
    // No sum overflows: 2^63 additions of less than 2^53 stay below 2^117.
    if increment != 0 {
      recordStore.records[Int(index)].total =
        (recordStore.records[Int(index)].total ?? 0) + increment
    }
    switch change.action {
    case .put(let value, let priority, let context):
      let write = WriteRow(
        record: recordStore.records[Int(index)].record, stamp: stamp, agent: change.agent,
        kind: .put,
        value: value, priority: priority, context: WriteContext(origin: change.origin))
      self.write(write, context, compact, in: index, into: &rows)
    case .delete(let priority, let context):
      let write = WriteRow(
        record: recordStore.records[Int(index)].record, stamp: stamp, agent: change.agent,
        kind: .delete, priority: priority, context: WriteContext(origin: change.origin))
      self.write(write, context, compact, in: index, into: &rows)
    case .add:
      if recordStore.records[Int(index)].total == nil { recordStore.records[Int(index)].total = 0 }
    case .insert(let element, let context):
      merge(element, context, adding: true, compact, in: index, into: &rows)
    case .remove(let element, let context):
      merge(element, context, adding: false, compact, in: index, into: &rows)
    }
    recordStore.occupiedCount +=
      (wasEmpty ? 1 : 0) - (recordStore.records[Int(index)].isEmpty ? 1 : 0)
    writeRow(of: change.name, at: index, into: &rows)
  }

  /// Adds a write that supersedes, or is concurrent with, the live writes.
  private mutating func write(
    _ write: WriteRow, _ context: [RecordDot], _ stamp: CompactStamp, in index: UInt32,
    into rows: inout [Row]
  ) {
    var write = write
    let counted = context.filter { $0.time.raw < stamp.time }
    // A copy carries the source's whole context, which says nothing about a conflict here.
    if write.origin == nil { write.context.dots = counted }
    for dot in counted {
      recordStore.records[Int(index)].clock.observe(
        lane: lanes.index(of: dot.lane), time: dot.time.raw)
    }
    let live = LiveWrite(
      stamp: stamp, priority: write.priority, isDelete: write.kind == .delete,
      origin: write.origin.map { .init(lane: lanes.index(of: $0.lane), time: $0.time.raw) })
    recordStore.records[Int(index)].clock.add(live, siblings: OperationLimits.siblingsPerLane) {
      [lanes] in lanes.precedes($0, $1)
    }
    retain(write.row, at: stamp, in: index, into: &rows)
  }

  /// Adds or removes a set element.
  private mutating func merge(
    _ element: String, _ context: [RecordDot], adding: Bool, _ stamp: CompactStamp,
    in index: UInt32, into rows: inout [Row]
  ) {
    let record = recordStore.records[Int(index)].record
    let key = record.key(of: element)
    var entry = recordStore.elements[key] ?? ElementEntry()
    let wasPresent = entry.isPresent
    for dot in context where dot.time.raw < stamp.time {
      entry.clock.observe(lane: lanes.index(of: dot.lane), time: dot.time.raw)
    }
    if adding {
      // A lane's newest addition subsumes its earlier ones.
      entry.clock.add(LiveWrite(stamp: stamp, priority: 0, isDelete: false), siblings: 1) {
        lanes.precedes($0, $1)
      }
    }
    switch (wasPresent, entry.isPresent) {
    case (false, true): recordStore.records[Int(index)].elements += 1
    case (true, false): recordStore.records[Int(index)].elements -= 1
    case (true, true), (false, false): break
    }
    let row = ElementRow(
      record: record, element: element, present: entry.isPresent ? 1 : 0,
      clock: encoded(entry.clock)
    ).row
    let digest = row.digest
    if digest != entry.rowDigest {
      rowHash.replace(entry.rowDigest, with: digest)
      entry.rowDigest = digest
      rows.append(row)
    }
    recordStore.elements[key] = entry
  }

  mutating func writeRow(of name: RecordName, at index: UInt32, into rows: inout [Row]) {
    let entry = recordStore.records[Int(index)]
    let row = RecordRow(
      name: name, record: entry.record, conflict: entry.clock.conflictTime,
      total: entry.total.map { String($0) } ?? "", elements: entry.elements,
      clock: encoded(entry.clock)
    ).row
    let digest = row.digest
    if digest == entry.rowDigest { return }
    rowHash.replace(entry.rowDigest, with: digest)
    recordStore.records[Int(index)].rowDigest = digest
    rows.append(row)
  }

  private func encoded(_ clock: RecordClock) -> [UInt8] {
    clock.encoded(laneID: { lanes.ids[Int($0)] }, precedes: { lanes.precedes($0, $1) })
  }
}

/// The stamp and row digest of a retained write.
struct RetainedWrite {
  let stamp: CompactStamp
  let rowDigest: Digest
}

/// Record history. A record retains the rows of its live writes and of the
/// `OperationLimits.supersededWrites` superseded ones with the greatest stamps.
///
/// The set of superseded writes only grows, so a write that drops out of the newest never returns.
/// The retained rows therefore depend only on the set of operations, not on their order, even if
/// the node retained all rows until the upgrade.
extension LiveTables {
  /// The maximum number of a record's rows pruned at once: more than one write can supersede, and
  /// few enough for one step.
  private static var pruneBatchMax: Int { 512 }

  /// Whether records may hold writes that await pruning. Until then, the rows are those of a
  /// lagging node.
  package var hasExcessWrites: Bool { recordStore.recordsToPrune > 0 }

  /// Switches protocol version from the next operation on. Excess writes are pruned by the next
  /// write to their record, or by `pruneWrites`.
  package mutating func adopt(protocolVersion: UInt16) {
    precondition(
      protocolVersion >= self.protocolVersion,
      "rules \(protocolVersion) after \(self.protocolVersion)")
    let wasPruning = prunesWrites
    self.protocolVersion = protocolVersion
    if prunesWrites, !wasPruning { recordStore.recordsToPrune = recordStore.records.count }
  }

  /// Prunes writes retained from before the upgrade, within `budget`.
  package mutating func pruneWrites(within budget: inout Int, into rows: inout [Row]) {
    while recordStore.recordsToPrune > 0, budget > 0 {
      let index = UInt32(recordStore.recordsToPrune - 1)
      let count = pruneHistory(of: index, into: &rows)
      budget -= StepCost.review + count * StepCost.scoreRow
      if count < LiveTables.pruneBatchMax { recordStore.recordsToPrune -= 1 }
    }
  }

  /// Retains the row of a write, and prunes any excess history.
  mutating func retain(_ row: Row, at stamp: CompactStamp, in index: UInt32, into rows: inout [Row])
  {
    let write = RetainedWrite(stamp: stamp, rowDigest: row.digest)
    // Search from the end: writes arrive roughly in stamp order.
    var position = recordStore.records[Int(index)].history.count
    while position > 0,
      lanes.precedes(stamp, recordStore.records[Int(index)].history[position - 1].stamp)
    {
      position -= 1
    }
    recordStore.records[Int(index)].history.insert(write, at: position)
    rowHash.replace(nil, with: row.digest)
    rows.append(row)
    if prunesWrites { _ = pruneHistory(of: index, into: &rows) }
  }

  /// Removes the rows of excess superseded writes, oldest first; returns their number.
  private mutating func pruneHistory(of index: UInt32, into rows: inout [Row]) -> Int {
    let live = recordStore.records[Int(index)].clock.liveWrites
    let excess =
      recordStore.records[Int(index)].history.count - live.count - OperationLimits.supersededWrites
    guard excess > 0 else { return 0 }
    var pruned: [RetainedWrite] = []
    recordStore.records[Int(index)].history.removeAll { write in
      guard pruned.count < min(excess, LiveTables.pruneBatchMax),
        !live.contains(where: { $0.stamp == write.stamp })
      else { return false }
      pruned.append(write)
      return true
    }
    let record = recordStore.records[Int(index)].record
    for write in pruned {
      rowHash.remove(write.rowDigest)
      rows.append(WriteRow(record: record, stamp: lanes.expand(write.stamp)).removal)
    }
    return pruned.count
  }
}
