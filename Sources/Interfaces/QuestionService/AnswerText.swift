internal import AnswerCore
package import Operations
package import Records
package import ServiceKit
package import SwarmQueries
internal import SwarmState

/// What an agent says in answer to a question, and how sure it is.
package struct AnswerText: Request {
  package var value = ""
  package var content = ""
  package var reasoning = ""
  package var confidence = Millionths(500_000)
  package var stake = Millionths(0)

  package init() {}

  fileprivate init(stake: Millionths) { self.stake = stake }

  package static let fields: [Field<AnswerText>] = [
    Field(
      "value", .scalar(OperationLimits.value), shown: \.value, fallback: "\"\"",
      "The short answer that is compared with others; defaults to content. Must be one of the"
        + " choices, if any."),
    Field(
      "content", .text(0...OperationLimits.content.upperBound), shown: \.content,
      "The answer as a sentence. Required without value; otherwise derived from it."),
    Field(
      "reasoning", .text(0...OperationLimits.reasoning.upperBound), shown: \.reasoning,
      "The reasoning behind the answer."),
    Field(
      "confidence", .decimal(OperationLimits.confidenceMillionths), shown: \.confidence,
      fallback: "0.5", "The agent's confidence, from 0 to 1, truncated to six decimals."),
    Field(
      "stake", .decimal(OperationLimits.stakeMillionths), shown: \.stake, fallback: "0",
      "The amount to stake, at most the agent's balance, truncated to six decimals."),
  ]

  static let properties = fields.compactMap(\.shown)

  /// The escrow status in the reply to a hidden answer.
  static let escrowNote =
    "For a commit-reveal answer, whether the other validators can reveal it if this node is lost."
    + " Requires consistency quorum or final, and enough reachable validators."

  /// The same for answers in a debate, which stake nothing.
  static let unstakedFields = fields.filter { $0.rule.name != "stake" }

  /// The part of a stored answer that is compared with others, without padding.
  package static func said(in wording: Wording) -> String {
    let value = wording.value.trimmed
    return value.isEmpty ? wording.content.trimmed : value
  }

  /// Whether both say the same, to the byte.
  func isSame(as other: AnswerText) -> Bool {
    value.isSame(as: other.value) && content.isSame(as: other.content)
      && reasoning.isSame(as: other.reasoning) && confidence == other.confidence
      && stake == other.stake
  }
}

extension AnswerText {
  /// Shows what an operation says.
  package init(_ posting: AnswerPosting) {
    value = posting.value
    content = posting.content.trimmed
    reasoning = posting.reasoning.trimmed
    confidence = Millionths(Int64(posting.confidenceMillionths))
    stake = Millionths(Int64(posting.stakeMillionths))
  }

  /// Shows what a row says: another node may not have trimmed the value.
  package init(stored posting: AnswerPosting) {
    self.init(posting)
    value = value.trimmed
  }

  /// Makes an operation of it, and completes it: a value alone is an answer, but an operation also
  /// has a sentence and a reason, each of a least length. What somebody wrote stays as it is.
  /// The value is the exception when it names a choice: that is written down as it was asked.
  func posting(
    to question: QuestionSummary, by agent: AgentID
  ) throws(APIProblem) -> AnswerPosting {
    guard !value.isEmpty || !content.isEmpty else {
      throw APIProblem(
        field: "value", rule: "required", "is required unless content is set")
    }
    // So short a content is no sentence but the answer's short form.
    let isWord = value.isEmpty && content.unicodeScalars.count < OperationLimits.content.lowerBound
    let value = question.offered.named(isWord ? content : value)
    return AnswerPosting(
      question: question.question, agent: agent, form: question.form, value: value,
      content: content.isEmpty
        ? "The answer is \(value)." : content.filled(to: OperationLimits.content.lowerBound),
      reasoning: reasoning.isEmpty
        ? "No reasons were given." : reasoning.filled(to: OperationLimits.reasoning.lowerBound),
      confidenceMillionths: UInt32(confidence.number), stakeMillionths: UInt64(stake.number))
  }
}

extension AnswerRow {
  package var agent: AgentID { posting.agent }
  /// Its text; empty while it is hidden.
  package var text: AnswerText { AnswerText(stored: posting) }
  /// The text that is compared with other answers.
  var said: String { AnswerText.said(in: (posting.value, posting.content)) }
  /// Whether it is a commitment that is not revealed yet.
  package var isHidden: Bool { posting.comparedText.isEmpty }

  /// Whether it is what an operation says, or hides.
  func isSame(as operation: SwarmOperation) -> Bool {
    switch operation {
    case .answer(let posting): text.isSame(as: AnswerText(posting))
    case .reveal(let answer):
      isHidden ? key == answer.commitment.key : text.isSame(as: AnswerText(answer.posting))
    default:
      false
    }
  }
}

/// An answer as it is shown.
struct AnswerView: DescribedObject, Listed {
  let row: AnswerRow
  let live: AnswerSummary
  /// Why the ledger refused it.
  var refusal: String?
  /// Whether it is right, where the ledger has another true answer than the live tables.
  var isCorrect: Bool?

  /// Whether the ledger refused it, and why.
  static let refusalProperties: [Property<AnswerView>] = [
    Property(
      optional: "refused", note: "True if the ledger rejected the answer. It does not count."
    ) {
      $0.refusal.map { _ in true }
    }, Property(optional: "refusedBecause") { $0.refusal },
    Property(optional: "abstained", note: "True if the answer is an abstention. It does not count.")
    {
      $0.row.key == .abstention ? true : nil
    },
  ]

  static var title: String? { "Answer" }
  static var listTitle: String? { "AnswerList" }
  static var plural: String { "answers" }
  static let properties: [Property<AnswerView>] = [
    Property("question") { $0.row.posting.question }, Property("agent") { $0.row.agent },
    Property(optional: "hidden", note: "True while the answer is committed but not yet revealed.") {
      $0.row.isHidden ? true : nil
    },
    Property(optional: AnswerText.properties.dropLast()) { $0.row.isHidden ? nil : $0.row.text },
    Property(all: AnswerText.properties.suffix(1)) {
      AnswerText(stake: Millionths(Int64($0.row.posting.stakeMillionths)))
    },
    Property("counted", note: "Whether the answer counts toward the outcome.") {
      $0.live.isCounted && $0.refusal == nil
    },
    Property(all: refusalProperties) { $0 },
    Property("correct", note: "Whether the answer matches the ground truth; null while unknown.") {
      $0.refusal == nil ? $0.isCorrect ?? $0.live.isCorrect : nil
    },
    Property("createdAt") { Timestamp($0.row.stamp.time.milliseconds) },
    Property("operation") { $0.live.stamp },
  ]
}
