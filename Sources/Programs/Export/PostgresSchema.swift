internal import ExecutionCore
package import LedgerService
internal import Migrations
internal import Records
internal import SwarmState

/// The SQL of an export's schema. Every name in it is a constant or has been validated.
enum PostgresSchema {
  /// The step at index `n` takes a schema from version `n` to the next; 0 is an empty one.
  static let migrations = SinkMigrations.steps(for: FeedTable.all)
  static var version: Int { migrations.count }

  /// The statements that apply notices of one kind; `$1` is the array of their IDs.
  static func erasure(of kind: ErasureKind) -> [String] {
    let ids = "ANY ($1::uuid[])"
    let erased = "'\(Redaction.placeholder)'"
    guard kind == .agent else {
      return ["DELETE FROM questions WHERE id = \(ids)"]
        + FeedTable.all.filter { $0.columns[0].name == "question" }.map {
          "DELETE FROM \($0.name) WHERE question = \(ids)"
        } + LostRows.erasure(of: kind)
    }
    // The erased profile has arrived as a change of its own, unless a restore has lost the agent.
    let profiles = "DELETE FROM agents WHERE id = \(ids) AND name <> \(erased)"
    return [profiles]
      + ["answers", "debates"].map {
        "UPDATE \($0) SET (value, content, reasoning) = ('', \(erased), '')"
          + " WHERE agent = \(ids) AND content <> \(erased)"
      } + LostRows.erasure(of: kind)
  }

  /// Begins a transaction. Its settings end with it, since a pooler may share the session.
  /// Retention relies on commits, and a frozen exporter must not hold the cursor's lock.
  static func begin(in schema: String) -> String {
    """
    BEGIN ISOLATION LEVEL READ COMMITTED;
    SET LOCAL search_path = "\(schema)", pg_temp; SET LOCAL client_min_messages = error;
    SET LOCAL timezone = 'UTC';
    SET LOCAL idle_in_transaction_session_timeout = '60s'; SET LOCAL lock_timeout = '10s';
    SELECT set_config('synchronous_commit', 'on', true)
      WHERE current_setting('synchronous_commit') = 'off';
    """
  }

  /// Creates the partition of a month in UTC. Unlike `PARTITION OF`, attaching blocks no reader.
  static func partition(_ name: String, year: Int, month: Int) -> String {
    """
    CREATE TABLE \(name) (LIKE answers INCLUDING ALL EXCLUDING INDEXES EXCLUDING IDENTITY);
    ALTER TABLE answers ATTACH PARTITION \(name) FOR VALUES FROM ('\(year)-\(month)-01 00:00Z')
    TO ('\(year + month / 12)-\(month % 12 + 1)-01 00:00Z')
    """
  }

  /// The last counted minute of the month `$1`, if the operator has removed its partition.
  static let removedUntil = """
    SELECT to_char(max(minute) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI') FROM activity_1min
    WHERE minute >= ($1 || '-01')::timestamp AT TIME ZONE 'UTC'
      AND minute < (($1 || '-01')::timestamp + interval '1 month') AT TIME ZONE 'UTC'
      AND NOT EXISTS (
        SELECT FROM pg_inherits WHERE inhrelid = to_regclass('answers_' || replace($1, '-', '_')))
    """

  static func minute(_ column: String) -> String {
    "date_bin('1 minute', \(column), 'epoch')"
  }
}

extension FeedTable: SinkTable {
  /// Whether it is insert-only and partitioned by month.
  var isPartitioned: Bool { name == "answers" }
  /// Whether the table gets an extra column for the height of a change.
  var addsHeight: Bool { columns[0].name != "height" }

  /// The columns that identify a row in the feed.
  var keyColumns: ArraySlice<Column> { columns.prefix(source.keyColumnCount) }

  /// Selects the JSON array of rows `$1`, adding `$2` to their heights. A restored swarm sends the
  /// rows of erased subjects again, so notices are applied.
  var pageRows: String {
    let values = allColumnNames.map { column in
      column == "height" ? "height + $2::bigint AS height" : "\(redacted(column)) AS \(column)"
    }
    return "SELECT \(values.joined(separator: ", "))"
      + " FROM json_to_recordset($1) AS page (\(definitions(height: "bigint")))"
      + " WHERE \(isNotErased)"
  }

  /// Merges `pageRows` into the table. A redelivered row changes nothing.
  var merge: String {
    let names = allColumnNames.joined(separator: ", ")
    let rows = pageRows
    guard !isPartitioned else {
      return """
        WITH added AS (
          INSERT INTO \(name) (\(names)) \(rows) ON CONFLICT DO NOTHING
          RETURNING created_at, node, confidence)
        INSERT INTO activity_1min AS old
        SELECT \(PostgresSchema.minute("created_at")), coalesce(node, ''), count(*), sum(confidence)
        FROM added GROUP BY 1, 2 ON CONFLICT (minute, node) DO UPDATE
        SET answers = old.answers + excluded.answers,
          confidence_sum = old.confidence_sum + excluded.confidence_sum
        """
    }
    let list = { prefix in
      columns.dropFirst(source.keyColumnCount).map { prefix + $0.name }.joined(separator: ", ")
    }
    return """
      INSERT INTO \(name) AS old (\(names)) \(rows) ON CONFLICT (\(key)) DO UPDATE
      SET (\(list("")), height) = (\(list("excluded.")), excluded.height)
      WHERE old.height <= excluded.height
        AND (\(list("old."))) IS DISTINCT FROM (\(list("excluded.")))
      """
  }

  private var allColumnNames: [String] { columns.map(\.name) + (addsHeight ? ["height"] : []) }

  /// The condition that a column of a row names a subject with a notice.
  static func hasNotice(_ kind: ErasureKind, _ column: String) -> String {
    "EXISTS (SELECT FROM erasures WHERE kind = '\(kind.rawValue)' AND id = \(column))"
  }

  private var isNotErased: String {
    switch name {
    case "agents":
      "(coalesce(name = '\(Redaction.placeholder)', true)"
        + " OR NOT \(Self.hasNotice(.agent, "page.id")))"
    case "questions": "NOT \(Self.hasNotice(.question, "page.id"))"
    // open set: the other tables.
    default:
      columns[0].name == "question" ? "NOT \(Self.hasNotice(.question, "page.question"))" : "true"
    }
  }

  /// The value of a column of `page`, without the texts of an erased agent.
  private func redacted(_ column: String) -> String {
    let erased = "'\(Redaction.placeholder)'"
    let replacements = ["value": "''", "content": erased, "reasoning": "''"]
    guard ["answers", "debates"].contains(name), let replacement = replacements[column] else {
      return "page.\(column)"
    }
    return "CASE WHEN page.content <> \(erased) AND \(Self.hasNotice(.agent, "page.agent"))"
      + " THEN \(replacement) ELSE page.\(column) END"
  }

  private var key: String {
    ((isPartitioned ? ["created_at"] : []) + keyColumns.map(\.name))
      .joined(separator: ", ")
  }

  /// The columns with their types.
  private func definitions(height: String) -> String {
    (columns.map { "\($0.name) \($0.kind.sql)" } + (addsHeight ? ["height \(height)"] : []))
      .joined(separator: ", ")
  }

  package var additions: String {
    columns.map { "ALTER TABLE \(name) ADD IF NOT EXISTS \($0.name) \($0.kind.sql);" }.joined()
  }

  package var creation: String {
    "CREATE TABLE \(name) (\(definitions(height: "bigint NOT NULL")), PRIMARY KEY (\(key)))"
      + (isPartitioned ? " PARTITION BY RANGE (created_at);" : ";")
  }

  /// Returns the statement that moves rows to `lost_rows`.
  package func loss(where condition: String) -> String { LostRows.move(self, where: condition) }
}

extension FeedTable.Kind {
  var sql: String {
    switch self {
    case .id: "uuid"
    case .word, .text: "text"
    case .words, .texts, .json: "jsonb"
    case .flag: "boolean"
    case .integer: "bigint"
    case .decimal, .estimate: "numeric"
    case .time: "timestamptz"
    }
  }
}
