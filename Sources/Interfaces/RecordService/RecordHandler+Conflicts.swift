internal import HandlerKit
internal import SwarmBackend
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

extension Endpoint<RecordHandler> {
  static let conflicts: [Endpoint] = [
    Endpoint(
      "listConflicts", .init(.get, "/v1/conflicts", sdk: "records.conflicts"),
      "Lists open or resolved write conflicts, newest first. Pages can be short; continue while"
        + " next is present.", policy: .read(of: .swarm).needing(.state),
      problems: [.overloaded, .storageFailed],
      RecordHandler.listConflicts)
  ]
}

private struct ConflictsRequest: Request {
  var page = PageRequest()
  var status = "open"
  var collection: String?

  static let fields: [Field<ConflictsRequest>] =
    Field.all(PageRequest.fields, in: \.page) + [
      Field(
        "status", .choice(ConflictView.Status.allCases.map(\.rawValue)), \.status,
        defaultValue: "open",
        "Whether to list open conflicts or those that a later write resolved."),
      Field(
        "collection", .token(OperationLimits.collection), \.collection,
        "Only conflicts in this collection."),
    ]
}

/// The list of conflicts between concurrent writes.
extension RecordHandler {
  /// The size limit of a value in the list; longer values are omitted.
  private static let excerptBytesMax = 1_024
  /// The limit on writes returned per conflict; the newest are kept.
  private static let writesMax = 16

  fileprivate func listConflicts(
    _ request: ConflictsRequest
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let isOpen = request.status == ConflictView.Status.open.rawValue
    let range = try PageRange(
      request.page, of: isOpen ? .openConflicts : .resolvedConflicts,
      filters: [request.collection ?? ""], now: backend.wallMilliseconds)
    return isOpen
      ? try listOpen(in: request.collection, range)
      : try listResolved(in: request.collection, range)
  }

  private func listOpen(
    in collection: String?, _ range: PageRange
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let query = Query.openConflicts(in: collection, after: range.after, limit: range.limit + 1)
    return try read(query).then { rows throws(APIProblem) in
      var conflicts: [(name: RecordName, known: RecordSummary)] = []
      for row in rows.prefix(range.limit) {
        // Omits conflicts that were resolved after the rows were written.
        if let summary = backend.lookUp({ $0.record(row.record) }), summary.isConflict {
          conflicts.append((row.name, summary))
        }
      }
      let last = rows.count > range.limit ? rows[range.limit - 1] : nil
      let next = last.map { range.next(Int64(bitPattern: $0.conflict), $0.record) }
      let writeKeys = conflicts.flatMap { _, summary in
        summary.writes.suffix(Self.writesMax).map { (summary.record, $0.stamp) }
      }
      return try readWrites(writeKeys, valueBytesMax: Self.excerptBytesMax).map { excerpts in
        let writes = excerpts.map { WriteView($0, backend) }
        let views = conflicts.map { name, summary in
          ConflictView(
            name: name, summary: summary, resolver: nil,
            writes: writes.filter { $0.row.record == summary.record })
        }
        return Page(views, next: next)
      }
    }
  }

  private func listResolved(
    in collection: String?, _ range: PageRange
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let query = Query.resolvedConflicts(
      in: collection, after: range.after, limit: range.limit + 1,
      valueBytesMax: Self.excerptBytesMax)
    return try read(query).then { rows throws(APIProblem) in
      let resolvers = rows.prefix(range.limit)
      let last = rows.count > range.limit ? resolvers.last?.write.row.stamp : nil
      let next = last.map {
        range.next(
          Int64(bitPattern: $0.time.raw), Identifier<LaneEpoch>(truncating: $0.lane.digest))
      }
      let queries = resolvers.flatMap { write, _ in
        write.row.superseded.sorted { $0.time < $1.time }.suffix(Self.writesMax).map {
          Query.write(write.row.record, named: $0, valueBytesMax: Self.excerptBytesMax)
        }
      }
      return try readFirst(queries).map { excerpts in
        // A write that a Byzantine node refers to may not exist.
        let writes = excerpts.compactMap { $0.map { WriteView($0, backend) } }
        return Page(resolvers.compactMap { resolvedConflict($0, $1, writes) }, next: next)
      }
    }
  }

  private func resolvedConflict(
    _ resolver: WriteExcerpt, _ name: RecordName, _ writes: [WriteView]
  ) -> ConflictView? {
    guard let summary = backend.lookUp({ $0.record(resolver.row.record) }),
      summary.policy.isRegister
    else {
      return nil
    }
    return ConflictView(
      name: name, summary: summary, resolver: WriteView(resolver, backend),
      writes: writes.filter { write in
        write.row.record == resolver.row.record
          && resolver.row.superseded.contains(write.row.dot)
      })
  }
}
