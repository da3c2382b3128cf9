internal import LedgerService

/// The tables and columns to export.
struct FeedSelection {
  let tables: [String]
  let omitsText: Bool

  /// The query of the feed. A node that lacks columns rejects its version.
  var query: String { query(among: FeedTable.all) + "&version=2" }
  /// The query with which release 0.8 filled a sink, given the same options.
  var earlierQuery: String { query(among: FeedTable.initial) }
  /// The query for what such a sink lacks, if anything.
  var missingQuery: String? {
    FeedTable.changed.contains { tables.contains($0.name) }
      ? query(among: FeedTable.changed) + "&version=2" : nil
  }

  private func query(among known: [FeedTable]) -> String {
    "tables=" + known.map(\.name).filter(tables.contains).joined(separator: ",")
      + (omitsText ? "&noText=true" : "")
  }
}
