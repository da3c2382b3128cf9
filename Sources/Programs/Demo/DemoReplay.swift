internal import DecisionCore
internal import Primitives
internal import ProgramKit

/// Offline runs of the demo without nodes, one per seed.
///
/// The programs answer the questions of all runs once. Each run is then decided with the nodes'
/// aggregation rule, one question at a time, revealing the ground truth after each. Only the
/// arrival order of answers is synthetic, which matters for ties.
package struct DemoReplay: Sendable {
  /// The accuracies of one run.
  package struct Run: Hashable, Sendable {
    /// The seed that selected the questions.
    package let seed: UInt64
    /// The accuracy of the best program in hindsight.
    package let best: Share
    /// The accuracy of equal votes.
    package let equalVotes: Share
    /// The accuracy of the swarm.
    package let swarm: Share
  }

  /// One program's results over the questions of all runs.
  struct Record: Sendable {
    let name: String
    let answered: Share
    let correct: Share
  }

  let runs: [Run]
  let records: [Record]

  /// Collects the programs' answers, and decides every run.
  init(_ panel: DemoPanel, _ settings: DemoSettings, runs count: Int) throws {
    let samples = try (0..<UInt64(count)).map { number in
      let seed = settings.seed + number
      return (seed: seed, questions: try panel.questions(settings.questionCount, seed: seed))
    }
    var indices: [DemoQuestion: Int] = [:]
    var uniqueQuestions: [DemoQuestion] = []
    for question in samples.flatMap(\.questions) where indices[question] == nil {
      indices[question] = uniqueQuestions.count
      uniqueQuestions.append(question)
    }
    let answers = try Threads.map(panel.programs) { [uniqueQuestions] program in
      let answer = program.makeAnswerer()
      // A program that fails abstains, as in a run with nodes.
      return uniqueQuestions.map { try? answer($0.body).displayText }
    }
    records = zip(panel.programs, answers).map { program, list in
      let correct = zip(list, uniqueQuestions).count { answer, question in
        answer.map { DemoVerdict.agree($0, question.truth) } ?? false
      }
      return Record(
        name: program.name, answered: Share(list.count { $0 != nil }, of: uniqueQuestions.count),
        correct: Share(correct, of: uniqueQuestions.count))
    }
    runs = samples.map { seed, questions in
      let answerRows = questions.map { question in
        answers.map { list in indices[question].flatMap { list[$0] } }
      }
      let choiceCount = questions.first?.choices.count ?? 0
      return DemoReplay.decide(
        answerRows, truths: questions.map(\.truth),
        offeredCount: choiceCount > 0 ? choiceCount : nil,
        seed: seed
      )
    }
  }

  /// Decides the questions of one run. Each row has one answer per agent, or `nil` for an
  /// abstention.
  package static func decide(
    _ answerRows: [[String?]], truths: [String], offeredCount: Int? = nil, seed: UInt64
  ) -> Run {
    let agentCount = answerRows.first?.count ?? 0
    var random = Xoshiro256(seed: seed, purpose: "demo arrivals")
    var roll = VoterRoll(agentCount: agentCount, optionCount: offeredCount, hasTables: false)
    var correct = [Int](repeating: 0, count: agentCount)
    var (equalVotes, swarm) = (0, 0)
    for (number, answers) in answerRows.enumerated() {
      var agents = answers.indices.filter { answers[$0] != nil }
      random.shuffle(&agents)
      let question = question(answers, from: agents, truth: truths[number])
      let (votes, outcome) = (question.votes, roll.decide(question))
      // A tie goes to the choice that was answered first.
      let plurality = votes.indices.max { votes[$0] < votes[$1] }
      let winner = votes.indices.max { (outcome[$0], votes[$0]) < (outcome[$1], votes[$1]) }
      equalVotes += plurality.map { question.truth == .choice($0) } == true ? 1 : 0
      swarm += winner.map { question.truth == .choice($0) } == true ? 1 : 0
      for answer in question.answers where question.truth == .choice(answer.choice) {
        correct[answer.agent] += 1
      }
      roll.learn(from: question, number: UInt64(number))
    }
    return Run(
      seed: seed, best: Share(correct.max() ?? 0, of: answerRows.count),
      equalVotes: Share(equalVotes, of: answerRows.count), swarm: Share(swarm, of: answerRows.count)
    )
  }

  /// Groups equivalent answers, in arrival order.
  private static func question(
    _ answers: [String?], from agents: [Int], truth: String
  ) -> AnsweredQuestion {
    var groups: [String] = []
    let choices = agents.compactMap { agent in
      answers[agent].map { answer in
        let groupIndex = groups.firstIndex { DemoVerdict.agree($0, answer) }
        if groupIndex == nil { groups.append(answer) }
        return ChosenAnswer(agent: agent, choice: groupIndex ?? groups.count - 1)
      }
    }
    let correct = groups.firstIndex { DemoVerdict.agree($0, truth) }
    return AnsweredQuestion(
      choiceCount: groups.count, answers: choices, truth: correct.map { .choice($0) } ?? .other)
  }
}
