internal import ProgramKit

/// One agent's results.
struct DemoTally: Sendable {
  let agent: DemoAgent
  /// The number of questions answered.
  let answered: Int
  /// The number of correct answers.
  let correct: Int

  /// Counts an agent's replies.
  init(_ agent: DemoAgent, verdicts: [DemoVerdict], replies: [[DemoState.Reply?]]) {
    self.agent = agent
    var answered = 0
    var correct = 0
    for (verdict, row) in zip(verdicts, replies) {
      guard case .answered(let value)? = row[agent.index] else { continue }
      answered += 1
      correct += DemoVerdict.agree(value, verdict.question.truth) ? 1 : 0
    }
    self.answered = answered
    self.correct = correct
  }
}

/// A condition that must hold for the demo to succeed.
struct DemoCheck: Sendable {
  /// A description of the condition.
  let claim: String
  /// The violations found; empty if the condition holds.
  let violations: [String]

  var holds: Bool { violations.isEmpty }
}

/// The results of a demo run.
package struct DemoReport: Sendable {
  let settings: DemoSettings
  /// The question source and the answering programs.
  let panel: DemoPanel
  let tallies: [DemoTally]
  /// The swarm's outcome for each question.
  let verdicts: [DemoVerdict]
  /// Each node's state at the end.
  let states: [NodeState]
  /// Each node's finality state; empty if the nodes did not converge.
  let views: [FinalityView]
  /// The killed node and its recovery.
  let outage: DemoOutage
  /// Answers that were acknowledged as final.
  let acknowledged: Int
  /// The number of times that an agent failed over to another node.
  let failovers: Int
  /// The time from the first question to the last ground truth.
  let milliseconds: Int
  /// Operations written in that time.
  let operations: Int64
  let checks: [DemoCheck]

  /// The number of questions that the swarm answered correctly.
  var swarmCorrect: Int { verdicts.count(where: \.isWinnerRight) }
  /// The number of questions that equal votes answered correctly.
  var pluralityCorrect: Int { verdicts.count(where: \.isPluralityRight) }
  /// The best single agent's number of correct answers.
  var bestCorrect: Int { tallies.map(\.correct).max() ?? 0 }
  /// Whether every check passed.
  var succeeded: Bool { checks.allSatisfy(\.holds) }
  var operationTenthsPerSecond: Int64 { operations * 10_000 / Int64(max(1, milliseconds)) }

  /// Returns `part` as a share of all questions.
  func share(_ part: Int) -> Share { Share(part, of: verdicts.count) }

  /// A comparison of the swarm with its best agent.
  var conclusion: String {
    DemoReport.conclusion(best: share(bestCorrect), swarm: share(swarmCorrect))
  }

  /// Returns a text that states whether the swarm beats its best agent.
  package static func conclusion(best: Share, swarm: Share) -> String {
    guard swarm.part > best.part else {
      let comparison = swarm.part == best.part ? "the same as" : "more than"
      return "In this run the best single agent scores \(best), \(comparison) the swarm with "
        + "\(swarm).\nThe swarm was not told which agent is best."
    }
    return "No single agent scores more than \(best). Together they score \(swarm).\n"
      + "The swarm was not told which agent is best."
  }

  /// The swarm's gain over equal votes as a sentence.
  var gainSentence: String {
    let difference = swarmCorrect - pluralityCorrect
    let count = abs(difference) == 1 ? "1 question" : "\(abs(difference)) questions"
    if difference == 0 {
      return "In this run weighting gains nothing over equal votes."
    }
    return difference > 0
      ? "Weighting by track record gains \(count) over equal votes."
      : "In this run weighting loses \(count) against equal votes."
  }
}
