import DecisionCore
import Foundation

/// Crowd answers loaded from a golden file, with ground truth for every tenth question.
struct GoldenCrowd {
  let questions: [AnsweredQuestion]
  let agentCount: Int
  let choiceCount: Int

  init(_ name: String, choiceCount: Int) throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Golden/\(name).txt")
    let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
      .map { $0.split(separator: " ").compactMap { Int($0) } }
    var answers: [[ChosenAnswer]] = []
    var truths: [GroundTruth] = []
    for line in lines {
      while answers.count <= line[0] {
        answers.append([])
        truths.append(.unknown)
      }
      answers[line[0]].append(ChosenAnswer(agent: line[1], choice: line[2]))
      if line[3] >= 0 { truths[line[0]] = .choice(line[3]) }
    }
    questions = zip(answers, truths).map {
      AnsweredQuestion(choiceCount: choiceCount, answers: $0, truth: $1)
    }
    agentCount = lines.reduce(0) { max($0, $1[1] + 1) }
    self.choiceCount = choiceCount
  }

  /// The same questions without ground truth.
  var withoutTruths: [AnsweredQuestion] {
    questions.map { AnsweredQuestion(choiceCount: $0.choiceCount, answers: $0.answers) }
  }

  /// Returns the FNV-1a hash of the outcomes.
  static func digest(_ outcomes: [[Int64]]) -> UInt64 {
    outcomes.joined().reduce(0xcbf2_9ce4_8422_2325) {
      ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01b3
    }
  }
}
