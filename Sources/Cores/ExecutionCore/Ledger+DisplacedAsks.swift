internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The list of the questions for which the live tables may prefer a refused ask. It is under
/// the root, and so part of execution; a `Ruling` does not need it.
extension Ledger {
  /// `time` is that of the last block that refused such an ask, or that accepted one after it.
  package static let displacedAskSchema = TableSchema(
    number: 159, name: "displaced_ask",
    columns: [.init("question", .bytes), .init("time", .integer)], keyColumnCount: 1,
    residency: .diskOnly, lifetime: .question)

  /// Lists the question of a refused ask, unless the live tables prefer the accepted one anyway.
  mutating func recordDisplacement(of question: QuestionID, by stamp: OperationStamp) {
    if let accepted = tables.question(question), accepted.stamp < stamp { return }
    listAsDisplaced(question)
  }

  /// Lists a question.
  mutating func listAsDisplaced(_ question: QuestionID) {
    guard listsDisplacedAsks else { return }
    put(Row(Ledger.displacedAskSchema, [.bytes(question.bytes), .integer(Int64(timestamp))]))
    record(.heights, [], [summary.retention.height, height, 0])
  }
}
