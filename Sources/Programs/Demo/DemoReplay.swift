internal import DecisionCore
internal import Primitives
internal import ProgramKit

/// Runs of the demonstration without nodes, one for each seed.
///
/// The programs answer the questions of all runs once. Then the rule of nodes decides on each run
/// as nodes would: question by question, and the truth is told after each. Only the order in which
/// answers arrive is made up, which matters where answers have equally much.
package struct DemoReplay: Sendable {
  /// What came of one run: how many questions were answered rightly.
  package struct Run: Hashable, Sendable {
    /// What chose the questions.
    package let seed: UInt64
    /// By the program that turned out to be the best.
    package let best: Share
    /// By equal votes.
    package let equalVotes: Share
    /// By the swarm.
    package let swarm: Share
  }

  /// How one program fared in the questions of all runs.
  struct Record: Sendable {
    let name: String
    let answered: Share
    let right: Share
  }

  let runs: [Run]
  let records: [Record]

  /// Has the programs answer, and decides.
  init(_ panel: DemoPanel, _ settings: DemoSettings, runs count: Int) throws {
    let drawn = try (0..<UInt64(count)).map { number in
      let seed = settings.seed + number
      return (seed: seed, questions: try panel.questions(settings.questionCount, seed: seed))
    }
    var places: [DemoQuestion: Int] = [:]
    var asked: [DemoQuestion] = []
    for question in drawn.flatMap(\.questions) where places[question] == nil {
      places[question] = asked.count
      asked.append(question)
    }
    let answers = try Threads.map(panel.programs) { [asked] program in
      let answer = program.begin()
      // Who fails to answer abstains, as in a run with nodes.
      return asked.map { try? answer($0.body).displayText }
    }
    records = zip(panel.programs, answers).map { program, list in
      let right = zip(list, asked).count { answer, question in
        answer.map { DemoVerdict.agree($0, question.truth) } ?? false
      }
      return Record(
        name: program.name, answered: Share(list.count { $0 != nil }, of: asked.count),
        right: Share(right, of: asked.count))
    }
    runs = drawn.map { seed, questions in
      let given = questions.map { question in
        answers.map { list in places[question].flatMap { list[$0] } }
      }
      let offered = questions.first?.choices.count ?? 0
      return DemoReplay.decide(
        given, truths: questions.map(\.truth), offeredCount: offered > 0 ? offered : nil, seed: seed
      )
    }
  }

  /// Decides on the questions of one run, to each of which every agent gave an answer or none.
  package static func decide(
    _ given: [[String?]], truths: [String], offeredCount: Int? = nil, seed: UInt64
  ) -> Run {
    let agentCount = given.first?.count ?? 0
    var random = Xoshiro256(seed: seed, purpose: "demo arrivals")
    var roll = VoterRoll(agentCount: agentCount, offeredCount: offeredCount, hasTables: false)
    var right = [Int](repeating: 0, count: agentCount)
    var (equalVotes, swarm) = (0, 0)
    for (number, answers) in given.enumerated() {
      var agents = answers.indices.filter { answers[$0] != nil }
      random.shuffle(&agents)
      let question = question(answers, from: agents, truth: truths[number])
      let (votes, outcome) = (question.votes, roll.decide(question))
      // Of equals the first counts, which was answered earliest.
      let plurality = votes.indices.max { votes[$0] < votes[$1] }
      let winner = votes.indices.max { (outcome[$0], votes[$0]) < (outcome[$1], votes[$1]) }
      equalVotes += plurality.map { question.truth == .choice($0) } == true ? 1 : 0
      swarm += winner.map { question.truth == .choice($0) } == true ? 1 : 0
      for answer in question.answers where question.truth == .choice(answer.choice) {
        right[answer.agent] += 1
      }
      roll.learn(from: question, number: UInt64(number))
    }
    return Run(
      seed: seed, best: Share(right.max() ?? 0, of: given.count),
      equalVotes: Share(equalVotes, of: given.count), swarm: Share(swarm, of: given.count))
  }

  /// Puts equal answers together, in the order in which agents gave them.
  private static func question(
    _ answers: [String?], from agents: [Int], truth: String
  ) -> AnsweredQuestion {
    var groups: [String] = []
    let chosen = agents.compactMap { agent in
      answers[agent].map { answer in
        let known = groups.firstIndex { DemoVerdict.agree($0, answer) }
        if known == nil { groups.append(answer) }
        return ChosenAnswer(agent: agent, choice: known ?? groups.count - 1)
      }
    }
    let right = groups.firstIndex { DemoVerdict.agree($0, truth) }
    return AnsweredQuestion(
      choiceCount: groups.count, answers: chosen, truth: right.map { .choice($0) } ?? .other)
  }
}
