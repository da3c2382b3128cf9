import AnswerCore
import ExecutionCore
import Operations
import PanelCore
import Primitives
import Records
import Testing

/// Tests of the ledger's time windows across a finality stall. Three of the four validators are a
/// quorum.
struct WatermarkTests {
  private static let form = AnswerFormat(.short)
  private var history: History

  init() throws {
    history = try History(version: 8)
    _ = try history.run(at: 2_000, [1, 2, 3, 4, 9].map { Make.register($0, .all) })
  }

  private var phase: QuestionPhase? { history.ledger.question(Make.question(1))?.phase }

  /// Asks a question that ends at 10,000.
  private mutating func ask(_ change: (inout QuestionTerms) -> Void = { _ in }) throws {
    var terms = QuestionTerms(Self.form)
    change(&terms)
    let posting = QuestionPosting(
      question: Make.question(1), asker: Make.agent(9), terms: terms, text: "Is it really so?",
      category: .factual, deadlineMilliseconds: 10_000, minimumAnswers: 2, choices: [])
    #expect(try history.run(at: 3_000, [.ask(posting)]) == [.accepted])
  }

  private func answer(by agent: UInt64) -> SwarmOperation {
    Make.answer(1, by: agent, "yes", form: Self.form)
  }

  /// Continues from the stored rows, which hold no watermark.
  private mutating func restart() throws {
    for other in [try history.restored(), try history.reopened()] {
      #expect(other.root == history.ledger.root && other.nextDue == history.ledger.nextDue)
      #expect(other.awaitedWatermark == history.ledger.awaitedWatermark)
      history.ledger = other
    }
  }

  @Test mutating func `answers count however many blocks the backlog takes`() throws {
    try ask()
    try history.tick(at: 900_000, lanes: 0..<2)
    for agent in 1...3 as ClosedRange<UInt64> {
      try restart()
      #expect(phase == .open && history.ledger.nextDue == nil)
      #expect(
        try history.run(at: agent * 1_000_000, lane: 2, stamped: 9_000, [answer(by: agent)]) == [
          .accepted
        ])
    }
    try history.tick(at: 4_000_000, lanes: 2..<3)
    #expect(phase == .consensus && history.ledger.awaitedWatermark == nil)
  }

  @Test
  mutating func `a recovery applies no deadline, and takes only bundles that continue a lane`()
    throws
  {
    try ask()
    let ticks = (0..<3).map { history.bundle(lane: $0, at: 900_000, [.tick(Tick())]) }
    let answers = [1, 2].map { history.bundle(lane: 3, at: 9_000 + $0, [answer(by: $0)]) }
    var cut = RecoveryCut(after: history.ledger.laneHeads)
    let acceptsGap = cut.add(answers[1])
    #expect(!acceptsGap)
    for bundle in ticks + answers where cut.add(bundle) {
      let result = try history.run(RecoveryCut.block(of: cut.takeBundles(), after: history.ledger))
      #expect(result.results.map(\.code) == [.accepted] && phase == .open)
    }
    try history.tick(at: 1_000_000)
    #expect(phase == .consensus)
  }

  @Test mutating func `an answer after the deadline is rejected while the watermark lags`() throws {
    try ask()
    #expect(try history.run(at: 20_000, [answer(by: 1)]) != [.accepted])
    #expect(phase == .open)
  }

  @Test mutating func `a validator that backdates its bundles delays nothing`() throws {
    try ask()
    #expect(history.ledger.awaitedWatermark == 10_250)
    try history.tick(at: 10_251)
    #expect(phase == .open && history.ledger.nextDue == 10_501)
    _ = try history.run(at: 10_501, lane: 3, stamped: 4_000, [.tick(Tick())])
    #expect(phase == .closed)
  }

  @Test mutating func `a reveal window pauses while no block is final`() throws {
    try ask { $0.mode = .bft }
    guard case .answer(let posting) = answer(by: 1) else { preconditionFailure("not an answer") }
    let reveal = AnswerReveal(posting, salt: AnswerSalt(high: 1, low: 7))
    #expect(try history.run(at: 4_000, [.commit(reveal.commitment)]) == [.accepted])
    try history.tick(at: 10_501)
    try history.tick(at: 900_000)
    try restart()
    #expect(phase == .opening)
    var revealed = history
    #expect(try revealed.run(at: 900_100, [.reveal(reveal)]) == [.accepted])
    // Slow blocks still use the window up.
    for block in 1...10 as ClosedRange<UInt64> { try history.tick(at: 900_000 + block * 60_000) }
    #expect(phase == .closed)
  }

  @Test mutating func `a reward stays locked until the watermark passes its end`() throws {
    try ask { $0.rewardMillionths = 1_000 }
    try history.tick(at: 10_501)
    let end = try #require(history.ledger.awaitedWatermark)
    try history.tick(at: end + 60_000, lanes: 0..<2)
    #expect(history.ledger.account(Make.agent(9))?.locked == 1_000)
    try history.tick(at: end + 60_001)
    #expect(history.ledger.account(Make.agent(9))?.locked == 0)
  }

  @Test mutating func `a consultation step accepts drafts from the backlog`() throws {
    _ = try history.run(
      at: 3_000, [.panel(.define(Make.panel(members: 3))), .panel(.consult(Make.request()))])
    try history.tick(at: 4_000)
    try history.tick(at: 900_000, lanes: 0..<2)
    try restart()
    let drafts: [SwarmOperation] = [1, 2].map {
      .panel(.contribute(Make.draft(7, by: Make.agent($0))))
    }
    #expect(
      try history.run(at: 900_001, lane: 2, stamped: 5_000, drafts) == [.accepted, .accepted])
    try history.tick(at: 900_002)
    #expect(history.ledger.summary.panels.open.isEmpty)
  }

  @Test mutating func `a round or step that began just before a stall restarts after it, once`()
    throws
  {
    try ask { $0.rounds = 1 }
    _ = try history.run(at: 4_000, [answer(by: 1), Make.answer(1, by: 2, "no", form: Self.form)])
    try history.tick(at: 10_501)
    _ = try history.run(
      at: 10_502, [.panel(.define(Make.panel(members: 3))), .panel(.consult(Make.request()))])
    for time in [900_000, 903_000] as [UInt64] {
      try restart()
      try history.tick(at: time)
      #expect(phase == .debating && history.ledger.question(Make.question(1))?.ends == 905_999)
      #expect(history.ledger.summary.panels.nextDeadline == 1_019_000)
    }
    #expect(
      history.events.count { $0.kind == .debate(Make.question(1), round: 1, ends: 905_999) } == 1)
  }
}
