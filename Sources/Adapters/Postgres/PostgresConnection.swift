internal import CPostgres
internal import Glibc

/// A failure that libpq or the server reported.
package struct PostgresError: Error, CustomStringConvertible {
  /// The message, on one line.
  package let description: String
  /// Whether the statement could succeed with other rows.
  package fileprivate(set) var isCausedByData = false
}

/// A blocking connection to PostgreSQL through libpq, in UTF-8. Used by one thread.
package struct PostgresConnection: ~Copyable {
  private let handle: OpaquePointer?

  /// Whether `target` is a valid connection string or URI.
  package static func isValid(_ target: String) -> Bool {
    let options = PQconninfoParse(target, nil)
    PQconninfoFree(options)
    return options != nil
  }

  /// Connects, with timeouts that `target` may override.
  package init(_ target: String) throws {
    let options: KeyValuePairs = [
      "connect_timeout": "10", "keepalives_idle": "15", "keepalives_interval": "5",
      "tcp_user_timeout": "60000", "target_session_attrs": "read-write",
      "fallback_application_name": "swarmoracle", "dbname": target, "client_encoding": "UTF8",
    ]
    handle = Self.withPointers(options.map(\.key)) { keys in
      Self.withPointers(options.map(\.value)) { PQconnectdbParams(keys, $0, 1) }
    }
    guard PQstatus(handle) == CONNECTION_OK else { throw failure }
  }

  deinit { PQfinish(handle) }

  /// Runs statements without parameters.
  package func execute(_ sql: String) throws { _ = try rows(of: PQexec(handle, sql)) }

  /// Runs one statement, and returns its rows as text.
  @discardableResult package func query(_ sql: String, _ parameters: [String] = []) throws
    -> [[String]]
  {
    try rows(
      of: Self.withPointers(parameters) { [handle] in
        PQexecParams(handle, sql, Int32(parameters.count), nil, $0, nil, nil, 0)
      })
  }

  private func rows(of result: OpaquePointer?) throws -> [[String]] {
    defer { PQclear(result) }
    guard [PGRES_COMMAND_OK, PGRES_TUPLES_OK].contains(PQresultStatus(result)) else {
      var error = failure
      // The field is PG_DIAG_SQLSTATE. The classes are data, constraints, limits and triggers.
      let state = PQresultErrorField(result, Int32(UInt8(ascii: "C"))).map { String(cString: $0) }
      error.isCausedByData = ["22", "23", "54", "P0"].contains(state?.prefix(2) ?? "")
      throw error
    }
    return (0..<PQntuples(result)).map { row in
      (0..<PQnfields(result)).map { String(cString: PQgetvalue(result, row, $0)) }
    }
  }

  /// The first line of libpq's last error; later lines may quote row data.
  private var failure: PostgresError {
    PostgresError(
      description: "PostgreSQL: \(String(cString: PQerrorMessage(handle)).prefix { $0 != "\n" })")
  }

  /// Lends strings as a null-terminated array of C strings.
  private static func withPointers<Value>(
    _ strings: [String], _ body: ([UnsafePointer<CChar>?]) -> Value
  ) -> Value {
    let copies = strings.map { strdup($0) }
    defer { for copy in copies { free(copy) } }
    return body(copies.map { UnsafePointer($0) } + [nil])
  }
}
