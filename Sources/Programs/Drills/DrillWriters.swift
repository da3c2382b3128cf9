internal import JSONText
internal import Platform
internal import ProgramKit

/// Who writes in a drill and to what, fixed before the load begins.
struct DrillCast: Sendable {
  /// An agent and its secret.
  struct Agent: Sendable {
    let id: String
    let token: String
  }

  /// Where the nodes are, in order.
  let endpoints: [String]
  /// One agent per client, and a last one that asks questions with `local`.
  let agents: [Agent]
  /// The questions that are answered.
  let questions: [String]

  /// The agent that gives answer `number`.
  func agent(ofAnswer number: Int) -> Agent { agents[number % (agents.count - 1)] }

  /// The question that answer `number` is given to.
  func question(ofAnswer number: Int) -> String { questions[number / (agents.count - 1)] }

  /// What answer `number` says.
  static func content(ofAnswer number: Int) -> String { "answer \(number) of the drill" }

  /// Registers the agents and asks the questions while everything is well.
  init(_ plan: KillPlan, endpoints: [String]) throws {
    self.endpoints = endpoints
    agents = try (0...plan.clients).map { try DrillCast.register($0, endpoints, level: "quorum") }
    let asker = APIClient(
      endpoints: endpoints, token: agents[plan.clients].token, persistence: .patient)
    questions = try (0..<plan.questions).map { number in
      defer { asker.turn() }
      return try asker.post("/v1/questions?consistency=quorum", DrillCast.question(number))
        .id(of: "a question")
    }
  }

  /// Registers an agent.
  static func register(_ number: Int, _ endpoints: [String], level: String) throws -> Agent {
    let agent = AgentRegistration("drill \(number)", "writes during a drill")
    let client = APIClient(
      endpoints: endpoints, preferred: number % endpoints.count, persistence: .patient)
    return Agent(id: try client.register(agent, level: level), token: agent.token)
  }

  /// The body that asks question `number`.
  static func question(_ number: Int) -> JSONValue {
    ["text": .string("What is number \(number) of the drill?")]
  }
}

/// The threads that write in a drill.
enum DrillWriters {
  /// How long the asker rests between two questions, in milliseconds.
  private static let questionMilliseconds = 40

  /// Starts a thread per client and one that asks; the ledger says when the clients are done.
  ///
  /// Loads one after the other each give the answers of `numbers`, all of them by default.
  static func start(
    _ plan: KillPlan, _ cast: DrillCast, _ ledger: DrillLedger, _ numbers: Range<Int>? = nil
  ) -> [WorkerThread] {
    let numbers = numbers ?? 0..<plan.answers
    let startMilliseconds =
      MonotonicClock.milliseconds - plan.dueMilliseconds(ofAnswer: numbers.lowerBound)
    ledger.begin(atMilliseconds: MonotonicClock.milliseconds)
    let clients = (0..<plan.clients).map { first in
      WorkerThread {
        let start = numbers.lowerBound + first
        // All answers of a client are those of one agent.
        let client = DrillClient(
          endpoints: cast.endpoints, first: first, token: cast.agent(ofAnswer: start).token
        ) { ledger.isCancelled }
        for number in stride(from: start, to: numbers.upperBound, by: plan.clients) {
          let due = startMilliseconds + plan.dueMilliseconds(ofAnswer: number)
          MonotonicClock.pause(milliseconds: due - MonotonicClock.milliseconds)
          guard !ledger.isCancelled else { break }
          answer(number, client, cast, ledger)
        }
        ledger.update { $0.busyClients -= 1 }
      }
    }
    // Numbers of questions count from that of the answers, so that no two loads ask the same.
    let firstQuestion = cast.questions.count + numbers.lowerBound
    return clients + [WorkerThread { ask(firstQuestion, cast, ledger) }]
  }

  private static func answer(
    _ number: Int, _ client: DrillClient, _ cast: DrillCast, _ ledger: DrillLedger
  ) {
    let body: JSONValue = [
      "value": .string("choice \(number % 5)"),
      "content": .string(DrillCast.content(ofAnswer: number)),
      "reasoning": "it follows from the number of the answer",
      "confidence": .fixedPoint(5, scale: 1),
    ]
    let outcome = client.post(
      "/v1/questions/\(cast.question(ofAnswer: number))/answers", body, level: "quorum")
    ledger.update { state in
      if state.quorum.note(outcome, client) { state.answers[number] = true }
      if case .surprise(let text) = outcome { state.note(text) }
    }
  }

  /// Asks questions with `local`, one after the other, as long as the clients answer.
  private static func ask(_ firstQuestion: Int, _ cast: DrillCast, _ ledger: DrillLedger) {
    let asker = cast.agents[cast.agents.count - 1]
    let client = DrillClient(endpoints: cast.endpoints, first: 0, token: asker.token) {
      ledger.isCancelled
    }
    var number = firstQuestion
    while ledger.isBusy, !ledger.isCancelled {
      let outcome = client.post("/v1/questions", DrillCast.question(number), level: "local")
      number += 1
      ledger.update { state in
        if state.local.note(outcome, client), case .confirmed(let body) = outcome,
          let id = body["id"]?.string
        {
          state.localQuestions.append(id)
        }
        if case .surprise(let text) = outcome { state.note(text) }
      }
      MonotonicClock.pause(milliseconds: questionMilliseconds)
    }
  }
}

extension DrillLedger.Tier {
  /// Counts how a write ended; true when it was confirmed.
  mutating func note(_ outcome: DrillClient.Outcome, _ client: DrillClient) -> Bool {
    let counts = client.takeTrouble()
    retried += counts.retried
    unknown += counts.unknown
    switch outcome {
    case .confirmed:
      confirm(atMilliseconds: MonotonicClock.milliseconds)
      return true
    case .undecided: undecided += 1
    case .surprise: break
    }
    return false
  }
}
