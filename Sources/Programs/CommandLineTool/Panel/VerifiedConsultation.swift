internal import PanelService
internal import ExecutionCore
internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import ProofFiles
internal import Records

/// The receipt of a consultation (one question to a panel), verified offline: its row is final, a
/// recount yields its result, every text matches a digest in the record, and every draft contains
/// the answer that was counted.
struct VerifiedConsultation {
  let state: ProvenState
  private let consultation: Consultation
  private var texts: [TextReference: JSONValue] = [:]

  init(_ receipt: JSONValue, _ trust: LedgerTrust) throws(LedgerProofError) {
    // Rejects extra fields, which a reader would mistake for verified ones.
    guard let json = receipt["proof"], let textItems = receipt["texts"]?.array,
      receipt.object?.count == 3
    else {
      throw .format("a consultation's receipt has exactly format, proof and texts")
    }
    let (proof, table) = (try LedgerProof(json: json), PanelTables.outcome)
    state = try proof.verify(trust, tables: Ledger.schemas)
    guard case .row(let path) = proof.subject, path.table == table.number, let values = path.values,
      values.count == table.columns.count
    else { throw .row("it is not the outcome of a consultation") }
    // The error would only name the column.
    guard let recount = try? PanelTables.consultation(Row(table, values)) else {
      throw .row("a recount does not yield its result")
    }
    consultation = recount
    var prompt: PrivateText?
    for (index, item) in textItems.enumerated() {
      let mismatch = "texts[\(index)] matches no digest in the record"
      guard let salt = item["salt"]?.string.flatMap({ KeyedHash(text: $0) }),
        let content = item["text"]?.string, item.object?.count == 2
      else { throw .receipt(mismatch) }
      let text = PrivateText(Array(content.utf8), salt: salt)
      guard recount.texts.contains(text.reference) else { throw .receipt(mismatch) }
      texts[text.reference] = JSONValue(parsing: content) ?? .null
      if text.reference == recount.request.prompt { prompt = text }
    }
    for draft in recount.contributions where draft.kind.isDraft {
      guard let prompt, let text = texts[draft.text] else { continue }
      var expected = draft
      if draft.fieldBytes != nil { expected.fieldBytes = prompt.fieldBytes(of: text) }
      let hasItsKeys = [prompt.keys(of: text), prompt.exactKeys(of: text)].contains(draft.keys)
      guard (text["comparedAs"] ?? text["content"])?.string.map(prompt.value) == draft.value,
        recount.request.options == nil || hasItsKeys,
        draft == recount.recorded(expected)
      else {
        throw .receipt("the draft of \(draft.member) was counted as another answer")
      }
    }
  }

  /// The verified facts.
  var lines: [(name: String, value: String)] {
    let answer = consultation.winner.flatMap { texts[$0.text] }
    let messages = texts[consultation.request.prompt]?["messages"]?.array
    let facts: [(String, String?)] = [
      ("consultation", "\(consultation.request.id)"), ("panel", consultation.panel.name),
      ("question", messages?.last { $0["role"] == "user" }?["content"]?.string),
      ("answer", answer?["toolCalls"]?.compactText ?? answer?["content"]?.string),
      (
        "decided by",
        consultation.basis?.rawValue
          ?? (consultation.cancellation == nil ? "nothing: too few answers" : "nothing: cancelled")
      ),
      (
        "confidence",
        consultation.confidence.map { "\($0.right) of \($0.count) such answers were right" }
      ),
      (
        "withheld",
        consultation.winner != nil && consultation.isBelowMinConfidence
          ? "for lack of confidence" : nil
      ),
      ("author", consultation.winner?.member.description),
      ("agreement", "\(consultation.agreeingCount) of \(consultation.drafts.count) drafts"),
      ("texts", "\(texts.count) of \(Set(consultation.texts).count) included and verified"),
    ]
    return facts.compactMap { name, value in value.map { (name, $0) } }
  }
}
