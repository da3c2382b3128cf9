internal import LoadKit
internal import Platform
internal import Primitives

/// A client's choice of a node for each request: any, but for a while none that has just failed.
struct NodeChoice {
  /// The outcome of a request.
  enum Outcome {
    case response(NodeConnection.Response)
    /// Nothing was sent.
    case refused
    /// The request may have had an effect.
    case unknown
  }

  /// For how long a node is avoided that cannot be reached.
  private static let unreachableNanoseconds: UInt64 = 100_000_000
  /// For how long a node is avoided that had no majority, or did not answer in time.
  private static let uselessNanoseconds: UInt64 = 1_000_000_000

  private let nodes: [NodeConnection]
  private let books: Monitor<ScenarioBooks>
  private var avoidedUntil: [UInt64]
  /// The node of the last request, unless it was not running and the client could fail over.
  private(set) var reached: Int?

  init(_ clients: ScenarioClients) {
    nodes = clients.target.ids.indices.map { NodeConnection(to: $0, of: clients.target) }
    books = clients.books
    avoidedUntil = Array(repeating: 0, count: nodes.count)
  }

  /// Sends a request once; `isUseless` says after which statuses its node is avoided.
  mutating func send(
    _ request: PlainRequest, nodeTimeoutMilliseconds: Int, _ random: inout Xoshiro256,
    isUseless: (_ status: Int) -> Bool
  ) -> Outcome {
    let node = pick(at: SystemClock.nanoseconds, &random)
    reached = node
    do throws(PlainConnection.Failure) {
      // The node says when the time is over; only one that stands still says nothing.
      let response = try nodes[node].send(
        request, timeoutMilliseconds: nodeTimeoutMilliseconds + 500)
      books.update { _ = $0.down.remove(node) }
      if isUseless(response.status) { avoid(node, for: Self.uselessNanoseconds) }
      return .response(response)
    } catch {
      switch error {
      case .unreachable, .broken: avoid(node, for: Self.unreachableNanoseconds)
      case .timedOut: avoid(node, for: Self.uselessNanoseconds)
      case .malformed(let reason):
        books.update {
          $0.unexpected.append("node \(node + 1) sent an invalid response: \(reason)")
        }
      }
      if error == .unreachable {
        let canFailOver = books.update {
          $0.down.insert(node)
          return $0.down.count < nodes.count
        }
        if canFailOver { reached = nil }
      }
      return error == .unreachable ? .refused : .unknown
    }
  }

  /// Takes a node; when every one has let the client down, the one that did so first.
  private func pick(at now: UInt64, _ random: inout Xoshiro256) -> Int {
    let open = avoidedUntil.indices.filter { avoidedUntil[$0] <= now }
    if !open.isEmpty { return open[random.next(below: open.count)] }
    return avoidedUntil.indices.min { avoidedUntil[$0] < avoidedUntil[$1] } ?? 0
  }

  private mutating func avoid(_ node: Int, for nanoseconds: UInt64) {
    avoidedUntil[node] = SystemClock.nanoseconds + nanoseconds
  }
}
