package import JSONText
package import Operations
package import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit

/// The API representation of a consultation (one question to a panel of agents), with the texts
/// that the caller may read.
package struct ConsultationView: DescribedObject, Listed {
  /// The availability of the texts.
  package enum Access: String, CaseIterable {
    case readable, hidden, erased, unavailable
  }

  package let consultation: Consultation
  /// The names of the members, in panel order.
  package let names: [String]
  /// The path prefix of its swarm.
  let root: String
  package var access: Access?
  var texts: [TextReference: JSONValue] = [:]
  var showsSteps = false
  var questionLength = Int.max
  var position: SwarmPosition?

  func name(of member: AgentID) -> String {
    consultation.panel.members.firstIndex(of: member).map { names[$0] } ?? member.description
  }

  private var phase: String {
    consultation.end == nil
      ? consultation.step.phase.rawValue : consultation.winner == nil ? "failed" : "decided"
  }

  package var dissent: [DissentView] {
    consultation.dissent.map { group in
      DissentView(agents: group.map { name(of: $0.member) }, draft: texts[group[0].text])
    }
  }

  /// The stored form of the winning draft, if the caller may read it.
  package var answer: JSONValue? { consultation.winner.flatMap { texts[$0.text] } }
  package var author: String? { consultation.winner.map { name(of: $0.member) } }
  package var receiptPath: String? {
    consultation.end == nil ? nil : "\(root)/consultations/\(consultation.request.id)/receipt"
  }
  package var inputTokens: Int { consultation.contributions.reduce(0) { $0 + Int($1.inputTokens) } }
  package var outputTokens: Int {
    consultation.contributions.reduce(0) { $0 + Int($1.outputTokens) }
  }

  /// The reason why the consultation ended without a winner; `nil` otherwise.
  package var failure: PassCause? {
    guard consultation.end != nil, consultation.winner == nil else { return nil }
    let causes = consultation.steps[0].contributions.compactMap { item -> PassCause? in
      guard let item, !item.kind.isDraft, let text = texts[item.text] else { return nil }
      return text["cause"]?.string.flatMap(PassCause.init(rawValue:))
        ?? text["reasoning"]?.string.map(PassCause.init(describedBy:))
    }
    return PassCause.allCases.first(where: causes.contains) ?? .other
  }

  private var members: [MemberResult] {
    let (drafts, ranking) = (
      consultation.drafts, consultation.end == nil ? [] : consultation.ranking
    )
    return zip(consultation.panel.members, names).map { member, name in
      let index = drafts.firstIndex { $0.member == member }
      let firstValue = consultation.steps[0][member].flatMap { $0.kind.isDraft ? $0.value : nil }
      return MemberResult(
        agent: member, name: name, hasAnswered: index != nil,
        result: ranking.isEmpty ? nil : index.map { ranking[$0] },
        isCorrect: consultation.resolution.map { $0.value == firstValue })
    }
  }

  static var title: String? { "Consultation" }
  static var listTitle: String? { "ConsultationList" }
  static var plural: String { "consultations" }
  static let properties = state + result + details

  private static let state: [Property<ConsultationView>] = [
    Property("id") { $0.consultation.request.id }, Property("panel") { $0.consultation.panel.name },
    Property("asker") { $0.consultation.request.asker },
    Property("createdAt") { Timestamp($0.consultation.steps[0].start) },
    Property(
      "phase", as: .choice(Consultation.Phase.allCases.map(\.rawValue) + ["decided", "failed"])
    ) { $0.phase },
    Property("endsAt", note: "The deadline of the current step, or the time of the result.") {
      Timestamp($0.consultation.end ?? $0.consultation.deadline)
    },
    Property("version", note: "A number that grows with every contribution and step.") {
      $0.consultation.version
    },
    Property("summary", note: "The progress, or the agreement and dissent, in words.") {
      $0.summary
    },
    Property("asked") { $0.names.count }, Property("answered") { $0.consultation.drafts.count },
  ]

  private static let result: [Property<ConsultationView>] = [
    Property(optional: "answer", note: "The winning draft.") { view in
      view.answer.map { DraftView(json: $0) }
    },
    Property(
      optional: "decidedBy", as: .choice(Consultation.Basis.allCases.map(\.rawValue)),
      note: "order means that no vote or ballot separated the drafts."
    ) { $0.consultation.basis?.rawValue },
    Property(optional: "author", note: "The name of the winning draft's author.") { $0.author },
    Property("agreeing", note: "The number of drafts with the winning answer.") {
      $0.consultation.agreeingCount
    },
    Property("dissent", note: "The other answers, the most common first.") { $0.dissent },
    Property(optional: "receipt", note: "The path of the receipt, once it has ended.") {
      $0.receiptPath
    },
    Property(optional: "correct", note: "Whether the winning answer is the ground truth.") { view in
      view.consultation.resolution.map { $0.value == view.consultation.winner?.value }
    },
    Property(optional: "truth") { view in
      view.consultation.resolution.flatMap { view.texts[$0.text]?["value"]?.string }
    },
  ]

  private static let details: [Property<ConsultationView>] = [
    Property("members") { $0.members },
    Property("inputTokens") { $0.inputTokens },
    Property("outputTokens") { $0.outputTokens },
    Property(
      optional: "texts", as: .choice(Access.allCases.map(\.rawValue)),
      note: "hidden unless the caller is the asker, the panel's owner or, after the end, a member."
    ) { $0.access?.rawValue },
    Property(optional: "question", note: "The last message of the user; shortened in lists.") {
      view in
      view.texts[view.consultation.request.prompt].flatMap { PanelPrompt(json: $0).question }
        .map { String($0.unicodeScalars.prefix(view.questionLength)) }
    },
    Property(optional: "steps", note: "Every draft, critique, ballot and pass.") { view in
      view.showsSteps ? view.consultation.steps.map { StepView(step: $0, parent: view) } : nil
    },
    Property(optional: "position", note: "A consistency token for reading it on any node.") {
      $0.position
    },
  ]
}

extension Consultation {
  package var version: Int { contributions.count + steps.count + (end == nil ? 0 : 1) }
}

/// The members that gave one losing answer.
package struct DissentView: DescribedObject {
  package let agents: [String]
  let draft: JSONValue?

  package var value: String? {
    (draft?["value"] ?? draft?["comparedAs"])?.string.map {
      String($0.unicodeScalars.prefix(1_000))
    }
  }

  package var text: String? {
    let isBare = draft?["content"] == draft?["value"]
    return ((isBare ? draft?["reasoning"] : nil) ?? draft?["content"])?.string
  }

  static var title: String? { "Dissent" }
  static let properties: [Property<DissentView>] = [
    Property("value", note: "Their short answer, if there is one.") { $0.value },
    Property("agents", note: "Their names.") { $0.agents },
    Property("text", note: "The first of their drafts, or its reasoning if it is only a value.") {
      $0.text
    },
  ]
}

private struct MemberResult: DescribedObject {
  let agent: AgentID
  let name: String
  let hasAnswered: Bool
  let result: UInt32?
  let isCorrect: Bool?

  static var title: String? { "PanelMemberResult" }
  static let properties: [Property<MemberResult>] = [
    Property("agent") { $0.agent }, Property("name") { $0.name },
    Property("answered") { $0.hasAnswered },
    Property(optional: "ranking", note: "The share of pairwise comparisons that its draft won.") {
      $0.result.map { Millionths(Int64($0)) }
    },
    Property(optional: "correct", note: "Whether its first draft is the ground truth.") {
      $0.isCorrect
    },
  ]
}

private struct StepView: DescribedObject {
  let step: Consultation.Step
  let parent: ConsultationView

  static var title: String? { "ConsultationStep" }
  static let properties: [Property<StepView>] = [
    Property("phase", as: .choice(Consultation.Phase.allCases.map(\.rawValue))) {
      $0.step.phase.rawValue
    },
    Property("missing", note: "The members that have not contributed.") { $0.step.missing },
    Property("contributions") { view in
      view.step.contributions.compactMap(\.self).map {
        ContributionView(item: $0, parent: view.parent)
      }
    },
  ]
}

private struct ContributionView: DescribedObject {
  let item: Contribution
  let parent: ConsultationView

  private var text: JSONValue? { parent.texts[item.text] }
  private var scores: [ScoreView] {
    let candidates = parent.consultation.candidates(for: item.member, in: Int(item.step))
    return zip(candidates, item.scores).enumerated().map {
      ScoreView(position: $0, draft: $1.0, score: $1.1)
    }
  }

  static var title: String? { "Contribution" }
  static let properties: [Property<ContributionView>] = [
    Property("agent") { $0.item.member },
    Property("kind", as: .choice(Contribution.Kind.allCases.map(\.name))) { $0.item.kind.name },
    Property(all: DraftView.content) { DraftView(json: $0.text) },
    Property(optional: "critique") { $0.text?["critique"]?.string },
    Property(optional: "against", note: "The author of the criticized draft.") {
      $0.text?["against"]?.string.flatMap { AgentID(text: $0) }
    },
    Property(optional: "scores") { $0.item.kind == .ballot ? $0.scores : nil },
  ]
}

private struct ScoreView: DescribedObject {
  let position: Int
  let draft: Contribution
  let score: UInt8

  static var title: String? { "BallotScore" }
  static let properties: [Property<ScoreView>] = [
    Property("label") { ContributionRequest.label($0.position) },
    Property("agent", note: "The draft's author.") { $0.draft.member },
    Property("step", note: "The step in which the draft was written.") { Int($0.draft.step) },
    Property("score") { Int($0.score) },
  ]
}
