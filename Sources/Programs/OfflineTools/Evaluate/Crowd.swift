internal import DecisionCore

/// Questions with what a crowd said to them. Agents and labels are numbers from 0, and a label says
/// the same in all questions.
struct Crowd: Sendable {
  /// What one agent said.
  struct Label: Sendable {
    let agent: Int
    let label: Int
  }

  /// A question that somebody answered.
  struct Question: Sendable {
    let name: String
    var answers: [Label]
    let truth: Int?
  }

  /// How many labels may be one list of choices: for longer ones, nobody has tables.
  private static let listMax = 10

  /// The questions in the order of their names.
  var questions: [Question]
  /// How many agents there are.
  var agentCount: Int
  /// Each different answer and truth, as somebody wrote it.
  let labelTexts: [String]

  /// Their number.
  var labelCount: Int { labelTexts.count }

  /// The length of the list of choices; `nil` when the questions are open.
  var choiceCount: Int? { (2...Crowd.listMax).contains(labelCount) ? labelCount : nil }

  /// How many answers there are.
  var answerCount: Int { questions.reduce(0) { $0 + $1.answers.count } }

  /// The labels that are the choices of a question: all, or the different answers to an open one.
  func labels(of question: Question) -> [Int] {
    choiceCount.map { Array(0..<$0) } ?? Set(question.answers.map(\.label)).sorted()
  }

  /// The questions as rules take them.
  func answered() -> [AnsweredQuestion] {
    questions.map { question in
      let labels = labels(of: question)
      let choice = Dictionary(uniqueKeysWithValues: zip(labels, labels.indices))
      let answers = question.answers.compactMap { answer in
        choice[answer.label].map { ChosenAnswer(agent: answer.agent, choice: $0) }
      }
      let truth = question.truth.map { label in
        choice[label].map { GroundTruth.choice($0) } ?? .other
      }
      return AnsweredQuestion(
        choiceCount: labels.count, answers: answers, truth: truth ?? .unknown)
    }
  }
}
