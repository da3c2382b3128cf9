internal import Operations
internal import Primitives
package import Records
package import SwarmState

/// Refusals from before protocol version 8, of which the resident rows tell nothing.
extension Ledger {
  private static let recallPageSize = 256
  /// More than a lane's clock can be ahead of the block that executes its operation.
  private static let recallMarginMilliseconds: UInt64 = 600_000

  /// Adds those refusals to the summary of a restored ledger. `page` returns up to `limit` rows of
  /// `refusedSchema` in one lane, after the rest of a key. It reads no later refusals.
  package mutating func recallEarlyRefusals(
    _ page: (_ lane: ColumnValue, _ after: [ColumnValue], _ limit: Int) throws -> [Row]
  ) throws {
    let activation = activations.first { $0.version >= Self.agentHistoryVersion }
    let end = activation.map { $0.time.milliseconds + Self.recallMarginMilliseconds } ?? .max
    for head in laneHeads {
      var after: [ColumnValue] = []
      while true {
        let rows = try page(.bytes(head.lane.digest.bytes), after, Self.recallPageSize)
        let early = try rows.prefix { try recall($0, through: end) }
        guard early.count == Self.recallPageSize, let last = early.last else { break }
        after = [last[1], last[2]]
      }
    }
    publishRecords()
    summary.markChanged()
  }

  /// Adds a row's refusal to the summary, unless it is after a time. Returns whether it did.
  private mutating func recall(_ row: Row, through milliseconds: UInt64) throws -> Bool {
    let (stamp, bytes) = try Ledger.refused(FinalColumns(row: row))
    guard stamp.time.milliseconds <= milliseconds else { return false }
    guard let operation = SwarmOperation.validated(bytes), let question = operation.question else {
      return true
    }
    summary.refusals.recordRefusal(about: question, isIndexed: false)
    switch operation {
    case .answer, .commit, .reveal:
      if let agent = operation.author { summary.records.markDiverged(agent) }
    case .resolve where row[4] == .integer(Int64(ResultCode.closed.rawValue)):
      summary.records.markDiverged(FinalRecords.everyone)
    // open set: no other operation is graded.
    default: break
    }
    return true
  }
}

/// Refused asks from before protocol version 9, which the list of `DisplacedAsk`s lacks.
extension Ledger {
  /// Whether the operation in a row of `refusedSchema` may have been refused before the ledger kept
  /// this list.
  package static func mayPredateDisplacedAsks(_ refusal: Row, under versions: ActiveVersions) throws
    -> Bool
  {
    let stamp = try refused(FinalColumns(row: refusal)).stamp
    return !versions.isActive(displacedAskVersion, at: stamp.time)
  }

  /// Returns the question that the list lacks, if a row of `refusedSchema` holds an ask with a
  /// smaller stamp than the accepted one.
  package static func unlistedQuestion(of refusal: Row, _ read: RowLookup.Reader) throws
    -> QuestionID?
  {
    let (stamp, operation) = try refused(FinalColumns(row: refusal))
    guard case (.ask, let question)? = SwarmOperation.peekAction(of: operation),
      try read(RowLookup(DisplacedAsk.schema, question)).isEmpty,
      let accepted = try read(RowLookup(QuestionRow.schema, question)).first
    else { return nil }
    // order: a row's values are an array in column order.
    return try stamp < QuestionRow(columns: accepted.values).stamp ? question : nil
  }
}
