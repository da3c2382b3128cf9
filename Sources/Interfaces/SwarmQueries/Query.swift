package import Records
internal import SwarmState

/// A typed read of a swarm's live tables: one SQL statement and the decoder of its rows.
///
/// This module holds all SQL that services run. It performs no I/O: a backend executes the
/// `statement`, caches and coalesces reads by it, and the caller decodes the result. A table's rows
/// decode to the type that wrote them. `FinalQuery` is the counterpart for the finalized state.
///
/// Invariants:
/// - Every query is bounded, and seeks by a primary key or an index.
/// - No row outside a query's scope affects its result (`QueryScopeTests`).
package struct Query<Value>: Sendable {
  /// The statement to execute.
  package let statement: RowQuery
  private let decoder: @Sendable ([ColumnValue]) throws(RestoreError) -> Value

  init(
    _ sql: String, _ parameters: [ColumnValue], scope: RowQuery.Scope = .everything,
    decoder: @escaping @Sendable ([ColumnValue]) throws(RestoreError) -> Value
  ) {
    statement = RowQuery(sql, parameters, scope: scope)
    self.decoder = decoder
  }

  /// Decodes one row of the statement's result.
  package func decode(_ row: [ColumnValue]) throws(CorruptRow) -> Value {
    do { return try decoder(row) } catch { throw CorruptRow(error) }
  }

  func map<Next>(_ transform: @escaping @Sendable (Value) -> Next) -> Query<Next> {
    Query<Next>(statement.sql, statement.parameters, scope: statement.scope) {
      [decoder] row throws(RestoreError) in
      transform(try decoder(row))
    }
  }
}

extension Query where Value: StoredRow {
  /// Selects all columns of a table.
  init(_ sql: String, _ parameters: [ColumnValue], scope: RowQuery.Scope = .everything) {
    self.init(sql, parameters, scope: scope) { row throws(RestoreError) in try Value(columns: row) }
  }

  /// Selects all columns of the row with a key, whose columns are the parameters.
  init(_ sql: String, key: [ColumnValue], in table: TableSchema) {
    precondition(key.count == table.keyColumnCount, "\(key) is no key of table \(table.name)")
    self.init(sql, key, scope: .row(KeyRange(table, key)))
  }
}

/// An SQL statement with its parameters.
package struct RowQuery: Hashable, Sendable {
  /// The rows on which a result may depend. Buffered rows outside them need no flush.
  package enum Scope: Hashable, Sendable {
    case everything
    /// The rows in some ranges.
    case ranges([KeyRange])
    /// The row with a key. The result is that row, unchanged, so a buffered one can stand in.
    case row(KeyRange)

    /// The ranges; `nil` for everything.
    package var ranges: [KeyRange]? {
      switch self {
      case .everything: nil
      case .ranges(let ranges): ranges
      case .row(let key): [key]
      }
    }

    /// The rows of some tables whose keys begin with `prefix`.
    static func tables(_ tables: TableSchema..., prefix: [ColumnValue] = []) -> Scope {
      .ranges(tables.map { KeyRange($0, prefix) })
    }
  }

  /// One `SELECT` with `?` for its parameters.
  package let sql: String
  /// The parameters in order.
  package let parameters: [ColumnValue]
  package let scope: Scope

  /// Binds parameters to a statement, which must contain no input.
  package init(_ sql: String, _ parameters: [ColumnValue], scope: Scope = .everything) {
    self.scope = scope
    self.sql = sql
    self.parameters = parameters
  }

  /// The first table that is read.
  package var table: String? {
    let keyword = " FROM "
    guard let location = sql.utf8.firstRange(of: keyword.utf8) else { return nil }
    return String(sql[location.upperBound...].prefix { $0.isLetter || $0 == "_" })
  }
}

/// The undecoded rows of one statement.
package typealias RowSet = [[ColumnValue]]

/// The sort key of the last row of a page, for keyset pagination.
package typealias PageKey = (key: Int64, identifier: [UInt8])

/// A stored row that no writer produces.
package struct CorruptRow: Error {
  /// The message for the client.
  package let description: String
}

extension CorruptRow {
  init(_ error: RestoreError) {
    let location =
      if case .badValue(let column) = error.reason { "column \(column) of " } else { "" }
    description =
      "\(location)a stored row is not valid; check this node's storage and try another node"
  }
}
