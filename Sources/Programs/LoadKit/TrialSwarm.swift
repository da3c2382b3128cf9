package import ProgramKit
package import JSONText
internal import Platform

/// A swarm that a drill or a benchmark creates, with one agent.
package struct TrialSwarm: Sendable {
  package let name: String
  /// The agent's token.
  package let token: String
  private let adminToken = AgentRegistration.freshToken()
  /// The addresses of the cluster's nodes.
  package var nodes: [String]

  /// Creates the swarm through the operator's client. Its clients connect to `nodes`.
  package init(
    _ name: String, _ fields: JSONValue = [:], by operatorClient: APIClient, at nodes: [String]
  )
    throws
  {
    let agent = AgentRegistration("trial", "Loads a swarm")
    (self.name, self.nodes, token) = (name, nodes, agent.token)
    let identity: JSONValue = [
      "name": .string(name), "adminToken": .string(adminToken), "maxAgents": .number(0),
    ]
    _ = try operatorClient.send(
      "POST", "/v1/swarms", .object([identity, fields].flatMap { $0.object ?? [] }),
      key: APIClient.freshKey(), retryPolicy: .faultTolerant)
    _ = try admin().register(agent, level: "final")
  }

  /// The swarm's address at each node.
  package var endpoints: [String] { nodes.map { APIClient.address($0, swarm: name) } }
  /// The path of the swarm's management endpoint.
  package var path: String { "/v1/swarms/\(name)" }

  /// Makes a client with the swarm's admin token.
  package func admin() -> APIClient {
    APIClient(endpoints: endpoints, token: adminToken, retryPolicy: .faultTolerant)
  }

  /// Makes a client of the agent, which starts at one node and fails over to the others.
  package func client(at node: Int = 0) -> APIClient {
    APIClient(
      endpoints: endpoints, preferredIndex: node % nodes.count, token: token,
      retryPolicy: .faultTolerant
    )
  }
}
