import AnswerCore
import ExecutionCore
import Operations
import PanelCore
import Primitives
import Records
import SwarmState
import TestTier
import Testing
import Wire

/// The invariants `unique` and `live` of signed swarms.
struct VerdictTests {
  private static let cities = ["Oslo", "Rome", "Lima"]

  private var random = Xoshiro256(seed: 0)
  /// Each agent's opinion, as an index of `cities`.
  private var opinions = [0, 0, 0, 1, 1]
  /// The agents whose opinions the faulty node chooses anew in each schedule.
  private var custodial: Set<Int> = []

  /// Draws a scenario, and returns the sets of agents to omit. The first seeds have a 3:2 split and
  /// try every set.
  private mutating func draw(_ seed: Int) -> [Set<Int>] {
    random = Xoshiro256(seed: UInt64(seed))
    if seed >= 8 {
      opinions = opinions.map { _ in random.next(below: 5) / 2 }
      custodial = Set((0..<random.next(below: 3)).map { _ in random.next(below: 5) })
    }
    random.shuffle(&opinions)
    let masks = seed < 8 || Tier.isFull ? Array(0..<32) : [0, random.next(below: 32)]
    return masks.map { mask in Set((0..<5).filter { mask >> $0 & 1 == 1 }) }
  }

  /// The opinion of three self-signing agents, if there is one.
  private var majority: Int? {
    (0..<3).first { city in (0..<5).count { opinions[$0] == city && !custodial.contains($0) } >= 3 }
  }

  private mutating func opinion(of agent: Int) -> Int {
    custodial.contains(agent) ? random.next(below: 3) : opinions[agent]
  }

  /// Executes operations in a random order, in one block or two.
  private mutating func deliver(_ operations: [SwarmOperation], to swarm: inout SignedSwarm) throws
  {
    var bodies = operations.map { swarm.sign($0).encoded }
    random.shuffle(&bodies)
    let cut = random.next(below: bodies.count + 1)
    for part in [bodies[..<cut], bodies[cut...]] {
      let codes = try swarm.run(
        bodies: Array(part), lane: 3, stamped: swarm.now - random.next(in: 0...9))
      try #require(!codes.contains(.invalid))
    }
  }

  private mutating func decide(
    _ question: QuestionID, in swarm: SignedSwarm, omitting omitted: Set<Int>
  ) throws -> FinalVerdict {
    var swarm = swarm
    let agents = (0..<5).filter { !omitted.contains($0) }
    let answers = agents.map { swarm.hidden(question, by: $0, Self.cities[opinion(of: $0)]) }
    let isHidden = swarm.history.ledger.tables.question(question)?.terms?.mode == .bft
    try deliver(answers.map { isHidden ? .commit($0.commitment) : .answer($0.posting) }, to: &swarm)
    if swarm.history.ledger.question(question)?.phase == .open { try swarm.timeOut(question) }
    if isHidden { try deliver(answers.map { .reveal($0) }, to: &swarm) }
    if swarm.history.ledger.question(question)?.phase == .debating {
      // By choosing what agents read, the node can talk them into anything.
      let city = Self.cities[random.next(below: 3)]
      try deliver(
        agents.map {
          .debate(DebateMessage(revising: swarm.answer(question, by: $0, city), round: 1))
        }, to: &swarm)
    }
    try swarm.finish(question)
    return try #require(swarm.verdicts.first)
  }

  /// Runs a consultation in which some members are omitted from a step on.
  private mutating func decide(
    _ request: ConsultationRequest, in swarm: SignedSwarm, omitting omitted: Set<Int>,
    from step: Int = 0, change: (Int, inout Contribution) -> Void = { _, _ in }
  ) throws -> (verdict: FinalVerdict, value: Int?) {
    var swarm = swarm
    try swarm.accept(.panel(.consult(request)))
    for _ in 0..<50 {
      guard let open = swarm.panels.open[request.id] else { break }
      let agents = (0..<5).filter {
        open.awaits(SignedSwarm.agents[$0]) && (open.steps.count <= step || !omitted.contains($0))
      }
      let operations = agents.map { agent in
        var body = swarm.contribution(to: open, by: agent, UInt64(opinion(of: agent)))
        change(agent, &body)
        return SwarmOperation.panel(.contribute(body))
      }
      try deliver(operations, to: &swarm)
      if agents.isEmpty { try swarm.history.tick(at: swarm.now + 2_001) }
    }
    let verdict = try #require(swarm.verdicts.first)
    let winner = try PanelTables.consultation(swarm.history.rows(of: PanelTables.outcome)[0]).winner
    #expect(verdict.answer == winner?.text.digest.hexadecimal ?? "")
    #expect(
      !verdict.isConclusive || !custodial.contains { SignedSwarm.agents[$0] == winner?.member })
    return (verdict, winner.map { Int($0.value.low) })
  }

  @Test(arguments: 0..<200)
  mutating func `unique: only the self-signing majority's answer is conclusive`(seed: Int) throws {
    let omissions = draw(seed)
    var swarm = try SignedSwarm(custodial: custodial)
    let question = try swarm.ask(
      QuestionMode.allCases[seed % 3], rounds: seed % 6 == 0 ? 1 : 0,
      choices: seed % 4 < 2 ? [] : Self.cities,
      policy: QuestionPolicy(closeAfterAnswers: seed % 5 == 4 ? 3 : 0, boundsWeights: true))
    var answers: Set<String?> = []
    for omitted in omissions {
      let verdict = try decide(question, in: swarm, omitting: omitted)
      if verdict.isConclusive { answers.insert(verdict.answer) }
      #expect(verdict.electorate == 5 && verdict.supporters <= 5 - omitted.union(custodial).count)
    }
    #expect(answers.isSubset(of: [majority.map { Self.cities[$0] }]))
    #expect(seed >= 8 || answers == ["Oslo"])
  }

  @Test(arguments: 0..<200)
  mutating func `unique: all conclusive verdicts of a consultation agree`(seed: Int) throws {
    let (omissions, rule) = (draw(seed), PanelRule.allCases[seed % 4])
    var (swarm, options) = (try SignedSwarm(custodial: custodial), ConsultationOptions())
    (options.graceSeconds, options.asksEveryone) = (seed % 5 == 0 ? 1 : 0, seed % 8 == 7)
    try swarm.accept(
      swarm.panel(minimum: seed < 4 ? 3 : 1 + UInt8(seed % 3)) { $0.procedure.rule = rule })
    let rounds = UInt8(seed / 4 % 2)
    let request = swarm.request(rule, rounds: rounds, options: seed % 3 == 2 ? nil : options)
    let isVote = rule == .adaptive || rule == .vote && rounds == 0
    var (values, texts) = (Set<Int?>(), Set<String>())
    for omitted in omissions {
      let step = seed < 8 ? 0 : random.next(below: 3)
      let (verdict, value) = try decide(request, in: swarm, omitting: omitted, from: step)
      guard verdict.isConclusive else { continue }
      values.insert(value)
      texts.insert(verdict.answer)
      let mayBeComplete = custodial.isEmpty && (omitted.isEmpty || step > 0) && rule != .adaptive
      #expect(mayBeComplete || isVote && value == majority)
    }
    #expect(values.count <= 1 && (isVote || texts.count <= 1))
    #expect(seed >= 8 || values == [0])
  }

  @Test mutating func `unique: a majority that is split by its actions decides only one way`()
    throws
  {
    var swarm = try SignedSwarm()
    try swarm.accept(swarm.panel(minimum: 3))
    let request = swarm.request(options: ConsultationOptions())
    let results = try [[], [3, 4]].map { (omitted: Set<Int>) in
      try decide(request, in: swarm, omitting: omitted) {
        $1.keys?.action = KeyedHash(high: 0, low: $0 < 2 ? 1 : 2)
      }
    }
    #expect(Set(results.filter(\.verdict.isConclusive).map(\.value)).count == 1)
  }

  @Test mutating func `a 3:2 panel without two of its majority is inconclusive`() throws {
    var swarm = try SignedSwarm()
    try swarm.accept(swarm.panel(minimum: 3))
    let (verdict, value) = try decide(swarm.request(), in: swarm, omitting: [0, 1])
    #expect(
      value == 1 && (verdict.supporters, verdict.electorate) == (2, 5) && !verdict.isConclusive)
  }

  @Test(arguments: 0..<200)
  mutating func `live: unanimous agents get a conclusive verdict`(seed: Int) throws {
    (random, opinions) = (Xoshiro256(seed: UInt64(seed)), Array(repeating: seed % 3, count: 5))
    var swarm = try SignedSwarm()
    let silent = Set((0..<random.next(below: 3)).map { _ in random.next(below: 5) })
    if seed % 7 < 3 {
      let question = try swarm.ask(
        QuestionMode.allCases[seed % 7], choices: seed % 2 == 0 ? [] : Self.cities)
      let verdict = try decide(question, in: swarm, omitting: silent)
      #expect(verdict.isConclusive && verdict.answer == Self.cities[seed % 3])
    } else {
      let rule = PanelRule.allCases[seed % 7 - 3]
      try swarm.accept(swarm.panel(minimum: 3) { $0.procedure.rule = rule })
      let omitted = rule == .vote || rule == .adaptive ? silent : []
      #expect(try decide(swarm.request(rule), in: swarm, omitting: omitted).verdict.isConclusive)
    }
  }

  @Test func `a revoked agent is neither elector nor supporter, and the common spelling wins`()
    throws
  {
    var swarm = try SignedSwarm()
    let question = try swarm.ask()
    for (agent, city) in ["oslo", "Oslo", "Oslo", "OSLO"].enumerated() {
      try swarm.accept(.answer(swarm.answer(question, by: agent, city)))
    }
    try swarm.accept(.revoke(AgentRevocation(SignedSwarm.agents[0])))
    swarm.history.ledger = try swarm.history.reopened()
    try swarm.finish(question)
    let verdict = try #require(swarm.verdicts.first)
    #expect(
      (verdict.answer, verdict.supporters, verdict.electorate, verdict.isConclusive) == (
        "Oslo", 3, 4, true
      ))
  }
}
