package import Records

/// A row type that queries return: the same type that writes its table.
package protocol StoredRow: Sendable {
  /// The table.
  static var schema: TableSchema { get }
  /// Decodes the values of all columns, and rejects those that no written row has.
  init(columns: [ColumnValue]) throws(RestoreError)
}

extension AgentRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension QuestionRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension AnswerRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension ScoreRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension CollectionRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension RecordRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension WriteRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}

extension DebateRow: StoredRow {
  /// Decodes a row.
  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }
}
