package import Records
package import Wire

/// One write as others name it: no two operations of a lane have one timestamp.
package struct RecordDot: Hashable, Comparable, Sendable {
  /// The lane.
  package let lane: LaneID
  /// The timestamp of the operation in it.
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

  /// Reads what `encode` writes: at most `OperationLimits.seenCount`, strictly ascending.
  package static func decodeList(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> [RecordDot] {
    let count = try cursor.readCount(
      span, limit: OperationLimits.seenCount.upperBound, bytesEach: 40)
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
