internal import Primitives
package import Records

extension FinalQuery<QuestionResult?> {
  /// Reads the result of a question. One that ended before results were stored has none.
  package static func result(of question: QuestionID) -> FinalQuery {
    FinalQuery([.row(table: QuestionResult.schema.number, key: [.id(question)])]) {
      $0[0].first.flatMap { QuestionResult($0.values) }
    }
  }
}
