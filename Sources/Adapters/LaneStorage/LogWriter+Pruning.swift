internal import Crypto
internal import Database
internal import Merkle
internal import Primitives
internal import Records
internal import Wire

/// How much of the log goes in one transaction, so that what else is to be written waits for
/// milliseconds only.
struct PruningStep {
  /// Bundles that may still go.
  private var bundles = 1_024
  /// Bytes of them; a step that has begun a bundle ends it.
  private var bytes = 16 * 1_048_576

  /// Whether another bundle of this size goes.
  mutating func takes(_ byteCount: Int) -> Bool {
    guard bundles > 0, bytes > 0 else { return false }
    bundles -= 1
    bytes -= byteCount
    return true
  }
}

extension LogWriter {
  /// Lets go of bundles up to the positions given, or a part of them, in one transaction: each lane
  /// begins later from then on.
  ///
  /// - Returns: the ends of what is gone, for the lanes that changed.
  /// - Throws: `SQLiteError`, or `StoredValueError` when what is to go is not what was stored;
  ///   nothing is gone then.
  func prune(to positions: [LanePosition]) throws -> [LaneHead] {
    var step = PruningStep()
    var ends: [(row: Int64, head: LaneHead)] = []
    for position in positions {
      guard let row = row(of: position.lane), position.number <= head(of: position.lane) else {
        preconditionFailure(
          "lane \(position.lane.digest.short) of \(head(of: position.lane)) bundles is to begin "
            + "after \(position.number)")
      }
      if let head = try end(of: position, inRow: row, &step) { ends.append((row, head)) }
    }
    guard !ends.isEmpty else { return [] }
    try connection.transaction { () throws(SQLiteError) in
      for end in ends { try remove(upTo: end.head, ofRow: end.row) }
    }
    return ends.map(\.head)
  }

  /// The head that a lane had after the last bundle that goes in this step; `nil` when none does.
  ///
  /// Once a bundle is gone nobody finds out any more that it was damaged, so what is kept of it is
  /// compared with what follows from the base.
  private func end(
    of position: LanePosition, inRow row: Int64, _ step: inout PruningStep
  ) throws -> LaneHead? {
    let base = try LogReader.base(ofRow: row, connection)
    var range = base?.range ?? MountainRange()
    var previous = base?.digest ?? .zero
    var last: BundleHeader?
    for leaf in try leaves(ofRow: row, after: range.count, upTo: position.number, &step) {
      let place = LanePosition(lane: position.lane, number: range.count + 1)
      let digest = Blake2b.hash(leaf.header, .bundleHeader)
      // Where decoding stopped says nothing that the finding does not.
      guard let header = try? BundleHeader(decoding: leaf.header), header.lane == place.lane,
        header.number == place.number, header.previous == previous, digest.words.0 == leaf.mark
      else { throw StoredValueError("the header differs from the stored one", at: place) }
      range.append(digest) { _, _ in }
      previous = digest
      last = header
    }
    return last.map { header in
      LaneHead(
        lane: header.lane, node: header.node, epoch: header.epoch, number: header.number,
        lastSequence: header.lastSequence, lastTime: header.lastTime, digest: previous,
        range: range)
    }
  }

  /// The headers that go, with the marks that were stored beside them.
  private func leaves(
    ofRow row: Int64, after first: UInt64, upTo last: UInt64, _ step: inout PruningStep
  ) throws(SQLiteError) -> [(header: [UInt8], mark: UInt64)] {
    let statement = try connection.cached(
      """
      SELECT header, mark, length(body) FROM bundles
      WHERE lane_index = ? AND number > ? AND number <= ? ORDER BY number
      """)
    return try statement.withBound([
      .integer(row), .integer(Int64(bitPattern: first)), .integer(Int64(bitPattern: last)),
    ]) { () throws(SQLiteError) in
      var leaves: [(header: [UInt8], mark: UInt64)] = []
      while try statement.step(), step.takes(Int(statement.integer(2))) {
        leaves.append((statement.bytes(0), statement.unsigned(1)))
      }
      return leaves
    }
  }

  private func remove(upTo head: LaneHead, ofRow row: Int64) throws(SQLiteError) {
    let number = ColumnValue.integer(Int64(bitPattern: head.number))
    try LogWriter.store(base: head, row: row, in: connection)
    try connection.run(
      "DELETE FROM bundles WHERE lane_index = ? AND number <= ?", [.integer(row), number])
    // A subtree that reaches beyond the base stays: its hash cannot be computed any more.
    let forget = try connection.cached(
      "DELETE FROM tiles WHERE lane_index = ? AND level = ? AND position < ?")
    for level in stride(from: LaneTile.levelStep, to: 64, by: LaneTile.levelStep) {
      let count = head.number >> UInt64(level)
      guard count > 0 else { break }
      try forget.run([
        .integer(row), .integer(Int64(level)), .integer(Int64(bitPattern: count)),
      ])
    }
  }
}
