import AnswerCore
import ExecutionCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// A ledger with a judge, experts that were right three times, and agents without a track record.
private struct Crowd {
  private static let judge: UInt64 = 1

  var history: History
  let experts: [UInt64]
  let newcomers: [UInt64]
  /// The number of the latest question, and its form.
  private var number: UInt64 = 0
  private var form = AnswerFormat(.choice)

  init(experts: UInt64 = 3, newcomers: UInt64 = 40, version: UInt16 = ProtocolVersion.latest) throws
  {
    history = try History(version: version)
    self.experts = Array(10..<10 + experts)
    self.newcomers = Array(100..<100 + newcomers)
    let agents = (self.experts + self.newcomers).map { Make.register($0) }
    try accept([Make.register(Self.judge, [.ask, .resolve])] + agents)
    for _ in 0..<3 {
      try ask()
      try answer("yes", by: self.experts)
      try accept([Make.resolve(number, by: Self.judge, "yes", form: form)])
    }
  }

  var question: QuestionID { Make.question(number) }
  var phase: QuestionPhase? { history.ledger.question(question)?.phase }

  mutating func run(_ operations: [SwarmOperation]) throws -> Set<ResultCode> {
    var codes: Set<ResultCode> = []
    for start in stride(from: 0, to: operations.count, by: 250) {
      let bundle = Array(operations.dropFirst(start).prefix(250))
      codes.formUnion(try history.run(at: history.ledger.timestamp + 10, bundle))
    }
    return codes
  }

  mutating func accept(_ operations: [SwarmOperation]) throws {
    try #require(run(operations).isSubset(of: [.accepted]))
  }

  mutating func ask(
    _ kind: AnswerFormat.Kind = .choice, by asker: UInt64 = Crowd.judge,
    in category: QuestionCategory = .factual,
    _ change: (inout QuestionTerms) -> Void = { _ in }
  ) throws {
    number += 1
    form = kind == .choice ? AnswerFormat(kind) : AnswerFormat(kind).lenient
    var terms = QuestionTerms(form, policy: QuestionPolicy(boundsWeights: true))
    terms.policy?.limitsNewcomers = true
    terms.policy?.isStrict = form.readsWholeAnswer
    change(&terms)
    let posting = QuestionPosting(
      question: question, asker: Make.agent(asker), terms: terms, text: "What is in it?",
      category: category, deadlineMilliseconds: history.ledger.timestamp + 60_000,
      minimumAnswers: 3, choices: kind == .choice ? ["yes", "no"] : [])
    try accept([.ask(posting)])
  }

  func posting(_ value: String, by agent: UInt64) -> AnswerPosting {
    AnswerPosting(
      question: question, agent: Make.agent(agent), form: form, value: value,
      content: "It is what it is.", reasoning: "Because everybody knows it well.",
      confidenceMillionths: 500_000, stakeMillionths: 0)
  }

  mutating func answer(_ value: String, by agents: some Sequence<UInt64>) throws {
    try accept(agents.map { .answer(posting(value, by: $0)) })
  }

  mutating func timeOut() throws {
    let lifecycle = try #require(history.ledger.question(question))
    try history.tick(at: max(history.ledger.timestamp, lifecycle.ends) + 1_000)
  }

  /// The stored decision on the latest question.
  func decision() throws -> OutcomeSummary {
    let row = history.rows(of: Ledger.decisionPartSchema).first {
      $0.values[0] == .bytes(question.bytes) && $0.values[1] == .integer(0)
    }
    return try StoredDecision(Ledger.decisionPart(#require(row))).summary
  }

  /// Whether the decision shows the answer of an expert.
  func isLedByExpert() throws -> Bool {
    let leader = try decision().groups.first?.representative
    return experts.contains { Make.agent($0) == leader }
  }
}

/// The limit that keeps agents without a track record from outvoting established ones.
struct NewcomerTests {
  @Test(arguments: [40, 4_000] as [UInt64])
  func `established agents reach their consensus against any number of new names`(count: UInt64)
    throws
  {
    var crowd = try Crowd(newcomers: count)
    try crowd.ask()
    try crowd.answer("yes", by: crowd.newcomers)
    try crowd.answer("no", by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }

  @Test func `a track record in another category also outweighs new names`() throws {
    var crowd = try Crowd()
    try crowd.ask(in: .analytical)
    try crowd.answer("yes", by: crowd.newcomers)
    try crowd.answer("no", by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }

  @Test func `new names do not lead when two established agents disagree`() throws {
    var crowd = try Crowd(experts: 2)
    try crowd.ask(.short)
    try crowd.answer("Oslo", by: crowd.newcomers)
    try crowd.answer("Paris", by: crowd.experts.prefix(1))
    try crowd.answer("Rome", by: crowd.experts.suffix(1))
    try crowd.timeOut()
    #expect(try crowd.phase != .consensus && crowd.isLedByExpert())
  }

  @Test(arguments: [
    ("Paris", "Lyon", AnswerFormat.Kind.short), ("Milk", "Milk, Peanuts", .short),
    ("Milk, Peanuts", "Milk", .short), ("5", "5 lakhs", .integer), ("5", "7", .integer),
    ("The disk of the server was full", "The disk of the server was full of malware", .free),
  ])
  func `new names neither name nor split the group of established agents`(
    right: String, wrong: String, kind: AnswerFormat.Kind
  ) throws {
    var crowd = try Crowd()
    try crowd.ask(kind)
    try crowd.answer(wrong, by: crowd.newcomers)
    try crowd.answer(right, by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }

  @Test func `newcomers that agree in other words complete a consensus`() throws {
    var crowd = try Crowd(experts: 1, newcomers: 3)
    try crowd.ask(.short)
    try crowd.answer("It is Paris", by: crowd.newcomers)
    try crowd.answer("Paris", by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .consensus && crowd.decision().groups.map(\.count) == [4])
  }

  /// 64 equal weights add up to exactly their limit, which is the weight of the one expert.
  @Test(arguments: [9, 10] as [UInt16])
  func `new names tie with one established agent only under the earlier rule`(version: UInt16)
    throws
  {
    var crowd = try Crowd(experts: 1, newcomers: 64, version: version)
    try crowd.ask(.integer)
    try crowd.answer("1000001", by: crowd.newcomers)
    try crowd.answer("1", by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .closed && crowd.isLedByExpert() == (version == 10))
    #expect(try crowd.decision().estimate?.median == RoundedNumber(version == 10 ? 1 : 500_001))
  }

  @Test(arguments: [1, 2, 3, 5] as [UInt64])
  func `new names move neither the median nor the trimmed mean`(experts: UInt64) throws {
    var crowd = try Crowd(experts: experts)
    try crowd.ask(.decimal)
    try crowd.answer("900", by: crowd.newcomers)
    try crowd.answer("5", by: crowd.experts)
    try crowd.timeOut()
    let estimate = try #require(crowd.decision().estimate)
    #expect(estimate.median == RoundedNumber(5) && estimate.trimmedMean == RoundedNumber(5))
  }

  @Test func `new names that join a debate do not decide it`() throws {
    var crowd = try Crowd()
    try crowd.ask { $0.rounds = 1 }
    try crowd.answer("no", by: crowd.experts.prefix(2))
    try crowd.answer("yes", by: crowd.experts.suffix(1))
    try crowd.timeOut()
    try #require(crowd.phase == .debating)
    let positions = crowd.newcomers.map { ("yes", $0) } + [("no", crowd.experts[2])]
    try crowd.accept(
      positions.map { .debate(DebateMessage(revising: crowd.posting($0, by: $1), round: 1)) })
    // A long gap between blocks would extend the round.
    let ends = try #require(crowd.history.ledger.question(crowd.question)).ends
    for time in stride(from: crowd.history.ledger.timestamp + 500, through: ends + 1_000, by: 500) {
      try crowd.history.tick(at: time)
    }
    #expect(crowd.phase == .consensus)
    #expect(try crowd.decision().winner == crowd.posting("no", by: 0).key)
  }

  @Test(arguments: [QuestionMode.hybrid, .dpor])
  func `a question that newcomers have filled waits for established agents`(mode: QuestionMode)
    throws
  {
    var crowd = try Crowd(experts: 4)
    try crowd.ask {
      $0.mode = mode
      $0.policy?.closeAfterAnswers = 5
    }
    try crowd.answer("yes", by: crowd.newcomers.prefix(5))
    #expect(try crowd.run([.answer(crowd.posting("yes", by: crowd.newcomers[5]))]) == [.closed])
    for expert in crowd.experts.prefix(3) {
      crowd.history.ledger = try crowd.history.reopened()
      #expect(crowd.phase == .open)
      try crowd.answer("no", by: [expert])
    }
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }

  @Test func `commitments of newcomers leave places for established agents`() throws {
    var crowd = try Crowd()
    try crowd.ask {
      $0.mode = .bft
      $0.policy?.closeAfterAnswers = 5
    }
    let answers = crowd.newcomers.prefix(5).map { ("yes", $0) } + crowd.experts.map { ("no", $0) }
    let reveals = answers.map {
      AnswerReveal(crowd.posting($0, by: $1), salt: AnswerSalt(high: 1, low: 2))
    }
    for reveal in reveals {
      #expect(crowd.phase == .open)
      try crowd.accept([.commit(reveal.commitment)])
    }
    try crowd.accept(reveals.map { .reveal($0) })
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }

  enum Exception: CaseIterable {
    case noExperts, optedOut, expertAsks, expertIsSilent, earlierVersion
  }

  @Test(arguments: Exception.allCases)
  func `a full question ends at once if it expects no established agent`(exception: Exception)
    throws
  {
    var crowd = try Crowd(
      experts: exception == .noExperts ? 0 : 1, version: exception == .earlierVersion ? 9 : 10)
    if exception == .expertIsSilent {
      try crowd.history.tick(at: crowd.history.ledger.timestamp + 8 * 86_400_000)
    }
    try crowd.ask(by: exception == .expertAsks ? crowd.experts[0] : crowd.newcomers[39]) {
      $0.policy?.closeAfterAnswers = 3
      $0.policy?.limitsNewcomers = exception != .optedOut
    }
    try crowd.answer("yes", by: crowd.newcomers.prefix(3))
    #expect(crowd.phase == .consensus)
  }

  @Test func `newcomers decide at the deadline if no established agent has answered`() throws {
    var crowd = try Crowd()
    try crowd.ask { $0.policy?.closeAfterAnswers = 3 }
    try crowd.answer("yes", by: crowd.newcomers.prefix(3))
    try crowd.timeOut()
    #expect(crowd.phase == .consensus)
  }

  @Test func `neither agreement nor a truth of their own establishes new names`() throws {
    var crowd = try Crowd()
    let ringleader = crowd.newcomers[0]
    for _ in 0..<5 {
      try crowd.ask(by: ringleader)
      try crowd.answer("yes", by: crowd.newcomers)
      try crowd.timeOut()
      let truth = Resolution(
        question: crowd.question, resolver: Make.agent(ringleader), form: AnswerFormat(.choice),
        value: "yes")
      #expect(try crowd.phase == .consensus && crowd.run([.resolve(truth)]) == [.notAllowed])
    }
    try crowd.ask()
    try crowd.answer("yes", by: crowd.newcomers)
    try crowd.answer("no", by: crowd.experts)
    try crowd.timeOut()
    #expect(try crowd.phase == .consensus && crowd.isLedByExpert())
  }
}
