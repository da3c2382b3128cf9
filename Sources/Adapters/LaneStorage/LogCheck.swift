internal import Database
internal import Merkle
internal import Primitives
internal import Records
internal import Wire

/// Checks everything in `log.db` but individual bundles: lane rows, trees, proofs and metadata.
struct LogCheck {
  let connection: SQLiteConnection
  /// Whether a node may be appending concurrently, in which case data beyond a head is expected.
  let isGrowing: Bool

  /// Reads the lanes, or reports a finding if their rows are unreadable.
  func lanes(_ report: inout VerificationReport) -> [LogReader.Lane] {
    do throws(SQLiteError) {
      return try LogReader.lanes(connection)
    } catch {
      report.add(error, .head, "the lanes cannot be read")
      return []
    }
  }

  /// Counts the stored bundles of a lane.
  func countBundles(_ lane: LogReader.Lane, _ report: inout VerificationReport) -> UInt64 {
    let count = Verification.check(.gap, lane: lane.head.lane, in: &report) {
      () throws(SQLiteError) in
      try connection.integer(
        "SELECT count(*) FROM bundles WHERE lane_index = ?", [.integer(lane.index)])
    }
    return UInt64(max(0, count ?? 0))
  }

  /// Checks proofs, metadata and withheld operations, and looks for orphaned rows.
  func checkTables(_ report: inout VerificationReport) {
    for table in ["bundles", "tiles"] {
      let orphans = Verification.check(.gap, in: &report) { () throws(SQLiteError) in
        try connection.integer(
          "SELECT count(*) FROM \(table) WHERE lane_index NOT IN (SELECT lane_index FROM lanes)")
      }
      if let orphans, orphans > 0 {
        report.add(.init(.gap, "\(orphans) \(table) belong to no lane"))
      }
    }
    do throws(SQLiteError) {
      report.proofs = try LogReader.proofs(connection).count
    } catch {
      report.add(error, .proof, "the proofs cannot be read")
    }
    do throws(SQLiteError) {
      _ = try WithheldTable.all(connection)
    } catch {
      report.add(error, .meta, "the withheld operations cannot be read")
    }
    let finding = Verification.check(.meta, in: &report) { () throws(SQLiteError) in
      try MetadataChecksum.metaFinding(connection)
    }
    if let finding { report.add(.init(.meta, finding)) }
  }

  /// Compares a lane's head and stored subtrees with those computed from its headers.
  ///
  /// The lane may have been pruned since its headers or its row were read; nothing below either
  /// base can be compared.
  func checkTree(
    _ lane: LogReader.Lane, _ tree: LaneTreeBuilder, _ report: inout VerificationReport
  ) {
    guard tree.start <= lane.head.number else { return }
    checkHead(lane, tree.range, last: tree.last, &report)
    compareTiles(lane, tree, &report)
  }

  /// Compares a lane's row with its last header and with the tree over all headers.
  private func checkHead(
    _ lane: LogReader.Lane, _ range: MountainRange, last: Digest?,
    _ report: inout VerificationReport
  ) {
    let head = lane.head
    if last != head.digest {
      report.add(.init(.head, lane: head.lane, "does not refer to the last header"))
    }
    if range != head.range {
      report.add(.init(.head, lane: head.lane, "has Merkle peaks that do not match the headers"))
    }
    let bytes = Verification.check(.head, lane: head.lane, in: &report) { () throws(SQLiteError) in
      try LogReader.header(ofRow: lane.index, number: head.number, connection)
    }
    // A missing or undecodable header is reported by the bundle check.
    guard let bytes, let header = try? BundleHeader(decoding: bytes) else { return }
    let isEqual =
      header.lane == head.lane && header.node == head.node && header.epoch == head.epoch
      && header.lastSequence == head.lastSequence && header.lastTime == head.lastTime
    if !isEqual {
      report.add(.init(.head, lane: head.lane, "does not match the last header"))
    }
  }

  /// Compares stored subtrees with those computed from the headers.
  private func compareTiles(
    _ lane: LogReader.Lane, _ tree: LaneTreeBuilder, _ report: inout VerificationReport
  ) {
    let (stored, base) = storedTiles(lane, &report)
    let start = max(base, tree.start)
    var missing = tree.tiles.filter { !isBelow($0.key, start) }
    for tile in stored where isBelow(tile.subtree, base) || !isBelow(tile.subtree, start) {
      let location = "height \(tile.subtree.level) position \(tile.subtree.index)"
      guard let hash = missing.removeValue(forKey: tile.subtree) else {
        if isGrowing, isBeyond(tile.subtree, lane.head.number) { continue }
        report.add(.init(.tile, lane: lane.head.lane, "\(location) should not exist"))
        continue
      }
      if tile.hash != hash {
        report.add(.init(.tile, lane: lane.head.lane, "\(location) is wrong"))
      }
    }
    for subtree in missing.keys.sorted(by: { ($0.level, $0.index) < ($1.level, $1.index) }) {
      report.add(
        .init(
          .tile, lane: lane.head.lane,
          "height \(subtree.level) position \(subtree.index) is missing"
        ))
    }
  }

  /// Reads a lane's stored subtrees and base number from one snapshot.
  private func storedTiles(
    _ lane: LogReader.Lane, _ report: inout VerificationReport
  ) -> (tiles: [(subtree: SubtreeReference, hash: Digest?)], base: UInt64) {
    var stored: [(subtree: SubtreeReference, hash: Digest?)] = []
    var base: UInt64 = 0
    Verification.check(.tile, lane: lane.head.lane, in: &report) { () throws(SQLiteError) -> Void in
      if isGrowing { try connection.beginRead() }
      defer { if isGrowing { connection.endRead() } }
      base = UInt64(
        bitPattern: try connection.integer(
          "SELECT number FROM lane_bases WHERE lane_index = ?", [.integer(lane.index)]) ?? 0)
      stored = try connection.rows(
        "SELECT level, position, hash FROM tiles WHERE lane_index = ? ORDER BY level, position",
        [.integer(lane.index)]
      ) {
        (SubtreeReference(level: Int($0.integer(0)), index: $0.unsigned(1)), Digest($0.bytes(2)))
      }
    }
    return (stored, base)
  }

  /// Whether a subtree ends at or below the first `count` leaves.
  private func isBelow(_ subtree: SubtreeReference, _ count: UInt64) -> Bool {
    guard (0..<63).contains(subtree.level) else { return false }
    return subtree.index < count >> UInt64(subtree.level)
  }

  /// Whether a subtree ends beyond the first `count` leaves.
  private func isBeyond(_ subtree: SubtreeReference, _ count: UInt64) -> Bool {
    guard (0..<63).contains(subtree.level) else { return false }
    return subtree.index >= count >> UInt64(subtree.level)
  }

  /// Looks for bundles beyond the head or below the base.
  func checkSurplus(_ lane: LogReader.Lane, _ report: inout VerificationReport) {
    let number = Verification.check(.gap, lane: lane.head.lane, in: &report) {
      () throws(SQLiteError) in
      try connection.integer(
        """
        SELECT min(number) FROM bundles
        WHERE lane_index = ? AND (number > ? OR number <= ?)
        """,
        [
          .integer(lane.index), .integer(Int64(clamping: lane.head.number)),
          .integer(Int64(clamping: lane.baseNumber)),
        ])
    }
    guard let number, number != 0 else { return }
    let isBeyond = number < 0 || UInt64(number) > lane.head.number
    report.add(
      .init(
        .gap, lane: lane.head.lane, number: UInt64(bitPattern: number),
        isBeyond ? "lies beyond the lane's head" : "lies below its base"))
  }
}
