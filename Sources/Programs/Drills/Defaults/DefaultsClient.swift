internal import HTTPClient
internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// A client as behind a load balancer: each request goes once to a random node, without a level or
/// a consistency token. It records every result.
///
/// Not thread-safe.
final class DefaultsClient {
  /// The result of a request.
  private enum Reply {
    case served(JSONValue)
    /// The node does not know the agent or the subject.
    case notFound
    /// Nothing was written.
    case unavailable
    /// The result says nothing about the subject.
    case inconclusive
  }

  /// Longer than a node's own timeout, after which it reports an unknown outcome.
  private static let policy = RetryPolicy.probe(milliseconds: 8_000)

  let threads: ThreadGroup
  private let load: DefaultsLoad
  private let nodes: [Int]
  private var random: Xoshiro256
  /// By endpoint and token.
  private var connections: [[String]: APIClient] = [:]
  /// The node of the last request.
  private(set) var node = 0

  init(_ name: String, of load: DefaultsLoad, at nodes: [Int], _ threads: ThreadGroup) {
    self.load = load
    self.nodes = nodes
    self.threads = threads
    random = Xoshiro256(seed: load.clients.seed, purpose: "defaults \(name)")
  }

  /// Asks a question, and returns its ID if that was acknowledged.
  func ask(_ terms: JSONValue) -> String? {
    let request = DefaultsRequest("POST", "/v1/questions", terms)
    guard let reply = sendWrite(request, as: load.asker).acknowledgement,
      let id = reply["id"]?.string
    else { return nil }
    record(id, .init(.question, id), .acknowledged, reply)
    return id
  }

  /// Adds an item to a subject, and returns whether that was acknowledged.
  func write(
    _ item: String, to subject: DefaultsHistory.Subject, _ request: DefaultsRequest,
    as agent: DrillAgent
  ) -> Bool {
    let (outcome, reply) = sendWrite(request, as: agent)
    record(item, subject, outcome, reply)
    return outcome == .acknowledged
  }

  /// Reads a subject.
  func read(_ subject: DefaultsHistory.Subject, usesTool: Bool = false) {
    let request = DefaultsRequest(reading: subject, usesTool: usesTool)
    let start = SystemClock.nanoseconds
    let items: Set<String>?
    switch send(request, as: load.asker, isWrite: false) {
    case .served(let reply):
      items = subject.items(in: reply)
      if subject.kind == .question { record(.init(of: subject.id, .rest, in: reply)) }
    case .notFound: items = []
    case .unavailable, .inconclusive: items = nil
    }
    guard let items else { return }
    let read = DefaultsHistory.Read(items, of: subject, request.interface, node: node, start: start)
    load.history.update { $0.reads.append(read) }
  }

  /// Reads the outcome of a question.
  func view(_ question: String, _ request: DefaultsRequest) {
    guard case .served(let reply) = send(request, as: load.asker, isWrite: false) else { return }
    record(.init(of: question, request.interface, in: reply))
  }

  private func record(_ view: DefaultsHistory.View) {
    load.history.update { $0.views.append(view) }
  }

  private func record(
    _ item: String, _ subject: DefaultsHistory.Subject, _ outcome: WriteAttempt.Outcome,
    _ reply: JSONValue?
  ) {
    let reached = reply?["consistency"]?["reached"]?.string.flatMap(WriteTier.init)
    let write = DefaultsHistory.Write(
      item, to: subject, outcome, reached: reached, end: SystemClock.nanoseconds)
    load.history.update { $0.writes.append(write) }
  }

  private func sendWrite(_ request: DefaultsRequest, as agent: DrillAgent)
    -> (outcome: WriteAttempt.Outcome, acknowledgement: JSONValue?)
  {
    switch send(request, as: agent, isWrite: true) {
    case .served(let reply): return (.acknowledged, reply)
    case .notFound:
      report("did not catch up before it refused a write")
      return (.refused, nil)
    case .unavailable: return (.refused, nil)
    case .inconclusive: return (.unknown, nil)
    }
  }

  private func send(_ request: DefaultsRequest, as agent: DrillAgent, isWrite: Bool) -> Reply {
    // A read at the node that has just acknowledged a write would prove little.
    let candidates = nodes.count > 1 ? nodes.filter { $0 != node } : nodes
    node = candidates[random.next(below: candidates.count)]
    let client = connection(as: agent)
    let isLocal = load.clients.scenario.full.defaultsException == (isWrite ? .writes : .reads)
    client.consistency = isLocal ? "local" : nil
    let start = SystemClock.nanoseconds
    func recordCall(status: Int?, namesLocal: Bool = false) {
      guard request.interface == .rest else { return }
      let call = DefaultsHistory.Call(
        node: node, start: start, end: SystemClock.nanoseconds, status: status,
        namesLocal: namesLocal)
      load.history.update { $0.calls.append(call) }
    }
    do {
      let reply = try request.send(by: client)
      recordCall(status: 200)
      return .served(reply)
    } catch let refusal as APIRefusal {
      let namesLocal = refusal.kind == "no-quorum" && refusal.detail.contains("consistency=local")
      recordCall(status: refusal.status, namesLocal: namesLocal)
      return classify(refusal)
    } catch is HTTPClientError {
      recordCall(status: nil)
    } catch {
      if !(error is Interruption) { report("failed: \(error)") }
    }
    return .inconclusive
  }

  private func classify(_ refusal: APIRefusal) -> Reply {
    if refusal.status == 401 || refusal.status == 404 { return .notFound }
    if refusal.status == 503 { return .unavailable }
    let isLate = refusal.status == 409
    let maySyncsFail = load.clients.scenario.steps.contains { $0.fault.kind == .failSync }
    let isInjectedSyncFailure = maySyncsFail && refusal.kind == "storage-failed"
    let isOutage = ScenarioLog.meansUnavailable(status: refusal.status, text: refusal.detail)
    if !isLate, !isInjectedSyncFailure, !isOutage {
      report("returned \(refusal.status): \(refusal.detail)")
    }
    return .inconclusive
  }

  private func connection(as agent: DrillAgent) -> APIClient {
    let target = load.clients.target
    let key = [target.endpoints[node], agent.token]
    if let client = connections[key] { return client }
    let client = APIClient(
      endpoints: [target.endpoints[node]], token: agent.token, retryPolicy: Self.policy,
      authorityFile: target.authorityFile, isCancelled: { [threads] in threads.isCancelled })
    connections[key] = client
    return client
  }

  private func report(_ finding: String) {
    let text = "for default options, node \(node + 1) \(finding)"
    load.clients.log.update { $0.unexpected.append(text) }
  }
}
