internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The migration of state to a new chain after the old chain's validators are lost.
///
/// It carries over agents with their accounts and track records; questions with their answers,
/// stakes, rewards and outcomes; delegates; and collections. It also keeps the lane heads, which
/// identify the nodes where agents registered, and the refused operations, which the live tables
/// depend on. Members and validators are dropped: their bonds go to the treasury, as for any
/// departing validator, and the new validators' bonds are minted. The new chain starts at height 0,
/// with the timestamp of the old chain's last block.
///
/// Rows are migrated one at a time, in any order, because the state can exceed memory.
/// `StateRestorer` then builds the new state from the rows, as on every later startup.
package struct LedgerSuccession: Sendable {
  /// The rows that replace the dropped ones.
  package let genesisRows: [Row]

  /// Prepares a chain for `validators` that succeeds the last block of `ledger`.
  package init(after ledger: Ledger, to validators: ValidatorSet) {
    let bond = ExecutionLimits.bondMillionths
    let epoch = LedgerTrust.firstEpoch
    var rows = validators.members.map {
      Ledger.row(of: ValidatorEntry(status: .active, bond: bond), $0)
    }
    rows.append(Ledger.row(of: validators, epoch: epoch))
    // Consent for a later epoch is dropped with the validators that gave it.
    if ledger.protocolVersion != Ledger.unstatedVersion {
      rows.append(Ledger.row(ofVersion: ledger.protocolVersion, from: epoch))
    }
    let bonded = ledger.validators.entries.reduce(Int64(0)) { $0 + $1.value.bond }
    rows.append(
      Ledger.supplyRow(
        height: 0, timestamp: ledger.timestamp,
        minted: ledger.minted + bond * Int64(validators.count),
        treasury: ledger.treasury + bonded))
    let removedBelow = Int64(ledger.summary.retention.height)
    if removedBelow > 0, ledger.supportsPurging {
      let key: [ColumnValue] = [.integer(Ledger.RetentionEntry.restored.rawValue), .bytes([])]
      rows.append(Row(Ledger.retentionSchema, key + [removedBelow, 0, 0].map { .integer($0) }))
    }
    genesisRows = rows
  }

  /// Returns the migrated form of a row, or `nil` if it is dropped.
  package static func row(_ row: Row) -> Row? {
    switch row.table {
    case LiveTables.memberSchema.number, Ledger.validatorSchema.number, Ledger.epochSchema.number,
      Ledger.supplySchema.number, Ledger.changeSchema.number, Ledger.forkSchema.number,
      Ledger.versionSchema.number:
      nil
    case Ledger.retentionSchema.number: retention(row)
    case Ledger.outcomeSchema.number: atHeight0(row, Ledger.outcomeSchema)
    case Ledger.delegateSchema.number: atHeight0(row, Ledger.delegateSchema)
    case Ledger.decisionSchema.number: atHeight0(row, Ledger.decisionSchema)
    case Ledger.verificationSchema.number: atHeight0(row, Ledger.verificationSchema)
    // open set: rows that refer to neither a node nor a height carry over unchanged.
    default: row
    }
  }

  /// Drops votes and exporters, and dates all earlier removals to height 0.
  private static func retention(_ row: Row) -> Row? {
    switch Ledger.RetentionEntry(rawValue: row.integer(in: row.field(0))) {
    case .vote, .exporter, .restored, .change, nil: nil
    case .heights:
      Row(
        Ledger.retentionSchema,
        [row[0], row[1], row[2] == .integer(0) ? row[2] : .integer(1), .integer(0), row[4]])
    case .legacy, .purge:
      Row(Ledger.retentionSchema, [row[0], row[1], .integer(0), row[3], .integer(0)])
    }
  }

  /// Returns the row with its height set to 0, since heights are meaningless in another chain.
  private static func atHeight0(_ row: Row, _ schema: TableSchema) -> Row {
    Row(schema, schema.columns.enumerated().map { $1.name == "height" ? .integer(0) : row[$0] })
  }
}
