internal import ExecutionCore
internal import LedgerService
internal import Records
internal import SwarmState

/// The SQL of an export's schema. Every name in it is a constant or has been validated.
enum PostgresSchema {
  static var version: Int { migrations.count + 1 }

  static let creation =
    FeedTable.initial.map(\.creation).joined() + """
      CREATE INDEX ON answers (question);
      CREATE INDEX ON outcomes (\(minute("decided_at")));
      CREATE TABLE nodes (node text PRIMARY KEY, name text NOT NULL, region text NOT NULL);
      CREATE TABLE activity_1min (
        minute timestamptz, node text, answers bigint NOT NULL, confidence_sum numeric NOT NULL,
        PRIMARY KEY (minute, node));
      CREATE TABLE export_cursor (
        version integer PRIMARY KEY, cursor text NOT NULL, selection text NOT NULL,
        updated_at timestamptz NOT NULL);
      INSERT INTO export_cursor VALUES (1, '', '', now());
      CREATE VIEW field_1min AS
        SELECT minute, region, answers, mean_confidence, (
          SELECT count(DISTINCT agent) FROM answers WHERE node = ANY (nodes)
            AND created_at >= minute AND created_at < minute + interval '1 minute'
        ) AS active_agents
        FROM (
          SELECT minute, coalesce(region, '') AS region, sum(answers) AS answers,
            sum(confidence_sum) / sum(answers) AS mean_confidence, array_agg(node) AS nodes
          FROM activity_1min LEFT JOIN nodes USING (node) GROUP BY 1, 2) AS totals;
      CREATE VIEW coherence_1min AS
        SELECT \(minute("decided_at")) AS minute, count(*) AS questions,
          avg(margin) AS mean_margin, max(margin) AS peak_margin
        FROM outcomes WHERE decided_at IS NOT NULL GROUP BY 1;
      CREATE VIEW agent_accuracy_daily AS
        SELECT date_bin('1 day', truths.created_at, 'epoch') AS day, agent,
          count(*) AS resolved_answers,
          count(*) FILTER (WHERE answers.answer_key = truths.answer_key) AS exact_matches
        FROM truths JOIN answers USING (question) WHERE agent <> resolver GROUP BY 1, 2;
      """

  /// The steps from version 1, in which a new schema starts too.
  static let migrations = [
    decisionsMigration, LostRows.migration, respondentsMigration, labelsMigration,
  ]

  private static let decisionsMigration =
    FeedTable.all.dropFirst(FeedTable.initial.count).map(\.creation).joined()
    + FeedTable.changed.map(\.additions).joined() + """
      CREATE VIEW votes AS
        SELECT question, vote.* FROM weights, jsonb_to_recordset(votes) AS vote (
          agent uuid, stage text, group_index integer, weight numeric, independence numeric,
          resolved_answers bigint, correct bigint, share numeric, similarity numeric);
      CREATE VIEW panel_results AS
        SELECT id AS consultation, panel, asked_everyone, ended_at, member.*
        FROM consultations, jsonb_to_recordset(members) AS member (
          agent uuid, answered boolean, correct boolean, input_tokens bigint, output_tokens bigint);
      ALTER TABLE export_cursor ADD height_offset bigint NOT NULL DEFAULT 0;
      UPDATE export_cursor SET version = 2;
      """

  /// A lost row gets the column too, or it would never equal the row that comes back.
  private static let respondentsMigration = """
    ALTER TABLE questions ADD IF NOT EXISTS respondents jsonb;
    UPDATE lost_rows SET data = '{"respondents": null}' || data WHERE table_name = 'questions';
    UPDATE export_cursor SET version = 4;
    """

  private static let labelsMigration = """
    ALTER TABLE questions ADD IF NOT EXISTS tags jsonb, ADD IF NOT EXISTS metadata text;
    ALTER TABLE truths ADD IF NOT EXISTS replaced jsonb, ADD IF NOT EXISTS corrected_by uuid,
      ADD IF NOT EXISTS corrected_at timestamptz;
    UPDATE lost_rows SET data = '{"tags": null, "metadata": null}' || data
      WHERE table_name = 'questions';
    UPDATE lost_rows SET data = '{"replaced": null, "corrected_by": null, "corrected_at": null}'
      || data WHERE table_name = 'truths';
    UPDATE export_cursor SET version = 5;
    """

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

extension FeedTable {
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

  fileprivate var additions: String {
    columns.map { "ALTER TABLE \(name) ADD IF NOT EXISTS \($0.name) \($0.kind.sql);" }.joined()
  }

  fileprivate var creation: String {
    "CREATE TABLE \(name) (\(definitions(height: "bigint NOT NULL")), PRIMARY KEY (\(key)))"
      + (isPartitioned ? " PARTITION BY RANGE (created_at);" : ";")
  }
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
