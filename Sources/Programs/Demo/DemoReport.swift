internal import ProgramKit

/// How one agent fared.
struct DemoTally: Sendable {
  /// The agent.
  let agent: DemoAgent
  /// Questions that it answered.
  let answered: Int
  /// Those that it answered rightly.
  let right: Int

  /// Counts an agent's replies.
  init(_ agent: DemoAgent, verdicts: [DemoVerdict], replies: [[DemoBoard.Reply?]]) {
    self.agent = agent
    var (answered, right) = (0, 0)
    for (verdict, row) in zip(verdicts, replies) {
      guard case .answered(let value)? = row[agent.place] else { continue }
      answered += 1
      right += DemoVerdict.agree(value, verdict.question.truth) ? 1 : 0
    }
    (self.answered, self.right) = (answered, right)
  }
}

/// Something that must hold for the demonstration to succeed.
struct DemoCheck: Sendable {
  /// What must hold.
  let claim: String
  /// What was found instead; empty when it holds.
  let faults: [String]

  /// Whether it holds.
  var holds: Bool { faults.isEmpty }
}

/// Everything that the demonstration found out.
package struct DemoReport: Sendable {
  /// What was asked for.
  let settings: DemoSettings
  /// What was asked, and who answered.
  let panel: DemoPanel
  /// How each agent fared.
  let tallies: [DemoTally]
  /// What the swarm said, question by question.
  let verdicts: [DemoVerdict]
  /// What each node holds in the end.
  let states: [NodeState]
  /// What each node says of the blocks; empty when they did not come to the same.
  let views: [FinalityView]
  /// What was killed and how it came back.
  let outage: DemoOutage
  /// Answers that were acknowledged as final.
  let acknowledged: Int
  /// How often an agent turned to another node.
  let failovers: Int
  /// From the first question to the last truth, in milliseconds.
  let milliseconds: Int
  /// Operations written in that time.
  let operations: Int64
  /// What must hold.
  let checks: [DemoCheck]

  /// Questions that the swarm answered rightly.
  var swarmRight: Int { verdicts.count(where: \.isWinnerRight) }
  /// Questions that equal votes answered rightly.
  var pluralityRight: Int { verdicts.count(where: \.isPluralityRight) }
  /// The most that one agent answered rightly.
  var bestRight: Int { tallies.map(\.right).max() ?? 0 }
  /// Whether everything holds.
  var succeeded: Bool { checks.allSatisfy(\.holds) }
  /// Operations in a second, in tenths.
  var operationTenthsPerSecond: Int64 { operations * 10_000 / Int64(max(1, milliseconds)) }

  /// Some of the questions.
  func share(_ part: Int) -> Share { Share(part, of: verdicts.count) }

  /// What all programs come to together, beside the best of them.
  var conclusion: String {
    DemoReport.conclusion(best: share(bestRight), swarm: share(swarmRight))
  }

  /// Says whether a swarm is above the best of its programs.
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
    let difference = swarmRight - pluralityRight
    let count = abs(difference) == 1 ? "1 question" : "\(abs(difference)) questions"
    if difference == 0 {
      return "In this run weighting gains nothing over equal votes."
    }
    return difference > 0
      ? "Weighting by track record gains \(count) over equal votes."
      : "In this run weighting loses \(count) against equal votes."
  }
}
