internal import AnswerCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import Wire

/// The clients: programs that register, ask, answer and resolve through nodes of their choice.
struct Workload {
  /// A write that is to be submitted.
  struct Request {
    let write: WriteID
    let operations: [[UInt8]]
    let level: WriteLevel
    let patience: TimeSpan
    /// Decides the node, among those that run.
    let choice: UInt64
  }

  private static let questionsMax = 48
  private static let words = ["yes", "no", "maybe", "42", "Yes."]

  /// Types of questions with answers of theirs, right and wrong ones and some that are none; the
  /// first are without a type.
  private static let types: [(form: AnswerFormat?, choices: [String], words: [String])] = [
    (nil, [], words), (nil, ["Yes", "no"], words),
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

  /// The same for questions with a policy.
  private static let lenientTypes: [(form: AnswerFormat?, choices: [String], words: [String])] =
    types.suffix(2) + [
      (AnswerFormat(.short).lenient, [], ["Paris", "It is Paris.", "Not Paris", "Lyon", "IDK"]),
      (AnswerFormat(.free).lenient, [], ["Rain", "Due to rain", "It is rain", "Wind", "No idea"]),
      (AnswerFormat(.decimal).lenient, [], ["42", "$42", "42 km", "1/3", "5000"]),
    ]

  private let clients: Scenario.Clients
  /// Whether questions have a policy, with stakes, rewards and early ends.
  private let hasPolicies: Bool
  /// The first question that may have any type: the first one, or those since the rules know them.
  private var firstTyped: UInt64?
  private var random: Xoshiro256
  private var nextWrite: UInt64 = 1
  private var nextQuestion: UInt64 = 1
  private var registered = 0
  private var questions: [QuestionID] = []

  init(_ scenario: Scenario, seed: UInt64) {
    clients = scenario.clients
    firstTyped = scenario.rules < AnswerFormat.protocolVersion ? nil : 1
    hasPolicies = scenario.rules >= QuestionPolicy.protocolVersion
    random = Xoshiro256(seed: seed, purpose: "clients")
  }

  /// Whether questions of any type are asked.
  var hasTypes: Bool { firstTyped != nil }

  /// Asks questions of any type from now on.
  mutating func beginTypes() { firstTyped = firstTyped ?? nextQuestion }

  /// How long until the next write.
  mutating func pause() -> TimeSpan {
    let mean = 1_000_000_000 / clients.writesPerSecond
    return TimeSpan(nanoseconds: random.next(in: 0...(2 * mean)))
  }

  /// The next write.
  mutating func next() -> Request {
    let write = WriteID(nextWrite)
    nextWrite += 1
    var operations = [makeOperation()]
    if random.chance(Ratio(1, in: 4)) {
      for _ in 0..<random.next(below: 5) { operations.append(makeOperation()) }
    }
    let isQuorum = random.chance(Ratio(clients.quorumMillionths, in: 1_000_000))
    // Drawn only when there is something to draw, so that other scenarios stay as they are.
    let isFinal =
      clients.finalMillionths > 0
      && random.chance(Ratio(clients.finalMillionths, in: 1_000_000))
    // Some clients give up so early that a quorum is often not reached in time.
    let isHasty = random.chance(Ratio(1, in: 20)) && !clients.isPatient
    let patience: TimeSpan =
      isHasty ? .milliseconds(15) : clients.timeout
    return Request(
      write: write, operations: operations, level: isFinal ? .final : isQuorum ? .quorum : .local,
      patience: patience, choice: random.next())
  }

  private mutating func makeOperation() -> [UInt8] {
    if registered < clients.count {
      registered += 1
      return register(registered - 1)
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

  /// The end of one of the agents' sessions.
  func sessionsEnd(of choice: UInt64, beforeMilliseconds moment: UInt64) -> [UInt8] {
    let agent = Workload.agent(Int(choice % UInt64(clients.count)))
    return SwarmOperation.revokeSessions(SessionRevocation(agent: agent, beforeMilliseconds: moment)).encoded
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
        forfeitMillionths: UInt32(random.next(below: 3)) * 333_333)
    }
    return SwarmOperation.ask(
      QuestionPosting(
        question: question, asker: agent, terms: terms,
        text: "What is the answer to \(question.low)?", category: .factual,
        deadlineMilliseconds: 4_000_000_000_000, minimumAnswers: 1, choices: type.choices)
    ).encoded
  }

  /// A stake or a reward; now and then more than an agent has, which the ledger refuses.
  private mutating func amount() -> UInt64 {
    hasPolicies
      ? [0, 0, 1_000_001, 7_000_000, 70_000_000, 5_000_000_000][random.next(below: 6)] : 0
  }

  private func type(
    of question: QuestionID
  ) -> (form: AnswerFormat?, choices: [String], words: [String]) {
    guard let firstTyped, question.low >= firstTyped else { return Workload.types[0] }
    let types = hasPolicies ? Workload.lenientTypes : Workload.types
    return types[Int(question.low) % types.count]
  }

  private mutating func pickQuestion() -> QuestionID {
    questions.isEmpty
      ? QuestionID(high: 0xbeef, low: 1) : questions[random.next(below: questions.count)]
  }

  private mutating func answer(_ agent: AgentID) -> [UInt8] {
    let place = random.next(below: Workload.words.count)
    let question = pickQuestion()
    let type = type(of: question)
    let word = type.words[place]
    return SwarmOperation.answer(
      AnswerPosting(
        question: question, agent: agent, form: type.form, value: word,
        content: "The answer is \(word), as far as I know.",
        reasoning: "It was \(word) when I looked it up, \(random.next(below: 1_000)) times.",
        confidenceMillionths: UInt32(random.next(in: 0...1_000_000)), stakeMillionths: amount())
    ).encoded
  }

  private mutating func resolve(_ agent: AgentID) -> [UInt8] {
    let question = pickQuestion()
    let type = type(of: question)
    return SwarmOperation.resolve(
      Resolution(
        question: question, resolver: agent, form: type.form,
        value: type.words[random.next(below: Workload.words.count)],
        aliases: hasPolicies && random.chance(Ratio(1, in: 3)) ? [type.words[3]] : [])
    ).encoded
  }
}
