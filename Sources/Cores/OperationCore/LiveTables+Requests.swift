internal import Primitives
package import Records

/// Records of requests with an idempotency key: one row each on disk, and nothing in memory.
extension LiveTables {
  /// Every record of a request. Nodes that were partitioned may each have recorded the same one.
  package static let requestRecordSchema = TableSchema(
    of: StoredRequest.self, number: 18, name: "request_record", keyColumnCount: 5)

  /// The tables that are only appended to, and are not loaded at startup.
  package static let diskOnlyTables = memoryTables + [requestRecordSchema.number]

  mutating func note(_ record: RequestRecord, _ stamp: OperationStamp, into rows: inout [Row]) {
    let row = StoredRequest(record: record, stamp: stamp).row
    keepAside(row.digest)
    rows.append(row)
  }
}

/// A row of `LiveTables.requestRecordSchema`.
package struct StoredRequest: Sendable {
  /// The record.
  package private(set) var record = RequestRecord()
  /// The stamp of its operation.
  package private(set) var stamp = OperationStamp.none
}

extension StoredRequest: LiveRow {
  static var schema: TableSchema { LiveTables.requestRecordSchema }

  /// Reads the columns of a row; `nil` if they are corrupt.
  package init?(columns values: [ColumnValue]) {
    // The caller reports a corrupt row, whichever column is at fault.
    guard let row = Row(checking: values, of: Self.schema), let stored = try? Self(row) else {
      return nil
    }
    self = stored
  }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&record.request, "request")
    columns.visit(&stamp)
    columns.visit(&record.agent, "agent")
    columns.visit(&record.fingerprint, "fingerprint")
    columns.visit(&record.operationCount, "operations")
    columns.visit(&record.result, "result")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.keepAside(digest)
  }
}
