package import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmQueries

/// Reads of a signed swarm's verdicts.
extension TableHandler {
  /// Reads a subject's verdict; `nil` before its end, and in other swarms.
  package func verdict(on subject: [UInt8], hasEnded: Bool) throws(APIProblem) -> Deferred<
    FinalVerdict?
  > {
    hasEnded && shared.backend.authority != nil ? try readFinal(.verdict(on: subject)) : .now(nil)
  }

  /// Proves a subject's verdict.
  package func proofOfVerdict(on subject: [UInt8]) throws(APIProblem) -> Deferred<LedgerProof> {
    guard shared.backend.authority != nil else { throw .unsignedSwarm(field: "path") }
    let ledger = try finalLedger()
    return try deferredRead {
      ledger.ledgerProof(
        ofRowIn: FinalVerdict.schema.number, key: [.bytes(subject)], links: .changes, completion: $0
      )
    }.map { result throws(APIProblem) in
      if case .proof(let proof) = result, case .row(let path) = proof.subject, path.values != nil {
        return proof
      }
      throw APIProblem(
        .notFinal, "no finalized block certifies a verdict with this ID yet; retry",
        retryAfterSeconds: 1, causes: HealthCondition.finalityBlockers)
    }
  }
}

extension Property {
  /// The fields of a verdict.
  package static func verdict(_ verdict: @escaping @Sendable (Root) -> FinalVerdict?) -> [Property]
  {
    [
      Property(
        optional: "conclusive",
        note: "In a signed swarm, whether no faulty node can have chosen the answer."
      ) { verdict($0)?.isConclusive },
      Property(
        optional: "supporters",
        note: "In a signed swarm, the self-signing agents whose first answer is the winner."
      ) { verdict($0)?.supporters },
      Property(
        optional: "electorate",
        note: "In a signed swarm, the number of agents of which a verdict needs more than half."
      ) { verdict($0)?.electorate },
    ]
  }
}

extension FinalVerdict {
  /// The answer, if it is conclusive. The weights or a debate may have made another one lead.
  package var conclusiveAnswer: String? { isConclusive ? answer.trimmed : nil }
}
