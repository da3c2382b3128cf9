internal import ExecutionCore
internal import Primitives
internal import Operations
internal import Records
internal import ServiceKit

/// The parser of the finalized state's table names and keys in URL paths.
package enum FinalTables {
  /// The table names, ordered by table number.
  package static let names = Ledger.schemas.map(\.name)

  /// Returns the schema of the named table.
  static func schema(named name: String) throws(APIProblem) -> TableSchema {
    guard let schema = Ledger.schemas.first(where: { $0.name == name }) else {
      throw APIProblem(
        .notFound,
        "\"\(name.prefix(80))\" is not a table of the finalized state; valid tables: "
          + names.joined(separator: ", "))
    }
    return schema
  }

  /// Returns the capability that covers a table's rows; empty for public data.
  static func capability(toRead schema: TableSchema) -> Capabilities {
    switch schema.name {
    case "collection", "record", "record_write", "set_element", "record_request",
      "pending_duplicate", "duplicate_increment":
      .state
    case "space_fact", "memory_fact", "expired_memory": .memory
    case "request_record": .storage
    default: []
    }
  }

  /// Parses one key column from each path segment.
  static func key(
    _ parts: [String], of schema: TableSchema
  ) throws(APIProblem) -> [ColumnValue] {
    let columns = schema.columns.prefix(schema.keyColumnCount)
    guard parts.count == columns.count else {
      let names = columns.map(\.name).joined(separator: "/")
      throw APIProblem(
        field: "path.key", rule: "count",
        "has \(parts.count) parts; a key of \(schema.name) has the form \(names)")
    }
    var key: [ColumnValue] = []
    for (part, column) in zip(parts, columns) {
      guard let value = value(part, column.type) else {
        throw APIProblem(
          field: "path.key", rule: "format",
          "\"\(part.prefix(80))\" is not a valid \(column.name) of \(schema.name); expected "
            + expectedFormat(of: column.type))
      }
      key.append(value)
    }
    return key
  }

  private static func value(_ text: String, _ type: ColumnType) -> ColumnValue? {
    switch type {
    case .integer:
      guard let number = Int64(text), "\(number)" == text else { return nil }
      return .integer(number)
    case .text: return .text(text)
    case .bytes:
      if let identifier = Identifier<AnyKind>(text: text) { return .bytes(identifier.bytes) }
      return Hexadecimal.bytes(text).map { .bytes($0) }
    }
  }

  private static func expectedFormat(of type: ColumnType) -> String {
    switch type {
    case .integer: "a decimal integer"
    case .text: "a percent-encoded string"
    case .bytes: "an even number of hexadecimal digits, or a UUID"
    }
  }

  /// The tag of an identifier of any kind.
  private enum AnyKind: Sendable {}

}
