package import Records
package import Wire

/// The unique identifier of a CRDT write: no two operations of a lane share a timestamp.
package struct RecordDot: Hashable, Comparable, Sendable {
  package let lane: LaneID
  package let time: HybridTime

  package init(lane: LaneID, time: HybridTime) {
    self.lane = lane
    self.time = time
  }

  package static func < (left: RecordDot, right: RecordDot) -> Bool {
    left.lane != right.lane ? left.lane < right.lane : left.time < right.time
  }
}

extension RecordDot {
  /// Appends a count and the dots.
  package static func encode(_ dots: [RecordDot], into writer: inout WireWriter) {
    writer.writeVariable(UInt64(dots.count))
    for dot in dots {
      writer.write(dot.lane.digest)
      writer.write(dot.time.raw)
    }
  }

  /// Decodes at most `OperationLimits.contextCount` dots, which must be strictly ascending.
  package static func decodeList(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> [RecordDot] {
    let count = try cursor.readCount(
      span, limit: OperationLimits.contextCount.upperBound, bytesEach: 40)
    var dots: [RecordDot] = []
    dots.reserveCapacity(count)
    for _ in 0..<count {
      let lane = LaneID(digest: try cursor.readDigest(span))
      let dot = RecordDot(lane: lane, time: HybridTime(raw: try cursor.readUInt64(span)))
      if let last = dots.last, last >= dot { throw .notCanonical }
      dots.append(dot)
    }
    return dots
  }
}
