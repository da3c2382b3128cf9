internal import Database
internal import Primitives
package import Records

/// Bundles in the order in which they came.
extension Reader {
  /// The bundles that a position lacks, in the order in which they came to this disk, until one of
  /// the limits is reached; at least one when there is one. Throws `HistoryNotHeld` when some of
  /// what follows the position was let go of, or never held. What the position has behind it is not
  /// looked at, however much of it lies in between.
  package func bundles(
    after seen: SwarmPosition, countMax: Int, bytesMax: Int
  ) throws -> [SignedBundle] {
    try withLanesOfOneMoment {
      var places: [(row: Int64, position: LanePosition)] = []
      for lane in try extents() where seen[lane.name] < lane.last {
        let number = seen[lane.name]
        guard number >= lane.base else {
          throw HistoryNotHeld(lane: lane.name, base: lane.base)
        }
        places += try rows(of: lane.name, at: lane.index, after: number, countMax: countMax)
      }
      places.sort { $0.row < $1.row }
      var bundles: [SignedBundle] = []
      var byteCount = 0
      for place in places.prefix(countMax) where byteCount < bytesMax {
        let bundle = try stored(inRow: place.row).decoded(at: place.position)
        byteCount += bundle.header.bodyByteCount
        bundles.append(bundle)
      }
      return bundles
    }
  }

  /// Every lane with its row and the part of it that is held.
  private func extents() throws -> [(index: Int64, name: LaneID, base: UInt64, last: UInt64)] {
    let rows = try log.rows(
      """
      SELECT lanes.lane_index, lanes.lane, ifnull(lane_bases.number, 0), lanes.number
      FROM lanes LEFT JOIN lane_bases ON lane_bases.lane_index = lanes.lane_index
      """
    ) { (index: $0.integer(0), name: $0.bytes(1), base: $0.unsigned(2), last: $0.unsigned(3)) }
    return try rows.map { row in
      guard let digest = Digest(row.name) else {
        throw StoredValueError("a lane name has the wrong length")
      }
      return (row.index, LaneID(digest: digest), row.base, row.last)
    }
  }

  /// The rows of the next bundles of a lane; the index over lanes and numbers has all of that.
  private func rows(
    of lane: LaneID, at index: Int64, after number: UInt64, countMax: Int
  ) throws(SQLiteError) -> [(row: Int64, position: LanePosition)] {
    try log.rows(
      "SELECT id, number FROM bundles WHERE lane_index = ? AND number > ? ORDER BY number LIMIT ?",
      [.integer(index), .integer(Int64(clamping: number)), .integer(Int64(countMax))]
    ) { ($0.integer(0), LanePosition(lane: lane, number: $0.unsigned(1))) }
  }

  private func stored(inRow row: Int64) throws -> StoredBundle {
    let found = try log.first(
      "SELECT header, signature, body FROM bundles WHERE id = ?", [.integer(row)]
    ) { StoredBundle($0, from: 0) }
    guard let found else { throw StoredValueError("a bundle has vanished") }
    return found
  }
}
