import AnswerCore
import Testing

@Suite struct QuestionLifecycleTests {
  private static let yes = CanonicalAnswer.key(of: "yes")
  private static let no = CanonicalAnswer.key(of: "no")

  /// A question that is asked at 1,000 with 10,000 as its deadline.
  private static let asked = QuestionLifecycle(askedAt: 1_000, deadline: 10_000)

  /// Returns the outcome of answers written as `y` and `n`, with a minimum of two answers.
  private static func outcome(_ answers: String) -> TentativeOutcome {
    TentativeOutcome.decide(
      answers: answers.map { WeighedAnswer(key: $0 == "y" ? yes : no, resolved: 0, correct: 0) },
      minimumAnswers: 2)
  }

  /// Returns the lifecycle after one round has ended with each set of answers.
  private static func ended(_ rounds: [String], under version: UInt16) -> QuestionLifecycle {
    var lifecycle = asked
    for answers in rounds {
      lifecycle.end(at: lifecycle.ends + 1, with: outcome(answers), under: version)
    }
    return lifecycle
  }

  struct Ending: Sendable {
    let answers: [String]
    let version: UInt16
    let phase: QuestionPhase
    var round: UInt8 = 0
    var ends: UInt64 = 10_000
    var winner: AnswerKey?
  }

  @Test(arguments: [
    Ending(answers: [], version: 3, phase: .open),
    Ending(answers: [""], version: 3, phase: .closed),
    Ending(answers: ["y"], version: 3, phase: .closed),
    Ending(answers: ["yy"], version: 3, phase: .consensus, winner: yes),
    Ending(answers: ["yn"], version: 3, phase: .closed),
    // Consensus requires strictly more than two thirds.
    Ending(answers: ["yyn"], version: 3, phase: .closed),
    Ending(answers: ["yyyn"], version: 3, phase: .consensus, winner: yes),
    Ending(answers: ["nnny"], version: 1, phase: .consensus, winner: no),
    Ending(answers: ["yyn"], version: 1, phase: .debating, round: 1, ends: 19_001),
    Ending(answers: ["yyn"], version: 2, phase: .debating, round: 1, ends: 19_001),
    Ending(
      answers: ["yyn", "yyyn"], version: 2, phase: .consensus, round: 1, ends: 19_001, winner: yes),
    Ending(answers: ["y", "y", "y"], version: 2, phase: .debating, round: 3, ends: 37_003),
    Ending(answers: ["y", "y", "y", "y"], version: 2, phase: .closed, round: 3, ends: 37_003),
  ])
  func `the outcome at the deadline determines the next phase`(ending: Ending) {
    let lifecycle = QuestionLifecycleTests.ended(ending.answers, under: ending.version)
    #expect(lifecycle.phase == ending.phase)
    #expect(lifecycle.round == ending.round)
    #expect(lifecycle.ends == ending.ends)
    #expect(lifecycle.winner == ending.winner)
    #expect(lifecycle.isOver == ![.open, .debating].contains(ending.phase))
  }

  @Test func `a debate round that began under an earlier protocol version is the last one`() {
    var lifecycle = QuestionLifecycleTests.ended(["yn"], under: 2)
    #expect(lifecycle.accepts(answerAt: 12_000, under: 2))
    #expect(!lifecycle.accepts(answerAt: 9_000, under: 3))
    lifecycle.end(at: 20_000, with: QuestionLifecycleTests.outcome("yn"), under: 3)
    #expect(lifecycle.phase == .closed)
  }

  @Test(
    arguments: [
      (10_000, false, true, nil), (10_001, false, true, .late), (9_000, true, true, .verified),
      (9_000, false, false, .notAsked), (10_001, true, false, .verified),
    ] as [(UInt64, Bool, Bool, AnswerRefusal?)])
  func `an answer counts until the deadline or until ground truth is declared`(
    time: UInt64, isVerified: Bool, askerMayAsk: Bool, refusal: AnswerRefusal?
  ) {
    #expect(
      QuestionLifecycle.refusal(
        ofAnswerAt: time, deadline: 10_000, isVerified: isVerified, askerMayAsk: askerMayAsk)
        == refusal)
  }

  @Test func `answers are accepted by timestamp, or by block order before version 3`() {
    let open = QuestionLifecycleTests.asked
    let finished = QuestionLifecycleTests.ended(["yy"], under: 3)
    for version in 1...3 as ClosedRange<UInt16> {
      #expect(open.accepts(answerAt: 10_000, under: version))
      #expect(open.accepts(answerAt: 10_001, under: version) == (version < 3))
      #expect(!finished.accepts(answerAt: 9_000, under: version))
    }
  }

  @Test func `ground truth ends the lifecycle in every phase`() {
    for answers in [[], ["yn"], ["yy"]] as [[String]] {
      var lifecycle = QuestionLifecycleTests.ended(answers, under: 3)
      lifecycle.verify(QuestionLifecycleTests.no)
      #expect(lifecycle.phase == .verified && lifecycle.isOver)
      #expect(lifecycle.winner == QuestionLifecycleTests.no)
    }
  }

  @Test func `the debate window is clamped to between a millisecond and a day`() {
    #expect(QuestionLifecycle(askedAt: 0, deadline: 1 << 40).window == 86_400_000)
    #expect(QuestionLifecycle(askedAt: 9, deadline: 9).window == 1)
    #expect(QuestionLifecycle(askedAt: 9, deadline: 3).window == 1)
  }
}
