internal import ProgramKit

/// A registered agent.
struct DrillAgent: Sendable {
  let id: String
  let token: String
}

extension DrillAgent {
  /// Registers agent `number` of a drill.
  init(_ number: Int, at endpoints: [String], level: String) throws {
    let client = APIClient(
      endpoints: endpoints, preferredIndex: number % endpoints.count, retryPolicy: .faultTolerant)
    try self.init(number, by: client, level: level)
  }

  init(_ number: Int, by client: APIClient, level: String) throws {
    let agent = AgentRegistration("drill \(number)", "writes during a drill")
    self.init(id: try client.register(agent, level: level), token: agent.token)
  }
}
