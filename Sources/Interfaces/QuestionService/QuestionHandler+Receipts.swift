internal import HandlerKit
package import Operations
internal import Primitives
internal import ProofFiles
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let receipt = Endpoint(
    "getQuestionReceipt",
    .init(.get, "/v1/questions/{questionId}/receipt", sdk: "questions.receipt"),
    "Returns the receipt of a verdict in a signed swarm, which verify-proof checks offline.",
    .open, .ledger, policy: .read(of: .swarm), problems: [.notFinal, .notReady],
    QuestionHandler.getReceipt)
}

private struct QuestionReceipt: DescribedObject {
  let proof: LedgerProof
  let posting: QuestionPosting?

  static var title: String? { "QuestionReceipt" }
  static let properties: [Property<QuestionReceipt>] = [
    Property("format", as: .choice([ProofFile.verdictFormat])) { _ in ProofFile.verdictFormat },
    Property("proof", note: "The proof of the row in verdict.") { $0.proof },
    .statement { $0.posting },
  ]
}

extension Property {
  /// The field `statement` of a question.
  package static func statement(_ posting: @escaping @Sendable (Root) -> QuestionPosting?)
    -> Property
  {
    Property(
      optional: "statement",
      note: "In a signed swarm, the operation whose hash is the question's ID."
    ) {
      posting($0).map { HexadecimalBytes(SwarmOperation.ask($0).statement) }
    }
  }
}

extension QuestionHandler {
  /// Returns a question as its asker signed it; `nil` in other swarms.
  func statement(_ row: QuestionRow, _ terms: QuestionTerms?) -> QuestionPosting? {
    guard backend.authority != nil else { return nil }
    var posting = row.posting
    posting.terms = terms
    return posting.asSigned
  }

  fileprivate func getReceipt() throws(APIProblem) -> Deferred<QuestionReceipt> {
    let question = try context.questionID()
    return try proofOfVerdict(on: question.bytes).then { proof throws(APIProblem) in
      try readFinal(.question(question)).map { rows in
        QuestionReceipt(proof: proof, posting: rows.flatMap { statement($0.0, $0.1) })
      }
    }
  }
}
