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
    let old = recordStore.collections[index].defined
    if let old, !lanes.precedes(compact, old.stamp) { return }
    let row = CollectionRow(definition: definition, stamp: stamp).row
    recordStore.collections[index].defined = CollectionEntry.Defined(
      policy: definition.policy, agent: definition.agent, stamp: compact, rowDigest: row.digest)
    if old == nil { recordStore.definedCollections += 1 }
    rowHash.replace(old?.rowDigest, with: row.digest)
    rows.append(row)
  }

  mutating func change(
    _ change: RecordChange, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) {
    guard recordStore.advance(to: compact) else { return }
    let index = recordStore.index(ofRecord: change.name)
    let growth = note(change, in: index, stamp, compact, into: &rows)
    // No sum overflows: 2^63 additions of less than 2^53 stay below 2^117.
    if growth != 0 {
      recordStore.records[Int(index)].total = (recordStore.records[Int(index)].total ?? 0) + growth
    }
    switch change.action {
    case .put(let value, let priority, let seen):
      let write = WriteRow(
        record: recordStore.records[Int(index)].record, stamp: stamp, agent: change.agent,
        kind: .put,
        value: value, priority: priority)
      self.write(write, seen, compact, in: index, into: &rows)
    case .delete(let priority, let seen):
      let write = WriteRow(
        record: recordStore.records[Int(index)].record, stamp: stamp, agent: change.agent,
        kind: .delete,
        priority: priority)
      self.write(write, seen, compact, in: index, into: &rows)
    case .add:
      if recordStore.records[Int(index)].total == nil { recordStore.records[Int(index)].total = 0 }
    case .insert(let element, let seen):
      merge(element, seen, adding: true, compact, in: index, into: &rows)
    case .remove(let element, let seen):
      merge(element, seen, adding: false, compact, in: index, into: &rows)
    }
    writeRow(of: change.name, at: index, into: &rows)
  }

  /// Keeps the operation for its request if it has the smallest stamp, and gives what the counter
  /// is to grow by: a request that was repeated at another node counts once. Another kind of change
  /// under the same request can take an addition back.
  private mutating func note(
    _ change: RecordChange, in index: UInt32, _ stamp: OperationStamp, _ compact: CompactStamp,
    into rows: inout [Row]
  ) -> Int128 {
    var delta: Int64 = 0
    if case .add(let amount) = change.action { delta = amount }
    guard let request = change.request else { return Int128(delta) }
    let record = recordStore.records[Int(index)].record
    let key = record.key(of: request)
    let old = recordStore.requests[key]
    if let old, !lanes.precedes(compact, old.stamp) { return 0 }
    let fingerprint = change.fingerprint
    let row = RequestRow(
      record: record, request: request, fingerprint: fingerprint, delta: delta, stamp: stamp
    ).row
    rowHash.replace(old?.rowDigest, with: row.digest)
    recordStore.requests[key] = RequestEntry(
      fingerprint: fingerprint, delta: delta, stamp: compact, rowDigest: row.digest)
    rows.append(row)
    return Int128(delta) - Int128(old?.delta ?? 0)
  }

  /// Puts a write beside or above those that stand.
  private mutating func write(
    _ write: WriteRow, _ seen: [RecordDot], _ stamp: CompactStamp, in index: UInt32,
    into rows: inout [Row]
  ) {
    var write = write
    write.seen.dots = seen.filter { $0.time.raw < stamp.time }
    for dot in write.seen.dots {
      recordStore.records[Int(index)].clock.see(lane: lanes.index(of: dot.lane), time: dot.time.raw)
    }
    recordStore.records[Int(index)].clock.add(
      LiveWrite(stamp: stamp, priority: write.priority, isDelete: write.kind == .delete),
      siblings: OperationLimits.siblingsPerLane)
    keep(write.row, at: stamp, in: index, into: &rows)
  }

  /// Adds or takes back an element.
  private mutating func merge(
    _ element: String, _ seen: [RecordDot], adding: Bool, _ stamp: CompactStamp,
    in index: UInt32, into rows: inout [Row]
  ) {
    let record = recordStore.records[Int(index)].record
    let key = record.key(of: element)
    var entry = recordStore.elements[key] ?? ElementEntry()
    let wasPresent = entry.isPresent
    for dot in seen where dot.time.raw < stamp.time {
      entry.clock.see(lane: lanes.index(of: dot.lane), time: dot.time.raw)
    }
    if adding {
      // The newest addition of a lane stands for its earlier ones.
      entry.clock.add(LiveWrite(stamp: stamp, priority: 0, isDelete: false), siblings: 1)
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

  private mutating func writeRow(of name: RecordName, at index: UInt32, into rows: inout [Row]) {
    let entry = recordStore.records[Int(index)]
    let row = RecordRow(
      name: name, record: entry.record, conflict: entry.clock.conflict,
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
    clock.encoded(name: { lanes.ids[Int($0)] }, precedes: { lanes.precedes($0, $1) })
  }
}

/// The row of a write that is kept.
struct KeptWrite {
  let stamp: CompactStamp
  let rowDigest: Digest
}

/// What a record keeps of its past, from rules 2 on: the rows of the writes that stand, and of the
/// `OperationLimits.supersededWrites` superseded ones with the greatest stamps.
///
/// Superseded writes stay so, and of a set that only grows whatever leaves the greatest does not
/// come back. So the rows that are left follow from the set of operations, whatever their order,
/// and also when the node kept all of them until the rules rose.
extension LiveTables {
  /// The rules that let go of superseded writes.
  private static var lettingGo: UInt16 { 2 }
  /// Rows of one record that are let go of at once: more than one write can supersede, and few
  /// enough for one step.
  private static var letGoMax: Int { 512 }

  /// Whether records may hold writes that the rules let go of: until then the rows are those of a
  /// node that knows less.
  package var hasExcessWrites: Bool { recordStore.recordsToThin > 0 }

  /// Goes by other rules from the next operation on. Writes that they let go of leave with the next
  /// write of their record, or with `thinOut`.
  package mutating func adopt(rules: UInt16) {
    precondition(rules >= self.rules, "rules \(rules) after \(self.rules)")
    if self.rules < LiveTables.lettingGo, rules >= LiveTables.lettingGo {
      recordStore.recordsToThin = recordStore.records.count
    }
    self.rules = rules
  }

  /// Lets go of writes that were kept before the rules rose, as far as `effort` goes.
  package mutating func thinOut(within effort: inout Int, into rows: inout [Row]) {
    while recordStore.recordsToThin > 0, effort > 0 {
      let index = UInt32(recordStore.recordsToThin - 1)
      let count = letGo(of: index, into: &rows)
      effort -= StepCost.review + count * StepCost.scoreRow
      if count < LiveTables.letGoMax { recordStore.recordsToThin -= 1 }
    }
  }

  /// Keeps the row of a write, and lets go of what is too much with it.
  mutating func keep(_ row: Row, at stamp: CompactStamp, in index: UInt32, into rows: inout [Row]) {
    let write = KeptWrite(stamp: stamp, rowDigest: row.digest)
    // Mostly the last: writes come in about the order of their stamps.
    var place = recordStore.records[Int(index)].kept.count
    while place > 0, lanes.precedes(stamp, recordStore.records[Int(index)].kept[place - 1].stamp) {
      place -= 1
    }
    recordStore.records[Int(index)].kept.insert(write, at: place)
    rowHash.replace(nil, with: row.digest)
    rows.append(row)
    if rules >= LiveTables.lettingGo { _ = letGo(of: index, into: &rows) }
  }

  /// Removes the rows of superseded writes beyond those that are kept, the smallest stamps first;
  /// gives how many.
  private mutating func letGo(of index: UInt32, into rows: inout [Row]) -> Int {
    let live = recordStore.records[Int(index)].clock.live
    let excess =
      recordStore.records[Int(index)].kept.count - live.count - OperationLimits.supersededWrites
    guard excess > 0 else { return 0 }
    var gone: [KeptWrite] = []
    recordStore.records[Int(index)].kept.removeAll { write in
      guard gone.count < min(excess, LiveTables.letGoMax),
        !live.contains(where: { $0.stamp == write.stamp })
      else { return false }
      gone.append(write)
      return true
    }
    let record = recordStore.records[Int(index)].record
    for write in gone {
      rowHash.remove(write.rowDigest)
      rows.append(WriteRow(record: record, stamp: lanes.expand(write.stamp)).removal)
    }
    return gone.count
  }
}
