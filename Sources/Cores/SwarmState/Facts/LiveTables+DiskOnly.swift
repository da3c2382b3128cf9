package import Operations
internal import Primitives
package import Records

/// Operations on agents' memories, each stored as a row on disk and not kept in RAM.
///
/// The resulting state depends only on the set of operations. Few nodes need the whole state, and
/// never at once, so readers derive it on demand from the rows of a space (`MemoryCore`).
extension LiveTables {
  /// The operations on whole spaces, and nodes' declarations of their roles. Superseded ones are
  /// purged.
  package static let spaceFactSchema = TableSchema(
    of: SpaceFactRow.self, number: 12, name: "space_fact", keyColumnCount: 5, residency: .diskOnly,
    lifetime: .state, removal: .purge, hasAscendingRowIDs: true)

  /// The operations on individual memories; `operation` is in the lane encoding.
  package static let memoryFactSchema = TableSchema(
    of: MemoryFactRow.self, number: 14, name: "memory_fact", keyColumnCount: 5,
    residency: .diskOnly, lifetime: .memory, indexes: [["memory"]], hasAscendingRowIDs: true)

  /// The tables of operations about memories.
  package static let memoryTables = [spaceFactSchema.number, memoryFactSchema.number]

  /// Stores an operation. Lanes deliver each exactly once, so it has one row.
  mutating func store(
    _ operation: MemoryOperation, _ stamp: OperationStamp, into rows: inout [Row]
  ) {
    let space = operation.space ?? SpaceID(high: 0, low: 0)
    if let memory = operation.memory, hasTombstone(MemoryTombstone(memory, in: space)) { return }
    let fact = StoredFact(
      space: space, stamp: stamp, operation: SwarmOperation.memory(operation).encoded)
    let row =
      operation.memory.map { MemoryFactRow(fact: fact, memory: $0).row }
      ?? SpaceFactRow(fact: fact).row
    if followsPurges, operation.memory != nil {
      expiry.recentRows.append((totals.appliedOperations, row))
    }
    rowHash.insertDiskOnly(row.digest)
    rows.append(row)
  }
}

/// A stored memory operation.
package struct StoredFact: Sendable {
  /// The space; zeros for a node's declaration about itself.
  package var space = SpaceID(high: 0, low: 0)
  package var stamp = OperationStamp.none
  /// The operation in the lane encoding.
  package var operation: [UInt8] = []

  init(space: SpaceID, stamp: OperationStamp, operation: [UInt8]) {
    self.space = space
    self.stamp = stamp
    self.operation = operation
  }

  init() {}

  /// Reads a row of `spaceFactSchema` or `memoryFactSchema`.
  package init(_ row: Row) throws(RestoreError) {
    self =
      row.table == LiveTables.spaceFactSchema.number
      ? try SpaceFactRow(row).fact : try MemoryFactRow(row).fact
  }

  /// The decoded operation; `nil` if the row is invalid.
  package var content: MemoryOperation? {
    // The reader verifies the rows as a whole, and skips undecodable ones.
    guard case .memory(let operation)? = try? SwarmOperation(decoding: operation) else {
      return nil
    }
    return operation
  }

  fileprivate mutating func visitKey(_ columns: inout Columns) {
    columns.visit(&space, "space")
    columns.visit(&stamp)
  }
}

struct SpaceFactRow: LiveRow {
  static var schema: TableSchema { LiveTables.spaceFactSchema }

  var fact = StoredFact()

  mutating func visit(_ columns: inout Columns) {
    fact.visitKey(&columns)
    columns.visit(&fact.operation, "operation")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.rowHash.insertDiskOnly(digest)
  }
}

struct MemoryFactRow: LiveRow {
  static var schema: TableSchema { LiveTables.memoryFactSchema }

  var fact = StoredFact()
  var memory = MemoryID(high: 0, low: 0)

  mutating func visit(_ columns: inout Columns) {
    fact.visitKey(&columns)
    columns.visit(&memory, "memory")
    columns.visit(&fact.operation, "operation")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.rowHash.insertDiskOnly(digest)
  }
}

/// Records of requests with an idempotency key: one row each on disk, and nothing in memory.
extension LiveTables {
  /// The request records. Partitioned nodes may each have recorded the same request. `subject` is
  /// the question ID, or the request ID if there is no question.
  package static let requestRecordSchema = TableSchema(
    of: StoredRequest.self, number: 18, name: "request_record", keyColumnCount: 6,
    residency: .diskOnly, lifetime: .period, removal: [.expiry, .purge],
    indexes: [["time"]])

  mutating func store(_ record: RequestRecord, _ stamp: OperationStamp, into rows: inout [Row]) {
    let row = StoredRequest(record: record, stamp: stamp).row
    if record.question != nil, rowHash.isEnabled {
      expiry.recentRows.append((totals.appliedOperations, row))
    }
    rowHash.insertDiskOnly(row.digest)
    rows.append(row)
  }
}

/// A row of `LiveTables.requestRecordSchema`.
package struct StoredRequest: Sendable {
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
    var subject = record.question ?? QuestionID(high: record.request.high, low: record.request.low)
    columns.visit(&subject, "subject")
    columns.visit(&record.request, "request")
    record.question = subject.bytes == record.request.bytes ? nil : subject
    columns.visit(&stamp)
    columns.visit(&record.agent, "agent")
    columns.visit(&record.fingerprint, "fingerprint")
    columns.visit(&record.operationCount, "operations")
    columns.visit(&record.result, "result")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.rowHash.insertDiskOnly(digest)
  }
}
