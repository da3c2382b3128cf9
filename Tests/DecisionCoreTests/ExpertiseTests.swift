import DecisionCore
import Primitives
import Testing

@Suite struct ExpertiseTests {
  private static func question(
    _ choices: [Int], among count: Int = 2, truth: GroundTruth = .unknown
  ) -> AnsweredQuestion {
    AnsweredQuestion(
      choiceCount: count,
      answers: choices.enumerated().map { ChosenAnswer(agent: $0, choice: $1) }, truth: truth)
  }

  private static func random(
    _ generator: inout Xoshiro256, agents: Int, choices: Int
  ) -> AnsweredQuestion {
    var order = Array(0..<agents)
    generator.shuffle(&order)
    let answers = order.prefix(1 + generator.next(below: agents)).map {
      ChosenAnswer(agent: $0, choice: generator.next(below: choices))
    }
    return AnsweredQuestion(
      choiceCount: choices, answers: answers, truth: .choice(generator.next(below: choices)))
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `decisions are independent of the order of answers and ground truths`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed)
    let choices = 2 + generator.next(below: 11)
    let questions = (0..<12).map { _ in
      Self.random(&generator, agents: 9, choices: choices)
    }
    var first = Expertise(agentCount: 9, choiceCount: choices)
    var second = first
    for (number, question) in questions.enumerated() {
      first.learn(from: question, number: UInt64(number))
    }
    for (number, question) in questions.enumerated().reversed() {
      let reversed = AnsweredQuestion(
        choiceCount: choices, answers: question.answers.reversed(), truth: question.truth)
      second.learn(from: reversed, number: UInt64(number))
    }
    for question in questions {
      let reversed = AnsweredQuestion(choiceCount: choices, answers: question.answers.reversed())
      let outcome = first.decide(question)
      #expect(outcome == second.decide(reversed))
      #expect(outcome.allSatisfy { $0 >= 0 } && outcome.reduce(0, +) <= 65_536)
    }
  }

  @Test func `track records still count with thousands of agents`() {
    var generator = Xoshiro256(seed: 1)
    var expertise = Expertise(agentCount: 2_100, choiceCount: 2)
    for number in 0..<20 {
      let truth = generator.next(below: 2)
      let choices = (0..<2_100).map { $0 < 700 ? truth : generator.next(below: 2) }
      expertise.learn(from: Self.question(choices, truth: .choice(truth)), number: UInt64(number))
    }
    let outcome = expertise.decide(Self.question((0..<2_100).map { $0 < 700 ? 0 : 1 }))
    #expect(outcome[0] > outcome[1])
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `without ground truth the winner is that of an unweighted vote`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed)
    let choices = 2 + generator.next(below: 11)
    let question = Self.random(&generator, agents: 30, choices: choices)
    let outcome = Expertise(agentCount: 30, choiceCount: choices).decide(question)
    let (most, best) = (try #require(question.votes.max()), try #require(outcome.max()))
    #expect(
      question.votes.indices.allSatisfy { (question.votes[$0] == most) == (outcome[$0] == best) })
  }

  @Test func `one agent that was always right outweighs two that never were`() {
    var expertise = Expertise(agentCount: 3, choiceCount: nil)
    let question = Self.question([0, 1, 1], truth: .choice(0))
    #expect(expertise.decide(question)[1] > expertise.decide(question)[0])
    for number in 0..<20 { expertise.learn(from: question, number: UInt64(number)) }
    #expect(expertise.decide(question)[0] > expertise.decide(question)[1])
  }

  /// Three agents make identical errors, and two make as many independent ones. All other answers
  /// are correct.
  @Test func `agents with correlated errors are discounted`() {
    var expertise = Expertise(agentCount: 5, choiceCount: nil)
    for number in 0..<60 {
      let wrong = 1 + number % 3
      let chosen =
        number % 3 == 0
        ? [wrong, wrong, wrong, 0, 0]
        : number % 3 == 1 ? [0, 0, 0, wrong, 0] : [0, 0, 0, 0, wrong]
      expertise.learn(
        from: Self.question(chosen, among: 4, truth: .choice(0)), number: UInt64(number))
    }
    let outcome = expertise.decide(Self.question([1, 1, 1, 0, 0], among: 4))
    #expect(outcome[0] > outcome[1], "\(outcome)")
  }

  @Test func `a question that every agent got wrong also updates track records`() {
    var expertise = Expertise(agentCount: 3, choiceCount: nil)
    let question = Self.question([0, 1, 1], truth: .other)
    for number in 0..<20 { expertise.learn(from: question, number: UInt64(number)) }
    // No track record carries weight now, so all answers count equally.
    #expect(expertise.decide(question) == [21_845, 43_690])
  }

  @Test func `track records alone decide while the confusion matrices are empty`() {
    var records = Expertise(agentCount: 3, choiceCount: nil)
    var both = Expertise(agentCount: 3, choiceCount: 2)
    for number in 0..<200 as Range<UInt64> {
      let question = Self.question([0, 1, 1], truth: .choice(0))
      records.learn(from: question, number: number)
      both.learn(from: question, number: number, fillsTables: false)
    }
    let outcome = records.decide(Self.question([0, 1, 1]))
    #expect(outcome[0] > 60_000 && both.decide(Self.question([0, 1, 1])) == outcome)
  }

  @Test func `a question without answers has zero shares`() {
    let expertise = Expertise(agentCount: 1, choiceCount: 3)
    #expect(expertise.decide(Self.question([], among: 3)) == [0, 0, 0])
  }
}

@Suite struct JointDecisionTests {
  /// Agents 0 to 2 are right in nineteen of twenty answers, 3 to 14 guess among four.
  private static func crowd(truths: Int, of count: Int = 200) -> [AnsweredQuestion] {
    var generator = Xoshiro256(seed: 1)
    return (0..<count).map { number in
      let answers = (0..<15).map { agent in
        let isRight = agent < 3 && generator.next(below: 20) > 0
        return ChosenAnswer(agent: agent, choice: isRight ? 0 : generator.next(below: 4))
      }
      return AnsweredQuestion(
        choiceCount: 4, answers: answers, truth: number < truths ? .choice(0) : .unknown)
    }
  }

  private static func wrong(_ outcomes: [[Int64]]) -> Int {
    outcomes.reduce(0) { $0 + ($1[0] == $1.max() ? 0 : 1) }
  }

  @Test(arguments: [0, 20])
  func `joint decisions identify the accurate agents`(truths: Int) {
    let questions = Self.crowd(truths: truths)
    let outcomes = JointDecision.decide(questions, agentCount: 15, choiceCount: 4)
    let votes = Self.wrong(questions.map(\.votes))
    #expect(
      Self.wrong(outcomes) * 4 < votes * 3, "\(Self.wrong(outcomes)) wrong, equal votes \(votes)")
  }

  /// Agreement with others predicts errors here. The expected values match the reference
  /// implementation.
  @Test func `joint decisions fall back to equal votes when those are more accurate`() {
    let chosen = [[0, 1, 1, 1, 0], [0, 0, 1, 1, 0], [1, 0, 1, 1, 0]]
    let questions = zip(chosen, [1, 0, 1]).map { choices, truth in
      AnsweredQuestion(
        choiceCount: 2,
        answers: choices.enumerated().map { ChosenAnswer(agent: $0, choice: $1) },
        truth: .choice(truth))
    }
    let outcomes = JointDecision.decide(questions, agentCount: 5, choiceCount: 2)
    #expect(outcomes == [[26_214, 39_321], [39_321, 26_214], [26_214, 39_321]])
  }

  @Test func `joint decisions accept open-ended questions with different choice counts`() {
    let questions = [
      AnsweredQuestion(choiceCount: 1, answers: [ChosenAnswer(agent: 0, choice: 0)]),
      AnsweredQuestion(
        choiceCount: 3, answers: (0..<3).map { ChosenAnswer(agent: $0, choice: $0) },
        truth: .other),
      AnsweredQuestion(choiceCount: 0, answers: []),
    ]
    let outcomes = JointDecision.decide(questions, agentCount: 3, choiceCount: nil)
    #expect(outcomes.map(\.count) == [1, 3, 0])
    #expect(outcomes[0] == [65_536])
    // Agent 0 was part of a unanimous answer once.
    #expect(outcomes[1][0] > outcomes[1][1] && outcomes[1][1] == outcomes[1][2])
  }
}
