internal import JSONText
internal import Platform
internal import ProgramKit

/// The two behaviours of a node that is cut off: by default it refuses, and at `local` it works on
/// and converges later. Both sides add an element to one set.
struct DemoPartition {
  private static let record = "/v1/records/demo/partition"
  private static let localElements = ["minority", "majority"]

  let nodes: DemoNodes
  let token: String
  let progress: DemoProgress
  let isCancelled: @Sendable () -> Bool

  private var name: String { "node-\(DemoSettings.victim + 1)" }

  /// Cuts a node off, writes on both sides, heals, and waits until the nodes have converged.
  func run() throws -> [DemoCheck] {
    let inspection = NodeInspection(nodes.endpoints, isCancelled: isCancelled)
    _ = try client(0, .faultTolerant).send(
      "PUT", "/v1/collections/demo", ["policy": "set"], key: APIClient.freshKey())
    _ = try inspection.states()
    progress.report("cutting \(name) off from the other nodes …")
    let refusal = try nodes.isolating(DemoSettings.victim) {
      let refusal = try checkRefusal()
      for (node, element) in zip([DemoSettings.victim, 0], Self.localElements) {
        _ = try client(node, .faultTolerant).post(
          "\(Self.record)/set?consistency=local", ["add": .string(element)])
      }
      progress.report("  with consistency=local, both sides accept a write; healing …")
      return refusal
    }
    _ = try inspection.states()
    let differences = try nodes.endpoints.indices.compactMap { node -> String? in
      let record = try inspection.get("\(Self.record)?consistency=local", at: node)
      let elements = (record["elements"]?.array ?? []).compactMap(\.string)
      return Set(elements) == Set(Self.localElements) ? nil : "node-\(node + 1) has \(elements)"
    }
    let claim = "at consistency=local both sides wrote, and every node has exactly those writes"
    return [refusal, DemoCheck(claim: claim, violations: differences)]
  }

  /// Writes with default options, once the node has noticed the partition.
  private func checkRefusal() throws -> DemoCheck {
    let client = client(DemoSettings.victim, .once)
    // A read has no effect, whereas a write before that time would have an unknown outcome.
    var backoff = Backoff(milliseconds: DemoSettings.timeoutMilliseconds)
    while try refusal(of: { try client.get("/v1/collections/demo") })?.kind != "no-quorum" {
      guard backoff.wait() else { throw WorkFailure("\(name) did not notice the partition") }
    }
    let start = SystemClock.milliseconds
    let refusal = try refusal { try client.post("\(Self.record)/set", ["add": "default"]) }
    let milliseconds = SystemClock.milliseconds - start
    let response = refusal.map { "\($0.status): \($0.detail)" } ?? "an acknowledgement"
    progress.report("  by default, a write there gets \(response)")
    let namesLocal = refusal?.detail.contains("consistency=local") ?? false
    return DemoCheck(
      claim: "cut off, \(name) refused a default write in \(milliseconds) ms, and named local",
      violations: refusal?.kind == "no-quorum" && namesLocal ? [] : ["it got \(response)"])
  }

  private func refusal(of request: () throws -> JSONValue) throws -> APIRefusal? {
    do {
      _ = try request()
      return nil
    } catch let refusal as APIRefusal {
      return refusal
    }
  }

  private func client(_ node: Int, _ policy: RetryPolicy) -> APIClient {
    APIClient(
      endpoints: [nodes.endpoints[node]], token: token, retryPolicy: policy,
      isCancelled: isCancelled)
  }
}
