internal import AnswerCore
package import HandlerKit
internal import JSONText
package import Operations
internal import Records
internal import Replies
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// The content of an agent's answer, with its confidence and stake.
package struct AnswerText: Request {
  private static let valueKind = FieldRule.Kind.scalar(
    OperationLimits.value, jsonBytesMax: OperationLimits.structuredBytesMax)
  fileprivate static let noReasoning = "No reasons were given."

  private var given = TextOrJSON()
  package var content = ""
  package var reasoning = ""
  package var confidence = Millionths(500_000)
  package var stake = Millionths(0)
  private var isPass = false
  private var failure: String?

  package init() {}

  fileprivate init(stake: Millionths) { self.stake = stake }

  package var value: String { given.text }

  package static let fields: [Field<AnswerText>] = [
    Field(
      "value", valueKind, echoed: \.given, defaultValue: "\"\"",
      "The short answer that is compared with others; defaults to content. A boolean, a number"
        + " or one of the choices must stand alone. For a structured question, JSON that fits its"
        + " schema."),
    Field(
      "content", .text(0...OperationLimits.content.upperBound), echoed: \.content,
      "The answer as a sentence. Required without value; otherwise derived from it."),
    Field(
      "reasoning", .text(0...OperationLimits.reasoning.upperBound), echoed: \.reasoning,
      "The reasoning behind the answer, or the reason for a pass."),
    Field(
      "confidence", .decimal(OperationLimits.confidenceMillionths), echoed: \.confidence,
      defaultValue: "0.5", "The agent's self-rated confidence, from 0 to 1, to six decimals."),
    Field(
      "stake", .decimal(OperationLimits.stakeMillionths), echoed: \.stake, defaultValue: "0",
      "The amount to stake, at most the agent's balance, truncated to six decimals."),
    Field(
      "pass", .flag, \.isPass,
      "Declines to answer, in place of value and content. Counts only toward closeAfterAnswers."),
    Field(
      "failure", .output(1...OperationLimits.reasoning.upperBound), \.failure,
      "The error that kept the agent from answering, in place of all other fields. It counts like a"
        + " pass, is final, and is shown as the reasoning."),
  ]

  static let properties = fields.compactMap(\.echoed)

  /// The description of the escrow status in the response to a commit-reveal answer.
  static let escrowNote =
    "For a commit-reveal answer, whether the other validators can reveal it if this node is lost."
    + " Requires consistency quorum or final, and enough reachable validators."

  /// The fields of an answer in a debate, which has no stake and must have a value.
  static let unstakedFields = fields.filter {
    !["stake", "pass", "failure"].contains($0.rule.name)
  }
}

extension AnswerText {
  /// Creates the text of an operation's answer.
  package init(_ posting: AnswerPosting) {
    given = TextOrJSON(posting.value)
    content = posting.content.trimmed
    reasoning = posting.reasoning.trimmed
    confidence = Millionths(Int64(posting.confidenceMillionths))
    stake = Millionths(Int64(posting.stakeMillionths))
  }

  /// Creates the text of a stored answer, whose value another node may not have trimmed.
  package init(stored posting: AnswerPosting) {
    self.init(posting)
    given = TextOrJSON(value.trimmed)
  }

  /// Builds the operation. A value alone is a valid answer, but an operation needs content and
  /// reasoning of a minimum length, so these are defaulted or padded.
  func posting(
    to question: QuestionSummary, by agent: AgentID, under version: UInt16
  ) throws(APIProblem) -> AnswerPosting {
    var posting = AnswerPosting(
      question: question.question, agent: agent, form: question.form, value: "", content: "",
      reasoning: reasoning.isEmpty ? AnswerText.noReasoning : reasoning,
      confidenceMillionths: UInt32(confidence.number), stakeMillionths: UInt64(stake.number))
    let hasAnswer = !value.isEmpty || !content.isEmpty || stake.number > 0
    if let failure {
      guard !hasAnswer, !isPass, reasoning.isEmpty else {
        throw APIProblem(
          field: "failure", rule: "conflict",
          "cannot be combined with value, content, reasoning, stake or pass")
      }
      posting.form = .failure(under: version)
      posting.content = "The agent failed."
      posting.reasoning = failure
    } else if isPass {
      guard !hasAnswer else {
        throw APIProblem(
          field: "pass", rule: "conflict", "cannot be combined with value, content or stake")
      }
      posting.form = .pass
      posting.content = "The agent passed."
    } else {
      (posting.value, posting.content) = try wording(for: question)
    }
    posting.content = posting.content.paddedScalars(to: OperationLimits.content.lowerBound)
    posting.reasoning = posting.reasoning.paddedScalars(to: OperationLimits.reasoning.lowerBound)
    return posting
  }

  /// Returns the value and the content to store. If the value differs from what the agent gave, and
  /// it gave no content, the content has its own words.
  private func wording(for question: QuestionSummary) throws(APIProblem) -> StoredAnswerText {
    let words = value.isEmpty ? content : try question.text(of: given, field: "value")
    guard !words.isEmpty else {
      throw APIProblem(field: "value", rule: "required", "is required unless content is set")
    }
    guard question.form?.kind != .structured else {
      guard value.isEmpty || content.isEmpty else {
        throw APIProblem(
          field: "content", rule: "conflict",
          "cannot be combined with a structured value; explain in reasoning")
      }
      return try question.structuredAnswer(.string(words), field: "value")
    }
    let stated = try statedValue(in: words, for: question)
    guard content.isEmpty else { return (stated, content) }
    return (stated, stated.utf8.elementsEqual(words.utf8) ? "The answer is \(stated)." : words)
  }

  /// Returns the value in an agent's words; empty if they are content that is compared itself.
  private func statedValue(
    in words: String, for question: QuestionSummary
  ) throws(APIProblem) -> String {
    // Content this short is treated as the value.
    let isValue = !value.isEmpty || words.unicodeScalars.count < OperationLimits.content.lowerBound
    guard question.needsBareValues else {
      return question.form?.value(extractedFrom: words) ?? (isValue ? words : "")
    }
    guard isValue || question.choices.isEmpty else {
      // If the content names no choice, the fault is the missing value.
      if let choice = try? question.statedValue(of: words, field: "value") { return choice }
      throw APIProblem(
        field: "value", rule: "required", "is required and must be one of the question's choices")
    }
    let stated = try question.statedValue(of: words, field: "value")
    return isValue || stated != words ? stated : ""
  }
}

extension AnswerPosting {
  /// The reasoning of an answer, the reason for a pass or the error of a failure, if any.
  package var statedReasoning: String? {
    let text = reasoning.trimmed
    return text.isEmpty || text == AnswerText.noReasoning ? nil : text
  }
}

extension AnswerRow {
  /// The answer as its agent worded it; `nil` for a pass or a failure.
  var ownWords: String? {
    guard !key.isPassOrFailure else { return nil }
    return text.content == "The answer is \(text.value)." ? text.value : text.content
  }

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
    Property(optional: "failed", note: "True if the agent failed; reasoning has its error.") {
      $0.row.key == .failure ? true : nil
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
    Property(optional: "hidden", note: ReconciledAnswer.hiddenNote) {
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
