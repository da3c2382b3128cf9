internal import Migrations

/// The tables and columns to export.
struct FeedSelection {
  /// The names, in the order of `FeedTable.all`.
  let tables: [String]
  let omitsText: Bool

  /// The query of the feed.
  var query: String {
    "tables=\(tables.joined(separator: ","))\(omitsText ? "&noText=true" : "")&version=2"
  }

  /// Returns the part that a sink lacks; `nil` unless the sink has to be migrated.
  func backfill(for checkpoint: Checkpoint) -> FeedSelection? {
    SinkMigrations.incompleteTables(
      among: tables, omitsText: omitsText, filledWith: checkpoint.selection
    ).map { FeedSelection(tables: $0, omitsText: omitsText) }
  }
}
