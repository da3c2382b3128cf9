internal import BFTCore
internal import NodeCore
internal import Primitives
internal import ProofFiles
package import Records
package import ServiceKit
package import SwarmBackend

/// The receipts of decisions. Their rows are read on a reader thread, so that the execution thread
/// only walks the tree.
extension SwarmHost {
  private enum DecisionLookup: Sendable {
    case response(DecisionProofResult)
    case rows([RecordedRows.Entry])
  }

  package func decisionProof(
    on question: QuestionID, completion: @escaping (Result<DecisionProofResult, ReadFault>) -> Void
  ) {
    whenCertified(durableEnds) { [unowned self] _ in
      proveDecision(on: question) { [unowned self] result in
        guard case .success(.notFinal) = result else { return completion(result) }
        // A block has changed the rows since, or a restart has forgotten which one did.
        whenCertified(height: executedHeight) { [unowned self] in
          proveDecision(on: question, completion)
        }
      }
    }
  }

  private func proveDecision(
    on question: QuestionID,
    _ completion: @escaping (Result<DecisionProofResult, ReadFault>) -> Void
  ) {
    guard let stores else { return later { completion(.failure(.busy(retryAfterSeconds: 1))) } }
    let prove = { [unowned self] (result: Result<DecisionLookup, ReadFault>) in
      switch result {
      case .failure(let fault): completion(.failure(fault))
      case .success(.response(let response)): completion(.success(response))
      case .success(.rows(let entries)):
        inspectLedger(
          { try $0.proof(of: entries).map { .proof($0) } ?? .notFinal }, completion: completion)
      }
    }
    read(prove) { [finalRows = stores.worker.finalRows, ledger = stores.reader] texts in
      var rows = RecordedRows(finalRows, over: ledger, texts: texts)
      guard let decision = try ProvenDecision(on: question, from: &rows) else {
        return .response(.notSettled)
      }
      if let agent = decision.partlyErasedAgent { return .response(.partlyErased(agent)) }
      return .rows(rows.entries)
    }
  }
}
