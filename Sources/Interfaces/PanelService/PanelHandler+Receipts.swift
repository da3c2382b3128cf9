internal import SwarmBackend
internal import HandlerKit
internal import ExecutionCore
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import ProofFiles
internal import Records
internal import ServiceKit

struct ReceiptText: DescribedObject {
  let text: PrivateText

  static var title: String? { "ReceiptText" }
  static let properties: [Property<ReceiptText>] = [
    Property("salt") { $0.text.salt },
    Property("text") { String(decoding: $0.text.bytes, as: UTF8.self) },
  ]
}

private struct ConsultationReceipt: DescribedObject {
  let proof: LedgerProof
  var texts: [PrivateText] = []
  var format = ProofFile.consultationFormat
  var request: ConsultationRequest?

  static var title: String? { "ConsultationReceipt" }
  static let properties: [Property<ConsultationReceipt>] = [
    Property("format", as: .choice([ProofFile.consultationFormat, ProofFile.verdictFormat])) {
      $0.format
    },
    Property("proof", note: "The proof of the row in panel_outcome, or in verdict.") { $0.proof },
    Property(optional: "statement", note: "With a verdict, the operation whose hash is the ID.") {
      $0.request.map { HexadecimalBytes(SwarmOperation.panel(.consult($0)).encoded) }
    },
    Property("texts", note: "The texts that the caller may read. Any of them can be left out.") {
      $0.texts.map { ReceiptText(text: $0) }
    },
  ]
}

private struct ReceiptQuery: Request {
  var format = 1

  static let fields: [Field<ReceiptQuery>] = [
    Field(
      "format", .integer(1...2), \.format, defaultValue: "1",
      "2 proves a signed swarm's verdict, which outlasts retention.")
  ]
}

extension Endpoint<PanelHandler> {
  static let receipt = Endpoint(
    "getConsultationReceipt",
    .init(.get, "/v1/consultations/{consultationId}/receipt", sdk: "consultations.receipt"),
    "Returns the receipt of a finished consultation, which verify-proof checks and recounts"
      + " offline.",
    .openOrBearer, .ledger, policy: .read(of: .swarm).needing(.nothing),
    problems: [.notFound, .notFinal, .notReady],
    PanelHandler.getReceipt)
}

extension PanelHandler {
  fileprivate func getReceipt(_ query: ReceiptQuery) throws(APIProblem) -> Deferred<
    ConsultationReceipt
  > {
    guard query.format == 2, let id = ConsultationID(text: pathName) else {
      return try recordReceipt()
    }
    return try proofOfVerdict(on: id.bytes).then { proof throws(APIProblem) in
      try find(id).then { record throws(APIProblem) in
        var receipt = ConsultationReceipt(
          proof: proof, format: ProofFile.verdictFormat, request: record?.request)
        guard let record, mayRead(record) else { return .now(receipt) }
        let references = [
          record.request.prompt, record.isBelowMinConfidence ? nil : record.winner?.text,
        ].compactMap(\.self)
        return try read(references, of: record).map { transcripts in
          receipt.texts = references.compactMap { transcripts.texts[$0] }
          return receipt
        }
      }
    }
  }

  private func recordReceipt() throws(APIProblem) -> Deferred<ConsultationReceipt> {
    try load().then { consultation throws(APIProblem) in
      guard consultation.end != nil else { throw .stillOpen }
      return try proof(of: consultation).then { proof, record throws(APIProblem) in
        guard mayRead(record) else { return .now(ConsultationReceipt(proof: proof)) }
        return try read(record.texts, of: record).map { transcripts in
          ConsultationReceipt(
            proof: proof, texts: record.texts.compactMap { transcripts.texts[$0] })
        }
      }
    }
  }

  /// Proves a consultation's row.
  private func proof(of consultation: Consultation) throws(APIProblem) -> Deferred<
    (LedgerProof, Consultation)
  > {
    let ledger = try finalLedger()
    let table = PanelTables.outcome
    return try deferredRead {
      ledger.ledgerProof(
        ofRowIn: table.number, key: [.bytes(consultation.request.id.bytes)], links: .changes,
        completion: $0)
    }.then { result throws(APIProblem) in
      if case .proof(let proof) = result, case .row(let path) = proof.subject,
        let values = path.values,
        // A row that cannot be replayed is treated as missing.
        let record = try? PanelTables.consultation(Row(table, values)),
        record.resolution != nil || consultation.resolution == nil
      {
        return .now((proof, record))
      }
      throw APIProblem(
        .notFinal, "no finalized block certifies the result yet; retry", retryAfterSeconds: 1,
        causes: HealthCondition.finalityBlockers)
    }
  }
}
