internal import HandlerKit
package import Operations
internal import Primitives
internal import ProofFiles
internal import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let receipt = Endpoint(
    "getQuestionReceipt",
    .init(.get, "/v1/questions/{questionId}/receipt", sdk: "questions.receipt"),
    "Returns the receipt of a settled question, which verify-proof and the SDKs check offline.",
    .open, .ledger, policy: .read(of: .swarm),
    problems: [.notFound, .notFinal, .notReady, .refusedFinally, .erased],
    QuestionHandler.getReceipt)
}

private struct ReceiptQuery: Request {
  var format: String?

  static let fields: [Field<ReceiptQuery>] = [
    Field(
      "format", .choice(["decision", "verdict"]), \.format,
      "decision proves the question, rule, votes, outcome and ground truth. verdict proves only a"
        + " signed swarm's verdict, which outlasts retention; it is the default there.")
  ]
}

private struct QuestionReceipt: DescribedObject {
  let proof: LedgerProof
  /// The subject of a decision; `nil` for a verdict.
  var question: QuestionID?
  var posting: QuestionPosting?

  static var title: String? { "QuestionReceipt" }
  static let properties: [Property<QuestionReceipt>] = [
    Property("format", as: .choice([ProofFile.decisionFormat, ProofFile.verdictFormat])) {
      $0.question == nil ? ProofFile.verdictFormat : ProofFile.decisionFormat
    },
    Property(optional: "question", note: "The question of a decision.") { $0.question },
    Property("proof", note: "The proof of the decision's rows, or of the verdict.") { $0.proof },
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

  fileprivate func getReceipt(_ query: ReceiptQuery) throws(APIProblem) -> Deferred<QuestionReceipt>
  {
    let question = try context.questionID()
    // Earlier signing clients name no format, and accept only a verdict.
    let format = query.format ?? (backend.authority == nil ? "decision" : "verdict")
    return try format == "verdict" ? verdictReceipt(on: question) : decisionReceipt(on: question)
  }

  private func decisionReceipt(on id: QuestionID) throws(APIProblem) -> Deferred<QuestionReceipt> {
    let ledger = try finalLedger()
    _ = try questions.load(id)
    return try deferredRead { ledger.decisionProof(on: id, completion: $0) }.map {
      result throws(APIProblem) in
      switch result {
      case .proof(let proof): return QuestionReceipt(proof: proof, question: id)
      case .notSettled:
        // It may have been erased or rejected during the wait.
        guard try questions.load(id).refusal == nil else {
          throw APIProblem(.refusedFinally, "the ledger rejected question \(id); it has no receipt")
        }
        throw APIProblem(
          .notFinal, "question \(id) is not settled yet; wait for its outcome, then retry",
          retryAfterSeconds: 1)
      case .notFinal:
        throw APIProblem(
          .notFinal, "no finalized block certifies the decision yet; retry", retryAfterSeconds: 1,
          causes: HealthCondition.finalityBlockers)
      case .partlyErased(let agent):
        throw APIProblem(
          .erased,
          "the receipt would have a text of the erased agent \(agent); the operator must repeat"
            + " that erasure")
      }
    }
  }

  private func verdictReceipt(on question: QuestionID) throws(APIProblem) -> Deferred<
    QuestionReceipt
  > {
    try proofOfVerdict(on: question.bytes).then { proof throws(APIProblem) in
      try readFinal(.question(question)).map { rows in
        QuestionReceipt(proof: proof, posting: rows.flatMap { statement($0.0, $0.1) })
      }
    }
  }
}
