package import Records
internal import SwarmState

/// The tables of the final state, and the groups that follow from their declarations.
extension Ledger {
  /// Every table of the final state: the live tables, then the ledger's own.
  package static let schemas = LiveTables.schemas + ownSchemas

  /// The tables that only the ledger has, ordered by number.
  static let ownSchemas = [
    accountSchema, questionStateSchema, stakeSchema, validatorSchema, epochSchema, supplySchema,
    laneSchema, refusedSchema, changeSchema, forkSchema, versionSchema, outcomeSchema,
    certaintySchema, activationSchema, rewardSchema, delegateSchema, decisionSchema,
    decisionPartSchema, refusedAnswerSchema, heldStakeSchema, verificationSchema,
    refusalIndexSchema, retentionSchema, PanelTables.panel, PanelTables.open, PanelTables.outcome,
    PanelTables.index, PanelTables.request, PanelTables.trackRecord, historySchema,
    ExpiryPage.erasedAnswerSchema, duplicateSchema, PanelTables.tombstone, erasureSchema,
    signerSchema, FinalVerdict.schema, spellingSchema, serialSchema, PanelTables.comparison,
    displacedAskSchema, PanelTables.alias, QuestionResult.schema, QuestionResult.truthSchema,
  ]

  /// The tables whose rows `loadAnswers` needs, selected by the question as key prefix.
  package static let evictableTables = schemas.filter { $0.residency == .evictable }.map(\.number)

  /// The ledger's own tables that are unloaded with a question. `questionStateSchema` is first,
  /// since restoring the others needs its row.
  static let ownUnloadedSchemas = ownSchemas.filter { $0.residency == .unloadable }

  /// The tables whose rows `load` reads, selected by the question as key prefix.
  package static let unloadedSchemas = StoredQuestion.schemas + ownUnloadedSchemas

  /// The tables that `settlement` reads.
  package static let settlementSchemas = ownUnloadedSchemas + [LiveTables.tombstoneSchema]

  /// The tables, other than `ageSchemas`, that the expiry of a question reads. Their order does not
  /// affect the root, because a block's rows are committed in the order of their trie keys.
  package static let expiringSchemas =
    StoredQuestion.schemas
    + schemas.filter {
      $0.removal.contains(.expiry) && !StoredQuestion.schemas.contains($0)
        && !ageSchemas.contains($0)
    }
}

extension TableLifetime {
  /// The names of the ledger's tables with this lifetime.
  package var tables: [String] { Ledger.schemas.filter { $0.lifetime == self }.map(\.name) }
}
