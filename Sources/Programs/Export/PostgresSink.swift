internal import Postgres
internal import JSONText
internal import LedgerService
internal import ProgramKit

/// A schema in PostgreSQL. A page and its cursor are one transaction, which begins with a
/// compare-and-set of the checkpoint.
final class PostgresSink: Sink {
  private let connection: PostgresConnection
  private(set) var checkpoint: Checkpoint?
  /// `PostgresSchema.removedUntil` by month; empty for one that has its partition.
  private var months: [String: String] = [:]

  /// Connects, and creates the tables unless the schema has them.
  init(_ target: String, schema: String) throws {
    connection = try PostgresConnection(target)
    guard try connection.query("SHOW server_encoding") == [["UTF8"]] else {
      throw WorkFailure("the database cannot hold all text: create it with ENCODING 'UTF8'")
    }
    // Retention relies on commits, and a frozen exporter must not hold the cursor's lock.
    try connection.execute(
      """
      SET search_path = "\(schema)"; SET client_min_messages = error;
      SET idle_in_transaction_session_timeout = '60s'; SET lock_timeout = '10s';
      SELECT set_config('synchronous_commit', 'on', false)
        WHERE current_setting('synchronous_commit') = 'off';
      """)
    try connection.execute("BEGIN ISOLATION LEVEL READ COMMITTED")
    try connection.query("SELECT pg_advisory_xact_lock(hashtext($1))", [schema])
    // `IF NOT EXISTS` would need the CREATE privilege even if the schema exists.
    if try connection.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", [schema]).isEmpty {
      try connection.execute("CREATE SCHEMA \"\(schema)\"")
    }
    if try connection.query(
      "SELECT 1 FROM pg_tables WHERE schemaname = $1 AND tablename = 'export_cursor'", [schema]
    ).isEmpty {
      try connection.execute(PostgresSchema.creation)
    }
    guard
      let row = try connection.query("SELECT version, cursor, selection FROM export_cursor").first
    else { throw WorkFailure("\(schema).export_cursor is empty: export into another schema") }
    guard row[0] == "\(PostgresSchema.version)" else {
      throw WorkFailure("schema \(schema) was not written by this release: use a newer one")
    }
    if !row[1].isEmpty { checkpoint = Checkpoint(cursor: row[1], selection: row[2]) }
    for table in FeedTable.all {
      try connection.execute(
        "CREATE TABLE \(table.staging) (\(table.definitions)) ON COMMIT DELETE ROWS")
    }
    try connection.execute("COMMIT")
  }

  func write(_ page: ExportPage) throws {
    try connection.execute("BEGIN")
    let updatedRows = try connection.query(
      "UPDATE export_cursor SET cursor = $2, selection = $3, updated_at = now()"
        + " WHERE cursor = $1 AND selection = $4 RETURNING 1",
      [
        checkpoint?.cursor ?? "", page.next.cursor, page.next.selection,
        checkpoint?.selection ?? "",
      ])
    guard !updatedRows.isEmpty else { throw FencedError() }
    let groups = Dictionary(grouping: page.changes) { $0["table"]?.string }
    for table in FeedTable.all {
      guard let changes = groups[table.name] else { continue }
      var lines: [UInt8] = []
      for change in changes {
        let row = change["row"]
        if table.isPartitioned, try !preparePartition(for: row?["created_at"]?.string ?? "") {
          continue
        }
        for column in table.columns { Self.append(row?[column.name], to: &lines) }
        if table.addsHeight { Self.append(change["height"], to: &lines) }
        lines[lines.count - 1] = UInt8(ascii: "\n")
      }
      try connection.copy(lines, into: table.staging)
      try connection.execute(table.merge)
    }
    try connection.execute("COMMIT")
    checkpoint = page.next
  }

  func write(members: [JSONValue]) throws {
    for member in members {
      // A node that is down reports neither name nor region.
      try connection.query(
        """
        INSERT INTO nodes AS old VALUES ($1, $2, $3) ON CONFLICT (node) DO UPDATE
        SET name = coalesce(nullif($2, ''), old.name), region = coalesce(nullif($3, ''), old.region)
        """, ["node", "name", "region"].map { member[$0]?.string ?? "" })
    }
  }

  /// Creates the month's partition if needed. Returns false for a redelivered answer that is
  /// already counted and whose partition was removed.
  private func preparePartition(for time: String) throws -> Bool {
    let name = String(time.prefix(7))
    if months[name] == nil, let year = Int(name.prefix(4)), let month = Int(name.suffix(2)) {
      months[name] = try connection.query(PostgresSchema.removedUntil, [name])[0][0]
      if months[name] == "" {
        try connection.execute(PostgresSchema.partition(year: year, month: month))
      }
    }
    guard let last = months[name], !last.isEmpty else { return true }
    guard time.prefix(last.count) <= last else {
      throw WorkFailure(
        "the partition of \(name) was removed, but has new answers: attach it again")
    }
    return false
  }

  /// Appends a value and a tab in the text format of `COPY`.
  private static func append(_ value: JSONValue?, to line: inout [UInt8]) {
    switch value {
    case nil, .null?: line += #"\N"#.utf8
    case .string(var text)?: text.withUTF8 { escape($0, into: &line) }
    case let other?: other.compact.withUnsafeBufferPointer { escape($0, into: &line) }
    }
    line.append(UInt8(ascii: "\t"))
  }

  private static func escape(_ text: UnsafeBufferPointer<UInt8>, into line: inout [UInt8]) {
    guard text.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "\\") }) else {
      return line += text
    }
    for byte in text {
      switch byte {
      case UInt8(ascii: "\\"): line += #"\\"#.utf8
      case UInt8(ascii: "\t"): line += #"\t"#.utf8
      case UInt8(ascii: "\n"): line += #"\n"#.utf8
      case UInt8(ascii: "\r"): line += #"\r"#.utf8
      // PostgreSQL has no NUL in text, and one row must not stop the export permanently.
      case 0: line += "\u{fffd}".utf8
      default: line.append(byte)
      }
    }
  }
}
