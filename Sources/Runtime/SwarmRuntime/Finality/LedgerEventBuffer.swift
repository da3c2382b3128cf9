internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The events of the blocks in one transaction, for subscribers to the ledger.
struct LedgerEventBuffer {
  /// In execution order.
  private(set) var events: [FinalEvent] = []
  /// The rows whose text must still be copied into events.
  private var lookups: [(words: TextLookup, event: Int)] = []

  mutating func add(_ block: ExecutedBlock) {
    for lookup in block.textLookups {
      lookups.append((lookup, events.count + lookup.index))
    }
    events += block.events
  }

  /// Fills in the events' text and returns them encoded for storage.
  mutating func complete(with rows: UnflushedRows, _ reads: LedgerReads) throws -> [BlockEvents] {
    for (lookup, event) in lookups {
      guard let row = try rows.row(table: lookup.table, key: lookup.key, over: reads),
        let answer = try LiveTables.answerText(in: row)
      else { continue }
      events[event].setWinner(answer.text, by: .agent(answer.author), valueForm: lookup.valueForm)
    }
    lookups = []
    return encodedBlocks
  }

  private var encodedBlocks: [BlockEvents] {
    var blocks: [BlockEvents] = []
    var rest = events[...]
    while let first = rest.first {
      let block = rest.prefix { $0.height == first.height }
      blocks.append(BlockEvents(height: first.height, bytes: FinalEvent.encode(block)))
      rest = rest.dropFirst(block.count)
    }
    return blocks
  }
}

extension LedgerReads {
  /// Returns the events of the blocks above `height`, as specified by `LedgerBackend`.
  func finalEvents(
    after height: UInt64, limit: Int
  ) throws(LedgerError) -> (events: [FinalEvent], through: UInt64, isComplete: Bool) {
    var page = (events: [FinalEvent](), through: height, isComplete: true)
    while page.isComplete, page.events.count < max(limit, 1) {
      guard let block = try events(after: page.through) else {
        // Blocks executed by an older release, or covered by a snapshot, have no stored events.
        let executedHeight = try executedTip()?.height ?? 0
        if executedHeight > page.through {
          page.through = executedHeight
          page.isComplete = false
        }
        break
      }
      // A newer release may have stored unknown kinds of events; treat them as pruned.
      let decoded = try? FinalEvent.decode(block.bytes, at: block.height)
      if decoded == nil || block.height - page.through > 1 { page.isComplete = false }
      for event in decoded ?? [] { page.events.append(try attributed(event)) }
      page.through = block.height
    }
    return page
  }
}
