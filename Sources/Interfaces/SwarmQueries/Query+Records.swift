package import Operations
internal import Primitives
internal import Records
package import SwarmState

private let collectionColumns = CollectionRow.schema.selection()
/// No reader needs the clock, which grows with the number of lanes.
private let recordColumns = RecordRow.schema.selection("r.", replacing: ["clock": "x''"])
/// The numbers of the policies under which writes can be in conflict.
private let registers = CollectionPolicy.allCases.filter(\.isRegister)
  .map { "\($0.rawValue)" }.joined(separator: ", ")

extension Query<CollectionRow> {
  /// A collection.
  package static func collection(_ name: String) -> Query {
    Query(
      "SELECT \(collectionColumns) FROM collection WHERE name = ?", key: [.text(name)],
      in: CollectionRow.schema)
  }

  /// Collections in the order of their names.
  package static func collections(after name: String, limit: Int) -> Query {
    Query(
      "SELECT \(collectionColumns) FROM collection WHERE name > ? ORDER BY name LIMIT ?",
      [.text(name), .int(limit)], scope: .tables(CollectionRow.schema))
  }
}

extension Query<RecordRow> {
  /// Records of a collection in byte order of their keys, which equals Unicode scalar order.
  package static func records(
    in collection: String, prefix: String, after key: String?, limit: Int
  ) -> Query {
    var conditions = ["collection = ?", "key >= ?"]
    var parameters: [ColumnValue] = [.text(collection), .text(prefix)]
    if let key {
      conditions.append("key > ?")
      parameters.append(.text(key))
    }
    if let end = end(ofPrefix: prefix) {
      conditions.append("key < ?")
      parameters.append(.text(end))
    }
    parameters.append(.int(limit))
    return Query(
      "SELECT \(recordColumns) FROM record r WHERE \(conditions.joined(separator: " AND "))"
        + " ORDER BY key LIMIT ?", parameters,
      scope: .tables(RecordRow.schema, prefix: [.text(collection)]))
  }

  /// Returns the smallest string greater than every string with `prefix`; `nil` if there is none.
  private static func end(ofPrefix prefix: String) -> String? {
    var scalars = Array(prefix.unicodeScalars)
    while let last = scalars.popLast() {
      guard last.value < 0x10_FFFF else { continue }
      // Skips the surrogates, which are not scalars.
      let next = last.value == 0xD7FF ? 0xE000 : last.value + 1
      guard let scalar = Unicode.Scalar(next) else { continue }
      var view = String.UnicodeScalarView(scalars)
      view.append(scalar)
      return String(view)
    }
    return nil
  }

  /// Records that have concurrent writes, most recently written first.
  package static func openConflicts(in collection: String?, after: PageKey?, limit: Int) -> Query {
    conflicts(
      columns: recordColumns, tables: "record r CROSS JOIN collection c ON c.name = r.collection",
      time: "r.conflict", key: "r.record", collection, after, limit
    ) { row throws(RestoreError) in try RecordRow(columns: row) }
  }
}

extension Query<String> {
  /// The elements of a set, in order.
  package static func elements(of record: RecordID, limit: Int) -> Query {
    Query(
      "SELECT element FROM set_element WHERE record = ? AND present = 1 ORDER BY element LIMIT ?",
      [.id(record), .int(limit)], scope: .tables(LiveTables.setElementSchema, prefix: [.id(record)])
    ) { row throws(RestoreError) in try row.text(0) }
  }
}

/// A write of a record, whose value is empty if it is longer than the query allows.
package struct WriteExcerpt: Sendable {
  /// The write.
  package let row: WriteRow
  /// The size of the whole value; 0 for a deletion.
  package let valueBytes: Int64

  private static let size = "length(CAST(w.value AS BLOB))"
  /// The select list before and after the size limit.
  private static let parts = WriteRow.schema.selection(
    "w.", replacing: ["value": "CASE WHEN \(size) <= ? THEN w.value ELSE '' END"]
  ).split(separator: "?")

  fileprivate static func columns(valueBytesMax: Int) -> String {
    "\(parts[0])\(valueBytesMax)\(parts[1]), \(size)"
  }

  fileprivate init(_ columns: [ColumnValue]) throws(RestoreError) {
    row = try WriteRow(columns: columns.dropLast())
    valueBytes = try columns.integer(columns.count - 1)
  }
}

extension Query<WriteExcerpt> {
  /// The write with a stamp.
  package static func write(_ record: RecordID, _ stamp: OperationStamp, valueBytesMax: Int)
    -> Query
  {
    Query(
      "SELECT \(WriteExcerpt.columns(valueBytesMax: valueBytesMax)) FROM record_write w"
        + " WHERE record = ? AND time = ? AND lane = ? AND number = ? AND idx = ?",
      [
        .id(record), .int(stamp.time.raw), .bytes(stamp.lane.digest.bytes), .int(stamp.number),
        .int(stamp.index),
      ], scope: .tables(WriteRow.schema, prefix: [.id(record)])
    ) { row throws(RestoreError) in try WriteExcerpt(row) }
  }

  /// The write that a causal context names.
  package static func write(_ record: RecordID, named dot: RecordDot, valueBytesMax: Int) -> Query {
    Query(
      "SELECT \(WriteExcerpt.columns(valueBytesMax: valueBytesMax)) FROM record_write w"
        + " WHERE record = ? AND (time = ? AND lane = ? OR seen = ?) LIMIT 1",
      [
        .id(record), .int(dot.time.raw), .bytes(dot.lane.digest.bytes),
        WriteRow.seenColumn(ofCopy: dot),
      ], scope: .tables(WriteRow.schema, prefix: [.id(record)])
    ) { row throws(RestoreError) in try WriteExcerpt(row) }
  }
}

extension Query<(write: WriteExcerpt, name: RecordName)> {
  /// Writes that superseded concurrent writes, newest first, each with the name of its record.
  package static func resolvedConflicts(
    in collection: String?, after: PageKey?, limit: Int, valueBytesMax: Int
  ) -> Query {
    conflicts(
      columns: "r.collection, r.key, " + WriteExcerpt.columns(valueBytesMax: valueBytesMax),
      tables: "record_write w CROSS JOIN record r ON r.record = w.record"
        + " CROSS JOIN collection c ON c.name = r.collection", time: "w.resolves", key: "w.lane",
      collection, after, limit
    ) { row throws(RestoreError) in
      let name = RecordName(collection: try row.text(0), key: try row.text(1))
      return (try WriteExcerpt(Array(row.dropFirst(2))), name)
    }
  }
}

extension Query {
  /// Scans the time index: SQLite keeps the table order of a cross join, and uses no index for a
  /// column prefixed with a plus sign.
  fileprivate static func conflicts(
    columns: String, tables: String, time: String, key: String, _ collection: String?,
    _ cursor: PageKey?, _ limit: Int,
    decoder: @escaping @Sendable ([ColumnValue]) throws(RestoreError) -> Value
  ) -> Query {
    var conditions = ["\(time) > 0", "c.policy IN (\(registers))"]
    var parameters: [ColumnValue] = []
    if let cursor {
      conditions.append("(\(time), \(key)) < (?, ?)")
      parameters += [.integer(cursor.key), .bytes(cursor.identifier)]
    }
    if let collection {
      conditions.append("+r.collection = ?")
      parameters.append(.text(collection))
    }
    parameters.append(.int(limit))
    return Query(
      "SELECT \(columns) FROM \(tables) WHERE \(conditions.joined(separator: " AND "))"
        + " ORDER BY \(time) DESC, \(key) DESC LIMIT ?", parameters,
      scope: .tables(RecordRow.schema, WriteRow.schema, CollectionRow.schema), decoder: decoder)
  }
}
