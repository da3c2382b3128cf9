internal import Configuration
internal import Primitives
internal import HTTPClient
internal import JSONText
internal import LoadKit
internal import ProgramKit

/// A load that takes questions through their full lifecycle: asked, answered at `final` by every
/// agent, closed, and one in ten resolved.
struct LifecycleLoad: Sendable {
  /// The agents, each of which answers every question.
  static let agentCount = 100
  /// The connections over which one node's share of the load is sent.
  private static let connectionsPerNode = 8

  private let endpoints: [String]
  private let asker = AgentRegistration("bench asker", "Asks and resolves", "ask", "resolve")
  private let agents: [(id: String, token: String)]
  private let settings: AnswerSettings
  /// The questions that are closed and have no ground truth yet.
  private(set) var unresolved: [String] = []
  /// The answers that were acknowledged so far.
  private(set) var answerCount = 0

  init(_ cluster: LocalCluster, _ settings: AnswerSettings) throws {
    (endpoints, self.settings) = (cluster.endpoints, settings)
    let token = try OperatorToken(contentsOf: cluster.file.operatorTokenFile).text
    let client = APIClient(endpoints: endpoints, token: token, retryPolicy: .faultTolerant)
    _ = try client.register(asker)
    agents = try (0..<LifecycleLoad.agentCount).map { _ in
      let agent = AgentRegistration("bench agent", "Answers to be measured")
      return (try client.register(agent), agent.token)
    }
    try cluster.settle()
  }

  /// Runs rounds of one batch of questions per node, until there are `target` answers.
  mutating func run(until target: Int) throws {
    while answerCount < target {
      let questionIDs = try Threads.map(Array(endpoints.indices)) { [self] in try runRound(at: $0) }
      unresolved += questionIDs.joined()
      answerCount += endpoints.count * settings.batchCount * agents.count
    }
  }

  /// Declares the ground truth of questions, through all nodes at once.
  func resolve(_ questions: ArraySlice<String>) throws {
    _ = try Threads.map(Array(endpoints.indices)) { node in
      let share = questions.enumerated().filter { $0.offset % endpoints.count == node }
      try post(
        share.map { "/v1/questions/\($0.element)/resolve" }, ["value": "benchmark"], at: node)
    }
  }

  /// Asks `count` questions at a node, and returns their IDs.
  @discardableResult func ask(_ count: Int, level: String = "local", at node: Int) throws
    -> [String]
  {
    let body: JSONValue = ["text": "What is there to be measured?", "minimumAnswers": .number(1)]
    return try post(Array(repeating: "/v1/questions", count: count), body, level: level, at: node)
      .map { try $0.id(of: "a question") }
  }

  private func runRound(at node: Int) throws -> ArraySlice<String> {
    let questions = try ask(settings.batchCount, at: node)
    let workload = IngestWorkload(questions: questions, bytes: settings.bytes)
    _ = try send(
      agents.map { ("/v1/agents/\($0.id)/answers/batch?consistency=final", $0.token) },
      workload.batchBody(questions.indices),
      at: node
    ) { reply in
      guard try IngestClient.accepted(in: reply) == questions.count else {
        throw WorkFailure("some answers of a batch were refused")
      }
    }
    try post(questions.map { "/v1/questions/\($0)/close" }, [:], at: node)
    let tenth = questions.count / 10
    try post(
      questions.prefix(tenth).map { "/v1/questions/\($0)/resolve" }, ["value": "benchmark"],
      at: node)
    return questions.dropFirst(tenth)
  }

  @discardableResult private func post(
    _ paths: [String], _ body: JSONValue, level: String = "local", at node: Int
  ) throws -> [JSONValue] {
    try send(paths.map { ("\($0)?consistency=\(level)", asker.token) }, body.compact, at: node) {
      try JSONValue.parse($0)
    }
  }

  private func send<Value: Sendable>(
    _ requests: [(path: String, token: String)],
    _ body: @autoclosure @escaping @Sendable () -> [UInt8], at node: Int,
    read: @escaping @Sendable ([UInt8]) throws -> Value
  ) throws -> [Value] {
    let count = min(requests.count, LifecycleLoad.connectionsPerNode)
    return try Threads.map(Array(0..<count)) { first in
      let connection = HTTPConnection(responseBytesMax: 1 << 20)
      return try stride(from: first, to: requests.count, by: count).map { index in
        let url = APIClient.url(of: requests[index].path + "&timeout=30000", at: endpoints[node])
        let headers = [
          HTTPField("Content-Type", "application/json"),
          HTTPField("Authorization", "Bearer \(requests[index].token)"),
        ]
        let body = body()
        var backoff = Backoff(milliseconds: 60_000)
        while true {
          let response = try connection.send(method: "POST", url: url, headers: headers, body: body)
          if response.status < 300 { return try read(response.body) }
          guard response.status == 503, backoff.wait() else { throw APIRefusal(response) }
        }
      }
    }.flatMap(\.self)
  }
}
