internal import ExecutionCore
internal import LedgerService
internal import SwarmState

/// The SQL for the table `lost_rows`, which keeps the rows that a restore has lost apart from the
/// history that continues.
///
/// At a change of chain, the rows above the restored height move there. The restored swarm then
/// sends all that it has, and lost rows that have come back unchanged are deleted. If the restored
/// height is unknown, rows below `export_cursor.mixed_below` move when a different one replaces
/// them.
enum LostRows {
  /// The number of lost rows of each table.
  static let counts = "SELECT table_name, count(*) FROM lost_rows GROUP BY 1 ORDER BY 1"

  /// A restore does not undo a notice: the sink applies it to the rows that come back.
  static let tables = FeedTable.all.filter { $0.name != FeedTable.erasures.name }

  /// Moves the rows above the height `$1`.
  static func moveAbove(_ table: FeedTable) -> String { move(table, where: "old.height > $1") }

  /// Moves the rows below the height `$3` that differ from those of `FeedTable.pageRows`.
  static func moveReplaced(_ table: FeedTable) -> String {
    let keys = table.keyColumns.map(\.name)
    // An answer never changes, except by erasure.
    let values = table.isPartitioned ? ["created_at"] : table.columns.map(\.name)
    func row(_ alias: String, _ columns: [String]) -> String {
      "(\(columns.map { "\(alias).\($0)" }.joined(separator: ", ")))"
    }
    return move(
      table, using: "(\(table.pageRows)) AS new",
      where: "\(row("old", keys)) = \(row("new", keys)) AND old.height < $3"
        + " AND \(row("old", values)) IS DISTINCT FROM \(row("new", values))")
  }

  /// Raises the rows below the height `$3` that `FeedTable.pageRows` repeats, so that their next
  /// change does not count as a loss.
  static func raiseRepeated(_ table: FeedTable) -> String {
    let keys = table.keyColumns.map { "old.\($0.name) = new.\($0.name)" }
    return "UPDATE \(table.name) AS old SET height = new.height FROM (\(table.pageRows)) AS new"
      + " WHERE \(keys.joined(separator: " AND ")) AND old.height < $3"
  }

  /// Deletes the lost rows that are in their table again.
  static func deleteReturned(_ table: FeedTable) -> String {
    let keys = table.keyColumns.map { "live.\($0.name) = (data ->> '\($0.name)')::\($0.kind.sql)" }
    // The cast of a key must not see the rows of other tables.
    return """
      WITH lost AS MATERIALIZED (
        SELECT ctid, data FROM lost_rows WHERE table_name = '\(table.name)')
      DELETE FROM lost_rows WHERE ctid = ANY (ARRAY(
        SELECT lost.ctid FROM lost JOIN \(table.name) AS live ON \(keys.joined(separator: " AND "))
        WHERE data - 'height' = to_jsonb(live) - 'height'))
      """
  }

  /// The statements that apply notices of one kind; `$1` is the array of their IDs.
  static func erasure(of kind: ErasureKind) -> [String] {
    func isNamed(by field: String) -> String { "data ->> '\(field)' = ANY ($1::text[])" }
    guard kind == .agent else {
      return [
        "DELETE FROM lost_rows WHERE \(isNamed(by: "question"))"
          + " OR (table_name = 'questions' AND \(isNamed(by: "id")))"
      ]
    }
    let texts = #"{"value": "", "content": "\#(Redaction.placeholder)", "reasoning": ""}"#
    return [
      "DELETE FROM lost_rows WHERE table_name = 'agents' AND \(isNamed(by: "id"))",
      "UPDATE lost_rows SET data = data || '\(texts)' WHERE table_name IN ('answers', 'debates')"
        + " AND \(isNamed(by: "agent")) AND data ->> 'content' <> '\(Redaction.placeholder)'",
    ]
  }

  static func move(_ table: FeedTable, using other: String? = nil, where condition: String)
    -> String
  {
    // The profile of an erased agent is not sent again, and its old one must not be kept.
    let isMovable =
      table.name == "agents" ? "NOT \(FeedTable.hasNotice(.agent, "old.id"))" : "true"
    let deletion =
      "DELETE FROM \(table.name) AS old \(other.map { "USING \($0)" } ?? "")"
      + " WHERE \(condition) AND \(isMovable) RETURNING old.*"
    let insertion =
      "INSERT INTO lost_rows SELECT now(), '\(table.name)', to_jsonb(moved) FROM moved"
    guard table.isPartitioned else { return "WITH moved AS (\(deletion)) \(insertion)" }
    return """
      WITH moved AS (\(deletion)), kept AS (\(insertion)),
        lost AS (
          SELECT \(PostgresSchema.minute("created_at")) AS minute, coalesce(node, '') AS node,
            count(*) AS answers, sum(confidence) AS confidence_sum
          FROM moved GROUP BY 1, 2),
        emptied AS (
          DELETE FROM activity_1min AS old USING lost
          WHERE (old.minute, old.node) = (lost.minute, lost.node) AND old.answers <= lost.answers)
      UPDATE activity_1min AS old
      SET answers = old.answers - lost.answers,
        confidence_sum = old.confidence_sum - lost.confidence_sum
      FROM lost
      WHERE (old.minute, old.node) = (lost.minute, lost.node) AND old.answers > lost.answers
      """
  }
}
