internal import Primitives
package import Records
internal import SwarmState

/// How a chain begins with the state of another one, whose validators are gone.
///
/// Agents with their accounts and records, questions with their answers, stakes, rewards and
/// outcomes, delegates and collections go over. So do the heads of the lanes, which say at which
/// nodes agents have registered, and what execution refused, from which live tables follow. Members
/// and validators stay behind: their bonds go to the treasury, as of all who leave, and those of
/// the new ones are minted. The new chain is at height 0, at the time of the old one's last block.
///
/// It works row by row, in any order: a state can be larger than memory. What the new state is,
/// `StateRestorer` makes of the rows, as at every later start.
package struct LedgerSuccession: Sendable {
  /// The rows that take the place of those that stay behind.
  package let foundingRows: [Row]

  /// Describes the chain of some validators after the last block of another one.
  package init(after ledger: Ledger, to validators: ValidatorSet) {
    let bond = ExecutionLimits.bondMillionths
    let epoch = LedgerTrust.firstEpoch
    var rows = validators.members.map {
      Ledger.row(of: ValidatorEntry(status: .active, bond: bond), $0)
    }
    rows.append(Ledger.row(of: validators, epoch: epoch))
    // Consent that was given for a later epoch went with those who gave it.
    if ledger.ruleNumber > ProtocolVersion.initial {
      rows.append(Ledger.row(ofRules: ledger.ruleNumber, from: epoch))
    }
    let bonded = ledger.validators.entries.reduce(Int64(0)) { $0 + $1.value.bond }
    rows.append(
      Ledger.supplyRow(
        height: 0, timestamp: ledger.timestamp,
        minted: ledger.minted + bond * Int64(validators.count),
        treasury: ledger.treasury + bonded))
    foundingRows = rows
  }

  /// What a row of the old state is in the new one; `nil` when it stays behind.
  package static func row(_ row: Row) -> Row? {
    switch row.table {
    case LiveTables.memberSchema.number, Ledger.validatorSchema.number, Ledger.epochSchema.number,
      Ledger.supplySchema.number, Ledger.changeSchema.number, Ledger.forkSchema.number,
      Ledger.rulesSchema.number:
      nil
    case Ledger.retentionSchema.number: retention(row)
    case Ledger.outcomeSchema.number: atHeight0(row, Ledger.outcomeSchema)
    case Ledger.delegateSchema.number: atHeight0(row, Ledger.delegateSchema)
    case Ledger.decisionSchema.number: atHeight0(row, Ledger.decisionSchema)
    case Ledger.verificationSchema.number: atHeight0(row, Ledger.verificationSchema)
    // open set: whatever names neither a node nor a height goes over as it is.
    default: row
    }
  }

  /// Votes and exporters stay behind, and all that was removed counts as of height 0.
  private static func retention(_ row: Row) -> Row? {
    switch Ledger.RetentionEntry(rawValue: row.integer(in: row.field(0))) {
    case .vote, .exporter, nil: nil
    case .heights: Row(Ledger.retentionSchema, [row[0], row[1], .integer(1), .integer(0), row[4]])
    case .legacy: Row(Ledger.retentionSchema, [row[0], row[1], .integer(0), row[3], row[4]])
    }
  }

  /// The row with the height at which it was written, which means nothing in another chain, made 0.
  private static func atHeight0(_ row: Row, _ schema: TableSchema) -> Row {
    Row(schema, schema.columns.enumerated().map { $1.name == "height" ? .integer(0) : row[$0] })
  }
}
