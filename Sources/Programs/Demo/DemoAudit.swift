internal import JSONText
internal import ProgramKit

/// The final check of every node's own replica against the acknowledged answers.
struct DemoAudit {
  let inspection: NodeInspection
  let nodeCount: Int

  /// Describes each acknowledged answer that a node lacks or stores with another value.
  func lostAnswers(
    questions: [String], agents: [DemoAgent], replies: [[DemoState.Reply?]]
  ) throws -> [String] {
    var findings: [String] = []
    for node in 0..<nodeCount {
      for (index, question) in questions.enumerated() {
        let path = "/v1/questions/\(question)/answers?limit=100&consistency=local"
        let page = try inspection.get(path, at: node)
        guard let answers = page["answers"]?.array else {
          throw WorkFailure("a list of answers", lacks: "answers")
        }
        for agent in agents {
          guard case .answered(let value)? = replies[index][agent.index] else { continue }
          let stored = answers.first { $0["agent"]?.string == agent.id }
          guard stored?["value"]?.string != value else { continue }
          findings.append("node-\(node + 1): \(agent.program.name), question \(index + 1)")
        }
      }
    }
    return findings
  }

  /// Describes each agent score on a node that differs from the demo's own count.
  func wrongScores(_ tallies: [DemoTally]) throws -> [String] {
    var findings: [String] = []
    for node in 0..<nodeCount {
      for tally in tallies {
        let path = "/v1/agents/\(tally.agent.id)?consistency=local"
        let score = try inspection.get(path, at: node)["score"]
        guard let resolved = score?["resolvedAnswers"]?.integer,
          let correct = score?["correct"]?.integer
        else { throw WorkFailure("an agent", lacks: "its score") }
        // A free text that is only a part of the truth is neither right nor wrong.
        let answered = resolved + (score?["ungraded"]?.integer ?? 0)
        guard answered != tally.answered || correct != tally.correct else { continue }
        findings.append(
          "node-\(node + 1): \(tally.agent.program.name) \(correct) of \(answered), expected "
            + "\(tally.correct) of \(tally.answered)")
      }
    }
    return findings
  }
}
