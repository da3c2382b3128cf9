internal import OperationCore
internal import Primitives
internal import Records

/// Reading what is stored, on other threads.
extension RequestContext {
  /// How long a read waits for a write that is known but not yet on disk.
  private static var commitMilliseconds: Int { 2_000 }

  /// Reads rows, all queries from one snapshot; there is one set of rows for each.
  func read(_ queries: [RowQuery]) throws(APIProblem) -> Deferred<[RowSet]> {
    if let known = backend.knownRows(for: queries) { return .now(known) }
    let rows = found { service.read(queries, for: $0) }
    return try rows.map { sets in
      precondition(
        sets.count == queries.count, "\(sets.count) row sets for \(queries.count) queries")
      return sets
    }
  }

  /// What `begin` completes with.
  func found<Value>(
    _ begin: @escaping (@escaping (Result<Value, ReadFault>) -> Void) -> Void
  ) -> Deferred<Value> {
    .later { done in begin { done($0.mapError(APIProblem.init)) } }
  }

  /// Reads one row that is known to exist, waiting until it is local when it is not there yet.
  func readRow(
    _ query: RowQuery, writtenBy stamp: OperationStamp
  ) throws(APIProblem) -> Deferred<[ColumnValue]> {
    try readRows([(query, stamp)]).map { $0[0] }
  }

  /// Reads one row per query, all known to exist, waiting until they are local when one is not
  /// there yet.
  func readRows(
    _ rows: [(query: RowQuery, stamp: OperationStamp)]
  ) throws(APIProblem) -> Deferred<[[ColumnValue]]> {
    guard !rows.isEmpty else { return .now([]) }
    let queries = rows.map(\.query)
    return try read(queries).then { sets throws(APIProblem) in
      let present = sets.compactMap(\.first)
      if present.count == rows.count { return .now(present) }
      let missing = zip(rows, sets).filter { $0.1.isEmpty }.map { OperationID($0.0.stamp) }
      let written: Deferred<WriteResult> = .later { done in
        backend.wait(
          for: missing, level: .local, deadlineMilliseconds: RequestContext.commitMilliseconds
        ) { done(.success($0)) }
      }
      return try written.then { _ throws(APIProblem) in try read(queries) }
        .map { sets throws(APIProblem) in
          let present = sets.compactMap(\.first)
          guard present.count == rows.count else {
            throw APIProblem(
              .notReady, "the requested data is being written; retry", pauseSeconds: 1,
              causes: [.diskFull, .overloaded])
          }
          return present
        }
    }
  }
}

extension APIProblem {
  /// Says why nothing was read.
  init(_ fault: ReadFault) {
    switch fault {
    case .busy(let seconds): self = .overloaded(seconds, "too many reads are pending")
    case .moved: self = .overloaded(1, "the data kept changing during the read")
    case .failed(let reason):
      self.init(.storageFailed, "the read failed: \(reason); try another node")
    case .notHeld(let reason): self.init(.notFound, reason)
    }
  }

  /// Tells a client to come back.
  package static func overloaded(_ seconds: Int, _ reason: String) -> APIProblem {
    let seconds = max(1, seconds)
    return APIProblem(
      .overloaded, "\(reason); retry after \(seconds) s, or try another node",
      pauseSeconds: seconds)
  }
}
