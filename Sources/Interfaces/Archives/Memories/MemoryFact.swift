internal import LedgerStorage
internal import MemoryCore
package import Operations
internal import Records
internal import SnapshotCore
package import SwarmState
internal import Wire

/// A memory operation with its timestamp.
package struct MemoryFact: Sendable {
  package let stamp: OperationStamp
  package let operation: MemoryOperation

  package init(stamp: OperationStamp, operation: MemoryOperation) {
    self.stamp = stamp
    self.operation = operation
  }

  /// Reads a row of the live tables; `nil` when it holds no such operation.
  package init?(_ stored: StoredFact) {
    guard let operation = stored.content else { return nil }
    self.init(stamp: stored.stamp, operation: operation)
  }
}

extension ArchiveRecord {
  /// Returns the memory operations in the rows of a part, or in bundles.
  func memoryFacts() throws -> [MemoryFact] {
    switch self {
    case .part(_, let rows), .initialRows(let rows):
      try SnapshotRowCodec.decode(rows).compactMap(ArchiveRecord.fact)
    case .block(_, let bundles): bundles.flatMap(ArchiveRecord.facts)
    case .pending(let bundle): ArchiveRecord.facts(in: bundle)
    case .genesis, .control, .manifest, .handover, .key, .text, .withheld, .other: []
    }
  }

  private static func fact(inRow bytes: [UInt8]) throws -> MemoryFact? {
    var cursor = WireCursor()
    guard LiveTables.memoryTables.contains(try cursor.readUInt16(bytes.span.bytes)) else {
      return nil
    }
    let tables = [LiveTables.spaceFactSchema, LiveTables.memoryFactSchema]
    return MemoryFact(try StoredFact(RowCoding.row(decoding: bytes, tables: tables)))
  }

  private static func facts(in bundle: SignedBundle) -> [MemoryFact] {
    let header = bundle.header
    return bundle.operations.enumerated().compactMap { index, bytes in
      // Execution skips an operation that cannot be decoded, so it has no effect here either.
      guard case .memory(let operation)? = try? SwarmOperation(decoding: bytes) else { return nil }
      let stamp = OperationStamp(
        time: HybridTime(raw: header.firstTime.raw + UInt64(index)), lane: header.lane,
        number: header.number, index: index)
      return MemoryFact(stamp: stamp, operation: operation)
    }
  }
}

extension SpaceDirectory {
  /// Returns a memory's card if, given its facts, replicas retain its content at that time; `nil`
  /// if the memory or its space is erased, it has expired, or a copy holds its content.
  func retainedCard(
    of memory: MemoryID, in space: SpaceID, given facts: [MemoryFact], at milliseconds: UInt64
  ) -> MemoryMetadata? {
    guard !isForgotten(space) else { return nil }
    var contents = SpaceContents(space: space, owner: self.space(space)?.owner)
    for fact in facts where fact.operation.space == space {
      contents.apply(fact.operation, at: fact.stamp)
    }
    guard let summary = contents.memory(memory), !summary.isObsolete(at: milliseconds) else {
      return nil
    }
    return summary.card
  }
}
