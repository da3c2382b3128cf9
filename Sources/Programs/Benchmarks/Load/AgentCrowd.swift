internal import JSONText
internal import LoadKit
internal import ProgramKit

/// Many registered agents.
struct AgentCrowd: Sendable {
  /// Connections for small requests.
  static let connectionsMax = 48

  /// Where the nodes serve agents.
  let addresses: [PlainAddress]
  /// Who was registered so far.
  private(set) var agents: [AgentRegistration] = []

  init(_ cluster: LocalCluster) {
    addresses = cluster.endpoints.compactMap(PlainAddress.init)
  }

  /// Registers agents until there are so many, and waits until every node knows them.
  mutating func grow(to count: Int, in cluster: LocalCluster) throws {
    let more = (agents.count..<max(count, agents.count)).map {
      AgentRegistration("Agent \($0)", "Answers, remembers and recalls.")
    }
    try send(
      more.map { PlainRequest("POST", "/v1/agents/register", body: $0.body.compact) },
      "registrations")
    agents += more
    _ = try NodeInspection(cluster.endpoints).states()
  }

  /// Sends requests over some connections to all nodes, each once; every one must go well.
  func send(
    _ requests: [PlainRequest], _ what: String, connections most: Int = connectionsMax
  ) throws {
    let connections = min(requests.count, most)
    guard connections > 0 else { return }
    let clients = (0..<connections).map { number -> LoadClient in
      let address = addresses[number % addresses.count]
      let share = stride(from: number, to: requests.count, by: connections).map {
        requests[$0].bytes(to: address.host)
      }
      return (address, HTTPDialect(share, isEndless: false))
    }
    let counts = try LoadGenerator.sendAll(clients, timeoutSeconds: 600)
    guard counts.operations == requests.count else {
      throw WorkFailure(
        "\(counts.operations) of \(requests.count) \(what) succeeded: \(counts.refusals) "
          + (counts.fault ?? ""))
    }
  }
}
