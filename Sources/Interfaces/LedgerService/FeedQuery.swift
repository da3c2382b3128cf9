internal import SwarmBackend
internal import SwarmQueries
internal import Records
internal import Primitives
internal import SwarmState
internal import ExecutionCore
internal import ServiceKit
internal import JSONText

/// A client's read of the change feed.
struct FeedQuery: ChangeQuery {
  /// The number of rows whose text columns are in memory at once.
  private static let chunkRows = 64

  var after: ChangeCursor
  let tables: [FeedTable]
  let limit: Int
  let omitsText: Bool
  /// Whether the reader may not see concealed answers.
  let concealsAnswers: Bool

  private var requestedNumbers: [UInt16] { tables.map(\.source.number) }

  private var defersAnswers: Bool {
    let needsDeferral = concealsAnswers || after.deferredCount != nil
    return needsDeferral && requestedNumbers.contains(LiveTables.answerSchema.number)
  }

  var tableNumbers: [UInt16] {
    defersAnswers ? requestedNumbers + [DeferredAnswers.decisionTable] : requestedNumbers
  }

  func arranged<Failure>(
    _ stored: ChangePage, reading read: ([FinalRowQuery]) throws(Failure) -> [[Row]]
  ) throws(Failure) -> ChangePage {
    guard defersAnswers else { return stored }
    let order = DeferredAnswers(
      start: after, includesDecisions: requestedNumbers.contains(DeferredAnswers.decisionTable),
      limit: limit)
    return try order.arranged(stored, reading: read)
  }

  func lookups(for page: ChangePage) -> [FinalRowQuery] {
    let answers = page.changes.lazy.map(\.value).filter {
      $0.table == LiveTables.answerSchema.number
    }
    let joins = page.changes.flatMap { _, row in
      table(of: row).joined.map {
        FinalRowQuery.row(table: $0.number, key: table(of: row).key(of: row, in: $0))
      }
    }
    return [.row(table: Ledger.retentionSchema.number, key: Ledger.retentionHeightKey)] + joins
      + Set(answers.map { $0[9] }).map { .row(table: Ledger.laneSchema.number, key: [$0]) }
  }

  func render(_ page: ChangePage, _ lookupResults: [[Row]], complete: ([Row]) throws -> [Row])
    throws -> FeedPage
  {
    let lanes = lookupResults.joined().filter { $0.table == Ledger.laneSchema.number }
    let nodes = Dictionary(lanes.map { ($0[0], $0[1]) }) { $1 }
    var page = page
    var joinedRows = lookupResults.dropFirst()
    var writer = JSONWriter()
    var json = [UInt8(ascii: "[")]
    for start in stride(from: 0, to: page.changes.count, by: Self.chunkRows) {
      guard json.count < PageLimits.bytesMax else {
        page.truncate(to: start)
        break
      }
      let chunk = page.changes[start...].prefix(Self.chunkRows)
      for (change, row) in zip(chunk, try complete(chunk.map(\.value))) {
        let table = table(of: row)
        let joined = joinedRows.prefix(table.joined.count)
        if let values = try table.values(FeedTable.Source(row: row, joined: joined, nodes: nodes)) {
          writer.reset()
          write(values, of: table, at: change.cursor, to: &writer)
          if json.count > 1 { json.append(UInt8(ascii: ",")) }
          json += writer.bytes
        }
        joinedRows = joinedRows.dropFirst(table.joined.count)
      }
    }
    json.append(UInt8(ascii: "]"))
    return FeedPage(
      page, changes: json, retentionHeight: UInt64(lookupResults[0].first?.number(2) ?? 0))
  }

  private func table(of row: Row) -> FeedTable {
    tables.first { $0.source.number == row.table } ?? tables[0]
  }

  private func write(
    _ values: [any Described], of table: FeedTable, at cursor: ChangeCursor,
    to writer: inout JSONWriter
  ) {
    precondition(values.count == table.columns.count, "\(values.count) values of \(table.name)")
    writer.beginObject()
    writer.key("table")
    writer.string(table.name)
    writer.key("height")
    writer.unsigned(max(cursor.height, cursor.floor))
    writer.key("row")
    writer.beginObject()
    for (column, value) in zip(table.columns, values) {
      writer.key(column.name)
      if omitsText, column.kind == .text || column.kind == .texts || column.kind == .estimate {
        writer.null()
      } else {
        value.write(to: &writer)
      }
    }
    writer.endObject()
    writer.key("cursor")
    writer.string(cursor.description)
    writer.endObject()
  }
}

/// The JSON array of a `FeedPage`.
struct RenderedChanges: Described {
  let json: [UInt8]

  static var shape: Shape {
    .list(
      .named(
        "LedgerChange",
        .object([
          .init("table", .choice(FeedTable.all.map(\.name))),
          .init(
            "height", .count,
            note: "The height of the row's last change, or floor if that is higher."),
          .init("row", .json, note: "The columns of the row."),
          .init("cursor", .text, note: "The cursor behind this row."),
        ])))
  }

  func write(to writer: inout JSONWriter) { writer.raw(json) }
}
