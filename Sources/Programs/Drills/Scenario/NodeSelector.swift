internal import LoadKit
internal import Platform
internal import Primitives

/// A client-side load balancer that picks a random node for each request, temporarily avoiding
/// nodes that failed.
struct NodeSelector {
  /// The outcome of a request.
  enum Outcome {
    case response(NodeConnection.Response)
    /// Nothing was sent.
    case refused
    /// The request may have had an effect.
    case unknown
  }

  /// The time for which an unreachable node is avoided.
  private static let unreachableNanoseconds: UInt64 = 100_000_000
  /// The time for which a node is avoided after it had no majority or timed out.
  private static let unavailableNanoseconds: UInt64 = 1_000_000_000

  private let nodes: [NodeConnection]
  private let log: Monitor<ScenarioLog>
  private var avoidedUntil: [UInt64]
  /// The node of the last request, unless it was not running and the client could fail over.
  private(set) var lastNode: Int?

  init(_ clients: ScenarioClients) {
    nodes = clients.target.ids.indices.map { NodeConnection(to: $0, of: clients.target) }
    log = clients.log
    avoidedUntil = Array(repeating: 0, count: nodes.count)
  }

  /// Sends a request once. `shouldAvoid` selects the statuses after which the node is avoided.
  mutating func send(
    _ request: PlainRequest, nodeTimeoutMilliseconds: Int, _ random: inout Xoshiro256,
    shouldAvoid: (_ status: Int) -> Bool
  ) -> Outcome {
    let node = pick(at: SystemClock.nanoseconds, &random)
    lastNode = node
    do throws(PlainConnection.Failure) {
      // The node reports its own timeout; the client's fires only if the node is stalled.
      let response = try nodes[node].send(
        request, timeoutMilliseconds: nodeTimeoutMilliseconds + 500)
      log.update { _ = $0.down.remove(node) }
      if shouldAvoid(response.status) { avoid(node, for: Self.unavailableNanoseconds) }
      return .response(response)
    } catch {
      switch error {
      case .unreachable, .broken: avoid(node, for: Self.unreachableNanoseconds)
      case .timedOut: avoid(node, for: Self.unavailableNanoseconds)
      case .malformed(let reason):
        log.update {
          $0.unexpected.append("node \(node + 1) sent an invalid response: \(reason)")
        }
      }
      if error == .unreachable {
        let canFailOver = log.update {
          $0.down.insert(node)
          return $0.down.count < nodes.count
        }
        if canFailOver { lastNode = nil }
        if canFailOver, avoidedUntil.contains(where: { $0 <= SystemClock.nanoseconds }) {
          return send(
            request, nodeTimeoutMilliseconds: nodeTimeoutMilliseconds, &random,
            shouldAvoid: shouldAvoid)
        }
      }
      return error == .unreachable ? .refused : .unknown
    }
  }

  /// Picks a random available node or, if all are avoided, the one that becomes available first.
  private func pick(at now: UInt64, _ random: inout Xoshiro256) -> Int {
    let available = avoidedUntil.indices.filter { avoidedUntil[$0] <= now }
    if !available.isEmpty { return available[random.next(below: available.count)] }
    return avoidedUntil.indices.min { avoidedUntil[$0] < avoidedUntil[$1] } ?? 0
  }

  private mutating func avoid(_ node: Int, for nanoseconds: UInt64) {
    avoidedUntil[node] = SystemClock.nanoseconds + nanoseconds
  }
}
