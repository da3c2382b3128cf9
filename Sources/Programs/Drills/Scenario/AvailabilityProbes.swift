internal import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// Writes to every node at every level in rounds, whatever became of the earlier rounds. Agents
/// cannot measure availability: they wait, retry and fail over.
final class AvailabilityProbes: Sendable {
  /// The rounds that one node and level have yet to probe, and the threads that do so.
  private struct Queue: Sendable {
    var rounds: [UInt64] = []
    var threadCount = 0
    var idleCount = 0
  }

  private struct Series: Sendable {
    let node: Int
    let tier: WriteTier
    let queue = Monitor(Queue())
  }

  /// The collection that the probes of lanes overwrite.
  static let collection = "drill-probes"
  /// The limit on probes in flight, over all nodes and levels.
  private static let threadsMax = 1_024

  private let target: DrillTarget
  private let intervalNanoseconds: UInt64
  private let timeoutMilliseconds: Int
  /// The limit on the threads of one node and level.
  private let poolSize: Int
  private let token: String
  private let series: [Series]
  private let results = Lock<[WriteAttempt]>([])
  private let threads = ThreadGroup()

  /// Registers the probes' agent and collection, before any fault is injected.
  init(_ scenario: Scenario, _ target: DrillTarget) throws {
    self.target = target
    intervalNanoseconds = scenario.probeInterval.nanoseconds
    timeoutMilliseconds = Int(scenario.probeTimeout.nanoseconds / 1_000_000)
    series = target.ids.indices.flatMap { node in
      WriteTier.allCases.map { Series(node: node, tier: $0) }
    }
    // Each thread's TLS handshake costs a deployed node CPU time, so that more threads would
    // prolong the slowness that asks for them. These cover latencies of half the timeout.
    let roundsInFlight = Int(scenario.probeTimeout.nanoseconds / intervalNanoseconds / 2)
    let share = Self.threadsMax / series.count
    poolSize = max(1, target.scratch == nil ? share : min(share, roundsInFlight))
    let agent = AgentRegistration("drill probe", "measures availability during a drill")
    _ = try target.client(0, .faultTolerant).register(agent, level: "quorum")
    token = agent.token
    let path = "/v1/collections/\(Self.collection)"
    _ = try target.client(0, .faultTolerant, token: token).send(
      "PUT", "\(path)?consistency=quorum", ["policy": "lww"], key: APIClient.freshKey())
    // A node that knows the collection knows the agent too, which was written before.
    for node in target.founders { _ = try target.client(node, .faultTolerant).get(path) }
    if target.scratch != nil { connectAll() }
  }

  /// Starts a round now, and one after each interval.
  func start() {
    threads.start { [self] in
      var next = SystemClock.nanoseconds
      while threads.wait(until: next) {
        probeNow()
        next = max(next + intervalNanoseconds, SystemClock.nanoseconds)
      }
    }
  }

  /// Starts an extra round, so that an outage is timed from its fault.
  func probeNow() {
    guard !threads.isCancelled else { return }
    let round = SystemClock.nanoseconds
    for series in series {
      let needsThread = series.queue.update { queue in
        queue.rounds.append(round)
        guard queue.idleCount < queue.rounds.count, queue.threadCount < poolSize else {
          return false
        }
        queue.threadCount += 1
        queue.idleCount += 1
        return true
      }
      if needsThread {
        threads.start { self.serve(series, over: NodeConnection(to: series.node, of: self.target)) }
      }
    }
  }

  /// Starts no more probes. Idempotent.
  func stop() {
    threads.cancel()
    for series in series { series.queue.update { _ in } }
  }

  /// Stops, waits for the probes in flight, and returns all.
  func finish() -> [WriteAttempt] {
    stop()
    threads.join()
    return results.withLock { $0 }
  }

  /// Starts every thread, and waits until it has connected, so that no probe times a handshake.
  private func connectAll() {
    for series in series {
      series.queue.update { $0.threadCount = poolSize }
      for _ in 0..<poolSize {
        threads.start { [self] in
          let connection = NodeConnection(to: series.node, of: target)
          // After a failure, the first probe connects.
          _ = try? connection.send(
            PlainRequest("GET", "/health", token: target.adminToken),
            timeoutMilliseconds: timeoutMilliseconds)
          series.queue.update { $0.idleCount += 1 }
          serve(series, over: connection)
        }
      }
      _ = series.queue.wait { $0.idleCount == poolSize ? true : nil }
    }
  }

  private func serve(_ series: Series, over connection: NodeConnection) {
    while let round = nextRound(of: series) {
      let outcome = probe(series, round: round, over: connection)
      // The round's time, not the request's, so that a delayed probe hides no wait.
      let attempt = WriteAttempt(
        tier: series.tier, call: round,
        returned: outcome == .unknown ? nil : SystemClock.nanoseconds, outcome: outcome,
        node: series.node)
      results.withLock { $0.append(attempt) }
      series.queue.update { $0.idleCount += 1 }
    }
  }

  private func nextRound(of series: Series) -> UInt64? {
    series.queue.wait { queue -> UInt64?? in
      if threads.isCancelled { return .some(nil) }
      guard !queue.rounds.isEmpty else { return nil }
      queue.idleCount -= 1
      return queue.rounds.removeFirst()
    }
  }

  private func probe(_ series: Series, round: UInt64, over connection: NodeConnection)
    -> WriteAttempt.Outcome
  {
    // A round that has waited this long for a thread has failed, which keeps the queue short.
    let age = Int((SystemClock.nanoseconds - round) / 1_000_000)
    guard age < timeoutMilliseconds else { return .unknown }
    do throws(PlainConnection.Failure) {
      // The node reports its own timeout; the client's fires only if the node is stalled.
      let response = try connection.send(
        request(series, round: round), timeoutMilliseconds: timeoutMilliseconds + 500)
      return switch response.status {
      case 200, 201: .acknowledged
      case 504: .unknown
      // open set: HTTP statuses
      default: .refused
      }
    } catch {
      return error == .unreachable ? .refused : .unknown
    }
  }

  private func request(_ series: Series, round: UInt64) -> PlainRequest {
    let name = "probe-\(series.node + 1)"
    let timeout = "timeout=\(timeoutMilliseconds)"
    let body = (["value": .string("\(round)")] as JSONValue).compact
    guard series.tier != .ordered else {
      return PlainRequest("PUT", "/v1/kv/\(name)?\(timeout)", token: target.adminToken, body: body)
    }
    let level = series.tier.rawValue
    return PlainRequest(
      "PUT", "/v1/records/\(Self.collection)/\(name)-\(level)?consistency=\(level)&\(timeout)",
      token: token, body: body)
  }
}
