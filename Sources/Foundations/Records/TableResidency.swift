/// The rule for when a table's rows are in memory. It decides what startup reads.
package enum TableResidency: Hashable, Sendable {
  /// Startup loads every row.
  case resident
  /// The rows are dropped from memory with their question's answers. The first column is the
  /// question.
  case evictable
  /// The rows outlast eviction, and are dropped when the whole question is unloaded. The first
  /// column is the question.
  case unloadable
  /// Operations read the rows by key, through a cache of the recent ones.
  case cached
  /// The rows are written and queried, but never loaded into the state.
  case diskOnly
}
