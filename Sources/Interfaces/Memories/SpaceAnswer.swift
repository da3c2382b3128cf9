internal import Operations
package import Records
internal import Retrieval
package import Wire

/// A memory that answers a question.
package struct SpaceFinding: Hashable, Sendable {
  /// The card that names its text.
  package var memory: MemoryID
  /// Its place in lists.
  package var position: ListPosition
  /// The figure that the question asks for: a score in millionths, a size, or a key's place.
  package var number: UInt32 = 0
  /// Its text, if that was asked for.
  package var text: [UInt8] = []

  package init(
    _ memory: MemoryID, at position: ListPosition = ListPosition(time: 0, sequence: 0, tiebreaker: 0)
  ) {
    self.memory = memory
    self.position = position
  }
}

/// The reply of a replica of a space.
package struct SpaceAnswer: Hashable, Sendable {
  /// The results, in the requested order.
  package var findings: [SpaceFinding] = []
  /// The number of memories searched.
  package var searched: UInt32 = 0
  /// The number of memories whose texts are missing here; for `lost`, of lost ones.
  package var missing: UInt32 = 0
  /// The number of older duplicates that were omitted.
  package var omitted: UInt32 = 0
  /// See `SpaceQuery.isExtended`. All that follows needs it.
  package var isExtended = true
  /// Whether a write that the question's position covers is still on its way to this replica.
  package var isBehind = false
  /// The number of searched memories that were not compared by the query's embedding.
  package var unembedded: UInt32 = 0
  /// Whether such a write is only waiting for its vector.
  package var awaitsVectors = false
  /// Whether a recall's candidates were chosen by words alone, since the index was still loading.
  package var isApproximate = false
  /// Where a page goes on that ended early because its filter had passed over many memories.
  package var scannedThrough: ListPosition?

  package init() {}

  /// The extent to which another replica may have a more complete answer.
  package func lacking(of question: SpaceQuery) -> Int {
    switch question.matter {
    case .texts(let memories): max(0, memories.count - findings.count)
    case .recall, .page, .sessions, .versions, .hidden: max(Int(missing), isBehind ? 1 : 0)
    case .lost: 0
    }
  }
}

extension SpaceAnswer: WireCodable {
  /// Findings of one answer at most.
  package static var findingsMax: Int { 1_000 }
  /// The bit of `missing` that marks an extended answer. No space has so many memories.
  private static var extendedBit: UInt32 { 1 << 31 }

  package func encode(into writer: inout WireWriter) {
    writer.write(searched)
    writer.write(isExtended ? missing | Self.extendedBit : missing)
    writer.write(omitted)
    writer.writeVariable(UInt64(findings.count))
    for finding in findings {
      writer.write(finding.memory)
      if isExtended {
        writer.write(finding.position)
        writer.write(finding.number)
      } else {
        // As a score by words without a cosine, which an earlier program ranks in the same order.
        writer.write(signed: max(0, finding.position.time))
        writer.write(finding.number)
        writer.write(UInt32(0))
      }
      writer.writeBytes(finding.text)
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
    (missing, isExtended) = (flagged & ~Self.extendedBit, flagged & Self.extendedBit != 0)
    omitted = try cursor.readUInt32(span)
    var cosines: [Int32] = []
    for _ in 0..<(try cursor.readCount(span, limit: Self.findingsMax, bytesEach: 33)) {
      let memory: MemoryID = try cursor.readIdentifier(span)
      let position =
        isExtended
        ? try cursor.readPosition(span)
        : ListPosition(time: Int64(min(try cursor.readUInt64(span), 1 << 48)), rank: memory)
      var finding = SpaceFinding(memory, at: position)
      finding.number = try cursor.readUInt32(span)
      if !isExtended { cosines.append(Int32(bitPattern: try cursor.readUInt32(span))) }
      finding.text = try cursor.readBytes(span, limit: Int(OperationLimits.memoryBytes.upperBound))
      findings.append(finding)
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

  /// Scores what an earlier program found, whose figures by words are only relative to each other.
  private mutating func score(with cosines: [Int32]) {
    let greatest = Int64(max(1, findings.map(\.number).max() ?? 0))
    for (index, cosine) in cosines.enumerated() {
      let words = Ranking.unit * Int64(findings[index].number) / greatest
      findings[index].number = UInt32((words + min(max(0, Int64(cosine)), Ranking.unit)) / 2)
    }
  }
}
