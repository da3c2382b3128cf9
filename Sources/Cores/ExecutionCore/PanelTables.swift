package import Operations
package import PanelCore
internal import Primitives
package import Records
package import SwarmState
internal import Wire

/// The ledger's tables of panels (named groups of agents) and consultations (questions to a panel).
package enum PanelTables {
  /// The latest definition of each panel, as an operation.
  package static let panel = TableSchema(
    number: 136, name: "panel", columns: [.init("name", .text), .init("definition", .bytes)],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The records of open consultations.
  package static let open = TableSchema(
    number: 137, name: "open_consultation",
    columns: [.init("consultation", .bytes), .init("record", .bytes)], keyColumnCount: 1,
    residency: .resident, lifetime: .state)

  /// The records of finished consultations, with the result for verifiers that do not recount.
  /// A row is purged with its entries in `index`.
  package static let outcome = TableSchema(
    number: 138, name: "panel_outcome",
    columns: [
      .init("consultation", .bytes), .init("record", .bytes), .init("decided_by", .text),
      .init("author", .bytes), .init("text_digest", .bytes),
    ], keyColumnCount: 1, residency: .diskOnly, lifetime: .period, removal: [])

  /// The concatenated `Consultation.aliases`, if there are any; purged with the consultation.
  package static let alias = TableSchema(
    number: 160, name: "consultation_alias",
    columns: [.init("consultation", .bytes), .init("aliases", .bytes)], keyColumnCount: 1,
    residency: .diskOnly, lifetime: .period, removal: [])

  /// Two lists per panel: all consultations, and resolved consultations. `position` is the negated
  /// time of creation or resolution, so the newest sorts first.
  package static let index = TableSchema(
    number: 139, name: "consultation_index",
    columns: [
      .init("panel", .text), .init("resolved", .integer), .init("position", .integer),
      .init("consultation", .bytes),
    ], keyColumnCount: 4, residency: .diskOnly, lifetime: .period)

  /// The latest consultation for each fingerprint of a request; purged with the consultation.
  package static let request = TableSchema(
    number: 140, name: "consultation_request",
    columns: [.init("asker", .bytes), .init("fingerprint", .bytes), .init("consultation", .bytes)],
    keyColumnCount: 2, residency: .diskOnly, lifetime: .period, removal: [])

  /// The `PanelComparison` of each panel that has one, and the time at which its calibration began.
  package static let comparison = TableSchema(
    number: 155, name: "panel_comparison",
    columns: [
      .init("panel", .text), .init("derive", .integer), .init("compare", .text),
      .init("calibration", .integer), .init("since", .integer),
    ], keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The `TrackRecord`s of each panel by `trackRecordKey`.
  package static let trackRecord = TableSchema(
    number: 141, name: "panel_track_record",
    columns: [.init("panel", .text), .init("record", .bytes)], keyColumnCount: 1,
    residency: .resident, lifetime: .state)

  /// The consultations that retention has removed, whose IDs are never used again.
  package static let tombstone = TableSchema(
    number: 146, name: "expired_consultation", columns: [.init("consultation", .bytes)],
    keyColumnCount: 1, residency: .diskOnly, lifetime: .tombstone)

  /// Returns the row of a consultation, in `open` or `outcome`.
  package static func row(of consultation: Consultation) -> Row {
    let head: [ColumnValue] = [.bytes(consultation.request.id.bytes), .bytes(consultation.encoded)]
    guard consultation.end != nil else { return Row(open, head) }
    let result: [ColumnValue] = [
      .text(consultation.basis?.rawValue ?? ""), .bytes(consultation.winner?.member.bytes ?? []),
      .bytes(consultation.winner?.text.digest.bytes ?? []),
    ]
    return Row(outcome, head + result)
  }

  /// Replays the record in a row, and checks that this yields the row.
  package static func consultation(_ storedRow: Row) throws(RestoreError) -> Consultation {
    let columns = FinalColumns(row: storedRow)
    try columns.expect(storedRow.table == open.number ? open : outcome)
    // Any decoding failure is reported as an invalid column.
    guard let consultation = try? Consultation(decoding: try columns.bytes(1)),
      row(of: consultation).digest == storedRow.digest
    else { throw columns.badValue(1) }
    return consultation
  }

  static func aliasRow(of consultation: Consultation) -> Row? {
    let bytes = consultation.aliases.flatMap(\.bytes)
    return bytes.isEmpty ? nil : Row(alias, [.bytes(consultation.request.id.bytes), .bytes(bytes)])
  }

  /// Decodes a row of `alias`.
  package static func aliases(_ row: Row) throws(RestoreError) -> [KeyedHash] {
    let columns = FinalColumns(row: row)
    try columns.expect(alias)
    var resolution = ConsultationResolution()
    resolution.aliasBytes = try columns.bytes(1)
    return resolution.aliases
  }

  /// Decodes a row of `index`.
  package static func indexEntry(
    _ row: Row
  ) throws(RestoreError) -> (position: Int64, id: ConsultationID) {
    let columns = FinalColumns(row: row)
    try columns.expect(index)
    return (Int64(bitPattern: try columns.bitPattern(2)), try columns.identifier(3))
  }

  /// Decodes a row of `request`.
  package static func latestID(_ row: Row) throws(RestoreError) -> ConsultationID {
    let columns = FinalColumns(row: row)
    try columns.expect(request)
    return try columns.identifier(2)
  }
}
