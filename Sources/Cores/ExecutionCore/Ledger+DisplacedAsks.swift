internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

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
    guard listsDisplacedAsks else { return }
    put(Row(DisplacedAsk.schema, [.bytes(question.bytes), .integer(Int64(timestamp))]))
    record(.heights, [], [summary.retention.height, height, 0])
  }
}
