package import JSONText
internal import Primitives
package import Records

/// The statement of a decision's receipt. Every part derives from proven rows.
package struct ProvenDecision: Sendable {
  /// The number of votes at which a receipt is full.
  package static let votesMax = 256
  /// The size of the votes' texts at which a receipt is full.
  package static let voteBytesMax = 4 << 20

  /// A question as it was asked.
  package struct Question: Sendable {
    package let id: QuestionID
    package let asker: AgentID
    package let text: String
    /// `nil` for an untyped question.
    package let type: String?
    package let unit: String
    package let choices: [String]
    package let schema: JSONValue?
    package let tags: [String]
    package let metadata: JSONValue?
    package let askedMilliseconds: UInt64
    package let rule: String
    /// `nil` under the weighted rule.
    package let votesRequired: Int64?
    package let respondents: [AgentID]
  }

  /// An answer or a ground truth.
  package struct Answer: Sendable {
    /// The typed value; `nil` if only the rules for parsing answers could tell it.
    package var value: JSONValue?
    /// The words of its author; `nil` if they are erased.
    package var text: String?
  }

  /// An agent's first response.
  package struct Vote: Sendable {
    /// The kinds of response. `unrevealed` is a commitment without its answer.
    package enum Kind: String, Sendable {
      case value, pass, failure, unrevealed
      case silent = "none"
    }

    package let agent: AgentID
    package var kind = Kind.silent
    package var answer = Answer()
    /// The answer as a sentence, if the agent gave one beside the value.
    package var content: String?
    /// The reasoning of a value, the reason of a pass, or the error of a failure.
    package var reasoning: String?
    package var isErased = false
  }

  /// A correction of a ground truth.
  package struct Correction: Sendable {
    package let resolver: AgentID
    /// The text before the correction.
    package let replaced: String
    package let milliseconds: UInt64
  }

  /// A ground truth, after its corrections.
  package struct GroundTruth: Sendable {
    /// The author of the first ground truth.
    package let resolver: AgentID
    package let milliseconds: UInt64
    package let answer: Answer
    package let aliases: [String]
    package let reason: String?
    package let corrections: [Correction]
  }

  package let question: Question
  /// The API's name of the phase.
  package let phase: String
  package let debateRounds: Int64
  /// `nil` if the ledger did not record it, as for the next two.
  package let settledMilliseconds: UInt64?
  /// The number of answers, passes and failures that the ledger has accepted.
  package let answerCount: Int64?
  /// Whether the agents' answers met the rule.
  package let ruleMet: Bool?
  /// The votes for the agents' answer, or for the leading one.
  package let supporters: Int64?
  /// The agreement on each field of a structured answer.
  package let fields: JSONValue?
  /// The row of a signed swarm.
  package let verdict: FinalVerdict?
  package internal(set) var votes: [Vote] = []
  /// The answer that met the rule.
  package internal(set) var agentsAnswer = Answer()
  package internal(set) var groundTruth: GroundTruth?
  /// The names of the registered agents that it mentions.
  package internal(set) var names: [AgentID: String] = [:]
  /// An erased agent whose text the rows still have, since the question was open at its erasure.
  package internal(set) var partlyErasedAgent: AgentID?

  /// The value to act on: the ground truth, or else the agents', unless a faulty node of a signed
  /// swarm could have chosen that.
  package var value: JSONValue? {
    if let groundTruth { return groundTruth.answer.value }
    if let verdict, !verdict.isConclusive { return nil }
    return agentsAnswer.value
  }

  /// The number of answers among `votes`.
  package var heldAnswerCount: Int { votes.count { $0.kind != .silent } }

  /// The statement, as the verifiers of the SDKs return it too.
  package var json: JSONValue {
    [
      "question": .string(question.id.description), "text": .string(question.text),
      "type": .text(question.type), "unit": .string(question.unit),
      "choices": .strings(question.choices), "schema": question.schema ?? .null,
      "tags": .strings(question.tags), "metadata": question.metadata ?? .null,
      "asker": json(question.asker), "askedMilliseconds": .number(question.askedMilliseconds),
      "rule": .string(question.rule), "votesRequired": .number(question.votesRequired),
      "respondents": .array(question.respondents.map { json($0) }),
      "votes": .array(votes.map { json($0) }), "answersHeld": .number(heldAnswerCount),
      "answers": .number(answerCount), "debateRounds": .integer(debateRounds),
      "phase": .string(phase), "settledMilliseconds": .number(settledMilliseconds),
      "ruleMet": ruleMet.map { .bool($0) } ?? .null, "supporters": .number(supporters),
      "fields": fields ?? .null, "agentsValue": agentsAnswer.value ?? .null,
      "agentsText": .text(agentsAnswer.text),
      "conclusive": verdict.map { .bool($0.isConclusive) } ?? .null,
      "groundTruth": groundTruth.map { json($0) } ?? .null, "value": value ?? .null,
    ]
  }

  private func json(_ agent: AgentID) -> JSONValue {
    ["id": .string(agent.description), "name": .text(names[agent])]
  }

  private func json(_ vote: Vote) -> JSONValue {
    [
      "agent": json(vote.agent), "kind": .string(vote.kind.rawValue),
      "value": vote.answer.value ?? .null, "text": .text(vote.answer.text),
      "content": .text(vote.content), "reasoning": .text(vote.reasoning),
      "erased": .bool(vote.isErased),
    ]
  }

  private func json(_ truth: GroundTruth) -> JSONValue {
    let corrections = truth.corrections.map { correction -> JSONValue in
      [
        "resolver": json(correction.resolver), "replaced": .string(correction.replaced),
        "milliseconds": .number(correction.milliseconds),
      ]
    }
    return [
      "resolver": json(truth.resolver), "milliseconds": .number(truth.milliseconds),
      "value": truth.answer.value ?? .null, "text": .text(truth.answer.text),
      "aliases": .strings(truth.aliases), "reason": .text(truth.reason),
      "corrections": .array(corrections),
    ]
  }
}
