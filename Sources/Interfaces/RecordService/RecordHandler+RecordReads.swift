internal import HandlerKit
internal import SwarmBackend
package import Operations
package import ServiceKit
package import SwarmQueries
internal import SwarmState

/// The parameters of a request to list records.
struct RecordsRequest: Request {
  var page = NamedPageRequest()
  var prefix = ""

  static let fields: [Field<RecordsRequest>] =
    Field.all(NamedPageRequest.fields, in: \.page) + [
      Field(
        "prefix", .exact(0...256), \.prefix, defaultValue: "\"\"", "Only keys with this prefix.")
    ]
}

/// Reads of CRDT records.
extension RecordHandler {
  /// The limit on concurrent writes returned per record; the newest are kept.
  private static let siblingsMax = 64

  func getRecord() throws(APIProblem) -> Deferred<RecordView> {
    let collection = try requireCollection()
    let name = RecordName(collection: collection.name, key: context.pathParameters[1])
    guard let summary = backend.lookUp({ $0.record(name.record) }), summary.hasContent else {
      let problem = APIProblem(.notFound, "the record was not found on this node, or was deleted")
      guard let versions = backend.lookUp({ $0.record(name.record) })?.causalContext,
        !versions.isEmpty
      else {
        throw problem
      }
      throw problem.with("context", RecordContext(record: name.record, versions: versions))
    }
    var view = RecordView(name: name, summary: summary)
    switch summary.policy {
    case .lastWriter, .siblings, .priority:
      let writes = summary.writes.suffix(Self.siblingsMax).map { (summary.record, $0.stamp) }
      return try readWrites(writes).map { writes in
        view.writes = writes.map { WriteView($0, backend) }
        return view
      }
    case .counter: return .now(view)
    case .set:
      return try read(.elements(of: summary.record, limit: OperationLimits.setElements)).map {
        view.elements = $0
        return view
      }
    }
  }

  /// Reads writes that the live tables know.
  package func readWrites(
    _ writes: [(RecordID, OperationStamp)],
    valueBytesMax: Int = OperationLimits.recordValueBytes.upperBound
  ) throws(APIProblem) -> Deferred<[WriteExcerpt]> {
    try readRows(writes.map { (.write($0, $1, valueBytesMax: valueBytesMax), $1) })
  }

  func listRecords(
    _ request: RecordsRequest
  ) throws(APIProblem) -> Deferred<NamedPage<RecordEntry>> {
    let collection = try requireCollection()
    let limit = request.page.limit
    let query = Query.records(
      in: collection.name, prefix: request.prefix, after: request.page.after, limit: limit + 1)
    return try read(query).then { rows throws(APIProblem) in
      let records = rows.prefix(limit).compactMap { row in
        backend.lookUp { $0.record(row.record) }.flatMap {
          $0.hasContent ? (key: row.name.key, known: $0) : nil
        }
      }
      let next = rows.count > limit ? rows[limit - 1].name.key : nil
      // Reads values only for records that have a single winning write.
      let winners = records.compactMap { _, summary in
        summary.currentWrite.map { (summary.record, $0.stamp) }
      }
      return try readWrites(winners).map { writes in
        let values = Dictionary(writes.map { ($0.row.record, $0.row.value) }) { $1 }
        let entries = records.map { RecordEntry(key: $0, summary: $1, value: values[$1.record]) }
        return NamedPage(Page(entries, next: next))
      }
    }
  }
}
