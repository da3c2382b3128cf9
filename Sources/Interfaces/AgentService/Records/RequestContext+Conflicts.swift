internal import OperationCore
internal import Primitives
internal import Records

extension Endpoint {
  static let conflicts: [Endpoint] = [
    Endpoint(
      "listConflicts",
      "Lists open or resolved write conflicts, newest first. Pages can be short; continue while"
        + " next is present.",
      problems: [.overloaded, .storageFailed], RequestContext.listConflicts)
  ]
}

private struct ConflictsRequest: Request {
  var page = PageRequest()
  var status = "open"
  var collection: String?

  static let fields: [Field<ConflictsRequest>] =
    Field.all(PageRequest.fields, in: \.page) + [
      Field(
        "status", .word(ConflictView.Status.allCases.map(\.rawValue)), \.status, fallback: "open",
        "Whether to list open conflicts or those that a later write resolved."),
      Field(
        "collection", .token(OperationLimits.collection), \.collection,
        "Only conflicts in this collection."),
    ]
}

/// The list of conflicts between concurrent writes.
extension RequestContext {
  /// The bytes of the longest value in the list; longer ones are left out.
  private static let excerptBytesMax = 1_024
  /// How many writes of one conflict are shown: the newest ones.
  private static let writesMax = 16

  fileprivate func listConflicts(
    _ request: ConflictsRequest
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let isOpen = request.status == ConflictView.Status.open.rawValue
    let place = try ListPlace(
      request.page, of: isOpen ? .openConflicts : .resolvedConflicts,
      filters: [request.collection ?? ""], now: backend.wallMilliseconds)
    return isOpen
      ? try listOpen(in: request.collection, place)
      : try listResolved(in: request.collection, place)
  }

  private func listOpen(
    in collection: String?, _ place: ListPlace
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let query = RowQuery.openConflicts(
      in: collection, after: place.cursor, limit: place.limit + 1)
    return try read([query]).then { sets throws(APIProblem) in
      var open: [(name: RecordName, known: RecordSummary)] = []
      var last: RecordRow?
      for values in sets[0].prefix(place.limit) {
        let row = try RecordRow(values)
        last = row
        // What was resolved since the rows were written is left out.
        if let known = backend.record(row.record), known.isConflict {
          open.append((row.name, known))
        }
      }
      let next = sets[0].count > place.limit ? last.map { place.next($0.conflict, $0.record) } : nil
      let queries = open.flatMap { _, known in
        known.writes.suffix(RequestContext.writesMax).map { write in
          (
            query: RowQuery.write(
              known.record, write.stamp, valueBytesMax: RequestContext.excerptBytesMax),
            stamp: write.stamp
          )
        }
      }
      return try readRows(queries).map { rows throws(APIProblem) in
        let writes = try views(of: rows)
        let views = open.map { name, known in
          ConflictView(
            name: name, known: known, resolver: nil,
            writes: writes.filter { $0.row.record == known.record })
        }
        return Page(views, next: next)
      }
    }
  }

  private func listResolved(
    in collection: String?, _ place: ListPlace
  ) throws(APIProblem) -> Deferred<Page<ConflictView>> {
    let query = RowQuery.resolvedConflicts(
      in: collection, after: place.cursor, limit: place.limit + 1,
      valueBytesMax: RequestContext.excerptBytesMax)
    return try read([query]).then { sets throws(APIProblem) in
      var resolvers: [(write: RecordWriteRow, record: RecordRow)] = []
      for values in sets[0].prefix(place.limit) {
        let write = try RecordWriteRow(values)
        resolvers.append((write, try RecordRow(write.rest)))
      }
      let last = sets[0].count > place.limit ? resolvers.last?.write.stamp : nil
      let next = last.map {
        place.next(
          Int64(bitPattern: $0.time.raw), Identifier<LaneEpoch>(truncating: $0.lane.digest))
      }
      let queries = resolvers.flatMap { write, _ in
        write.seen.sorted { $0.time < $1.time }.suffix(RequestContext.writesMax).map {
          RowQuery.write(write.record, named: $0, valueBytesMax: RequestContext.excerptBytesMax)
        }
      }
      return try read(queries).map { sets throws(APIProblem) in
        // A write that a dishonest node names need not exist.
        let writes = try views(of: sets.compactMap(\.first))
        return Page(resolvers.compactMap { resolved($0, $1.name, writes) }, next: next)
      }
    }
  }

  private func resolved(
    _ resolver: RecordWriteRow, _ name: RecordName, _ writes: [WriteView]
  ) -> ConflictView? {
    guard let known = backend.record(resolver.record), known.policy.isRegister else { return nil }
    return ConflictView(
      name: name, known: known, resolver: WriteView(resolver, backend),
      writes: writes.filter { write in
        let stamp = write.row.stamp
        return write.row.record == resolver.record
          && resolver.seen.contains(RecordDot(lane: stamp.lane, time: stamp.time))
      })
  }
}
