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
  private static let values = ["yes", "no", "maybe", "42", "Yes."]

  /// Question types with sample answers: right, wrong and invalid. The first two are untyped.
  private static let types: [(form: AnswerFormat?, choices: [String], words: [String])] = [
    (nil, [], values), (nil, ["Yes", "no"], values),
    (
      AnswerFormat(.short), [], ["Hà Nội", "hà nội.", "Ha\u{300} No\u{302}\u{323}i", "5 km", "5km"]
    ),
    (
      AnswerFormat(.decimal, unit: "km", toleranceMillionths: 500_000), [],
      ["5", "5.1 km", "5000 m", "7", "3,5"]
    ),
    (AnswerFormat(.choice), ["3.1", "3.10", "Co", "CO"], ["3.10", "3.1", "CO", "Co", "co"]),
    (AnswerFormat(.boolean), [], ["yes", "YES!", "no", "✅", "maybe"]),
  ]

  /// Question types with sample answers, for questions with a policy.
  private static let lenientTypes: [(form: AnswerFormat?, choices: [String], words: [String])] =
    types.suffix(2) + [
      (AnswerFormat(.short), [], ["Paris", "It is Paris.", "Paris is large.", "Lyon", "IDK"]),
      (AnswerFormat(.free), [], ["Rain", "Due to rain", "It is rain", "Wind", "No idea"]),
      (AnswerFormat(.decimal), [], ["42", "$42", "42 km", "1/3", "5000"]),
    ]

  private let clients: Scenario.Clients
  /// Whether questions have a policy, with stakes, rewards and early closing.
  private let hasPolicies: Bool
  private let version: UInt16
  /// The first question that may be typed; `nil` until the protocol version supports types.
  private var firstTyped: UInt64?
  private var random: Xoshiro256
  private var nextWrite: UInt64 = 1
  private var nextQuestion: UInt64 = 1
  private var registeredCount = 0
  private var questions: [QuestionID] = []

  init(_ scenario: Scenario, seed: UInt64) {
    clients = scenario.clients
    firstTyped = scenario.protocolVersion < AnswerFormat.protocolVersion ? nil : 1
    version = scenario.protocolVersion
    hasPolicies = scenario.protocolVersion >= QuestionPolicy.protocolVersion
    random = Xoshiro256(seed: seed, purpose: "clients")
  }

  /// Whether typed questions are enabled.
  var hasTypes: Bool { firstTyped != nil }

  /// Enables typed questions from now on.
  mutating func enableTypes() { firstTyped = firstTyped ?? nextQuestion }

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
    case 17 where hasPolicies:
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
    var terms = type.form.map { QuestionTerms($0, isRecurring: !type.choices.isEmpty) }
    if hasPolicies {
      terms?.rewardMillionths = amount()
      terms?.policy = QuestionPolicy(
        closeAfterAnswers: UInt32(random.next(below: 4)),
        forfeitMillionths: UInt32(random.next(below: 3)) * 333_333,
        boundsWeights: version >= AnswerFormat.wholeAnswerVersion)
      terms?.policy?.limitsNewcomers =
        version >= AnswerFormat.wholeAnswerVersion && question.low % 3 == 0
    }
    return SwarmOperation.ask(
      QuestionPosting(
        question: question, asker: agent, terms: terms,
        text: "What is the answer to \(question.low)?", category: .factual,
        deadlineMilliseconds: 4_000_000_000_000, minimumAnswers: 1, choices: type.choices)
    ).encoded
  }

  /// Returns a stake or reward, occasionally above the agent's balance, which the ledger rejects.
  private mutating func amount() -> UInt64 {
    hasPolicies
      ? [0, 0, 1_000_001, 7_000_000, 70_000_000, 5_000_000_000][random.next(below: 6)] : 0
  }

  private func type(
    of question: QuestionID
  ) -> (form: AnswerFormat?, choices: [String], words: [String]) {
    guard let firstTyped, question.low >= firstTyped else { return Workload.types[0] }
    let types = hasPolicies ? Workload.lenientTypes : Workload.types
    let (form, choices, words) = types[Int(question.low) % types.count]
    return (choices.isEmpty ? form?.lenient(under: version) : form, choices, words)
  }

  private mutating func pickQuestion() -> QuestionID {
    questions.isEmpty
      ? QuestionID(high: 0xbeef, low: 1) : questions[random.next(below: questions.count)]
  }

  private mutating func answer(_ agent: AgentID) -> [UInt8] {
    let index = random.next(below: Workload.values.count)
    let question = pickQuestion()
    let type = type(of: question)
    let value = type.words[index]
    let isPass =
      version >= AnswerFormat.pass.protocolVersion && (question.low + agent.low) % 11 == 0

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
        value: type.words[random.next(below: Workload.values.count)],
        aliases: hasPolicies && random.chance(Ratio(1, in: 3)) ? [type.words[3]] : [])
    ).encoded
  }
}
