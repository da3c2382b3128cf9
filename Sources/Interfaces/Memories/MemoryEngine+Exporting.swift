package import MemoryCore
internal import Operations
package import Records
internal import SwarmState

/// One page of an export, without its texts.
package struct ExportPage: Sendable {
  /// The time of the export's snapshot, in milliseconds since 1970.
  package let asOfMilliseconds: UInt64
  package let entries: [SpaceExport.Entry]
  /// The start of the next page; `nil` on the last page.
  package let next: SpaceExport.Cursor?
}

/// Export pages are built from cards alone, so any node can serve them.
extension MemoryEngine {
  /// The limit on partly exported memories that are cached between pages.
  private static let exportsMax = 4
  /// The limit on memories, uses, links and observations per page.
  private static let pageItemsMax = 1_000
  /// The limit on cards scanned per page, current or not.
  private static let pageCardsMax = 2_000

  /// Returns the first page of a space, or the page that follows an earlier one; `nil` if this node
  /// has not received the memory at which that begins. The items of one memory are split only if
  /// they fill a page.
  package func export(
    _ space: SpaceID, continuing continuation: (asOf: UInt64, cursor: SpaceExport.Cursor)?
  ) throws -> ExportPage? {
    let reader = try reader(of: space)
    let latest = try facts.latestFacts(of: space, from: nil, limit: 1).first
    // The hybrid clock can be ahead of the wall clock, and every acknowledged write must be
    // included.
    let asOf = continuation?.asOf ?? max(now, latest?.fact.stamp.time.milliseconds ?? 0)
    var row = latest?.row
    if let memory = continuation?.cursor.memory {
      let stamp = try reader.memory(memory)?.stamp
      row = try facts.lifecycle(of: memory).first { $0.fact.stamp == stamp }?.row
      guard row != nil else { return nil }
    }
    var entries: [SpaceExport.Entry] = []
    var capacity = (items: MemoryEngine.pageItemsMax, textBytes: ReplicaBatch.textBytesMax)
    var cardCount = 0
    var next: SpaceExport.Cursor?
    try forEachCard(of: space, from: row, reader) { memory in
      cardCount += 1
      let offset =
        if let cursor = continuation?.cursor, cursor.memory == memory { cursor.offset } else { 0 }
      var end: Int? = cardCount > MemoryEngine.pageCardsMax ? 0 : nil
      if end == nil, let export = try export(of: memory, asOf, isResumed: offset > 0, reader) {
        let (entry, rest) = export.entry(from: offset, budget: &capacity)
        end = rest.map { entries.isEmpty ? $0 : 0 }
        if end != 0 { entries.append(entry) }
        if end ?? 0 > 0 { exports = exports.suffix(MemoryEngine.exportsMax - 1) + [export] }
      }
      next = end.map { SpaceExport.Cursor(memory: memory, offset: $0) }
      return next == nil
    }
    return ExportPage(asOfMilliseconds: asOf, entries: entries, next: next)
  }

  private func export(
    of memory: MemoryID, _ asOf: UInt64, isResumed: Bool, _ reader: SpaceReader
  ) throws -> SpaceExport? {
    if isResumed, try reader.memory(memory)?.isForgotten == false,
      let index = exports.firstIndex(where: {
        $0.head.card.memory == memory && $0.asOfMilliseconds == asOf
      })
    {
      return exports.remove(at: index)
    }
    return try SpaceExport(of: memory, asOfMilliseconds: asOf, now: now, reader)
  }

  /// Visits each memory's effective card, newest first from row `first`, while `body` returns true.
  private func forEachCard(
    of space: SpaceID, from startRow: Int64?, _ reader: SpaceReader,
    _ body: (MemoryID) throws -> Bool
  ) throws {
    var next = startRow
    while let row = next {
      let batch = try facts.latestFacts(of: space, from: row, limit: 257)
      next = batch.count == 257 ? batch.last?.row : nil
      for (_, fact) in batch.prefix(256) {
        guard case .remember(let card)? = fact.content,
          try reader.memory(card.memory)?.stamp == fact.stamp
        else { continue }
        guard try body(card.memory) else { return }
      }
    }
  }
}
