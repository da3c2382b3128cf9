internal import JSONText
internal import LoadKit
internal import Platform
internal import ProgramKit

/// The benchmark of a panel's latency overhead on top of its models.
struct PanelBench: Benchmark {
  static let help = CommandHelp(
    "bench panel", summary: "Measure the latency of chat completions by vote",
    details: """
      Starts a cluster and a panel of stub models that agree and reply at once. Clients
      request completions through all nodes. As a baseline, the same clients then make
      single writes at consistency level final. Prints JSON. Use a release build.
      """,
    examples: ["bench panel": "three members on four nodes"])

  private let nodes: Int
  private let members: Int
  private let clients: Int
  private let seconds: Int

  init(_ options: inout OptionReader) {
    nodes = options.nodes(default: 4)
    members = options.integer("members", "number of panel members", in: 1...31, default: 3)
    clients = options.clients(atMost: 256, default: 1)
    seconds = options.seconds("seconds per measurement", default: 10)
  }

  func run(_ context: BenchContext) throws -> Int32 {
    let report = try context.withCluster(of: nodes) { cluster -> JSONValue in
      let panel = try StubPanel(
        members: members, agrees: true, at: cluster.endpoints, in: cluster.directory,
        context.launcher)
      defer { extendLifetime(panel) }
      let completions = try measure(cluster, key: panel.key) { client, text in
        let reply = try client.send(
          "POST", "/v1/chat/completions",
          ["model": .string(StubPanel.name), "messages": [["role": "user", "content": text]]])
        guard reply["swarm"]?["agreeing"] == .number(members) else {
          throw WorkFailure("a completion was not unanimous: \(reply.compactText)")
        }
      }
      let writes = try measure(cluster, key: panel.key) {
        _ = try $0.post("/v1/questions?consistency=final", ["text": $1])
      }
      return [
        "nodes": .number(nodes), "members": .number(members), "clients": .number(clients),
        "completions": completions, "finalWrites": writes,
      ]
    }
    context.console.write(report)
    return ExitStatus.success
  }

  private func measure(
    _ cluster: LocalCluster, key: String,
    _ request: @escaping @Sendable (APIClient, JSONValue) throws -> Void
  ) throws -> JSONValue {
    let start = SystemClock.milliseconds
    let latencies = try Threads.map(Array(0..<clients)) { number in
      let client = APIClient(
        endpoints: cluster.endpoints, preferredIndex: number % nodes, token: key)
      var latencies: [Double] = []
      while SystemClock.milliseconds < start + seconds * 1_000 {
        let sentAt = SystemClock.nanoseconds
        try request(client, .string("Question \(latencies.count) of client \(number)?"))
        latencies.append(Double(SystemClock.nanoseconds - sentAt) / 1e6)
        client.failOver()
      }
      return latencies
    }.joined().sorted()
    return [
      "perSecond": .rounded(
        1_000 * Double(latencies.count) / Double(SystemClock.milliseconds - start), 1),
      "p50Milliseconds": .rounded(Statistics.percentile(500, of: latencies) ?? 0, 1),
      "p99Milliseconds": .rounded(Statistics.percentile(990, of: latencies) ?? 0, 1),
    ]
  }
}
