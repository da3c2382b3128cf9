internal import Configuration
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// A cluster in which something has grown.
struct ScaleState: Sendable {
  /// Operations in a batch of those that make the history.
  private static let batchCount = 500

  private let cluster: LocalCluster
  private var crowd: AgentCrowd
  private let asker: AgentRegistration
  /// The question that is read.
  private let question: String
  private var answers = 0
  private var operations = 0

  /// Asks the question.
  init(_ cluster: LocalCluster) throws {
    self.cluster = cluster
    crowd = AgentCrowd(cluster)
    asker = AgentRegistration("bench scale", "Asks questions to be answered", "ask")
    let endpoints = cluster.endpoints
    _ = try APIClient(endpoints: endpoints, retryPolicy: .faultTolerant).register(asker)
    question = try APIClient(endpoints: endpoints, token: asker.token).post(
      "/v1/questions?consistency=quorum",
      [
        "text": "Which number is it?", "minimumAnswers": .number(1),
        "deadlineSeconds": .number(86_400),
      ]
    ).id(of: "a question")
    _ = try NodeInspection(endpoints).states()
  }

  /// Lets one thing grow.
  mutating func grow(_ axis: ScaleAxis, to count: Int) throws {
    switch axis {
    case .nodes: break
    case .agents: try crowd.grow(to: count, in: cluster)
    case .answers:
      try crowd.grow(to: count, in: cluster)
      try crowd.send(
        crowd.agents[answers..<max(count, answers)].enumerated().map { number, agent in
          answer(question, number % 10, agent)
        }, "answers")
      answers = max(count, answers)
    case .history:
      let batches = (max(count, operations) - operations) / ScaleState.batchCount
      operations += batches * ScaleState.batchCount
      try writeHistory(batches)
    }
    _ = try NodeInspection(cluster.endpoints).states()
  }

  private func answer(
    _ question: String, _ number: Int, _ agent: AgentRegistration
  ) -> PlainRequest {
    let body: JSONValue = ["value": .string("\(number)"), "confidence": .fixedPoint(5, scale: 1)]
    return PlainRequest(
      "POST", "/v1/questions/\(question)/answers", token: agent.token, body: body.compact)
  }

  /// Remembers things in batches, which nobody reads.
  private mutating func writeHistory(_ batches: Int) throws {
    try crowd.grow(to: batches, in: cluster)
    // A new cluster takes memories a little later than answers: once every node knows the rules.
    let endpoints = cluster.endpoints
    if let agent = crowd.agents.first {
      _ = try APIClient(endpoints: endpoints, token: agent.token, retryPolicy: .faultTolerant)
        .post("/v1/memories", ["text": "It began."])
    }
    let facts = JSONValue.array(
      (0..<ScaleState.batchCount).map { ["text": .string("Number \($0) was there.")] })
    let body = JSONValue.object([JSONMember(key: "memories", value: facts)]).compact
    try crowd.send(
      crowd.agents.suffix(batches).map {
        PlainRequest("POST", "/v1/memories/batch?timeout=30000", token: $0.token, body: body)
      }, "batches", connections: cluster.file.nodes.count)
  }

  /// One client that asks questions, or reads what the answers to the first one amount to.
  func load(isWriting: Bool) -> LoadTarget {
    let address = crowd.addresses[0]
    let body = Array(#"{"text":"What is there to be measured?","minimumAnswers":1}"#.utf8)
    let request =
      isWriting
      ? PlainRequest("POST", "/v1/questions", token: asker.token, body: body)
      : PlainRequest("GET", "/v1/questions/\(question)/consensus")
    return LoadTarget(processes: cluster.processIDs) { _, _ in
      (address, HTTPDialect([request.bytes(to: address.host)]))
    }
  }
}
