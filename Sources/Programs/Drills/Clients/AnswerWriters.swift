internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit

/// Agents that submit numbered answers at `quorum` on a schedule, and one that asks questions at
/// `local` meanwhile.
struct AnswerWriters: Sendable {
  /// The interval between the asker's questions.
  private static let questionMilliseconds = 40

  let load: DrillLoad
  /// The questions that are answered, each by every client at most once.
  let questions: [String]
  /// The number of agents that answer. The asker comes after them.
  private let clients: Int
  private let answers: Int
  private let milliseconds: Int
  private let busyClients = Monitor(0)

  /// Registers the agents and asks the questions, for `answers` spread over `milliseconds`.
  init(answers: Int, clients: Int, milliseconds: Int, _ cluster: LocalCluster) throws {
    self.answers = answers
    self.clients = clients
    self.milliseconds = milliseconds
    load = try DrillLoad(agents: clients + 1, cluster)
    let asker = APIClient(
      endpoints: cluster.endpoints, token: load.clients.writer(clients).token,
      retryPolicy: .faultTolerant
    )
    questions = try (0..<(answers + clients - 1) / clients).map { number in
      defer { asker.failOver() }
      return try asker.post("/v1/questions?consistency=quorum", DrillLoad.question(number))
        .id(of: "a question")
    }
    let check = DrillCheck(endpoints: cluster.endpoints)
    guard check.waitUntilEqual(milliseconds: DrillCheck.timeoutMilliseconds) != nil else {
      throw WorkFailure("the nodes did not converge before the load began")
    }
  }

  /// Whether any client still has answers to submit.
  var isBusy: Bool { busyClients.value > 0 }
  /// The number of acknowledged answers.
  var acknowledged: Int { load.tally(.quorum).acknowledgedCount }

  /// Starts the threads for a range of answers. The threads of earlier ranges must have finished.
  func start(_ numbers: Range<Int>) {
    let now = SystemClock.nanoseconds
    let threads = load.threads
    busyClients.update { $0 = clients }
    for first in numbers.lowerBound..<numbers.lowerBound + clients {
      threads.start {
        let agent = load.agent(first % clients)
        for number in stride(from: first, to: numbers.upperBound, by: clients) {
          let offset = (number - numbers.lowerBound) * milliseconds / answers
          guard threads.wait(until: now + UInt64(offset) * 1_000_000) else { break }
          answer(number, by: agent)
        }
        busyClients.update { $0 -= 1 }
      }
    }
    threads.start {
      let asker = load.agent(clients)
      // Question numbers are offset by the first answer number, so that no two loads ask the same
      // question.
      for number in (questions.count + numbers.lowerBound)... {
        guard isBusy, !threads.isCancelled else { return }
        load.post("/v1/questions", DrillLoad.question(number), at: .local, by: asker)
        SystemClock.pause(milliseconds: Self.questionMilliseconds)
      }
    }
  }

  private func answer(_ number: Int, by agent: ScenarioAgent) {
    let content = "answer \(number) of the drill"
    let body: JSONValue = [
      "value": .string("choice \(number % 5)"), "content": .string(content),
      "reasoning": "it follows from the number of the answer",
      "confidence": .fixedPoint(5, scale: 1),
    ]
    let path = "/v1/questions/\(questions[number / clients])/answers"
    // One page holds the answers of all clients.
    let read = ScenarioLog.Read(
      path: "\(path)?limit=\(clients)", text: content,
      author: load.clients.writer(number % clients).id)
    load.post(path, body, at: .quorum, by: agent, expecting: read)
  }
}
