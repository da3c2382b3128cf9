internal import Database
internal import Platform
internal import Primitives
package import Records

/// Builds a swarm's directory from a certified state instead of from its lanes.
///
/// Each lane's base is its head in that state, and the rows are that state's. Nothing is durable
/// before `finish`, so the caller uses a temporary directory and renames it afterwards. The caller
/// must have verified the input.
package final class StorageImport {
  private let log: SQLiteConnection
  private let state: SQLiteConnection
  private let directory: String
  private let upserts: RowUpserts
  private var pending = RowRuns()

  /// Creates the directory, whose parent must exist, and the databases, replacing existing ones.
  package init(directory: String, tables: [TableSchema]) throws {
    self.directory = directory
    upserts = RowUpserts(tables)
    try Directory(directory).make()
    for file in DatabaseFile.allCases { try file.file(in: directory).remove() }
    log = try DatabaseFile.log.file(in: directory).open(.bulk)
    state = try DatabaseFile.state.file(in: directory).open(.bulk, cacheBytes: RowRuns.cacheBytes)
    try StateSchema.create(StateSchema.definition(of: tables), of: tables, in: state)
    try StateSchema.skipRowIDs(of: tables, in: state)
  }

  /// Adds rows; a later row replaces an earlier one with the same key.
  package func add(_ rows: [Row]) throws {
    if pending.append(rows) { try upserts.store(pending.removeAll(), in: state) }
  }

  /// Adds the lanes, metadata and rows digest, and makes everything durable.
  ///
  /// - Parameters:
  ///   - lanes: the head of every lane, which becomes its base.
  ///   - rowsHash: the state of the rows digest.
  ///   - proofs: equivocation proofs.
  ///   - values: metadata, as for `SwarmStorage.setMeta`.
  /// - Throws: `SQLiteError` or `IOError`; the caller must then remove the directory.
  package func finish(
    lanes: [LaneHead], rowsHash: [UInt8], proofs: [EquivocationProof],
    values: [(key: String, bytes: [UInt8])]
  ) throws {
    try upserts.store(pending.removeAll(), in: state)
    var applied = Frontier()
    for head in lanes {
      applied[head.lane] = head.number
      try state.run(
        "INSERT INTO applied VALUES (?, ?)",
        [
          .bytes(head.lane.digest.bytes), .integer(Int64(bitPattern: head.number)),
        ])
    }
    try state.endBulk { () throws(SQLiteError) in
      try StateSchema.store(rowHash: MetadataChecksum.encode(rowsHash, applied: applied), in: state)
    }
    for (offset, head) in lanes.enumerated() {
      try LogWriter.store(head, row: Int64(offset + 1), in: log)
      try LogWriter.store(base: head, row: Int64(offset + 1), in: log)
    }
    for proof in proofs { try LogWriter.store(proof, in: log) }
    for value in values {
      precondition(
        !value.key.hasPrefix(LogSchema.reservedPrefix)
          && value.bytes.count <= SwarmStorage.metaBytesMax,
        "value of \(value.bytes.count) bytes for \(value.key)")
      try LogSchema.setMeta(value.key, value.bytes, in: log)
    }
    try MetadataChecksum.storeMeta(log)
    try log.endBulk { () throws(SQLiteError) in
      try LogSchema.setMeta(LogSchema.cleanKey, [1], in: log)
    }
    try Files.syncDirectory(directory)
  }
}
