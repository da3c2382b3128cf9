internal import Configuration
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// A cluster whose data grows along one axis.
struct ScaleState: Sendable {
  /// Operations per batch when writing the history.
  private static let batchCount = 500

  private let cluster: LocalCluster
  private var pool: AgentPool
  private let asker: AgentRegistration
  /// The question that is read.
  private let question: String
  private var answers = 0
  private var operations = 0

  /// Asks the question.
  init(_ cluster: LocalCluster) throws {
    self.cluster = cluster
    pool = AgentPool(cluster)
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

  /// Grows one dimension to `count`.
  mutating func grow(_ axis: ScaleAxis, to count: Int) throws {
    switch axis {
    case .nodes: break
    case .agents: try pool.grow(to: count, in: cluster)
    case .answers:
      try pool.grow(to: count, in: cluster)
      try pool.send(
        pool.agents[answers..<max(count, answers)].enumerated().map { number, agent in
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
      "POST", "/v1/questions/\(question)/answers?consistency=local", token: agent.token,
      body: body.compact)
  }

  /// Writes batches of memories that are never read.
  private mutating func writeHistory(_ batches: Int) throws {
    try pool.grow(to: batches, in: cluster)
    // A new cluster accepts memories slightly later than answers: once the required protocol
    // version is active on every node.
    let endpoints = cluster.endpoints
    if let agent = pool.agents.first {
      _ = try APIClient(endpoints: endpoints, token: agent.token, retryPolicy: .faultTolerant)
        .post("/v1/memories", ["text": "It began."])
    }
    let facts = JSONValue.array(
      (0..<ScaleState.batchCount).map { ["text": .string("Number \($0) was there.")] })
    let body = JSONValue.object([JSONMember(key: "memories", value: facts)]).compact
    try pool.send(
      pool.agents.suffix(batches).map {
        PlainRequest(
          "POST", "/v1/memories/batch?consistency=local&timeout=30000", token: $0.token, body: body)
      }, "batches", connections: cluster.file.nodes.count)
  }

  /// Returns the load of one client that asks questions, or reads the outcome of the first one, at
  /// `local`.
  func load(isWriting: Bool) -> LoadTarget {
    let address = pool.addresses[0]
    let body = Array(#"{"text":"What is there to be measured?","minimumAnswers":1}"#.utf8)
    let request =
      isWriting
      ? PlainRequest("POST", "/v1/questions?consistency=local", token: asker.token, body: body)
      : PlainRequest("GET", "/v1/questions/\(question)/consensus?consistency=local")
    return LoadTarget(processes: cluster.processIDs) { _, _ in
      (address, HTTPCodec([request.bytes(to: address.host)]))
    }
  }
}
