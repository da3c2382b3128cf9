internal import AnswerCore
package import JSONText
package import Operations
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// A question's text, category, choices and required number of answers.
package struct QuestionText: Request {
  package var text = ""
  package var category = QuestionCategory.factual
  /// 0 if a request omits it.
  package var minimumAnswers: UInt32 = 0
  package var choices: [String] = []

  package init() {}

  /// In the order of responses; a request has its deadline fields in between.
  package static let fields: [Field<QuestionText>] = [
    Field(
      "text", .text(1...OperationLimits.questionText.upperBound), echoed: \.text,
      isRequired: true,
      "The question text."),
    Field(
      "category", .choice(CategoryNames.all), echoed: \.category, defaultValue: "factual",
      "The question's category."),
    Field(
      "choices",
      .lines(each: OperationLimits.choice, count: OperationLimits.choiceCount, allowsScalars: true),
      echoed: \.choices,
      "The allowed answers, distinct in canonical form. Omit for free text."),
    Field(
      "minimumAnswers", .integer(1...Int64(OperationLimits.minimumAnswers.upperBound)),
      echoed: \.minimumAnswers, defaultValue: "3",
      "Answers required for an outcome. Omit it with a rule that counts heads, which sets it."),
  ]

  static let properties = fields.compactMap(\.echoed)

  /// Whether both questions are equal byte for byte.
  func isSame(as other: QuestionText) -> Bool {
    text.isSame(as: other.text) && category == other.category
      && minimumAnswers == other.minimumAnswers && choices.count == other.choices.count
      && zip(choices, other.choices).allSatisfy { $0.isSame(as: $1) }
  }
}

/// The optional request fields that define a question's answer format.
struct RequestedForm: Request {
  var type: String?
  var unit: String?
  var tolerance: Millionths?
  var schema: String?

  static let fields: [Field<RequestedForm>] = [
    Field(
      "type", .choice(AnswerFormat.Kind.allCases.map(\.name)), \.type,
      "The answer type, which defines when answers are equal. Inferred if omitted."),
    Field(
      "unit", .line(1...OperationLimits.unit.upperBound), \.unit,
      "The unit of numeric answers. Compatible units are converted."),
    Field(
      "tolerance", .decimal(1...AnswerFormat.toleranceMax), \.tolerance,
      "Numbers that round to the same multiple of this are equal."),
    Field(
      "schema", .json(OperationLimits.schemaBytes, depth: JSONLimits.schemaDepth), \.schema,
      "The JSON Schema of the answers. Implies the type structured."
    ).since(10),
  ]

  /// Whether any field is set.
  var isSpecified: Bool { type != nil || unit != nil || tolerance != nil || schema != nil }

  /// Returns the type, unit and tolerance of a question with these choices.
  func form(choices: [String]) -> AnswerFormat {
    guard isSpecified else { return .inferred(from: choices) }
    // Only numbers have a unit or a tolerance.
    let impliedKind: AnswerFormat.Kind = schema == nil ? .decimal : .structured
    let kind = AnswerFormat.Kind.allCases.first { $0.name == type } ?? impliedKind
    return AnswerFormat(
      kind, unit: unit ?? "", toleranceMillionths: UInt64(tolerance?.number ?? 0))
  }

  /// Returns the valid schema as it is stored; empty unless the question is structured.
  func schemaText() throws(APIProblem) -> String {
    let structured = AnswerFormat.Kind.structured.name
    guard let schema else {
      guard type == structured else { return "" }
      throw APIProblem(field: "schema", rule: "required", "is required for the type \(structured)")
    }
    if let type, type != structured {
      throw APIProblem(field: "schema", rule: "conflict", "cannot be combined with type \(type)")
    }
    return try StructuredAnswers.schemaText(of: JSONValue(parsing: schema) ?? .null)
  }
}

/// The optional request fields that define how a question is decided.
struct DecisionOptions: Request {
  var mode = QuestionMode.hybrid.name
  var rounds: UInt32 = 0
  var reward = Millionths(0)
  var forfeit = Millionths(0)
  var closeAfterAnswers: UInt32 = 0
  /// `nil` leaves the choice to the node.
  var limitsNewcomers: Bool?
  var respondentTexts: [String] = []
  var ruleText = DecisionRule.weighted.name

  static let fields: [Field<DecisionOptions>] = [
    Field(
      "mode", .choice(QuestionMode.allCases.map(\.name)), \.mode,
      defaultValue: QuestionMode.hybrid.name,
      "hybrid: all agents answer openly. bft: commit-reveal. dpor: only delegates with the best"
        + " track records answer."),
    Field(
      "rounds", .integer(0...Int64(OperationLimits.rounds.upperBound)), \.rounds, defaultValue: "0",
      "The maximum number of debate rounds if answers disagree."),
    Field(
      "reward", .decimal(OperationLimits.rewardMillionths), \.reward, defaultValue: "0",
      "The amount that the asker pays on resolution, split among correct answers in proportion to"
        + " stake plus one."),
    Field(
      "forfeit", .decimal(OperationLimits.forfeitMillionths), \.forfeit, defaultValue: "0",
      "The fraction of its stake that a wrong answer loses on resolution."),
    Field(
      "closeAfterAnswers", .integer(1...Int64(OperationLimits.closeAfterAnswers.upperBound)),
      \.closeAfterAnswers,
      "Closes the question after this many answers; with limitNewcomers, once the established"
        + " agents have answered too, or minimumAnswers of them. Also caps minimumAnswers."),
    Field(
      "limitNewcomers", .flag, \.limitsNewcomers,
      "Keeps agents without a track record from outvoting established ones. By default, true if"
        + " registration is open and any agent may answer."),
    Field(
      "respondents", .lines(each: 1...64, count: OperationLimits.respondents), \.respondentTexts,
      "The IDs of the only agents that may answer and debate. The question closes once all have"
        + " answered or passed. Also caps minimumAnswers."),
    Field(
      "rule", .scalar(1...32), \.ruleText, defaultValue: #""weighted""#,
      "weighted: by the agents' track records. majority, all, or a number above half: that many"
        + " of the respondents must agree, and the question ends once its result is certain."
    ).since(10),
  ]

  func rule() throws(APIProblem) -> DecisionRule {
    guard let rule = DecisionRule(requested: ruleText) else {
      throw APIProblem(field: "rule", rule: "choice", "must be \(DecisionRule.requestedForms)")
    }
    return rule
  }

  /// Returns the respondents in ascending order, each once.
  func respondents() throws(APIProblem) -> [AgentID] {
    var agents: Set<AgentID> = []
    for text in respondentTexts {
      guard let agent = AgentID(text: text) else {
        throw APIProblem(field: "respondents", rule: "format", "has \(text), which is no agent ID")
      }
      agents.insert(agent)
    }
    return agents.sorted()
  }

  /// Combines the options with an answer format.
  func terms(_ form: AnswerFormat) throws(APIProblem) -> QuestionTerms {
    var terms = QuestionTerms(asking: form)
    terms.mode = QuestionMode.allCases.first { $0.name == mode } ?? .hybrid
    terms.rounds = UInt8(rounds)
    terms.rewardMillionths = UInt64(reward.number)
    terms.policy?.closeAfterAnswers = closeAfterAnswers
    terms.policy?.forfeitMillionths = UInt32(forfeit.number)
    terms.respondents = try respondents()
    terms.rule = try rule()
    return terms
  }
}

/// The response fields for a question's answer format and decision options. An untyped question
/// has none.
package let termsProperties: [Property<QuestionTerms?>] = [
  Property(all: formProperties) { $0?.form }, modeProperty,
  Property(optional: "rounds", note: "The maximum number of debate rounds.") {
    $0.map { UInt32($0.rounds) }
  },
  Property(optional: "reward", note: "The amount split among correct answers on resolution.") {
    $0.map { Millionths(Int64($0.rewardMillionths)) }
  },
  Property(optional: "forfeit", note: "The fraction of its stake that a wrong answer loses.") {
    $0?.policy.map { Millionths(Int64($0.forfeitMillionths)) }
  },
  Property(
    optional: "closeAfterAnswers", note: "The number of answers after which the question closes."
  ) {
    $0?.policy.flatMap { $0.closeAfterAnswers == 0 ? nil : $0.closeAfterAnswers }
  },
  Property(optional: "limitNewcomers", note: "True if the weight of newcomers is limited.") {
    $0?.policy.flatMap { $0.limitsNewcomers ? true : nil }
  },
  Property(optional: "delegates", note: "The only agents allowed to answer.") { terms in
    terms.flatMap { $0.delegates.isEmpty ? nil : $0.delegates }
  },
  Property(optional: "respondents", note: "The agents that the asker has chosen to answer.") {
    terms in terms.flatMap { $0.respondents.isEmpty ? nil : $0.respondents }
  },
  Property(all: QuestionLabels.properties) { $0?.labels }, Property(all: ruleProperties) { $0 },
  Property(optional: "schema", note: "The JSON Schema of a structured question's answers.") {
    $0?.schemaJSON.map { StoredJSON($0.compactText) }
  },
]

/// The response fields for the requested mode and, if it differs, the mode actually used.
let decisionProperties: [Property<QuestionTerms?>] = [
  modeProperty,
  Property(
    optional: "decidedAs", as: .choice(QuestionMode.allCases.map(\.name)),
    note: "The mode actually used to decide, if it differs from the requested one."
  ) { terms in
    // Without delegates, all agents may answer.
    terms.flatMap { $0.mode == .dpor && !$0.requiresQuorum ? QuestionMode.hybrid.name : nil }
  },
  Property(all: ruleProperties) { $0 },
]

private let ruleProperties: [Property<QuestionTerms?>] = [
  Property(
    optional: "rule", as: .choice(DecisionRule.names), note: "The condition for a decision."
  ) { $0?.rule.name },
  Property(
    optional: "votesRequired",
    note: "The number of respondents who must agree, unless the rule is weighted."
  ) { $0?.votesRequired },
]

extension QuestionTerms {
  /// The schema; `nil` if there is none. A Byzantine node can write any text.
  package var schemaJSON: JSONValue? { schema.isEmpty ? nil : JSONValue(parsing: schema) }
}

private let modeProperty = Property<QuestionTerms?>(
  optional: "mode", as: .choice(QuestionMode.allCases.map(\.name))
) { $0?.mode.name }

private let formProperties: [Property<AnswerFormat?>] = [
  Property(optional: "type", as: .choice(AnswerFormat.Kind.allCases.map(\.name))) { $0?.kind.name },
  Property(optional: "unit") { form in form.flatMap { $0.unit.isEmpty ? nil : $0.unit } },
  Property(
    optional: "tolerance", note: "Numbers that round to the same multiple of this are equal."
  ) { form in
    form.flatMap { form in
      form.toleranceMillionths == 0 ? nil : Millionths(Int64(form.toleranceMillionths))
    }
  },
]

extension QuestionText {
  /// Creates the text of a posted question, without the padding of short texts.
  package init(_ posting: QuestionPosting) {
    text = posting.text.trimmed
    category = posting.category
    minimumAnswers = posting.minimumAnswers
    choices = posting.choices.map(\.trimmed)
  }
}

/// The fields of a question that never change.
package let postingProperties: [Property<(posting: QuestionPosting, time: HybridTime)>] = [
  Property("id") { $0.posting.question }, Property("asker") { $0.posting.asker },
  Property(all: Array(QuestionText.properties.prefix(3))) { QuestionText($0.posting) },
  Property("createdAt") { Timestamp($0.time.milliseconds) },
  Property("deadline") { Timestamp($0.posting.deadlineMilliseconds) },
  Property("minimumAnswers") { $0.posting.minimumAnswers },
]

extension QuestionLifecycle {
  /// The response fields for the phase, round and end time.
  static let properties: [Property<QuestionLifecycle>] = [
    Property(
      "phase", as: phaseShape,
      note: "The question's lifecycle phase. Only a settled question is CONSENSUS or CLOSED."
    ) { $0.phase.name },
    Property("round", note: "The current or last debate round.") { UInt32($0.round) },
    Property("endsAt", note: "The time until which the question accepts answers.") {
      Timestamp($0.ends)
    },
  ]
}

/// A question's declared ground truth.
struct ResolutionView: DescribedObject {
  let value: String
  let resolver: AgentID
  let milliseconds: UInt64
  let aliases: [String]
  let reason: String
  let corrections: [CorrectionView]

  /// A value that is a choice gets the question's spelling.
  init(_ resolution: ResolutionSummary, among choices: OfferedChoices) {
    value = choices.displayText(resolution.wholeValue)
    resolver = resolution.resolver
    milliseconds = resolution.stamp.time.milliseconds
    aliases = resolution.aliases
    reason = resolution.details.reason
    corrections = resolution.corrections.map(CorrectionView.init)
  }

  static var title: String? { "Resolution" }
  static let properties: [Property<ResolutionView>] = [
    Property("value") { $0.value },
    Property("resolver", note: "The agent that declared the ground truth.") { $0.resolver },
    Property("at") { Timestamp($0.milliseconds) },
    Property(optional: "reason", note: "The reason that was given for this value.") {
      $0.reason.isEmpty ? nil : $0.reason
    },
    Property(optional: "aliases", note: "Other answers that also count as correct.") {
      $0.aliases.isEmpty ? nil : $0.aliases
    },
    Property(
      optional: "corrections",
      note:
        "The corrections that led to value, oldest first. resolver and at are the first value's."
    ) { $0.corrections.isEmpty ? nil : $0.corrections },
  ]
}

/// One correction of a ground truth.
struct CorrectionView: DescribedObject {
  let correction: TruthCorrection

  static var title: String? { "Correction" }
  static let properties: [Property<CorrectionView>] = [
    Property("replaced", note: "The value before the correction.") { $0.correction.replaced },
    Property("resolver") { $0.correction.resolver },
    Property("at") { Timestamp($0.correction.stamp.time.milliseconds) },
  ]
}

extension QuestionSummary {
  /// The ground truth, if it was declared.
  var resolutionView: ResolutionView? {
    resolution.map { ResolutionView($0, among: offeredChoices) }
  }
}
