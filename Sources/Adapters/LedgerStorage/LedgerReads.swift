internal import Database
package import Primitives
package import Records
internal import Wire

/// Queries on the ledger's database, for one thread at a time.
///
/// Every function throws `LedgerError`, with the reason `corrupt` if a record fails its checks.
package struct LedgerReads {
  /// The maximum number of blocks per call.
  package static let blocksMax: UInt64 = 64

  package let chain: ChainID
  package let tables: [TableSchema]
  let connection: SQLiteConnection
  let directory: String

  init(
    _ connection: SQLiteConnection, directory: String, chain: ChainID, tables: [TableSchema]
  ) {
    self.connection = connection
    self.directory = directory
    self.chain = chain
    self.tables = tables
  }

  /// Runs many reads in one transaction, which saves two lock calls for each. No transaction may be
  /// open already.
  package func inTransaction<Value>(_ body: () throws -> Value) throws -> Value {
    try LedgerError.wrapping(in: directory) { try connection.beginRead() }
    defer { connection.endRead() }
    return try body()
  }

  // MARK: Blocks

  /// The last block, or `nil` before the first.
  package func tip() throws(LedgerError) -> FinalBlock? {
    try blocks("ORDER BY height DESC LIMIT 1", []).first
  }

  /// The block at a height.
  package func block(at height: UInt64) throws(LedgerError) -> FinalBlock? {
    try blocks("WHERE height = ?", [.integer(Int64(clamping: height))]).first
  }

  /// The header at a height, without reading the body.
  package func header(at height: UInt64) throws(LedgerError) -> BlockHeader? {
    let rows = try select(
      "SELECT header, hash FROM blocks WHERE height = ?", [.integer(Int64(clamping: height))])
    guard let values = rows.first else { return nil }
    do throws(WireError) {
      let header = try BlockHeader(decoding: values[0].blob)
      if header.hash.bytes == values[1].blob, header.height == height { return header }
    } catch {
      // Reported below, like a hash mismatch.
    }
    throw corruption(LedgerFinding("blocks", "\(height)", "its header differs from the stored one"))
  }

  /// The block with a hash.
  package func block(named hash: Digest) throws(LedgerError) -> FinalBlock? {
    try blocks("WHERE hash = ?", [.bytes(hash.bytes)]).first
  }

  /// Blocks from a height on, in order, at most `count` and `blocksMax`.
  package func blocks(
    from first: UInt64, count: UInt64
  ) throws(LedgerError) -> [FinalBlock] {
    try blocks(
      "WHERE height >= ? ORDER BY height LIMIT ?",
      [
        .integer(Int64(clamping: first)),
        .integer(Int64(clamping: min(count, LedgerReads.blocksMax))),
      ])
  }

  /// Returns an epoch's first block at or after a view; `nil` if none is stored.
  ///
  /// - Complexity: O(log n) in the number of blocks.
  package func block(
    ofEpoch epoch: UInt64, fromView view: UInt64
  ) throws(LedgerError) -> FinalBlock? {
    var low = try firstHeight()
    guard let tip = try tip() else { return nil }
    var high = tip.height + 1
    while low < high {
      let middle = low + (high - low) / 2
      guard let header = try header(at: middle) else {
        throw corruption(LedgerFinding("blocks", "\(middle)", "it is missing"))
      }
      let isBefore = header.epoch < epoch || header.epoch == epoch && header.view < view
      if isBefore { low = middle + 1 } else { high = middle }
    }
    guard let candidate = try block(at: low), candidate.block.header.epoch == epoch else {
      return nil
    }
    return candidate
  }

  /// Returns the first block at or above a height that has its own certificate.
  package func certifiedBlock(
    atOrAbove height: UInt64
  ) throws(LedgerError) -> FinalBlock? {
    try blocks(
      "WHERE certificate IS NOT NULL AND height >= ? ORDER BY height LIMIT 1",
      [.integer(Int64(clamping: height))]
    ).first
  }

  /// Returns the last block in or before an epoch that has its own certificate.
  package func certifiedBlock(
    throughEpoch epoch: UInt64
  ) throws(LedgerError) -> FinalBlock? {
    try blocks(
      "WHERE certificate IS NOT NULL AND epoch <= ? ORDER BY height DESC LIMIT 1",
      [.integer(Int64(clamping: epoch))]
    ).first
  }

  func blocks(
    _ clause: String, _ values: [ColumnValue]
  ) throws(LedgerError) -> [FinalBlock] {
    try select("SELECT \(StoredBlock.columns) FROM blocks \(clause)", values) {
      StoredBlock($0).decoded()
    }
  }

  /// Returns the first stored height: 1, unless the ledger is pruned or from a snapshot.
  package func firstHeight() throws(LedgerError) -> UInt64 {
    guard let bytes = try value(LedgerMeta.firstHeight) else { return 1 }
    let height = bytes.reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    guard bytes.count == 8, height > 0 else {
      throw corruption(LedgerFinding("meta", LedgerMeta.firstHeight, "it is not a valid height"))
    }
    return height
  }

  // MARK: The cut

  /// The height of the block that finalized a bundle; `nil` while none has.
  package func height(
    ofLane lane: LaneID, number: UInt64
  ) throws(LedgerError) -> UInt64? {
    let rows = try select(
      "SELECT height FROM advances WHERE lane = ? AND number >= ? ORDER BY number LIMIT 1",
      [.bytes(lane.digest.bytes), .integer(Int64(clamping: number))])
    return rows.first?.first?.unsigned
  }

  /// Returns the last final bundle of every lane, sorted by lane.
  package func cut() throws(LedgerError) -> [CutAdvance] {
    let rows = try select("SELECT lane, number, digest FROM cut ORDER BY lane", [])
    var advances: [CutAdvance] = []
    for values in rows {
      guard let lane = Digest(values[0].blob), let digest = Digest(values[2].blob) else {
        throw corruption(LedgerFinding("cut", values[0].name, "a name has the wrong length"))
      }
      advances.append(
        CutAdvance(lane: LaneID(digest: lane), number: values[1].unsigned, digest: digest))
    }
    return advances
  }

  /// Returns the cut at an earlier height. Scans the advances since then, so use it only for recent
  /// heights.
  package func cut(at height: UInt64) throws(LedgerError) -> Frontier {
    var frontier = Frontier()
    for end in try cut() {
      let row = try select(
        """
        SELECT number FROM advances WHERE lane = ? AND height <= ? ORDER BY number DESC LIMIT 1
        """, [.bytes(end.lane.digest.bytes), .integer(Int64(clamping: height))]
      ).first
      if let row { frontier[end.lane] = row[0].unsigned }
    }
    return frontier
  }

  // MARK: Epochs and metadata

  /// Returns the known epochs in order, by default all. A snapshot leaves gaps between them.
  package func epochs(
    from first: UInt64 = 0, count: Int = .max
  ) throws(LedgerError) -> [LedgerEpoch] {
    try select(
      "SELECT \(StoredEpoch.columns) FROM epochs WHERE epoch >= ? ORDER BY epoch LIMIT ?",
      [.integer(Int64(clamping: first)), .integer(Int64(count))], StoredEpoch.decoded)
  }

  /// Returns an epoch; `nil` if it is unknown.
  package func epoch(_ number: UInt64) throws(LedgerError) -> LedgerEpoch? {
    try select(
      "SELECT \(StoredEpoch.columns) FROM epochs WHERE epoch = ?",
      [.integer(Int64(clamping: number))], StoredEpoch.decoded
    ).first
  }

  /// Reads a metadata value.
  package func value(_ name: String) throws(LedgerError) -> [UInt8]? {
    let rows = try select("SELECT bytes, checksum FROM meta WHERE name = ?", [.text(name)])
    guard let values = rows.first else { return nil }
    guard LedgerChecksum.value(name, values[0].blob) == values[1].blob else {
      throw corruption(LedgerFinding("meta", name, "it fails its checksum"))
    }
    return values[0].blob
  }

  // MARK: Raw records

  /// All records that a statement returns.
  func select(
    _ sql: String, _ values: [ColumnValue]
  ) throws(LedgerError) -> [[ColumnValue]] {
    do throws(SQLiteError) {
      return try connection.rows(sql, values)
    } catch {
      throw LedgerError(error, directory: directory)
    }
  }

  /// All records that a statement returns, decoded; the first finding is thrown as corruption.
  func select<Record>(
    _ sql: String, _ values: [ColumnValue],
    _ decode: ([ColumnValue]) -> Result<Record, LedgerFinding>
  ) throws(LedgerError) -> [Record] {
    try select(sql, values).map { (values) throws(LedgerError) in
      try decode(values).mapError(corruption).get()
    }
  }

  func corruption(_ finding: LedgerFinding) -> LedgerError {
    LedgerError(.corrupt([finding]), directory: directory)
  }
}
