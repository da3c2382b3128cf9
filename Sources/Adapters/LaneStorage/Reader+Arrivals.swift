internal import Database
internal import Primitives
package import Records

/// Bundles in arrival order.
extension Reader {
  /// Returns the bundles after a position in local arrival order, up to the limits, but at least
  /// one if any exists. Throws `HistoryNotHeld` if some of them were pruned or never stored.
  /// Bundles that the position covers are not scanned, however many are interleaved.
  package func bundles(
    after cursor: SwarmPosition, countMax: Int, bytesMax: Int
  ) throws -> [SignedBundle] {
    try inLogSnapshot {
      var locations: [(row: Int64, position: LanePosition)] = []
      for lane in try extents() where cursor[lane.name] < lane.last {
        let number = cursor[lane.name]
        guard number >= lane.base else {
          throw HistoryNotHeld(lane: lane.name, base: lane.base)
        }
        locations += try rows(of: lane.name, at: lane.index, after: number, countMax: countMax)
      }
      locations.sort { $0.row < $1.row }
      var bundles: [SignedBundle] = []
      var byteCount = 0
      for location in locations.prefix(countMax) where byteCount < bytesMax {
        let bundle = try stored(inRow: location.row).decoded(at: location.position)
        byteCount += bundle.header.bodyByteCount
        bundles.append(bundle)
      }
      return bundles
    }
  }

  /// Returns each lane's last bundle with no operation after a time, or else its base. O(lanes ·
  /// log bundles), since times ascend along a lane.
  package func frontier(notAfter time: HybridTime) throws -> Frontier {
    try inLogSnapshot {
      var frontier = Frontier()
      for lane in try extents() {
        var low = lane.base
        var high = lane.last
        while low < high {
          let middle = high - (high - low) / 2
          let lastTime = try log.first(
            "SELECT last_time FROM bundles WHERE lane_index = ? AND number = ?",
            [.integer(lane.index), .integer(Int64(clamping: middle))]
          ) { $0.unsigned(0) }
          guard let lastTime else { throw StoredValueError("a bundle has vanished") }
          if lastTime <= time.raw { low = middle } else { high = middle - 1 }
        }
        frontier[lane.name] = low
      }
      return frontier
    }
  }

  /// Returns every lane's row and stored range.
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

  /// Returns the row IDs of a lane's next bundles, with an index-only scan.
  private func rows(
    of lane: LaneID, at index: Int64, after number: UInt64, countMax: Int
  ) throws(SQLiteError) -> [(row: Int64, position: LanePosition)] {
    try log.rows(
      "SELECT id, number FROM bundles WHERE lane_index = ? AND number > ? ORDER BY number LIMIT ?",
      [.integer(index), .integer(Int64(clamping: number)), .integer(Int64(countMax))]
    ) { ($0.integer(0), LanePosition(lane: lane, number: $0.unsigned(1))) }
  }

  private func stored(inRow row: Int64) throws -> StoredBundle {
    let bundle = try log.first(
      "SELECT header, signature, body FROM bundles WHERE id = ?", [.integer(row)]
    ) { StoredBundle($0, from: 0) }
    guard let bundle else { throw StoredValueError("a bundle has vanished") }
    return bundle
  }
}
