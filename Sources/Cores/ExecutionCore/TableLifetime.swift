internal import Records
internal import SwarmState

/// The rule by which the rows of a ledger table leave. Every table has exactly one.
package enum TableLifetime: String, CaseIterable, Sendable {
  /// A bounded number of rows per agent, key, space, node or other entity.
  case state
  /// The rows leave with their question.
  case question
  /// The rows leave after the retention period, if the scope is `all`.
  case period
  /// The rows leave with their memory, a period after it is deleted, if the scope is `all`.
  case memory
  /// Small markers of removals, and verdicts, which stay.
  case tombstone
  /// A row per epoch or upgrade, which proofs need.
  case epoch

  /// The names of the tables.
  package var tables: [String] {
    switch self {
    case .state:
      [
        "agent", "score", "member", "collection", "record", "record_write", "set_element",
        "space_fact",
        "topic_record", "choice_list", "choice_table", "topic_errors", "sessions_end",
        "agent_credential", "track_base",
      ]
        + [
          Ledger.accountSchema, Ledger.validatorSchema, Ledger.supplySchema, Ledger.laneSchema,
          Ledger.forkSchema, Ledger.certaintySchema, Ledger.delegateSchema, Ledger.retentionSchema,
          Ledger.historySchema, PanelTables.panel, PanelTables.open, PanelTables.trackRecord,
          Ledger.signerSchema, Ledger.spellingSchema, Ledger.serialSchema,
        ].map(\.name)
    case .question:
      (Ledger.ageSchemas + Ledger.expiringSchemas + [Ledger.heldStakeSchema, Ledger.refusedSchema])
        .filter { $0 != LiveTables.tombstoneSchema && $0 != LiveTables.requestRecordSchema }.map(
          \.name)
    case .period:
      ([LiveTables.recordRequestSchema, LiveTables.requestRecordSchema] + PanelTables.diskOnly).map(
        \.name)
    case .memory: [LiveTables.memoryFactSchema.name]
    case .tombstone:
      [
        LiveTables.tombstoneSchema, MemoryTombstone.schema, PanelTables.tombstone,
        Ledger.duplicateSchema, Ledger.erasureSchema, FinalVerdict.schema,
      ].map(\.name)
    case .epoch:
      [Ledger.epochSchema, Ledger.changeSchema, Ledger.versionSchema, Ledger.activationSchema].map(
        \.name)
    }
  }
}
