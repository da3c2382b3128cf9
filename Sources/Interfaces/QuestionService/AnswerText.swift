internal import AnswerCore
package import HandlerKit
package import Operations
internal import Records
internal import Replies
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// The content of an agent's answer, with its confidence and stake.
package struct AnswerText: Request {
  package var value = ""
  package var content = ""
  package var reasoning = ""
  package var confidence = Millionths(500_000)
  package var stake = Millionths(0)
  private var isPass = false

  package init() {}

  fileprivate init(stake: Millionths) { self.stake = stake }

  package static let fields: [Field<AnswerText>] = [
    Field(
      "value", .scalar(OperationLimits.value), echoed: \.value, defaultValue: "\"\"",
      "The short answer that is compared with others; defaults to content. Must be one of the"
        + " choices, if any."),
    Field(
      "content", .text(0...OperationLimits.content.upperBound), echoed: \.content,
      "The answer as a sentence. Required without value; otherwise derived from it."),
    Field(
      "reasoning", .text(0...OperationLimits.reasoning.upperBound), echoed: \.reasoning,
      "The reasoning behind the answer."),
    Field(
      "confidence", .decimal(OperationLimits.confidenceMillionths), echoed: \.confidence,
      defaultValue: "0.5", "The agent's confidence, from 0 to 1, truncated to six decimals."),
    Field(
      "stake", .decimal(OperationLimits.stakeMillionths), echoed: \.stake, defaultValue: "0",
      "The amount to stake, at most the agent's balance, truncated to six decimals."),
    Field(
      "pass", .flag, \.isPass,
      "Declines to answer, in place of value and content. Counts only toward closeAfterAnswers."),
  ]

  static let properties = fields.compactMap(\.echoed)

  /// The description of the escrow status in the response to a commit-reveal answer.
  static let escrowNote =
    "For a commit-reveal answer, whether the other validators can reveal it if this node is lost."
    + " Requires consistency quorum or final, and enough reachable validators."

  /// The fields of an answer in a debate, which has no stake.
  static let unstakedFields = fields.filter { !["stake", "pass"].contains($0.rule.name) }
}

extension AnswerText {
  /// Creates the text of an operation's answer.
  package init(_ posting: AnswerPosting) {
    value = posting.value
    content = posting.content.trimmed
    reasoning = posting.reasoning.trimmed
    confidence = Millionths(Int64(posting.confidenceMillionths))
    stake = Millionths(Int64(posting.stakeMillionths))
  }

  /// Creates the text of a stored answer, whose value another node may not have trimmed.
  package init(stored posting: AnswerPosting) {
    self.init(posting)
    value = value.trimmed
  }

  /// Builds the operation. A value alone is a valid answer, but an operation needs content and
  /// reasoning of a minimum length, so these are defaulted or padded. The agent's text is otherwise
  /// unchanged, except that the value drops a model's reasoning tags and the details of a boolean
  /// answer, and one that names a choice gets the question's spelling.
  func posting(
    to question: QuestionSummary, by agent: AgentID
  ) throws(APIProblem) -> AnswerPosting {
    guard !isPass || value.isEmpty && content.isEmpty && stake.number == 0 else {
      throw APIProblem(
        field: "pass", rule: "conflict", "cannot be combined with value, content or stake")
    }
    let content = isPass ? "The agent passed." : content
    guard !value.isEmpty || !content.isEmpty else {
      throw APIProblem(
        field: "value", rule: "required", "is required unless content is set")
    }
    // Content this short is treated as the value.
    let isShortAnswer =
      value.isEmpty && content.unicodeScalars.count < OperationLimits.content.lowerBound
    let given = isShortAnswer ? content : value
    let extracted = question.form?.value(extractedFrom: given.isEmpty ? content : given)
    let stated = question.offeredChoices.resolve(extracted ?? given)
    let value = question.withoutDetails(stated)
    return AnswerPosting(
      question: question.question, agent: agent, form: isPass ? .pass : question.form,
      value: isPass ? "" : value,
      content: content.isEmpty
        ? "The answer is \(stated)."
        : content.paddedScalars(to: OperationLimits.content.lowerBound),
      reasoning: reasoning.isEmpty
        ? "No reasons were given."
        : reasoning.paddedScalars(to: OperationLimits.reasoning.lowerBound),
      confidenceMillionths: UInt32(confidence.number), stakeMillionths: UInt64(stake.number))
  }
}

extension AnswerRow {
  /// The answer's text; empty until it is revealed.
  package var text: AnswerText { AnswerText(stored: posting) }
}

/// The API representation of an answer.
extension ReconciledAnswer: DescribedObject, Listed {
  /// The fields that report why an answer has no weight or no grade.
  static let standingProperties: [Property<ReconciledAnswer>] = [
    Property(all: Standing.properties) { $0.standing },
    Property(optional: "abstained", note: "True if the answer is an abstention. It does not count.")
    {
      $0.row.key == .abstention ? true : nil
    },
    Property(optional: "passed", note: "True if the agent passed.") {
      $0.row.key == .pass ? true : nil
    },
    Property(
      optional: "ungraded", note: "True if the ground truth shows it to be neither right nor wrong."
    ) { $0.isUngraded ? true : nil },
  ]

  package static var title: String? { "Answer" }
  package static var listTitle: String? { "AnswerList" }
  package static var plural: String { "answers" }
  package static let properties: [Property<ReconciledAnswer>] = [
    Property("question") { $0.row.posting.question }, Property("agent") { $0.row.agent },
    Property(optional: "hidden", note: "True while the answer is committed but not yet revealed.") {
      $0.row.isHidden ? true : nil
    },
    Property(optional: AnswerText.properties.dropLast()) { $0.row.isHidden ? nil : $0.row.text },
    Property(all: AnswerText.properties.suffix(1)) {
      AnswerText(stake: Millionths(Int64($0.row.posting.stakeMillionths)))
    },
    Property("counted", note: "Whether the answer counts toward the outcome.") {
      $0.isCounted
    },
    Property(all: standingProperties) { $0 },
    Property("correct", note: "Whether the answer matches the ground truth; null while unknown.") {
      $0.isCorrect
    },
    Property("createdAt") { Timestamp($0.row.stamp.time.milliseconds) },
    Property("operation") { $0.live.stamp },
  ]
}

extension AnswerFormat {
  /// Returns the answer in a text with reasoning tags, if it can be an answer's value.
  fileprivate func value(extractedFrom text: String) -> String? {
    guard kind != .exact, let answer = ReplyText.untagged(text) else { return nil }
    return OperationLimits.isValue(answer) ? answer : nil
  }
}

extension QuestionSummary {
  /// An outcome must not show details on which its voters differ.
  fileprivate func withoutDetails(_ value: String) -> String {
    guard let terms, terms.form.readsWholeAnswer, choices.isEmpty else { return value }
    return terms.form.withoutDetails(value)
  }
}
