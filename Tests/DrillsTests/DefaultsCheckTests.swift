import Drills
import Histories
import ScenarioLanguage
import Testing

struct DefaultsCheckTests {
  typealias Subject = DefaultsHistory.Subject

  private static let subjects = Subject.Kind.allCases.map { Subject($0, "s") }
  private static let second: UInt64 = 1_000_000_000

  /// A history that exercises every check, and violates none.
  private var history = DefaultsHistory()

  init() {
    for subject in Self.subjects {
      history.writes.append(.init("a", to: subject, .acknowledged, reached: .quorum, end: 10))
      for (node, interface) in [DefaultsHistory.Interface.rest, .mcp].enumerated() {
        history.reads.append(.init(["a"], of: subject, interface, node: node, start: 10))
        history.finalReads.append(.init(["a"], of: subject, .rest, node: node, start: 100))
      }
    }
    for interface in [DefaultsHistory.Interface.rest, .events] {
      history.views += [
        .init(of: "q", interface, isSettled: false, phase: "OPEN", answer: nil),
        .init(of: "q", interface, isSettled: true, phase: "CONSENSUS", answer: "yes"),
      ]
    }
    history.timelyAnswers = [("q", "ada")]
    history.settlements["q"] = .init(phase: "CONSENSUS", answer: "yes", counted: ["ada"])
  }

  private static func checks(_ history: DefaultsHistory) -> [DefaultsCheck] {
    [.durability(history), .timeliness(history), .freshness(history), .finality(history)]
  }

  @Test func `a correct history passes, with its counts`() {
    let expectations = Self.checks(history).map(\.expectation)
    #expect(expectations.map(\.isMet) == [true, true, true, true])
    #expect(expectations[0].actual == "question 1, answers 1, record 1, memory 1")
  }

  @Test func `an empty history fails every check`() {
    for check in Self.checks(DefaultsHistory()) {
      #expect(!check.expectation.isMet)
      #expect(check.expectation.actual.hasPrefix("never exercised"))
    }
  }

  @Test(arguments: Subject.Kind.allCases)
  mutating func `a write that one member lacks is lost`(kind: DefaultsHistory.Subject.Kind) {
    history.finalReads.append(.init([], of: Subject(kind, "s"), .rest, node: 2, start: 100))
    #expect(
      DefaultsCheck.durability(history).violations
        == ["node 3 has lost an acknowledged write of \(kind) s"])
  }

  @Test mutating func `a write that nobody read back fails`() {
    history.finalReads.removeAll { $0.subject.kind == .record }
    #expect(DefaultsCheck.durability(history).violations == ["record s was not read back"])
  }

  @Test(arguments: [WriteTier.local, nil])
  mutating func `an acknowledgement below quorum fails, although the write survived`(
    reached: WriteTier?
  ) {
    history.writes.append(.init("a", to: Self.subjects[0], .acknowledged, reached: reached, end: 9))
    #expect(
      DefaultsCheck.durability(history).violations
        == ["a write of question s was acknowledged without a quorum"])
  }

  @Test mutating func `a refused write must be absent, and an unknown one may be either`() {
    let subject = Self.subjects[0]
    history.writes += [
      .init("a", to: subject, .unknown, reached: nil, end: 5),
      .init("b", to: subject, .unknown, reached: nil, end: 5),
      .init("c", to: subject, .refused, reached: nil, end: 5),
    ]
    #expect(Self.checks(history).flatMap(\.violations) == [])
    history.finalReads.append(.init(["a", "c"], of: subject, .rest, node: 2, start: 100))
    #expect(
      DefaultsCheck.durability(history).violations == ["node 3 has a refused write of question s"])
  }

  @Test(arguments: [("q", "bob"), ("unsettled", "ada")])
  mutating func `an answer in time that does not count fails`(question: String, agent: String) {
    history.timelyAnswers.append((question, agent))
    #expect(DefaultsCheck.timeliness(history).violations.count == 1)
  }

  @Test(arguments: [(9, 0), (10, 1), (11, 1)] as [(UInt64, Int)])
  mutating func `a read may miss only a write that was acknowledged after it began`(
    start: UInt64, violationCount: Int
  ) {
    history.reads.append(.init(["other"], of: Self.subjects[1], .mcp, node: 0, start: start))
    #expect(DefaultsCheck.freshness(history).violations.count == violationCount)
  }

  @Test mutating func `a read that had nothing to show does not exercise the check`() {
    history.reads.removeAll { $0.subject.kind == .memory && $0.interface == .mcp }
    history.reads.append(.init([], of: Subject(.memory, "s"), .mcp, node: 0, start: 9))
    #expect(DefaultsCheck.freshness(history).gaps == ["memory by MCP"])
  }

  @Test(arguments: [("CONSENSUS", nil), ("CLOSED", nil), ("OPEN", "yes"), ("VERIFIED", "yes")])
  mutating func `an unsettled question must not look final, even if it ends that way`(
    phase: String, answer: String?
  ) {
    history.views.append(.init(of: "q", .events, isSettled: false, phase: phase, answer: answer))
    let violations = DefaultsCheck.finality(history).violations
    #expect(violations.map { $0.hasSuffix("before it was settled") } == [true])
  }

  @Test(arguments: [("q", "CLOSED", nil), ("q", "CONSENSUS", "no"), ("lost", "CLOSED", nil)])
  mutating func `a settled view must be the final outcome`(
    question: String, phase: String, answer: String?
  ) {
    history.views.append(.init(of: question, .mcp, isSettled: true, phase: phase, answer: answer))
    let violations = DefaultsCheck.finality(history).violations
    #expect(violations.map { $0.hasSuffix("is not its final outcome") } == [true])
  }

  /// Checks one call of a run in which node 2 is cut off from the start until second 20.
  private func refusals(node: Int, from start: UInt64, to end: UInt64, status: Int?, names: Bool)
    -> DefaultsCheck?
  {
    var phase = FaultPhase("isolate 3", from: 0)
    phase.blocked = Set([0, 1].flatMap { [.init(from: $0, to: 2), .init(from: 2, to: $0)] })
    let witness = WriteAttempt(tier: .quorum, call: 1, returned: 2, outcome: .acknowledged, node: 0)
    let splits = NetworkSplit.all(
      in: [phase], until: 20 * Self.second, nodeCount: 3, attempts: [witness]
    ) { _ in false }
    var history = history
    history.calls = [
      .init(
        node: node, start: start * Self.second, end: end * Self.second, status: status,
        namesLocal: names)
    ]
    return DefaultsCheck.refusals(history, during: splits)
  }

  @Test func `a node that is cut off must refuse at once, and name local`() throws {
    func isMet(to end: UInt64, status: Int?, names: Bool) throws -> Bool {
      try #require(refusals(node: 2, from: 10, to: end, status: status, names: names))
        .expectation.isMet
    }
    #expect(try isMet(to: 10, status: 503, names: true))
    #expect(try !isMet(to: 10, status: 503, names: false))
    #expect(try !isMet(to: 15, status: 503, names: true))
    #expect(try !isMet(to: 10, status: 200, names: false))
    #expect(try !isMet(to: 10, status: nil, names: false))
  }

  @Test(arguments: [(0, 10), (2, 1), (2, 19)] as [(Int, UInt64)])
  func `the majority, and the edges of a split, need no refusal`(node: Int, start: UInt64) {
    #expect(refusals(node: node, from: start, to: start + 5, status: 200, names: false) == nil)
  }
}

struct DefaultsStatementTests {
  @Test(
    arguments: [("", nil), (" except writes", .writes), (" except reads", .reads)]
      as [(String, Scenario.DefaultsException?)])
  func `the statement needs whole nodes, simulated or real`(
    suffix: String, exception: Scenario.DefaultsException?
  ) throws {
    let scenario = try Scenario(name: "test", parsing: "defaults" + suffix)
    #expect(scenario.full.defaultsException == exception)
    #expect(scenario.fullStatements == ["defaults"])
    #expect(ScenarioPlan.refusals(of: scenario, isDeployed: true) == [])
  }

  @Test(arguments: ["defaults except", "defaults except answers", "defaults reads"])
  func `an unknown exception is rejected`(text: String) {
    #expect(throws: ScenarioError.self) { try Scenario(name: "test", parsing: text) }
  }

  @Test func `nearly all generated runs have agents with default options`() throws {
    let scenarios = try (1...200).map { try FullScenario(seed: $0).validate() }
    #expect(scenarios.count(where: \.usesDefaults) > 180)
    #expect(scenarios.allSatisfy { $0.full.defaultsException == nil })
  }
}
