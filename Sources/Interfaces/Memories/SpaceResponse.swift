internal import Operations
package import Records
package import Wire

/// A memory that matches a query.
package struct SpaceHit: Hashable, Sendable {
  /// The ID of the card that refers to its text.
  package var memory: MemoryID
  /// Its position in list order.
  package var position: ListPosition
  /// Depending on the query: a score in millionths, a session's size or a key's index.
  package var number: UInt32 = 0
  /// Its text, if requested.
  package var text: [UInt8] = []

  package init(
    _ memory: MemoryID,
    at position: ListPosition = ListPosition(time: 0, sequence: 0, tiebreaker: 0)
  ) {
    self.memory = memory
    self.position = position
  }
}

/// A replica's response to a `SpaceQuery`.
package struct SpaceResponse: Hashable, Sendable {
  /// The results, in the requested order.
  package var hits: [SpaceHit] = []
  /// The number of memories searched.
  package var searched: UInt32 = 0
  /// The number of memories whose texts are missing here; for `lost`, of lost ones.
  package var missing: UInt32 = 0
  /// The number of older duplicates that were omitted.
  package var omitted: UInt32 = 0
  /// Whether a write that the query's position covers has not yet reached this replica.
  package var isBehind = false
  /// The number of searched memories that were not compared by the query's embedding.
  package var unembedded: UInt32 = 0
  /// Whether a write that the query's position covers lacks only its vector.
  package var awaitsVectors = false
  /// Whether a recall's candidates were chosen lexically only, since the index was still loading.
  package var isApproximate = false
  /// The position at which to resume a page that ended early because its filter skipped too many
  /// memories.
  package var scannedThrough: ListPosition?

  package init() {}

  /// Returns how many more memories another replica's response might cover.
  package func shortfall(of query: SpaceQuery) -> Int {
    switch query.kind {
    case .texts(let memories): max(0, memories.count - hits.count)
    case .recall, .page, .sessions, .versions, .hidden, .superseded:
      max(Int(missing), isBehind ? 1 : 0)
    case .lost: 0
    }
  }
}

extension SpaceResponse: WireCodable {
  /// The limit on hits per response.
  package static var hitsMax: Int { 1_000 }
  /// The bit of `missing` that marks the format, and is always set.
  private static var formatBit: UInt32 { 1 << 31 }

  package func encode(into writer: inout WireWriter) {
    writer.write(searched)
    writer.write(missing | Self.formatBit)
    writer.write(omitted)
    writer.writeVariable(UInt64(hits.count))
    for hit in hits {
      writer.write(hit.memory)
      writer.write(hit.position)
      writer.write(hit.number)
      writer.writeBytes(hit.text)
    }
    for flag in [isBehind, awaitsVectors, isApproximate, scannedThrough != nil] {
      writer.write(optional: flag)
    }
    writer.write(unembedded)
    if let scannedThrough { writer.write(scannedThrough) }
  }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    searched = try cursor.readUInt32(span)
    let flagged = try cursor.readUInt32(span)
    guard flagged & Self.formatBit != 0 else { throw .invalid("an unknown response format") }
    missing = flagged & ~Self.formatBit
    omitted = try cursor.readUInt32(span)
    for _ in 0..<(try cursor.readCount(span, limit: Self.hitsMax, bytesEach: 33)) {
      let memory: MemoryID = try cursor.readIdentifier(span)
      var hit = SpaceHit(memory, at: try cursor.readPosition(span))
      hit.number = try cursor.readUInt32(span)
      hit.text = try cursor.readBytes(span, limit: Int(OperationLimits.memoryBytes.upperBound))
      hits.append(hit)
    }
    isBehind = try cursor.readOptionalFlag(span) == true
    awaitsVectors = try cursor.readOptionalFlag(span) == true
    isApproximate = try cursor.readOptionalFlag(span) == true
    let isUnfinished = try cursor.readOptionalFlag(span) == true
    unembedded = try cursor.readUInt32(span)
    if isUnfinished { scannedThrough = try cursor.readPosition(span) }
  }
}
