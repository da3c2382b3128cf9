internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Primitives
internal import Records
internal import SwarmState

/// What the blocks of one transaction have led to, for whoever follows the ledger.
struct LedgerEventBuffer {
  /// Everything, in the order of execution.
  private(set) var events: [FinalEvent] = []
  /// Rows with words that events are to say.
  private var wanted: [(words: TextLookup, event: Int)] = []

  mutating func add(_ block: ExecutedBlock) {
    for words in block.textLookups {
      wanted.append((words, events.count + words.index))
    }
    events += block.events
  }

  /// Puts words into events; gives what is to be stored.
  mutating func complete(with rows: UnflushedRows, _ reads: LedgerReads) throws -> [BlockEvents] {
    for (words, event) in wanted {
      guard let row = try rows.row(table: words.table, key: words.key, over: reads),
        let said = try LiveTables.answerText(in: row)
      else { continue }
      events[event].setWinnerText(said)
    }
    wanted = []
    return stored
  }

  private var stored: [BlockEvents] {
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
  /// What the blocks above a height led to, as `LedgerBackend` gives it.
  func finalEvents(
    after height: UInt64, limit: Int
  ) throws(LedgerError) -> (events: [FinalEvent], through: UInt64, isComplete: Bool) {
    var found = (events: [FinalEvent](), through: height, isComplete: true)
    while found.isComplete, found.events.count < max(limit, 1) {
      guard let block = try events(after: found.through) else {
        // What an older program has executed, or a snapshot brought, has left no events.
        let executed = try executedTip()?.height ?? 0
        if executed > found.through { (found.through, found.isComplete) = (executed, false) }
        break
      }
      // A later program may have stored kinds that are unknown here: they count as let go of.
      let told = try? FinalEvent.decode(block.bytes, at: block.height)
      if told == nil || block.height - found.through > 1 { found.isComplete = false }
      found.events += told ?? []
      found.through = block.height
    }
    return found
  }
}
