/// The rule for how long a table's rows are stored. The API reports the raw values.
package enum TableLifetime: String, CaseIterable, Sendable {
  /// A bounded number of rows per agent, key, space, node or other entity.
  case state
  /// The rows leave with their question.
  case question
  /// The rows leave after the retention period, if the scope is `all`.
  case period
  /// The rows leave with their memory, a period after it is deleted, if the scope is `all`.
  case memory
  /// Small markers of removals, and verdicts, which stay.
  case tombstone
  /// A row per epoch or upgrade, which proofs need.
  case epoch

  /// The mechanisms that enforce the lifetime, unless a table names others.
  var removal: TableRemoval {
    switch self {
    case .question: .expiry
    case .period, .memory: .purge
    case .state, .tombstone, .epoch: []
    }
  }
}

/// The retention mechanisms that search a table for rows to remove. With none, rows are removed
/// only by operations, or together with a row of another table.
package struct TableRemoval: OptionSet, Hashable, Sendable {
  /// The expiry of a question removes the rows whose first column is that question.
  package static let expiry = TableRemoval(rawValue: 1)
  /// Validators scan the table and propose the rows that are due.
  package static let purge = TableRemoval(rawValue: 2)

  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }
}
