internal import Primitives

/// The permanent result of a question or consultation in a signed swarm.
///
/// Of all verdicts that a faulty node can bring about by omitting or reordering signed statements,
/// the conclusive ones have the same answer (docs/protocol/signatures.md).
package struct FinalVerdict: Hashable, Sendable {
  /// The kind of subject.
  package enum Kind: String, Sendable { case question, consultation }

  package static let schema = TableSchema(
    number: 149, name: "verdict",
    columns: [
      .init("subject", .bytes), .init("kind", .text), .init("phase", .text), .init("answer", .text),
      .init("supporters", .integer), .init("electorate", .integer), .init("conclusive", .integer),
    ], keyColumnCount: 1, residency: .diskOnly, lifetime: .tombstone)

  /// The subject's ID.
  package let subject: [UInt8]
  package let kind: Kind
  /// The API's name of the phase in which the subject ended.
  package let phase: String
  /// The majority's answer, or else the leading one, or the hexadecimal digest of the winning
  /// draft; empty if there is none.
  package var answer = ""
  /// The self-signing, unrevoked agents whose first answer it was.
  package var supporters = 0
  package let electorate: Int
  package var isConclusive = false
  /// Whether the electorate is the asker's choice. It adds 2 to the column `conclusive`, which
  /// verifiers that do not know respondents then never read as true.
  package var isOfRespondents = false

  package init(on subject: [UInt8], _ kind: Kind, phase: String, electorate: Int) {
    self.subject = subject
    self.kind = kind
    self.phase = phase
    self.electorate = electorate
  }

  /// Decodes the columns of a row; `nil` if they are malformed.
  package init?(_ values: [ColumnValue]) {
    guard values.count == Self.schema.columns.count,
      case (.bytes(let subject), .text(let name), .text(let phase), .text(let answer)) = (
        values[0], values[1], values[2], values[3]
      ),
      case (.integer(let supporters), .integer(let electorate)) = (values[4], values[5]),
      let kind = Kind(rawValue: name)
    else { return nil }
    self.init(on: subject, kind, phase: phase, electorate: Int(electorate))
    self.answer = answer
    self.supporters = Int(supporters)
    isConclusive = [.integer(1), .integer(3)].contains(values[6])
    isOfRespondents = [.integer(2), .integer(3)].contains(values[6])
  }

  package var hasMajority: Bool { 2 * supporters > electorate }

  package var row: Row {
    let flags = (isConclusive ? 1 : 0) + (isOfRespondents ? 2 : 0)
    let counts = [supporters, electorate, flags].map { ColumnValue.integer(Int64($0)) }
    return Row(
      Self.schema, [.bytes(subject), .text(kind.rawValue), .text(phase), .text(answer)] + counts)
  }
}
