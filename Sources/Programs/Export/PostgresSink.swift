internal import ExecutionCore
internal import JSONText
internal import LedgerService
internal import Postgres
internal import ProgramKit
internal import Records

/// A schema in PostgreSQL. A page and its cursor are one transaction, which begins with a
/// compare-and-set of the checkpoint.
final class PostgresSink: Sink {
  private let connection: PostgresConnection
  private let begin: String
  private var version: Int
  private var heightOffset = "0"
  /// The height below which lost rows may be among the others.
  private var mixedBelow = "0"
  private(set) var checkpoint: Checkpoint?
  /// `PostgresSchema.removedUntil` by month; empty for one that has its partition.
  private var months: [String: String] = [:]

  /// Connects, and creates the tables unless the schema has them.
  init(_ target: String, schema: String) throws {
    begin = PostgresSchema.begin(in: schema)
    connection = try PostgresConnection(target)
    guard try connection.query("SHOW server_encoding") == [["UTF8"]] else {
      throw WorkFailure("the database cannot hold all text: create it with ENCODING 'UTF8'")
    }
    try connection.execute(begin)
    try connection.query("SELECT pg_advisory_xact_lock(hashtext($1))", [schema])
    // `IF NOT EXISTS` would need the CREATE privilege even if the schema exists.
    if try connection.query("SELECT 1 FROM pg_namespace WHERE nspname = $1", [schema]).isEmpty {
      try connection.execute("CREATE SCHEMA \"\(schema)\"")
    }
    if try connection.query(
      "SELECT 1 FROM pg_tables WHERE schemaname = $1 AND tablename = 'export_cursor'", [schema]
    ).isEmpty {
      try connection.execute(PostgresSchema.migrations.joined())
    }
    guard
      let row = try connection.query("SELECT version, cursor, selection FROM export_cursor").first
    else { throw WorkFailure("\(schema).export_cursor is empty: export into another schema") }
    version = try Self.version(row[0])
    if !row[1].isEmpty { checkpoint = Checkpoint(cursor: row[1], selection: row[2]) }
    try connection.execute("COMMIT")
  }

  func write(_ page: ExportPage) throws {
    try connection.execute(begin)
    let updatedRows = try connection.query(
      "UPDATE export_cursor SET cursor = $2, selection = $3, updated_at = now()"
        + " WHERE cursor = $1 AND selection = $4 RETURNING version",
      [
        checkpoint?.cursor ?? "", page.next.cursor, page.next.selection,
        checkpoint?.selection ?? "",
      ])
    guard let stored = updatedRows.first?[0] else { throw FencedError() }
    // Not at opening: a run that fails its checks must leave the sink unchanged.
    for migration in PostgresSchema.migrations.dropFirst(try Self.version(stored)) {
      try connection.execute(migration)
    }
    try updateOffset(for: page)
    let groups = Dictionary(grouping: page.changes) { $0["table"]?.string }
    for table in FeedTable.all {
      guard let changes = groups[table.name] else { continue }
      let kept = try changes.filter {
        try !table.isPartitioned || preparePartition(for: $0["row"]?["created_at"]?.string ?? "")
      }
      try merge(kept[...], into: table)
    }
    let notices = (groups[FeedTable.erasures.name] ?? []).compactMap { $0["row"] }
    for kind in [ErasureKind.question, .agent] {
      let ids = notices.filter { $0["kind"]?.string == kind.rawValue }.compactMap {
        $0["id"]?.string
      }
      for statement in PostgresSchema.erasure(of: kind) where !ids.isEmpty {
        try connection.query(statement, ["{\(ids.joined(separator: ","))}"])
      }
    }
    try connection.execute("COMMIT")
    checkpoint = page.next
    version = PostgresSchema.version
  }

  private static func version(_ text: String) throws -> Int {
    guard let version = Int(text), (1...PostgresSchema.version).contains(version) else {
      throw WorkFailure("the schema was not written by this release: use a newer one")
    }
    return version
  }

  /// A restored chain starts at height 0, while the heights in the sink must keep rising.
  private func updateOffset(for page: ExportPage) throws {
    if let old = checkpoint.flatMap({ ChangeCursor($0.cursor) }),
      old.chain != ChangeCursor(page.next.cursor)?.chain
    {
      try setLostRowsApart(above: page.restoredHeight)
      let offset = "height_offset + \(max(old.height, old.floor))"
      let mixing = page.restoredHeight == nil ? ", mixed_below = \(offset)" : ""
      try connection.execute("UPDATE export_cursor SET height_offset = \(offset)\(mixing)")
    }
    let row = try connection.query("SELECT height_offset, mixed_below FROM export_cursor")[0]
    heightOffset = row[0]
    mixedBelow = row[1]
  }

  private func setLostRowsApart(above restoredHeight: UInt64?) throws {
    guard let restoredHeight else { return }
    let height = try connection.query(
      "SELECT height_offset + $1 FROM export_cursor", ["\(restoredHeight)"])[0]
    for table in LostRows.tables { try connection.query(LostRows.moveAbove(table), height) }
  }

  func describeLoss(above height: UInt64, of cursor: ChangeCursor) -> String? { nil }

  func settleLostRows() throws -> [(table: String, count: Int)]? {
    guard version == PostgresSchema.version else { return nil }
    try connection.execute(begin)
    let names = try connection.query(LostRows.counts).map { $0[0] }
    for table in LostRows.tables where names.contains(table.name) {
      try connection.execute(LostRows.deleteReturned(table))
    }
    let counts = try connection.query(LostRows.counts).map { ($0[0], Int($0[1]) ?? 0) }
    try connection.execute("COMMIT")
    return counts
  }

  func write(members: [JSONValue]) throws {
    try connection.execute(begin)
    for member in members {
      // A node that is down reports neither name nor region.
      try connection.query(
        """
        INSERT INTO nodes AS old VALUES ($1, $2, $3) ON CONFLICT (node) DO UPDATE
        SET name = coalesce(nullif($2, ''), old.name), region = coalesce(nullif($3, ''), old.region)
        """, ["node", "name", "region"].map { member[$0]?.string ?? "" })
    }
    try connection.execute("COMMIT")
  }

  /// Creates the month's partition if needed. Returns false for a redelivered answer that is
  /// already counted and whose partition was removed.
  private func preparePartition(for time: String) throws -> Bool {
    let name = String(time.prefix(7))
    if months[name] == nil, let year = Int(name.prefix(4)), let month = Int(name.suffix(2)) {
      months[name] = try connection.query(PostgresSchema.removedUntil, [name])[0][0]
      let table = "answers_\(year)_\(month < 10 ? "0" : "")\(month)"
      if months[name] == "", try connection.query("SELECT to_regclass($1)", [table]) == [[""]] {
        try connection.execute(PostgresSchema.partition(table, year: year, month: month))
      }
    }
    guard let last = months[name], !last.isEmpty else { return true }
    guard time.prefix(last.count) <= last else {
      throw WorkFailure(
        "the partition of \(name) was removed, but has new answers: attach it again")
    }
    return false
  }

  /// Writes rows. If the server rejects their data, bisects them to name the row.
  private func merge(_ changes: ArraySlice<JSONValue>, into table: FeedTable) throws {
    guard let first = changes.first else { return }
    try connection.execute("SAVEPOINT batch")
    do {
      let page = [Self.json(of: changes, addsHeight: table.addsHeight), heightOffset]
      if mixedBelow != "0", LostRows.tables.contains(where: { $0.name == table.name }) {
        try connection.query(LostRows.moveReplaced(table), page + [mixedBelow])
        try connection.query(LostRows.raiseRepeated(table), page + [mixedBelow])
      }
      try connection.query(table.merge, page)
    } catch let error as PostgresError where error.isCausedByData {
      guard changes.count > 1 else { throw RowError(change: first, cause: error) }
      try connection.execute("ROLLBACK TO batch")
      try merge(changes.prefix(changes.count / 2), into: table)
      try merge(changes.dropFirst(changes.count / 2), into: table)
    }
  }

  private static func json(of changes: ArraySlice<JSONValue>, addsHeight: Bool) -> String {
    var bytes: [UInt8] = []
    for change in changes {
      bytes.append(UInt8(ascii: bytes.isEmpty ? "[" : ","))
      bytes += (change["row"] ?? .null).compact
      guard addsHeight else { continue }
      bytes.removeLast()
      bytes += ",\"height\":\(change["height"]?.integer ?? 0)}".utf8
    }
    // PostgreSQL has no NUL in text, and one row must not stop the export permanently.
    var start = 0
    while let escape = bytes[start...].firstIndex(of: UInt8(ascii: "\\")) {
      start = escape + 2
      if bytes[(escape + 1)...].starts(with: "u0000".utf8) {
        bytes.replaceSubrange(start..<start + 4, with: "fffd".utf8)
      }
    }
    return String(decoding: bytes, as: UTF8.self) + "]"
  }
}
