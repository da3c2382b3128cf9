package import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
package import SwarmState

/// Doing once what many requests ask for.
extension AgentService {
  /// Requests that are answered in one turn of the loop, of those that waited for the same.
  private static let answeredAtOnceMax = 128

  /// Reads rows. Of reads of the same one is under way: who comes meanwhile shares the next one,
  /// and so sees whatever was written by then.
  func read(
    _ queries: [RowQuery], for request: @escaping (Result<[RowSet], ReadFault>) -> Void
  ) {
    if reads[queries] != nil {
      reads[queries]?.append(request)
    } else {
      read(queries, for: [request])
    }
  }

  private func read(
    _ queries: [RowQuery], for requests: [(Result<[RowSet], ReadFault>) -> Void]
  ) {
    reads[queries] = []
    let start = backend.now
    backend.read(queries) { [self] result in
      familiar.countRead(
        queries, microseconds: backend.now.since(start).nanoseconds / 1_000)
      let others = reads.removeValue(forKey: queries) ?? []
      if !others.isEmpty { read(queries, for: others) }
      // A failed read has no bytes.
      let bytes = (try? result.get())?.joined().reduce(0) { $0 + $1.storedBytes } ?? 0
      let atOnce = min(PageLimits.bytesMax / 2 / (bytes + 1) + 1, AgentService.answeredAtOnceMax)
      inTurns(requests[...], atOnce: atOnce) { $0(result) }
    }
  }

  /// Does the same for each of many requests, for some in each turn of the loop: an answer takes
  /// time to be written.
  func inTurns<Request>(
    _ requests: ArraySlice<Request>, atOnce: Int = answeredAtOnceMax,
    _ body: @escaping (Request) -> Void
  ) {
    requests.prefix(atOnce).forEach(body)
    let others = requests.dropFirst(atOnce)
    if others.isEmpty { return }
    backend.later { [self] in inTurns(others, atOnce: atOnce, body) }
  }
}

extension [ColumnValue] {
  /// The bytes of a row's texts and blobs.
  fileprivate var storedBytes: Int {
    reduce(0) { sum, value in
      switch value {
      case .text(let text): sum + text.utf8.count
      case .bytes(let bytes): sum + bytes.count
      case .null, .integer: sum
      }
    }
  }
}

extension AgentService: RequestHistory {
  package func storedRequest(
    _ request: KeyedRequestID
  ) throws(APIProblem) -> Deferred<StoredRequest?> {
    let query = Query.request(request)
    let statements = [query.statement]
    let sets: Deferred<[RowSet]> =
      backend.knownRows(for: statements).map { .now($0) }
      ?? .later { [self] done in read(statements, for: { done($0.mapError(APIProblem.init)) }) }
    return try sets.map { sets throws(APIProblem) in
      do throws(CorruptRow) { return try sets[0].first.map(query.decode) } catch {
        throw APIProblem(
          .storageFailed, "the stored result of this request is corrupt; try another node")
      }
    }
  }
}
