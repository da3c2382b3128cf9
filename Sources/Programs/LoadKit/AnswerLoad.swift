internal import JSONText
internal import ProgramKit

/// A workload of agents that answer questions on a cluster's nodes, at full speed or at a fixed
/// rate.
package struct AnswerLoad {
  /// The number of questions created up front. An agent that has answered all of them is replaced
  /// with a new one.
  package static let questionCount = 2_000

  private let generator: LoadGenerator
  private var clients: [IngestClient]

  /// Asks the questions, waits until every node has them, and spreads clients over the nodes.
  package init(endpoints: [String], processes: [Int32] = [], clientCount: Int, bytes: Int) throws {
    generator = LoadGenerator(processes: processes)
    let total = AnswerLoad.questionCount
    let threads = 32
    let questions = try Threads.map(Array(0..<threads)) { index in
      let count = total / threads + (index < total % threads ? 1 : 0)
      return try AnswerLoad.ask(count, at: index % endpoints.count, endpoints)
    }
    _ = try NodeInspection(endpoints).states()
    let workload = IngestWorkload(questions: questions.flatMap(\.self), bytes: bytes)
    clients = (0..<clientCount).map {
      IngestClient(endpoint: endpoints[$0 % endpoints.count], workload: workload)
    }
  }

  private static func ask(_ count: Int, at home: Int, _ endpoints: [String]) throws -> [String] {
    func client(_ token: String?) -> APIClient {
      APIClient(
        endpoints: endpoints, preferredIndex: home, token: token, retryPolicy: .faultTolerant)
    }
    let asker = AgentRegistration("bench asker", "Asks questions to be answered", "ask")
    _ = try client(nil).register(asker)
    let askerClient = client(asker.token)
    return try (0..<count).map { _ in
      try askerClient.post(
        "/v1/questions?consistency=quorum",
        ["text": "What is there to be measured?", "minimumAnswers": .number(1)]
      ).id(of: "a question")
    }
  }

  /// Runs the first `count` clients, or all; a client's failure is in the result.
  package mutating func run(
    _ pattern: AnswerPattern, seconds: Int, clients count: Int = .max
  ) throws -> LoadStatistics {
    try generator.run(&clients, first: min(count, clients.count), pattern, seconds: seconds)
  }

  /// Submits answers from all clients at `final`, in batches or one by one. Throws if a client
  /// fails.
  package mutating func submitFinal(seconds: Int, inBatches: Bool) throws {
    let pattern = AnswerPattern(phase: inBatches ? .batch : .single, level: "final")
    if let fault = try run(pattern, seconds: seconds).fault { throw WorkFailure(fault) }
  }
}
