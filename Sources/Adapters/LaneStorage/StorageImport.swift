internal import Crypto
internal import Merkle
internal import Primitives
package import Records

/// Makes the directory of a swarm from a state that others vouch for, instead of from its lanes.
///
/// Every lane begins at the head that it has in that state, and the rows are that state's. Nothing
/// is durable before `finish`, so the caller works in a directory of another name and renames it
/// then. It checks nothing of what it is given: the caller has.
package final class StorageImport {
  private let log: SQLiteConnection
  private let state: SQLiteConnection
  private let directory: String
  private let upserts: RowUpserts
  /// Rows that wait for others, to be stored in order.
  private var pending: [Row] = []
  private var pendingBytes = 0

  /// Makes the directory, whose parent must exist, and the files; what stands there under their
  /// names is removed.
  package init(directory: String, tables: [TableSchema]) throws {
    self.directory = directory
    upserts = RowUpserts(tables)
    try FileSystem.makeDirectory(directory)
    for file in [LogSchema.file, StateSchema.file] {
      for suffix in FileSystem.databaseSuffixes {
        try FileSystem.remove("\(directory)/\(file)\(suffix)")
      }
    }
    log = try .bulk(path: "\(directory)/\(LogSchema.file)", cacheBytes: 2_097_152)
    state = try .bulk(path: "\(directory)/\(StateSchema.file)")
    _ = try Migration.apply(LogSchema.migrations, to: log)
    _ = try Migration.apply(StateSchema.migrations, to: state)
    let definition = StateSchema.definition(of: tables)
    for statement in definition { try state.execute(statement) }
    try state.cached("INSERT INTO state_meta VALUES ('definition', ?)")
      .run([.text(StateSchema.text(of: tables))])
    try log.beginBulk()
    try state.beginBulk()
  }

  /// Adds rows, of which a later one replaces an earlier one with its key.
  package func add(_ rows: [Row]) throws {
    pending += rows
    pendingBytes += rows.reduce(0) { $0 + $1.encoded.count }
    if pendingBytes >= RowOrder.runBytes { try flush() }
  }

  private func flush() throws(SQLiteError) {
    try upserts.store(pending, in: state)
    pending = []
    pendingBytes = 0
  }

  /// Adds lanes, named values and the hash over all rows, and makes everything durable.
  ///
  /// - Parameters:
  ///   - lanes: the head of every lane, which its part begins after.
  ///   - rowSet: the state of the hash over all rows.
  ///   - proofs: proofs of equivocation.
  ///   - values: named values, as `SwarmStorage.setMeta` stores them.
  /// - Throws: `SQLiteError` or `FileSystem.Failure`; the directory is to be removed then.
  package func finish(
    lanes: [LaneHead], rowSet: [UInt8], proofs: [EquivocationProof],
    values: [(key: String, bytes: [UInt8])]
  ) throws {
    try flush()
    var applied = Frontier()
    for head in lanes {
      applied[head.lane] = head.number
      try state.cached("INSERT INTO applied VALUES (?, ?)").run([
        .bytes(head.lane.digest.bytes), .integer(Int64(bitPattern: head.number)),
      ])
    }
    try state.endBulk(
      "INSERT INTO row_set VALUES (1, ?)",
      [.bytes(MetadataChecksum.stored(rowSet, applied: applied))])
    for (offset, head) in lanes.enumerated() { try add(head, index: Int64(offset + 1)) }
    for proof in proofs { try LogWriter.store(proof, in: log) }
    for value in values {
      precondition(
        !value.key.hasPrefix(LogSchema.reservedPrefix)
          && value.bytes.count <= SwarmStorage.metaBytesMax,
        "value of \(value.bytes.count) bytes for \(value.key)")
      try log.cached("INSERT INTO meta VALUES (?, ?)").run([
        .text(value.key), .bytes(value.bytes),
      ])
    }
    try MetadataChecksum.storeMeta(log)
    try log.endBulk("INSERT INTO meta VALUES (?, ?)", [LogSchema.clean, .bytes([1])])
    try FileSystem.syncDirectory(directory)
  }

  private func add(_ head: LaneHead, index: Int64) throws(SQLiteError) {
    let peaks = head.range.peaks.flatMap(\.bytes)
    let number = ColumnValue.integer(Int64(bitPattern: head.number))
    let end: [ColumnValue] = [
      .integer(Int64(bitPattern: head.lastSequence)),
      .integer(Int64(bitPattern: head.lastTime.raw)), .bytes(head.digest.bytes), .bytes(peaks),
    ]
    try log.cached("INSERT INTO lanes VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)").run(
      [
        .integer(index), .bytes(head.lane.digest.bytes), .bytes(head.node.key.bytes),
        .bytes(head.epoch.bytes), number,
      ] + end)
    try log.cached("INSERT INTO lane_bases VALUES (?, ?, ?, ?, ?, ?)").run(
      [.integer(index), number] + end)
  }
}
