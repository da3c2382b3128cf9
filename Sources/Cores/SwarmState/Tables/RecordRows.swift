package import Operations
internal import Primitives
package import Records
internal import Wire

/// A collection as it was defined.
package struct CollectionRow: LiveRow {
  package static var schema: TableSchema { LiveTables.collectionSchema }

  package var definition = CollectionDefinition()
  /// The operation that wrote the row.
  package var stamp = OperationStamp.none

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&definition.name, "name")
    columns.visit(&definition.policy, "policy")
    columns.visit(&definition.agent, "agent")
    columns.visit(&stamp)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let index = Int(tables.recordStore.index(ofCollection: definition.name))
    guard tables.recordStore.collections[index].definition == nil else { throw Self.repeatedKey }
    tables.recordStore.collections[index].definition = CollectionEntry.Definition(
      policy: definition.policy, agent: definition.agent, stamp: tables.lanes.compact(stamp),
      rowDigest: digest)
    tables.recordStore.definedCollections += 1
    tables.rowHash.replace(nil, with: digest)
  }
}

/// The merged state of a record.
package struct RecordRow: LiveRow {
  package static var schema: TableSchema { LiveTables.recordSchema }
  /// The largest possible sum of 2^63 increments.
  private static var totalMagnitude: Int128 { 1 << 116 }

  /// The collection and the key.
  package var name = RecordName(collection: "", key: "")
  /// The identifier derived from the name.
  package var record = RecordID(high: 0, low: 0)
  /// The time of the last of several concurrent writes, or 0.
  package var conflict: UInt64 = 0
  var total = ""
  var elements: UInt32 = 0
  var clock: [UInt8] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&name.collection, "collection")
    columns.visit(&name.key, "key")
    columns.visit(&record, "record")
    columns.visit(&conflict, "conflict")
    columns.visit(&total, "total") { text in
      text.isEmpty
        || Int128(text).map { String($0) == text && $0.magnitude <= Self.totalMagnitude } ?? false
    }
    columns.visit(&elements, "elements")
    columns.visit(&clock, "clock")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard record == name.record else { throw Self.invalidColumn("record") }
    let index = Int(tables.recordStore.index(ofRecord: name))
    guard tables.recordStore.records[index].rowDigest == nil else { throw Self.repeatedKey }
    guard let clock = tables.clock(clock, siblings: OperationLimits.siblingsPerLane) else {
      throw Self.invalidColumn("clock")
    }
    guard conflict == clock.conflictTime else { throw Self.invalidColumn("conflict") }
    tables.recordStore.records[index].clock = clock
    tables.recordStore.records[index].total = Int128(total)
    tables.recordStore.records[index].elements = elements
    tables.recordStore.records[index].rowDigest = digest
    if !tables.recordStore.records[index].isEmpty { tables.recordStore.occupiedCount += 1 }
    tables.rowHash.replace(nil, with: digest)
  }
}

/// A put or a deletion of a record.
package struct WriteRow: LiveRow {
  package static var schema: TableSchema { LiveTables.recordWriteSchema }

  enum Kind: UInt8, ColumnCoded {
    case put = 1
    case delete = 2
  }

  package var record = RecordID(high: 0, low: 0)
  /// The operation that wrote the row.
  package var stamp = OperationStamp.none
  /// The writer.
  package var agent = AgentID(high: 0, low: 0)
  var kind = Kind.delete
  /// The JSON value; empty for a deletion.
  package var value = ""
  /// The rank among concurrent writes.
  package var priority: UInt8 = 0
  var context = WriteContext()

  /// Whether it deletes the record.
  package var isDelete: Bool { kind == .delete }
  /// The writes that it supersedes.
  package var superseded: [RecordDot] { context.dots }
  /// For a copy from another swarm, the original write.
  package var origin: RecordDot? { context.origin }
  /// The lane and time by which contexts refer to it.
  package var dot: RecordDot { origin ?? RecordDot(lane: stamp.lane, time: stamp.time) }

  /// Returns the column `seen` of the copies of a write.
  package static func seenColumn(ofCopy origin: RecordDot) -> ColumnValue {
    WriteContext(origin: origin).column
  }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&record, "record")
    columns.visit(&stamp)
    columns.visit(&agent, "agent")
    columns.visit(&kind, "kind")
    columns.visit(&value, "value")
    columns.visit(&priority, "priority", in: OperationLimits.priority)
    columns.visit(&context, "seen")
    let time = context.dots.count > 1 ? stamp.time.raw : 0
    var resolves = time
    columns.visit(&resolves, "resolves") { $0 == time }
  }

  /// The set hash detects a duplicate row.
  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let write = RetainedWrite(stamp: tables.lanes.compact(stamp), rowDigest: digest)
    tables.restoration.writes.append((record, write))
    tables.rowHash.replace(nil, with: digest)
  }
}

/// The causal context of a write: the dots that it supersedes.
struct WriteContext {
  var dots: [RecordDot] = []
  /// The original of a copy, stored after the dots.
  var origin: RecordDot?
}

extension WriteContext: ColumnCoded {
  static var columnType: ColumnType { .bytes }

  var column: ColumnValue {
    var writer = WireWriter(capacity: 2 + dots.count * 40)
    RecordDot.encode(dots, into: &writer)
    if let origin {
      writer.write(origin.lane.digest)
      writer.write(origin.time.raw)
    }
    return .bytes(writer.bytes)
  }

  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column else { return nil }
    do throws(WireError) {
      var cursor = WireCursor()
      dots = try RecordDot.decodeList(from: bytes.span.bytes, at: &cursor)
      if cursor.offset < bytes.count {
        let lane = LaneID(digest: try cursor.readDigest(bytes.span.bytes))
        origin = RecordDot(
          lane: lane, time: HybridTime(raw: try cursor.readUInt64(bytes.span.bytes)))
      }
      try cursor.expectEnd(bytes.span.bytes)
    } catch {
      return nil
    }
  }
}

struct ElementRow: LiveRow {
  static var schema: TableSchema { LiveTables.setElementSchema }

  var record = RecordID(high: 0, low: 0)
  var element = ""
  var present: UInt8 = 0
  var clock: [UInt8] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&record, "record")
    columns.visit(&element, "element")
    columns.visit(&present, "present", in: 0...1)
    columns.visit(&clock, "clock")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let key = record.key(of: element)
    guard tables.recordStore.elements[key] == nil else { throw Self.repeatedKey }
    guard let clock = tables.clock(clock, siblings: 1) else { throw Self.invalidColumn("clock") }
    let entry = ElementEntry(clock: clock, rowDigest: digest)
    guard present == (entry.isPresent ? 1 : 0) else { throw Self.invalidColumn("present") }
    tables.recordStore.elements[key] = entry
    tables.rowHash.replace(nil, with: digest)
  }
}

struct RequestRow: LiveRow {
  static var schema: TableSchema { LiveTables.recordRequestSchema }

  var record = RecordID(high: 0, low: 0)
  var request = RecordRequestID(high: 0, low: 0)
  var fingerprint = RecordRequestID(high: 0, low: 0)
  var delta: Int64 = 0
  var stamp = OperationStamp.none

  mutating func visit(_ columns: inout Columns) {
    let limit = OperationLimits.deltaMagnitude
    columns.visit(&record, "record")
    columns.visit(&request, "request")
    columns.visit(&fingerprint, "fingerprint")
    columns.visit(&delta, "delta", in: -limit...limit)
    columns.visit(&stamp)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    try tables.restoreStored(row, of: Self.schema)
  }
}

// MARK: - Loading

extension LiveTables {
  /// Decodes a stored clock; `nil` if it is invalid.
  fileprivate mutating func clock(_ bytes: [UInt8], siblings: Int) -> RecordClock? {
    // The row is rejected regardless of the error.
    try? RecordClock(decoding: bytes, siblings: siblings) { lanes.index(of: $0) }
  }

  /// Attaches restored writes to their records. Orphans are skipped: the set hash detects them.
  mutating func attachWrites() {
    var writes = restoration.writes
    restoration.writes = []
    writes.sort { lanes.precedes($0.write.stamp, $1.write.stamp) }
    for entry in writes {
      guard let index = recordStore.recordIndexes[entry.record] else { continue }
      recordStore.records[Int(index)].history.append(entry.write)
    }
  }
}
