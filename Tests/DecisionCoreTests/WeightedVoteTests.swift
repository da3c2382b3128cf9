import DecisionCore
import Primitives
import Testing

@Suite struct WeightedVoteTests {
  private static func voter(
    _ choice: Int, right: UInt32 = 0, of answers: UInt32 = 0, at node: Int = 0
  )
    -> Voter
  {
    var voter = Voter()
    (voter.choice, voter.correct, voter.answers, voter.owner) = (choice, right, answers, node)
    return voter
  }

  private static func shares(_ voters: [Voter], offered: Int? = nil) -> [Int64] {
    WeightedVote(voters, choiceCount: 6, optionCount: offered).sharesMillionths
  }

  /// Returns voters with varied track records and overlapping errors.
  private static func crowd(_ random: inout Xoshiro256, count: Int) -> [Voter] {
    (0..<count).map { _ in
      let answers = UInt32(random.next(below: 2) * random.next(below: 40))
      let right = UInt32(random.next(below: Int(answers) + 1))
      var voter = voter(random.next(below: 4), right: right, of: answers, at: random.next(below: 6))
      for question in 0..<UInt64(answers - right) {
        voter.errors.count(
          error: ErrorSketch.hash(question: question, answer: random.next(in: 0...1)))
      }
      return voter
    }
  }

  @Test(arguments: [nil, 2, 6] as [Int?])
  func `without track records consensus needs more than two thirds of the votes`(offered: Int?) {
    for total in 1...24 {
      for agreeing in 1...total {
        for rivals in 1...5 {
          let voters = (0..<total).map { Self.voter($0 < agreeing ? 0 : 1 + $0 % rivals) }
          let share = Self.shares(voters, offered: offered)[0]
          #expect((share * 3 > 2_000_000) == (agreeing * 3 > total * 2), "\(agreeing) of \(total)")
        }
      }
    }
  }

  @Test(arguments: UInt64(0)..<200)
  func `a dissenting answer never raises the leader's share`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "dissent")
    var voters = Self.crowd(&random, count: 1 + random.next(below: 12))
    for var dissenter in Self.crowd(&random, count: 10) {
      let before = Self.shares(voters)
      let leader = try #require(before.indices.max { before[$0] < before[$1] })
      dissenter.choice = (leader + 1 + random.next(below: 5)) % 6
      voters.append(dissenter)
      #expect(Self.shares(voters)[leader] <= before[leader])
    }
  }

  @Test(arguments: UInt64(0)..<50)
  func `dissent never raises the leader's capped share among new agents`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "capped dissent")
    var voters = (0...random.next(below: 12)).map { _ in
      Self.voter(random.next(below: 3), at: random.next(below: 7))
    }
    func shares() -> [Int64] {
      WeightedVote(voters, choiceCount: 3, optionCount: nil, cap: .owners).sharesMillionths
    }
    for _ in 0..<10 {
      let before = shares()
      let leader = try #require(before.indices.max { before[$0] < before[$1] })
      voters.append(Self.voter((leader + 1) % 3, at: random.next(below: 7)))
      // Capped weights are rounded.
      #expect(shares()[leader] <= before[leader] + 1)
    }
  }

  @Test(arguments: [1, 2, 20, 3_000])
  func `certainty is below 1, and unanimity is a consensus`(count: Int) {
    let experts = Array(repeating: Self.voter(0, right: 500, of: 500), count: count)
    #expect((666_667..<1_000_000).contains(Self.shares(experts)[0]))
  }

  /// Returns four-choice questions answered by nine agents of mixed skill and by `colluders`
  /// agents, which agree on a wrong answer to every third question and answer the rest correctly.
  private static func questions(seed: UInt64, colluders: Int = 0) -> [AnsweredQuestion] {
    var random = Xoshiro256(seed: seed, purpose: "crowd")
    return (0..<600).map { number in
      let truth = random.next(below: 4)
      let honest = (0..<9).map {
        random.next(below: 100) < 25 + 6 * $0 ? truth : random.next(below: 4)
      }
      let colludingChoice = number % 3 == 0 ? (truth + 1) % 4 : truth
      let answers = (honest + Array(repeating: colludingChoice, count: colluders)).enumerated()
      return AnsweredQuestion(
        choiceCount: 4, answers: answers.map { ChosenAnswer(agent: $0, choice: $1) },
        truth: .choice(truth))
    }
  }

  /// Returns each question's winner, declaring ground truth for every fifth after its decision.
  private static func winners(_ questions: [AnsweredQuestion], ids: UInt64) -> [Int?] {
    var roll = VoterRoll(agentCount: questions[0].answers.count, optionCount: 4)
    var questionIDs = Xoshiro256(seed: ids, purpose: "ids of questions")
    return questions.enumerated().map { number, question in
      let shares = roll.decide(question)
      if number % 5 == 0 { roll.learn(from: question, number: questionIDs.next()) }
      return shares.indices.max { shares[$0] < shares[$1] }
    }
  }

  @Test(arguments: UInt64(1)...4, [0, 5])
  func `different question ids change fewer than 1 percent of winners`(seed: UInt64, colluders: Int)
  {
    let questions = Self.questions(seed: seed, colluders: colluders)
    let changed = zip(Self.winners(questions, ids: 1), Self.winners(questions, ids: 2)).count(
      where: !=)
    #expect(changed * 100 < questions.count, "\(changed)")
  }

  @Test(arguments: UInt64(1)...4)
  func `with colluders weighting does better than equal votes`(seed: UInt64) {
    let questions = Self.questions(seed: seed, colluders: 5)
    let attacked = zip(questions, Self.winners(questions, ids: seed)).enumerated()
      .filter { $0.offset % 3 == 0 }.map(\.element)
    let byWeights = attacked.count { $0.0.truth == $0.1.map { .choice($0) } }
    let byVotes = attacked.count { question, _ in
      let votes = (0..<4).map { choice in question.answers.count { $0.choice == choice } }
      return votes.indices.contains { question.truth == .choice($0) && votes[$0] == votes.max() }
    }
    #expect(byWeights > byVotes, "\(byWeights) and \(byVotes) of \(attacked.count)")
  }

  @Test(arguments: [3, 30, 300])
  func `the cap does not let new agents on other nodes outvote established agents`(count: Int) {
    let established = Array(repeating: Self.voter(0, right: 8, of: 8), count: 20)
    for firstNode in [0, 1] {
      let newcomers = (0..<count).map { Self.voter(1, at: firstNode + $0 % 3) }
      let vote = WeightedVote(
        established + newcomers, choiceCount: 2, optionCount: nil, cap: .owners)
      #expect(vote.sharesMillionths[0] >= 799_000)
    }
  }

  @Test(arguments: [nil, 2] as [Int?])
  func `a proven agent outweighs two bad ones, but not seven`(offered: Int?) {
    for count in [2, 7] {
      let bad = Array(repeating: Self.voter(1, right: 1, of: 50), count: count)
      let shares = Self.shares([Self.voter(0, right: 50, of: 50)] + bad, offered: offered)
      #expect((shares[0] > shares[1]) == (count == 2))
    }
  }

  @Test(arguments: [1, 4] as [UInt64])
  func `only several shared errors are discounted`(count: UInt64) {
    var voter = Self.voter(0, right: 30 - UInt32(count), of: 30)
    for question in 1...count {
      voter.errors.count(error: ErrorSketch.hash(question: question, answer: 1))
    }
    let vote = WeightedVote([voter, voter], choiceCount: 2, optionCount: 2)
    #expect((vote.weights[0] == vote.weights[1]) == (count == 1))
  }

  @Test func `an outcome reports when the cap changed the winner`() {
    let many = Array(repeating: Self.voter(0), count: 9)
    let others = [Self.voter(1, at: 1), Self.voter(1, at: 2)]
    let capped = WeightedVote(many + others, choiceCount: 2, optionCount: 2, cap: .owners)
    #expect(capped.capChangedWinner && capped.sharesMillionths[1] > capped.sharesMillionths[0])
    let agreed = many + [Self.voter(0, at: 1), Self.voter(1, at: 2)]
    #expect(
      !WeightedVote(agreed, choiceCount: 2, optionCount: 2, cap: .owners).capChangedWinner)
  }

  @Test func `recorded errors can be removed in any order`() {
    var random = Xoshiro256(seed: 1, purpose: "errors")
    var hashes = (0..<3_000).map { _ in random.next() }
    var record = ErrorRecord()
    for hash in hashes { record.count(error: hash) }
    #expect(ErrorRecord.areValid(record.cells) && (1...1_024).contains(record.cells.count))
    random.shuffle(&hashes)
    for hash in hashes { record.count(error: hash, times: -1) }
    #expect(record.isEmpty)
  }
}
