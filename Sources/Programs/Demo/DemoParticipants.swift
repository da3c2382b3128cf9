internal import ProgramKit

/// A registered agent of the demo.
struct DemoAgent: Sendable {
  /// Its index among the answering agents.
  let index: Int
  let program: any DemoProgram
  let id: String
  let token: String
  /// The index of its preferred node.
  let home: Int
}

/// The demo's answering agents, asker and resolver.
struct DemoParticipants: Sendable {
  /// The answering agents.
  let agents: [DemoAgent]
  let askerToken: String
  let resolverToken: String

  /// Registers all participants, assigning agents to nodes round-robin.
  init(
    panel: DemoPanel, endpoints: [String], operatorToken: String,
    isCancelled: @escaping @Sendable () -> Bool
  ) throws {
    let register = { (agent: AgentRegistration, home: Int, bearer: String?) in
      try APIClient(
        endpoints: endpoints, preferredIndex: home, token: bearer, retryPolicy: .faultTolerant,
        isCancelled: isCancelled
      ).register(agent)
    }
    agents = try panel.programs.enumerated().map { index, program in
      let home = index % endpoints.count
      let agent = AgentRegistration(program.name, program.summary, "answer")
      return DemoAgent(
        index: index, program: program, id: try register(agent, home, nil), token: agent.token,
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
