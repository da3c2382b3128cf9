internal import Operations
internal import Primitives
package import Records
package import SwarmState

/// The list of the questions for which the live tables may prefer a refused ask, see
/// `DisplacedAsk`.
extension Ledger {
  /// Lists the question of a refused ask, unless the live tables prefer the accepted one anyway.
  mutating func recordDisplacement(of question: QuestionID, by stamp: OperationStamp) {
    if let accepted = tables.question(question), accepted.stamp < stamp { return }
    listAsDisplaced(question)
  }

  /// Makes the live tables take the accepted ask of a question.
  mutating func listAsDisplaced(_ question: QuestionID) {
    guard protocolVersion >= DisplacedAsk.protocolVersion else { return }
    put(Row(DisplacedAsk.schema, [.bytes(question.bytes), .integer(Int64(timestamp))]))
    record(.heights, [], [summary.retention.height, height, 0])
  }

  /// Whether the operation in a row of `refusedSchema` may have been refused before the ledger kept
  /// this list.
  package static func mayPredateDisplacedAsks(_ refusal: Row, under versions: ActiveVersions) throws
    -> Bool
  {
    let stamp = try refused(FinalColumns(row: refusal)).stamp
    return !versions.isActive(DisplacedAsk.protocolVersion, at: stamp.time)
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
