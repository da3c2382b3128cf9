internal import SwarmBackend
package import Operations
internal import Primitives
package import Records
package import ServiceKit
package import SwarmQueries
package import SwarmState

/// Requests that are answered in one turn of the loop, of those that waited for the same result.
private let answeredAtOnceMax = 128

/// The reader of stored rows, which coalesces equal queries.
package final class RowReader {
  /// The long polls of the change feed that are waiting.
  package var feedPolls = 0
  unowned let backend: any ReadBackend & WriteBackend
  private let metrics: CompatibilityMetrics
  /// The reads in flight, each with the equal requests that came meanwhile.
  private var reads: [[RowQuery]: [(Result<[RowSet], ReadFault>) -> Void]] = [:]

  init(_ backend: any ReadBackend & WriteBackend, _ metrics: CompatibilityMetrics) {
    self.backend = backend
    self.metrics = metrics
  }

  /// Reads one row set for each query, from the cache if possible.
  package func rowSets(_ queries: [RowQuery]) -> Deferred<[RowSet]> {
    if let rows = backend.knownRows(for: queries) { return .now(rows) }
    return .later { [self] done in read(queries, for: { done($0.mapError(APIProblem.init)) }) }
  }

  /// Reads rows. Of reads of the same one is under way: who comes meanwhile shares the next one,
  /// and so sees whatever was written by then.
  package func read(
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
      metrics.countRead(
        queries, microseconds: backend.now.since(start).nanoseconds / 1_000)
      let others = reads.removeValue(forKey: queries) ?? []
      if !others.isEmpty { read(queries, for: others) }
      // A failed read has no bytes.
      let bytes = (try? result.get())?.joined().reduce(0) { $0 + $1.storedBytes } ?? 0
      let atOnce = min(PageLimits.bytesMax / 2 / (bytes + 1) + 1, answeredAtOnceMax)
      backend.inTurns(requests[...], atOnce: atOnce) { $0(result) }
    }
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

extension RowReader: RequestHistory {
  package func storedRequest(
    _ request: KeyedRequestID, about question: QuestionID?
  ) throws(APIProblem) -> Deferred<StoredRequest?> {
    let query = Query.request(request, about: question)
    return try rowSets([query.statement]).map { sets throws(APIProblem) in
      do throws(CorruptRow) { return try sets[0].first.map(query.decode) } catch {
        throw APIProblem(
          .storageFailed, "the stored result of this request is corrupt; try another node")
      }
    }
  }
}

extension ClockBackend {
  /// Does the same for each of many requests, for some in each turn of the loop: an answer takes
  /// time to be written.
  package func inTurns<Request>(
    _ requests: ArraySlice<Request>, atOnce: Int = answeredAtOnceMax,
    _ body: @escaping (Request) -> Void
  ) {
    requests.prefix(atOnce).forEach(body)
    let others = requests.dropFirst(atOnce)
    if others.isEmpty { return }
    later { [self] in inTurns(others, atOnce: atOnce, body) }
  }
}
