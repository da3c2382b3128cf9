internal import ProgramKit

/// A registered agent of the demonstration.
struct DemoAgent: Sendable {
  /// Its place in the cast.
  let place: Int
  /// The program behind it.
  let program: any DemoProgram
  /// Its identifier in the swarm.
  let id: String
  /// Its token.
  let token: String
  /// The place of its node.
  let home: Int
}

/// Everybody who takes part: the agents, who asks, and who knows the truth.
struct DemoCast: Sendable {
  /// Those who answer.
  let agents: [DemoAgent]
  /// The token of the one who asks.
  let askerToken: String
  /// The token of the one who resolves.
  let resolverToken: String

  /// Registers everybody, the agents at one node after the other.
  init(
    panel: DemoPanel, endpoints: [String], operatorToken: String,
    isCancelled: @escaping @Sendable () -> Bool
  ) throws {
    let register = { (agent: AgentRegistration, home: Int, bearer: String?) in
      try APIClient(
        endpoints: endpoints, preferred: home, token: bearer, retryPolicy: .faultTolerant,
        isCancelled: isCancelled
      ).register(agent)
    }
    agents = try panel.programs.enumerated().map { place, program in
      let home = place % endpoints.count
      let agent = AgentRegistration(program.name, program.summary, "answer")
      return DemoAgent(
        place: place, program: program, id: try register(agent, home, nil), token: agent.token,
        home: home)
    }
    let asker = AgentRegistration("asker", "Asks all questions", "ask")
    _ = try register(asker, 0, nil)
    askerToken = asker.token
    let resolver = AgentRegistration(panel.judge, "Supplies the ground truth", "resolve")
    _ = try register(resolver, 0, operatorToken)
    resolverToken = resolver.token
  }
}
