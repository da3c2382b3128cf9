internal import DecisionCore

/// A crowdsourced data set of questions and answers. Agents and labels are numbered from 0, and a
/// label has the same meaning in all questions.
struct Crowd: Sendable {
  /// One agent's answer.
  struct Label: Sendable {
    let agent: Int
    let label: Int
  }

  /// A question with at least one answer.
  struct Question: Sendable {
    let name: String
    var answers: [Label]
    let truth: Int?
  }

  /// The maximum number of labels treated as one list of choices. Longer lists have no confusion
  /// matrices.
  private static let choicesMax = 10

  /// The questions, sorted by name.
  var questions: [Question]
  var agentCount: Int
  /// Each distinct answer and ground truth, as spelled in the input.
  let labelTexts: [String]

  var labelCount: Int { labelTexts.count }

  /// The number of choices; `nil` if the questions are open-ended.
  var choiceCount: Int? { (2...Crowd.choicesMax).contains(labelCount) ? labelCount : nil }

  var answerCount: Int { questions.reduce(0) { $0 + $1.answers.count } }

  /// Returns a question's choices: all labels, or the distinct answers if it is open-ended.
  func labels(of question: Question) -> [Int] {
    choiceCount.map { Array(0..<$0) } ?? Set(question.answers.map(\.label)).sorted()
  }

  /// Returns the questions in the input format of the aggregation rules.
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
