internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Records
internal import SwarmQueries

/// The reader of the final state, for any thread. It lays the buffered rows of durable blocks over
/// the database, so that no lookup needs a flush.
final class FinalRowReader: Sendable {
  private struct Buffer {
    var rows = BufferedRows(tables: Ledger.schemas)
    /// The last block in `rows`.
    var tip: ExecutedState?
  }

  private static let keyColumnCounts = Dictionary(
    uniqueKeysWithValues: Ledger.schemas.map { ($0.number, $0.keyColumnCount) })

  private let buffer = Lock(Buffer())

  /// Adds the rows of blocks that have become durable. It must precede their report.
  func publish(_ blocks: [[Row]], through tip: ExecutedState?) {
    buffer.withLock { buffer in
      for rows in blocks { buffer.rows.append(rows) }
      buffer.tip = tip
    }
  }

  /// Empties the buffer, once the database has its rows.
  func removeAll() {
    buffer.withLock { buffer in
      buffer.rows.removeAll()
      buffer.tip = nil
    }
  }

  /// Returns the rows that match each query, at one height that includes every reported block.
  /// Answers may be abridged.
  func rows(for queries: [FinalRowQuery], over ledger: LedgerReader) throws -> FinalRows {
    // The buffer is read first, or a flush in between would hide its rows from both reads.
    let (tip, overlays) = buffer.withLock { buffer in
      let overlays = queries.map(\.range).map { range in
        RowOverlay(
          buffer.rows.rows(in: range), keyColumnCount: Self.keyColumnCounts[range.table] ?? 0)
      }
      return (buffer.tip, overlays)
    }
    return try ledger.snapshot { (reads) throws(LedgerError) in
      let storedTip = try reads.executedTip()
      // A flush commits the whole buffer, so the database is either just before it or includes it.
      guard let tip, tip.height > storedTip?.height ?? 0 else {
        return FinalRows(
          height: storedTip?.height ?? 0, executedRoot: storedTip?.root ?? .zero,
          rows: try reads.rows(for: queries))
      }
      return FinalRows(
        height: tip.height, executedRoot: tip.root,
        rows: try reads.rows(for: queries, under: overlays))
    }
  }
}

extension LedgerReads {
  fileprivate func rows(for queries: [FinalRowQuery], under overlays: [RowOverlay])
    throws(LedgerError) -> [[Row]]
  {
    let storedQueries = zip(queries, overlays).map { query, overlay -> FinalRowQuery in
      guard case .rows(let table, let prefix, let limit, let after) = query else { return query }
      return .rows(
        table: table, prefix: prefix, limit: overlay.storedLimit(for: limit), after: after)
    }
    return try rows(for: storedQueries).enumerated().map { index, stored in
      switch queries[index] {
      case .row: overlays[index].row(over: stored)
      case .rows(_, let prefix, let limit, let after):
        overlays[index].page(over: stored, after: prefix + after, limit: limit)
      }
    }
  }
}

extension FinalRowQuery {
  fileprivate var range: KeyRange {
    switch self {
    case .row(let table, let prefix), .rows(let table, let prefix, _, _):
      KeyRange(table: table, prefix: prefix)
    }
  }
}
