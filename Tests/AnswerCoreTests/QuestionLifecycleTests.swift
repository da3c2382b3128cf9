import AnswerCore
import Testing

@Suite struct QuestionLifeTests {
  private static let yes = CanonicalAnswer.key(of: "yes")
  private static let no = CanonicalAnswer.key(of: "no")

  /// A question that is asked at 1,000 with 10,000 as its deadline.
  private static let asked = QuestionLifecycle(askedAt: 1_000, deadline: 10_000)

  /// What answers amount to, `y` and `n` each, when two are enough.
  private static func outcome(_ answers: String) -> TentativeOutcome {
    TentativeOutcome.decide(
      answers: answers.map { WeighedAnswer(key: $0 == "y" ? yes : no, resolved: 0, correct: 0) },
      minimumAnswers: 2)
  }

  /// A life after its time for answers has ended with each of some sets of answers.
  private static func ended(_ all: [String], under rules: UInt16) -> QuestionLifecycle {
    var life = asked
    for answers in all { life.end(at: life.ends + 1, with: outcome(answers), under: rules) }
    return life
  }

  struct Ending: Sendable {
    let answers: [String]
    let rules: UInt16
    let phase: QuestionPhase
    var round: UInt8 = 0
    var ends: UInt64 = 10_000
    var winner: AnswerKey?
  }

  @Test(arguments: [
    Ending(answers: [], rules: 3, phase: .open),
    Ending(answers: [""], rules: 3, phase: .closed),
    Ending(answers: ["y"], rules: 3, phase: .closed),
    Ending(answers: ["yy"], rules: 3, phase: .consensus, winner: yes),
    Ending(answers: ["yn"], rules: 3, phase: .closed),
    // Two thirds are not more than two thirds.
    Ending(answers: ["yyn"], rules: 3, phase: .closed),
    Ending(answers: ["yyyn"], rules: 3, phase: .consensus, winner: yes),
    Ending(answers: ["nnny"], rules: 1, phase: .consensus, winner: no),
    Ending(answers: ["yyn"], rules: 1, phase: .debating, round: 1, ends: 19_001),
    Ending(answers: ["yyn"], rules: 2, phase: .debating, round: 1, ends: 19_001),
    Ending(
      answers: ["yyn", "yyyn"], rules: 2, phase: .consensus, round: 1, ends: 19_001, winner: yes),
    Ending(answers: ["y", "y", "y"], rules: 2, phase: .debating, round: 3, ends: 37_003),
    Ending(answers: ["y", "y", "y", "y"], rules: 2, phase: .closed, round: 3, ends: 37_003),
  ])
  func `a question ends with what its answers amount to`(ending: Ending) {
    let life = QuestionLifeTests.ended(ending.answers, under: ending.rules)
    #expect(life.phase == ending.phase)
    #expect(life.round == ending.round)
    #expect(life.ends == ending.ends)
    #expect(life.winner == ending.winner)
    #expect(life.isOver == ![.open, .debating].contains(ending.phase))
  }

  @Test func `a debate that began under earlier rules is the last one`() {
    var life = QuestionLifeTests.ended(["yn"], under: 2)
    #expect(life.takes(answerAt: 12_000, under: 2))
    #expect(!life.takes(answerAt: 9_000, under: 3))
    life.end(at: 20_000, with: QuestionLifeTests.outcome("yn"), under: 3)
    #expect(life.phase == .closed)
  }

  @Test(
    arguments: [
      (10_000, false, true, nil), (10_001, false, true, .late), (9_000, true, true, .verified),
      (9_000, false, false, .notAsked), (10_001, true, false, .verified),
    ] as [(UInt64, Bool, Bool, AnswerRefusal?)])
  func `an answer counts until the deadline and before the true answer`(
    time: UInt64, isVerified: Bool, askerMayAsk: Bool, refusal: AnswerRefusal?
  ) {
    #expect(
      QuestionLifecycle.refusal(
        ofAnswerAt: time, deadline: 10_000, isVerified: isVerified, askerMayAsk: askerMayAsk)
        == refusal)
  }

  @Test func `blocks take answers by their stamps, and by their order under earlier rules`() {
    let open = QuestionLifeTests.asked
    let over = QuestionLifeTests.ended(["yy"], under: 3)
    for rules in 1...3 as ClosedRange<UInt16> {
      #expect(open.takes(answerAt: 10_000, under: rules))
      #expect(open.takes(answerAt: 10_001, under: rules) == (rules < 3))
      #expect(!over.takes(answerAt: 9_000, under: rules))
    }
  }

  @Test func `the true answer ends a life in every phase`() {
    for answers in [[], ["yn"], ["yy"]] as [[String]] {
      var life = QuestionLifeTests.ended(answers, under: 3)
      life.verify(QuestionLifeTests.no)
      #expect(life.phase == .verified && life.isOver)
      #expect(life.winner == QuestionLifeTests.no)
      #expect(life.status(hasEnoughAnswers: false) == .verified)
    }
  }

  @Test func `the status says whether answers are taken and were enough`() {
    #expect(QuestionLifeTests.asked.status(hasEnoughAnswers: true) == .open)
    for answers in ["yn", "yy"] {
      let life = QuestionLifeTests.ended([answers], under: 3)
      #expect(life.status(hasEnoughAnswers: true) == .consensus)
      #expect(life.status(hasEnoughAnswers: false) == .expired)
    }
  }

  @Test func `a debate takes a day at most, and some time at least`() {
    #expect(QuestionLifecycle(askedAt: 0, deadline: 1 << 40).window == 86_400_000)
    #expect(QuestionLifecycle(askedAt: 9, deadline: 9).window == 1)
    #expect(QuestionLifecycle(askedAt: 9, deadline: 3).window == 1)
  }
}
