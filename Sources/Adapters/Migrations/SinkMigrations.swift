/// A table of the change feed, with the SQL for its current columns.
package protocol SinkTable {
  var name: String { get }
  /// The statement that creates the table.
  var creation: String { get }
  /// The statements that add the columns that the table lacks.
  var additions: String { get }
  /// Returns the statement that moves the rows `old` that meet a condition to `lost_rows`.
  func loss(where condition: String) -> String
}

/// The schema of an export in PostgreSQL, and the rows that a sink of release 0.8 lacks.
///
/// A table is created with its current columns, so a step adds a column only `IF NOT EXISTS`.
package enum SinkMigrations {
  private static let initialTables = [
    "agents", "questions", "answers", "debates", "truths", "outcomes", "scores", "accounts",
    "blocks",
  ]
  /// The tables that version 2 has extended, and those that it has added.
  private static let extendedTables = ["questions", "debates", "truths", "outcomes"]
  private static let addedTables = [
    "decisions", "weights", "consultations", "calibration", "erasures", "verdicts",
  ]

  /// Returns the SQL that takes an empty schema to version 1, and then to each next one.
  package static func steps(for tables: [some SinkTable]) -> [String] {
    func sql(_ names: [String], _ statement: (any SinkTable) -> String) -> String {
      tables.filter { names.contains($0.name) }.map(statement).joined()
    }
    return [
      sql(initialTables, \.creation) + totals,
      sql(addedTables, \.creation) + sql(extendedTables, \.additions) + decisions,
      lostRows + sql(["answers"]) { $0.loss(where: isRepeated) + ";" },
      respondents, labels, results,
    ]
  }

  /// Returns those of `tables` that must be exported again, if release 0.8 has filled a sink with
  /// the same options; otherwise `nil`. `query` is the selection in the sink's checkpoint.
  package static func incompleteTables(
    among tables: [String], omitsText: Bool, filledWith query: String
  ) -> [String]? {
    let names = initialTables.filter(tables.contains).joined(separator: ",")
    guard query == "tables=\(names)" + (omitsText ? "&noText=true" : "") else { return nil }
    return tables.filter { extendedTables.contains($0) || !initialTables.contains($0) }
  }

  private static let totals = """
    CREATE INDEX ON answers (question);
    CREATE INDEX ON outcomes (date_bin('1 minute', decided_at, 'epoch'));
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
      SELECT date_bin('1 minute', decided_at, 'epoch') AS minute, count(*) AS questions,
        avg(margin) AS mean_margin, max(margin) AS peak_margin
      FROM outcomes WHERE decided_at IS NOT NULL GROUP BY 1;
    CREATE VIEW agent_accuracy_daily AS
      SELECT date_bin('1 day', truths.created_at, 'epoch') AS day, agent,
        count(*) AS resolved_answers,
        count(*) FILTER (WHERE answers.answer_key = truths.answer_key) AS exact_matches
      FROM truths JOIN answers USING (question) WHERE agent <> resolver GROUP BY 1, 2;
    """

  private static let decisions = """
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

  /// Up to version 2, the rows that a restore has lost are among the others.
  private static let lostRows = """
    CREATE TABLE lost_rows (
      lost_at timestamptz NOT NULL, table_name text NOT NULL, data jsonb NOT NULL);
    CREATE INDEX ON answers (agent, question);
    CREATE INDEX ON debates (agent);
    ALTER TABLE export_cursor ADD mixed_below bigint NOT NULL DEFAULT 0;
    UPDATE export_cursor SET version = 3, mixed_below = height_offset;
    """

  private static let isRepeated = """
    (SELECT mixed_below FROM export_cursor) > 0 AND EXISTS (
      SELECT FROM answers AS later
      WHERE (later.agent, later.question) = (old.agent, old.question) AND later.height > old.height)
    """

  /// A lost row gets the column too, or it would never equal the row that comes back.
  private static let respondents = """
    ALTER TABLE questions ADD IF NOT EXISTS respondents jsonb;
    UPDATE lost_rows SET data = '{"respondents": null}' || data WHERE table_name = 'questions';
    UPDATE export_cursor SET version = 4;
    """

  private static let labels = """
    ALTER TABLE questions ADD IF NOT EXISTS tags jsonb, ADD IF NOT EXISTS metadata text;
    ALTER TABLE truths ADD IF NOT EXISTS replaced jsonb, ADD IF NOT EXISTS corrected_by uuid,
      ADD IF NOT EXISTS corrected_at timestamptz;
    UPDATE lost_rows SET data = '{"tags": null, "metadata": null}' || data
      WHERE table_name = 'questions';
    UPDATE lost_rows SET data = '{"replaced": null, "corrected_by": null, "corrected_at": null}'
      || data WHERE table_name = 'truths';
    UPDATE export_cursor SET version = 5;
    """

  private static let results = """
    ALTER TABLE questions ADD IF NOT EXISTS rule text, ADD IF NOT EXISTS votes_required bigint,
      ADD IF NOT EXISTS schema text;
    ALTER TABLE truths ADD IF NOT EXISTS reason text, ADD IF NOT EXISTS whole_value text;
    ALTER TABLE decisions ADD IF NOT EXISTS decided boolean, ADD IF NOT EXISTS supporters bigint,
      ADD IF NOT EXISTS representative uuid, ADD IF NOT EXISTS decided_value text,
      ADD IF NOT EXISTS fields text;
    UPDATE lost_rows SET data = '{"rule": null, "votes_required": null, "schema": null}' || data
      WHERE table_name = 'questions';
    UPDATE lost_rows SET data = '{"reason": null, "whole_value": null}' || data
      WHERE table_name = 'truths';
    UPDATE lost_rows SET data = '{"decided": null, "supporters": null, "representative": null}'
      || '{"decided_value": null, "fields": null}'::jsonb || data WHERE table_name = 'decisions';
    UPDATE export_cursor SET version = 6;
    """
}
