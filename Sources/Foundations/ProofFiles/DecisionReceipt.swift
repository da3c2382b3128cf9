package import JSONText
internal import Primitives
package import Records

/// The rows of one state, from which a `ProvenDecision` is read.
///
/// A node reads its ledger and proves every row that was asked for, in that order. A verifier reads
/// the file, which must have exactly those rows. So one procedure defines a receipt's content, and
/// no row can be left out or added.
package protocol DecisionRows {
  /// Returns the columns of a row, or `nil` if the state has none with that key.
  mutating func row(_ table: UInt16, _ key: [ColumnValue]) throws -> [ColumnValue]?
  /// Returns the second key column of a row of the question that sorts after `agent`, if any.
  mutating func nextAgent(in table: UInt16, of question: ColumnValue, after agent: ColumnValue?)
    throws -> ColumnValue?
}

/// A verified receipt in the format `swarmoracle.decision/1` (docs/protocol/receipts.md).
package struct DecisionReceipt {
  package let state: ProvenState
  package let decision: ProvenDecision

  /// Verifies a receipt against the genesis alone.
  package init(_ json: JSONValue, _ trust: LedgerTrust) throws(LedgerProofError) {
    var reader = try FileReader(json, "")
    let format = try reader.text("format")
    guard format == ProofFile.decisionFormat else {
      throw .format("format is \"\(format.prefix(40))\", not \"\(ProofFile.decisionFormat)\"")
    }
    let name = try reader.text("question")
    guard let question = QuestionID(text: name), question.description == name else {
      throw .format("question is not a question's ID in lower case")
    }
    let proof = try LedgerProof(json: try reader.value("proof"))
    try reader.end()
    guard case .rows(let paths) = proof.subject else { throw .format("proof.rows is missing") }
    state = try proof.verify(trust, tables: DecisionTables.all)
    var rows = ListedRows(rest: paths[...])
    let decision: ProvenDecision?
    do {
      decision = try ProvenDecision(on: question, from: &rows)
    } catch {
      throw error as? LedgerProofError ?? .receipt("\(error)")
    }
    guard let decision else { throw .receipt("the question is not settled") }
    guard rows.rest.isEmpty else { throw .receipt("it has rows that do not belong to it") }
    self.decision = decision
  }
}

/// The rows of a file, which are consumed in order.
private struct ListedRows: DecisionRows {
  var rest: ArraySlice<FinalRowPath>

  mutating func row(_ table: UInt16, _ key: [ColumnValue]) throws -> [ColumnValue]? {
    guard let path = rest.popFirst(), path.table == table, path.key == key else {
      let name = DecisionTables.all.first { $0.number == table }?.name ?? "\(table)"
      throw LedgerProofError.receipt("a row of \(name) is missing or out of place")
    }
    return path.values
  }

  func nextAgent(in table: UInt16, of question: ColumnValue, after agent: ColumnValue?)
    -> ColumnValue?
  {
    guard let path = rest.first, path.table == table, path.key.first == question else { return nil }
    return path.key.last
  }
}
