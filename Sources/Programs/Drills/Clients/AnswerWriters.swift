internal import JSONText
internal import Platform
internal import ProgramKit

/// Clients that submit numbered answers at `quorum` on a schedule, and one that asks questions at
/// `local` meanwhile.
struct AnswerWriters: Sendable {
  /// The interval between the asker's questions.
  private static let questionMilliseconds = 40

  let quorum = Monitor(WriteLedger())
  let local = Monitor(WriteLedger())
  let threads = ThreadGroup()
  /// The questions that are answered, each by every client at most once.
  let questions: [String]
  private let endpoints: [String]
  private let agents: [DrillAgent]
  private let asker: DrillAgent
  private let answers: Int
  private let milliseconds: Int
  private let busyClients = Monitor(0)

  /// Registers the agents and asks the questions, for `answers` spread over `milliseconds`.
  init(answers: Int, clients: Int, milliseconds: Int, endpoints: [String]) throws {
    (self.answers, self.milliseconds, self.endpoints) = (answers, milliseconds, endpoints)
    agents = try (0..<clients).map { try DrillAgent($0, at: endpoints, level: "quorum") }
    asker = try DrillAgent(clients, at: endpoints, level: "quorum")
    let client = APIClient(endpoints: endpoints, token: asker.token, retryPolicy: .faultTolerant)
    questions = try (0..<(answers + clients - 1) / clients).map { number in
      defer { client.failOver() }
      return try client.post("/v1/questions?consistency=quorum", DrillClient.question(number))
        .id(of: "a question")
    }
  }

  /// Whether any client still has answers to submit.
  var isBusy: Bool { busyClients.value > 0 }
  /// The number of acknowledged answers.
  var acknowledged: Int { quorum.read { $0.acknowledged.count } }
  /// Responses that no fault explains.
  var unexpected: [String] { quorum.value.unexpected + local.value.unexpected }

  /// Starts the threads for a range of answers. The threads of earlier ranges must have finished.
  func start(_ numbers: Range<Int>) {
    let now = SystemClock.milliseconds
    for ledger in [quorum, local] { ledger.update { $0.lastMilliseconds = now } }
    busyClients.update { $0 = agents.count }
    for index in agents.indices {
      threads.start {
        let start = numbers.lowerBound + index
        let client = DrillClient(
          index, as: agents[start % agents.count], endpoints: endpoints, level: "quorum", quorum,
          threads)
        for number in stride(from: start, to: numbers.upperBound, by: agents.count) {
          // Space writes evenly, so that any gap is caused by the cluster and not by the clients.
          let due = now + (number - numbers.lowerBound) * milliseconds / answers
          SystemClock.pause(milliseconds: due - SystemClock.milliseconds)
          guard !threads.isCancelled else { break }
          answer(number, client)
        }
        busyClients.update { $0 -= 1 }
      }
    }
    threads.start {
      let client = DrillClient(0, as: asker, endpoints: endpoints, level: "local", local, threads)
      // Question numbers are offset by the first answer number, so that no two loads ask the same
      // question.
      for number in (questions.count + numbers.lowerBound)... {
        guard isBusy, !threads.isCancelled else { return }
        client.ask(number)
        SystemClock.pause(milliseconds: Self.questionMilliseconds)
      }
    }
  }

  /// Returns, for each node, the acknowledged writes that are missing or differ.
  func missing() throws -> [[String]] {
    let acknowledgedNumbers = Set(quorum.value.acknowledged.map(\.number))
    return try Threads.map(endpoints) { endpoint in
      let reader = APIClient(endpoints: [endpoint])
      var missing: [String] = []
      for (index, question) in questions.enumerated() {
        var contents: [String: String] = [:]
        try reader.forEachPage(of: "answers", at: "/v1/questions/\(question)/answers") { page in
          for row in page { contents[row["agent"]?.string ?? ""] = row["content"]?.string }
          return true
        }
        for (number, agent) in zip((index * agents.count)..., agents)
        where acknowledgedNumbers.contains(number) && contents[agent.id] != Self.content(number) {
          missing.append("answer \(number)")
        }
      }
      let listedIDs = try DrillCheck.questions(reader)
      let lostIDs = (questions + local.value.ids).filter { !listedIDs.contains($0) }
      return missing + lostIDs.map { "question \($0)" }
    }
  }

  private static func content(_ number: Int) -> String { "answer \(number) of the drill" }

  private func answer(_ number: Int, _ client: DrillClient) {
    let body: JSONValue = [
      "value": .string("choice \(number % 5)"), "content": .string(Self.content(number)),
      "reasoning": "it follows from the number of the answer",
      "confidence": .fixedPoint(5, scale: 1),
    ]
    client.post(number, "/v1/questions/\(questions[number / agents.count])/answers", body)
  }
}
