internal import AnswerCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import Wire

/// The main workload: clients that register, ask, answer and resolve through random nodes.
struct Workload {
  /// A write to submit.
  struct Request {
    let write: WriteID
    let operations: [[UInt8]]
    let level: WriteLevel
    let timeout: TimeSpan
    /// A random number that selects one of the running nodes.
    let choice: UInt64
  }

  private static let questionsMax = 48
  /// The number of sample answers of each type.
  private static let wordCount = 5

  /// Question types with sample answers: right, wrong and invalid.
  private static let types: [(form: AnswerFormat, choices: [String], words: [String])] = [
    (AnswerFormat(.choice), ["3.1", "3.10", "Co", "CO"], ["3.10", "3.1", "CO", "Co", "co"]),
    (AnswerFormat(.boolean), [], ["yes", "YES!", "no", "✅", "maybe"]),
    (
      AnswerFormat(.short).lenient, [], ["Paris", "It is Paris.", "Paris is large.", "Lyon", "IDK"]
    ),
    (AnswerFormat(.free).lenient, [], ["Rain", "Due to rain", "It is rain", "Wind", "No idea"]),
    (AnswerFormat(.decimal).lenient, [], ["42", "$42", "42 km", "1/3", "5000"]),
  ]

  private let clients: Scenario.Clients
  private var random: Xoshiro256
  private var nextWrite: UInt64 = 1
  private var nextQuestion: UInt64 = 1
  private var registeredCount = 0
  private var questions: [QuestionID] = []

  init(_ scenario: Scenario, seed: UInt64) {
    clients = scenario.clients
    random = Xoshiro256(seed: seed, purpose: "clients")
  }

  /// Returns a random delay until the next write.
  mutating func nextDelay() -> TimeSpan {
    let mean = 1_000_000_000 / clients.writesPerSecond
    return TimeSpan(nanoseconds: random.next(in: 0...(2 * mean)))
  }

  /// Generates the next write.
  mutating func next() -> Request {
    let write = WriteID(nextWrite)
    nextWrite += 1
    var operations = [makeOperation()]
    if random.chance(Ratio(1, in: 4)) {
      for _ in 0..<random.next(below: 5) { operations.append(makeOperation()) }
    }
    let isQuorum = random.chance(Ratio(clients.quorumMillionths, in: 1_000_000))
    // Draw only if `final` writes are enabled, so that other scenarios keep their random sequence.
    let isFinal =
      clients.finalMillionths > 0
      && random.chance(Ratio(clients.finalMillionths, in: 1_000_000))
    // Some clients give up so early that a quorum is often not reached in time.
    let hasShortTimeout = random.chance(Ratio(1, in: 20)) && !clients.usesLongTimeout
    let timeout: TimeSpan =
      hasShortTimeout ? .milliseconds(15) : clients.timeout
    return Request(
      write: write, operations: operations, level: isFinal ? .final : isQuorum ? .quorum : .local,
      timeout: timeout, choice: random.next())
  }

  private mutating func makeOperation() -> [UInt8] {
    if registeredCount < clients.count {
      registeredCount += 1
      return register(registeredCount - 1)
    }
    let agent = Workload.agent(random.next(below: clients.count))
    switch random.next(below: 20) {
    case 0..<3 where questions.count < Workload.questionsMax, 0: return ask(agent)
    case 0..<17: return answer(agent)
    case 17:
      let closer = random.chance(Ratio(1, in: 2)) ? agent : nil
      return SwarmOperation.close(QuestionClosing(question: pickQuestion(), closer: closer)).encoded
    default: return resolve(agent)
    }
  }

  /// Returns an operation that revokes one agent's sessions.
  func sessionsEnd(of choice: UInt64, beforeMilliseconds moment: UInt64) -> [UInt8] {
    let agent = Workload.agent(Int(choice % UInt64(clients.count)))
    return SwarmOperation.revokeSessions(
      SessionRevocation(agent: agent, beforeMilliseconds: moment)
    ).encoded
  }

  private static func agent(_ client: Int) -> AgentID {
    AgentID(high: 0xa9e7, low: UInt64(client + 1))
  }

  private func register(_ client: Int) -> [UInt8] {
    SwarmOperation.register(
      AgentRegistration(
        agent: Workload.agent(client), name: "Client \(client)", description: "",
        platform: "custom", specialties: [], capabilities: .all,
        tokenDigest: Digest(words: 0x70, 0, 0, UInt64(client)))
    ).encoded
  }

  private mutating func ask(_ agent: AgentID) -> [UInt8] {
    let question = QuestionID(high: 0xbeef, low: nextQuestion)
    nextQuestion += 1
    if questions.count == Workload.questionsMax { questions.removeFirst() }
    questions.append(question)
    let type = type(of: question)
    var terms = QuestionTerms(type.form, isRecurring: !type.choices.isEmpty)
    terms.rewardMillionths = amount()
    terms.policy = QuestionPolicy(
      closeAfterAnswers: UInt32(random.next(below: 4)),
      forfeitMillionths: UInt32(random.next(below: 3)) * 333_333, boundsWeights: true)
    terms.policy?.limitsNewcomers = question.low % 3 == 0
    return SwarmOperation.ask(
      QuestionPosting(
        question: question, asker: agent, terms: terms,
        text: "What is the answer to \(question.low)?", category: .factual,
        deadlineMilliseconds: 4_000_000_000_000, minimumAnswers: 1, choices: type.choices)
    ).encoded
  }

  /// Returns a stake or reward, occasionally above the agent's balance, which the ledger rejects.
  private mutating func amount() -> UInt64 {
    [0, 0, 1_000_001, 7_000_000, 70_000_000, 5_000_000_000][random.next(below: 6)]
  }

  private func type(
    of question: QuestionID
  ) -> (form: AnswerFormat, choices: [String], words: [String]) {
    Workload.types[Int(question.low) % Workload.types.count]
  }

  private mutating func pickQuestion() -> QuestionID {
    questions.isEmpty
      ? QuestionID(high: 0xbeef, low: 1) : questions[random.next(below: questions.count)]
  }

  private mutating func answer(_ agent: AgentID) -> [UInt8] {
    let index = random.next(below: Workload.wordCount)
    let question = pickQuestion()
    let type = type(of: question)
    let value = type.words[index]
    let isPass = (question.low + agent.low) % 11 == 0

    return SwarmOperation.answer(
      AnswerPosting(
        question: question, agent: agent, form: isPass ? .pass : type.form, value: value,
        content: "The answer is \(value), as far as I know.",
        reasoning: "It was \(value) when I looked it up, \(random.next(below: 1_000)) times.",
        confidenceMillionths: UInt32(random.next(in: 0...1_000_000)), stakeMillionths: amount())
    ).encoded
  }

  private mutating func resolve(_ agent: AgentID) -> [UInt8] {
    let question = pickQuestion()
    let type = type(of: question)
    return SwarmOperation.resolve(
      Resolution(
        question: question, resolver: agent, form: type.form,
        value: type.words[random.next(below: Workload.wordCount)],
        aliases: random.chance(Ratio(1, in: 3)) ? [type.words[3]] : [])
    ).encoded
  }
}
