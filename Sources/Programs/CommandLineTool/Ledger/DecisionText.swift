internal import JSONText
internal import Primitives
internal import ProgramKit
internal import ProofFiles
internal import Records

/// A proven decision in words.
///
/// Every text that an agent chose is quoted as a JSON string, so that none can pass for a part of
/// the statement. Names are not unique, so each comes with the agent's ID.
struct DecisionText {
  typealias Line = (name: String, value: String)

  private let decision: ProvenDecision

  init(_ decision: ProvenDecision) { self.decision = decision }

  var lines: [Line] {
    let all = question + [("votes", voteCount)] + decision.votes.flatMap(lines) + outcome + truth
    return all.compactMap { name, value in value.map { (name, $0) } }
  }

  private var question: [(String, String?)] {
    let question = decision.question
    return [
      ("question", quoted(question.text)), ("id", question.id.description),
      ("asked by", "\(name(question.asker)) at \(time(question.askedMilliseconds))"),
      ("type", question.type), ("unit", question.unit.isEmpty ? nil : quoted(question.unit)),
      ("choices", list(question.choices)), ("schema", question.schema?.compactText),
      ("tags", list(question.tags)), ("metadata", question.metadata?.compactText), ("rule", rule),
    ]
  }

  private var rule: String {
    let question = decision.question
    let count = question.respondents.count
    let electorate = count == 1 ? "1 respondent" : "\(count) respondents"
    if let required = question.votesRequired {
      return "\(question.rule): \(required) of \(electorate) must agree"
    }
    return "weighted: over two thirds of the answers' weight must agree"
      + (count == 0 ? "" : ", among \(electorate)")
  }

  private var voteCount: String {
    let held = "this receipt holds \(decision.heldAnswerCount)"
    let count =
      decision.answerCount.map { "\(held) of \($0)" } ?? "\(held); the total was not recorded"
    guard decision.debateRounds > 0 else { return count }
    return "\(count), as given before debate round 1 of \(decision.debateRounds)"
  }

  private func lines(_ vote: ProvenDecision.Vote) -> [(String, String?)] {
    let response =
      switch vote.kind {
      case .value: "answered \(words(vote.answer) ?? "with a text that is erased")"
      case .pass: "passed"
      case .failure: "failed"
      case .unrevealed: "committed to an answer, and never revealed it"
      case .silent: "did not answer before the end"
      }
    return [
      ("vote", "\(name(vote.agent)) \(response)"), ("  in full", vote.content.map(quoted)),
      (vote.kind == .failure ? "  error" : "  reason", vote.reasoning.map(quoted)),
    ]
  }

  private var outcome: [(String, String?)] {
    let support = decision.supporters.map { $0 == 1 ? "1 vote" : "\($0) votes" }
    let statement =
      switch decision.ruleMet {
      case true?:
        "decided: \(words(decision.agentsAnswer) ?? "an answer whose text this receipt lacks")"
          + (support.map { ", with \($0)" } ?? "")
      case false?: "undecided: the rule was not met"
      case nil: "not recorded apart from the ground truth"
      }
    let conclusive = decision.verdict.map { verdict in
      (verdict.isConclusive ? "yes" : "no, a faulty node could have chosen the outcome")
        + "; \(verdict.supporters) of \(verdict.electorate) signed for it"
    }
    return [
      ("outcome", statement), ("fields", decision.fields?.compactText),
      ("conclusive", conclusive), ("settled at", decision.settledMilliseconds.map(time)),
    ]
  }

  private var truth: [(String, String?)] {
    guard let truth = decision.groundTruth else { return [("ground truth", "none so far")] }
    let corrections = truth.corrections.map { correction -> (String, String?) in
      let author = "\(name(correction.resolver)) at \(time(correction.milliseconds))"
      return ("  corrected by", "\(author), in place of \(quoted(correction.replaced))")
    }
    return [
      ("ground truth", words(truth.answer)), ("  aliases", list(truth.aliases)),
      ("  reason", truth.reason.map(quoted)),
      ("  declared by", "\(name(truth.resolver)) at \(time(truth.milliseconds))"),
    ] + corrections
  }

  /// Returns a value, and its author's words where they say more.
  private func words(_ answer: ProvenDecision.Answer) -> String? {
    guard let value = answer.value else { return answer.text.map(quoted) }
    guard let text = answer.text, value.object == nil, value.array == nil,
      text != value.string ?? value.compactText
    else { return value.compactText }
    return "\(value.compactText) (\(quoted(text)))"
  }

  private func name(_ agent: AgentID) -> String {
    decision.names[agent].map { "\(quoted($0)) (\(agent))" } ?? agent.description
  }

  private func list(_ texts: [String]) -> String? {
    texts.isEmpty ? nil : texts.map(quoted).joined(separator: ", ")
  }

  private func quoted(_ text: String) -> String { JSONValue.string(text).compactText }

  private func time(_ milliseconds: UInt64) -> String {
    CalendarTime.text(milliseconds: milliseconds)
  }
}
