internal import Database
package import Merkle
internal import Primitives
internal import Records

/// What one step of a scrub did.
package struct LedgerScrubStep: Hashable, Sendable {
  /// Records that are not what was written.
  package internal(set) var findings: [LedgerFinding] = []
  /// Records that were checked.
  package internal(set) var recordCount = 0
  /// What the rows among them are in the tree over all rows: only that tells which row is the last.
  package internal(set) var leaves: [TrieSummary.Leaf] = []
}

/// Reads everything again while the ledger is in use, a little at a time, so that a disk that
/// forgets is found out while other nodes still have what is lost.
///
/// Rows and blocks are hashed and compared with their digests, blocks with their predecessors and
/// with what stands in other tables because of them; the rest carries checksums. Records may change
/// between steps. That a row is the newest one, only the root over all rows tells, which whoever
/// writes a snapshot compares.
package struct LedgerScrub: Sendable {
  /// The tables in the order of a pass, by their names.
  enum Table: String, CaseIterable {
    case blocks, cut, executed, rows, packs, outcomes, events, epochs, meta
  }

  private var table = Table.blocks
  private var scan = Table.blocks.scan
  /// The hash of the last block that was checked, if it was sound.
  var lastHash: Digest?
  /// The last executed height that was checked.
  var lastHeight: UInt64?
  /// Passes over everything that have ended.
  package private(set) var passCount: UInt64 = 0

  package init() {}

  /// Checks at most `limit` records, all of one table.
  ///
  /// - Parameters:
  ///   - reads: the ledger, at the same moment for the whole step.
  ///   - limit: the most records to check; blocks count like other records.
  /// - Returns: what was found and whether a pass has ended.
  /// - Throws: `LedgerError` for other reasons than damage, which is a finding.
  package mutating func step(
    _ reads: LedgerReads, limit: Int
  ) throws(LedgerError) -> LedgerScrubStep {
    precondition(limit > 0, "a step of \(limit) records")
    var result = LedgerScrubStep()
    let limit = table == .packs ? max(1, limit / 16) : limit
    do throws(LedgerError) {
      let isPresent =
        [.events, .packs].contains(table) ? try reads.has(table: table.rawValue) : true
      if isPresent {
        let rows = try LedgerError.wrapping(in: reads.directory) {
          try scan.next(from: reads.connection, rowsMax: limit).rows
        }
        result.recordCount = rows.count
        for values in rows { try check(values, of: table, reads, &result) }
      }
    } catch {
      guard case .damaged(let findings) = error.reason else { throw error }
      // The pages of the table cannot be read on: what is behind them is not checked in this pass.
      result.findings += findings
      result.recordCount = 0
    }
    if result.recordCount < limit { advance() }
    return result
  }

  /// Goes on to the next table.
  private mutating func advance() {
    let tables = Table.allCases
    let next = (tables.firstIndex(of: table) ?? 0) + 1
    table = tables[next % tables.count]
    (scan, lastHash, lastHeight) = (table.scan, nil, nil)
    if next == tables.count { passCount += 1 }
  }
}

extension LedgerScrub.Table {
  fileprivate var scan: TableScan {
    let (columns, key) =
      switch self {
      case .blocks: ("\(StoredBlock.columns), epoch, view", ["height"])
      case .cut: ("lane, number, digest", ["lane"])
      case .executed: (StoredRoots.columns, ["height"])
      case .rows: ("table_number, key, value, digest", ["table_number", "key"])
      case .packs: ("id, \(RowPack.columns)", ["id"])
      case .outcomes: (StoredOutcome.columns, ["lane", "number"])
      case .events: (LedgerEvents.columns, ["height"])
      case .epochs: (StoredEpoch.columns, ["epoch"])
      case .meta: ("name, bytes, checksum", ["name"])
      }
    // Height 0 is the state with which a chain begins, which no block has led to.
    let start: [ColumnValue] = self == .blocks || self == .executed ? [.integer(0)] : []
    return TableScan(rawValue, columns: columns, key: key, after: start)
  }
}
