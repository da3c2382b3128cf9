internal import Operations
package import Records
internal import Retrieval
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
  /// See `SpaceQuery.isExtended`. The following fields require it.
  package var isExtended = true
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
  /// The bit of `missing` that marks an extended response. No space has that many memories.
  private static var extendedBit: UInt32 { 1 << 31 }

  package func encode(into writer: inout WireWriter) {
    writer.write(searched)
    writer.write(isExtended ? missing | Self.extendedBit : missing)
    writer.write(omitted)
    writer.writeVariable(UInt64(hits.count))
    for hit in hits {
      writer.write(hit.memory)
      if isExtended {
        writer.write(hit.position)
        writer.write(hit.number)
      } else {
        // Sent as a lexical score without a cosine, which an older node ranks in the same order.
        writer.write(signed: max(0, hit.position.time))
        writer.write(hit.number)
        writer.write(UInt32(0))
      }
      writer.writeBytes(hit.text)
    }
    guard isExtended else { return }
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
    missing = flagged & ~Self.extendedBit
    isExtended = flagged & Self.extendedBit != 0
    omitted = try cursor.readUInt32(span)
    var cosines: [Int32] = []
    for _ in 0..<(try cursor.readCount(span, limit: Self.hitsMax, bytesEach: 33)) {
      let memory: MemoryID = try cursor.readIdentifier(span)
      let position =
        isExtended
        ? try cursor.readPosition(span)
        : ListPosition(time: Int64(min(try cursor.readUInt64(span), 1 << 48)), rank: memory)
      var hit = SpaceHit(memory, at: position)
      hit.number = try cursor.readUInt32(span)
      if !isExtended { cosines.append(Int32(bitPattern: try cursor.readUInt32(span))) }
      hit.text = try cursor.readBytes(span, limit: Int(OperationLimits.memoryBytes.upperBound))
      hits.append(hit)
    }
    guard isExtended else {
      score(with: cosines)
      return
    }
    isBehind = try cursor.readOptionalFlag(span) == true
    awaitsVectors = try cursor.readOptionalFlag(span) == true
    isApproximate = try cursor.readOptionalFlag(span) == true
    let isUnfinished = try cursor.readOptionalFlag(span) == true
    unembedded = try cursor.readUInt32(span)
    if isUnfinished { scannedThrough = try cursor.readPosition(span) }
  }

  /// Scores the hits of an older node, whose lexical scores are only relative to each other.
  private mutating func score(with cosines: [Int32]) {
    let maximum = Int64(max(1, hits.map(\.number).max() ?? 0))
    for (index, cosine) in cosines.enumerated() {
      let lexical = Ranking.unit * Int64(hits[index].number) / maximum
      hits[index].number = UInt32((lexical + min(max(0, Int64(cosine)), Ranking.unit)) / 2)
    }
  }
}
