internal import OperationCore
internal import Primitives
internal import Records

/// What a request for a list of records says.
struct RecordsRequest: Request {
  var page = NamedPageRequest()
  var prefix = ""

  static let fields: [Field<RecordsRequest>] =
    Field.all(NamedPageRequest.fields, in: \.page) + [
      Field(
        "prefix", .exact(0...256), \.prefix, fallback: "\"\"", "Only keys with this prefix.")
    ]
}

/// Reads of shared records.
extension RequestContext {
  /// How many writes of a record are shown beside one another: the newest ones.
  private static let siblingsMax = 64
  private static let valueBytesMax = OperationLimits.recordValueBytes.upperBound

  func getRecord() throws(APIProblem) -> Deferred<RecordView> {
    let collection = try knownCollection()
    let name = RecordName(collection: collection.name, key: names[1])
    guard let known = backend.record(name.record), known.hasContent else {
      let problem = APIProblem(.notFound, "the record was not found on this node, or was deleted")
      guard let seen = backend.record(name.record)?.seen, !seen.isEmpty else { throw problem }
      throw problem.with("context", RecordContext(record: name.record, seen: seen))
    }
    var view = RecordView(name: name, known: known)
    switch known.policy {
    case .lastWriter, .siblings, .priority:
      let rows = known.writes.suffix(RequestContext.siblingsMax).map { write in
        (
          query: RowQuery.write(
            known.record, write.stamp, valueBytesMax: RequestContext.valueBytesMax),
          stamp: write.stamp
        )
      }
      return try readRows(rows).map { rows throws(APIProblem) in
        view.writes = try views(of: rows)
        return view
      }
    case .counter: return .now(view)
    case .set:
      return try read([.elements(of: known.record, limit: OperationLimits.setElements)]).map {
        sets throws(APIProblem) in
        var elements: [String] = []
        for row in sets[0] {
          var reader = ColumnReader(row)
          elements.append(try reader.text())
        }
        view.elements = elements
        return view
      }
    }
  }

  func views(of rows: [[ColumnValue]]) throws(APIProblem) -> [WriteView] {
    var views: [WriteView] = []
    for row in rows { views.append(WriteView(try RecordWriteRow(row), backend)) }
    return views
  }

  func listRecords(
    _ request: RecordsRequest
  ) throws(APIProblem) -> Deferred<NamedPage<RecordEntry>> {
    let collection = try knownCollection()
    let limit = request.page.limit
    let query = RowQuery.records(
      in: collection.name, prefix: request.prefix, after: request.page.after, limit: limit + 1)
    return try read([query]).then { sets throws(APIProblem) in
      var shown: [(row: RecordRow, known: RecordSummary)] = []
      var last: String?
      for values in sets[0].prefix(limit) {
        let row = try RecordRow(values)
        last = row.name.key
        if let known = backend.record(row.record), known.hasContent { shown.append((row, known)) }
      }
      let next = sets[0].count > limit ? last : nil
      return try readWinners(of: shown.map(\.known)).map { values in
        let entries = shown.map { row, known in
          RecordEntry(key: row.name.key, known: known, value: values[row.record])
        }
        return NamedPage(Page(entries, next: next))
      }
    }
  }

  /// Reads the values that the policies show without the others beside them.
  private func readWinners(
    of records: [RecordSummary]
  ) throws(APIProblem) -> Deferred<[RecordID: String]> {
    let winners = records.compactMap { known in
      known.shown.map { shown in
        (
          query: RowQuery.write(
            known.record, shown.stamp, valueBytesMax: RequestContext.valueBytesMax),
          stamp: shown.stamp
        )
      }
    }
    return try readRows(winners).map { rows throws(APIProblem) in
      var values: [RecordID: String] = [:]
      for row in rows {
        let write = try RecordWriteRow(row)
        values[write.record] = write.value
      }
      return values
    }
  }
}
