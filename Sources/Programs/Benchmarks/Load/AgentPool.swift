internal import JSONText
internal import LoadKit
internal import ProgramKit

/// A growing set of registered agents.
struct AgentPool: Sendable {
  /// The connection limit for small requests.
  static let connectionsMax = 48

  /// The API addresses of the nodes.
  let addresses: [PlainAddress]
  private(set) var agents: [AgentRegistration] = []

  init(_ cluster: LocalCluster) {
    addresses = cluster.endpoints.compactMap(PlainAddress.init)
  }

  /// Registers agents until there are `count`, and waits until every node has them.
  mutating func grow(to count: Int, in cluster: LocalCluster) throws {
    let newAgents = (agents.count..<max(count, agents.count)).map {
      AgentRegistration("Agent \($0)", "Answers, remembers and recalls.")
    }
    try send(
      newAgents.map { PlainRequest("POST", "/v1/agents/register", body: $0.body.compact) },
      "registrations")
    agents += newAgents
    _ = try NodeInspection(cluster.endpoints).states()
  }

  /// Sends each request once, spread over connections to all nodes. Throws unless all succeed.
  func send(
    _ requests: [PlainRequest], _ label: String, connections limit: Int = connectionsMax
  ) throws {
    let connections = min(requests.count, limit)
    guard connections > 0 else { return }
    let clients = (0..<connections).map { number -> LoadClient in
      let address = addresses[number % addresses.count]
      let share = stride(from: number, to: requests.count, by: connections).map {
        requests[$0].bytes(to: address.host)
      }
      return (address, HTTPCodec(share, repeats: false))
    }
    let counts = try LoadGenerator.sendAll(clients, timeoutSeconds: 600)
    guard counts.operations == requests.count else {
      throw WorkFailure(
        "\(counts.operations) of \(requests.count) \(label) succeeded: \(counts.refusals) "
          + (counts.fault ?? ""))
    }
  }
}
