internal import HandlerKit
package import JSONText
internal import Operations
package import PanelCore
internal import Primitives
package import Records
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
  package var verdict: FinalVerdict?

  func name(of member: AgentID) -> String {
    consultation.panel.members.firstIndex(of: member).map { names[$0] } ?? member.description
  }

  private var phase: String {
    consultation.end == nil
      ? consultation.step.phase.rawValue : consultation.winner == nil ? "failed" : "decided"
  }

  package var dissent: [DissentView] {
    consultation.dissent.map { group in
      DissentView(
        agents: group.map { name(of: $0.member) },
        draft: group.lazy.compactMap { texts[$0.text] }.first,
        isProse: group[0].kind == .prose)
    }
  }

  /// All answers, the winning one first.
  package var answers: [DissentView] {
    guard let winner = consultation.winner else { return [] }
    let supporters = consultation.drafts.filter { $0.value == winner.value }
    return [
      DissentView(
        agents: supporters.map { name(of: $0.member) },
        draft: shownDraft.flatMap { texts[$0.text] },
        isProse: winner.kind == .prose)
    ] + dissent
  }

  /// Whether it withholds its answer for lack of confidence.
  package var abstains: Bool { consultation.winner != nil && consultation.isBelowMinConfidence }

  package var askedCount: Int { consultation.steps[0].members.count }

  /// The number of drafts that share each compared field of the answer, by JSON pointer.
  package var fieldAgreement: JSONValue? {
    let answers = answers
    guard let winner = answers.first?.draft, let fields = winner["fields"]?.object else {
      return nil
    }
    let tool = { (draft: JSONValue?) in draft?["toolCalls"]?.array?.first?["name"] }
    let comparable = answers.filter { tool($0.draft) == tool(winner) }.map { answer in
      let members = answer.draft?["fields"]?.object ?? []
      let values = Dictionary(members.map { ($0.key, $0.value) }) { first, _ in first }
      return (values: values, count: answer.agents.count)
    }
    return .object(
      fields.map { field in
        let count = comparable.reduce(0) {
          $0 + ($1.values[field.key] == field.value ? $1.count : 0)
        }
        return JSONMember(key: "/" + field.key, value: .number(count))
      })
  }

  /// The stored form of the winning draft, if the caller may read it.
  package var answer: JSONValue? { abstains ? nil : shownDraft.flatMap { texts[$0.text] } }
  package var author: String? { shownDraft.map { name(of: $0.member) } }
  /// The winning draft or, if its text is erased, another with the same answer.
  var shownDraft: Contribution? {
    consultation.winningDrafts.first { texts[$0.text] != nil } ?? consultation.winner
  }
  package var receiptPath: String? {
    consultation.end == nil ? nil : "\(root)/consultations/\(consultation.request.id)/receipt"
  }
  package var inputTokens: Int { consultation.contributions.reduce(0) { $0 + Int($1.inputTokens) } }
  package var outputTokens: Int {
    consultation.contributions.reduce(0) { $0 + Int($1.outputTokens) }
  }

  package var members: [MemberResult] {
    let drafts = consultation.drafts
    let ranking = consultation.end == nil ? [] : consultation.ranking
    return zip(consultation.panel.members, names).map { member, name in
      let index = drafts.firstIndex { $0.member == member }
      return MemberResult(
        agent: member, name: name, hasAnswered: index != nil,
        result: ranking.isEmpty ? nil : index.map { ranking[$0] },
        isCorrect: consultation.isCorrect(member),
        cause: pass(of: member)?.cause,
        contributions: consultation.contributions.filter { $0.member == member })
    }
  }

  /// The pointers of `compare` that select nothing in any draft with JSON.
  package var unmatchedPointers: [String] {
    let drafts = consultation.drafts.filter { $0.kind != .prose }.compactMap { texts[$0.text] }
    let lists = drafts.filter { $0["value"] == nil && $0["comparedAs"] != nil }.map {
      $0["unmatched"]?.array?.compactMap(\.string) ?? []
    }
    return (lists.first ?? []).filter { pointer in lists.allSatisfy { $0.contains(pointer) } }
  }

  static var title: String? { "Consultation" }
  static var listTitle: String? { "ConsultationList" }
  static var plural: String { "consultations" }
  static let properties = state + result + Property.verdict { $0.verdict } + assessment + details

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
    Property("asked") { $0.askedCount },
    Property("askedEveryone", note: "Whether its truth counts in the panel's track record.") {
      $0.consultation.askedEveryone
    }, Property("answered") { $0.consultation.drafts.count },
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

  private static let assessment: [Property<ConsultationView>] = [
    Property(
      optional: "confidence", note: "The share of past answers with this agreement that were right."
    ) { $0.consultation.confidence.map { Millionths(Int64($0.probability)) } },
    Property(optional: "confidenceCount", note: "The number of those answers.") {
      $0.consultation.confidence?.count
    },
    Property(optional: "fields", note: "The number of drafts that share each compared field.") {
      $0.fieldAgreement.map { StoredJSON($0.compactText) }
    },
    Property(optional: "unmatched", note: "The pointers of compare that match in no draft.") {
      $0.unmatchedPointers.isEmpty ? nil : $0.unmatchedPointers
    },
    Property(optional: "drafts", note: "In place of an answer below minConfidence, all answers.") {
      $0.abstains ? $0.answers : nil
    },
    Property(
      optional: "cause", as: .choice(PassCause.allCases.map(\.rawValue) + ["cancelled"]),
      note: "The reason why it failed."
    ) { $0.consultation.cancellation == nil ? $0.failure?.cause.rawValue : "cancelled" },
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
  /// The winner, and then the other drafts with its answer.
  var winningDrafts: [Contribution] {
    guard let winner else { return [] }
    return [winner] + drafts.filter { $0.value == winner.value && $0 != winner }
  }

  /// The drafts whose texts decide what a ground truth makes right, the winning ones first. Members
  /// are graded by their first drafts, and the key of a typed answer needs no text.
  var draftsForTruth: [Contribution] {
    let leading = winner == nil ? drafts : winningDrafts
    guard request.kind != .typed else { return leading }
    return leading + drafts(before: 1).filter { !leading.contains($0) }
  }

  package var version: Int { contributions.count + steps.count + (end == nil ? 0 : 1) }
}

/// The members that gave one losing answer.
package struct DissentView: DescribedObject {
  package let agents: [String]
  let draft: JSONValue?
  let isProse: Bool

  package var value: String? {
    (isProse ? nil : draft?["value"] ?? draft?["comparedAs"])?.string.map {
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

/// One member's part in a consultation.
package struct MemberResult: DescribedObject {
  let agent: AgentID
  package let name: String
  let hasAnswered: Bool
  let result: UInt32?
  let isCorrect: Bool?
  let cause: PassCause?
  let contributions: [Contribution]

  package var inputTokens: Int { contributions.reduce(0) { $0 + Int($1.inputTokens) } }
  package var outputTokens: Int { contributions.reduce(0) { $0 + Int($1.outputTokens) } }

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
    Property(
      optional: "cause", as: .choice(PassCause.allCases.map(\.rawValue)),
      note: "The reason why it gave no draft."
    ) { $0.cause?.rawValue },
    Property("inputTokens") { $0.inputTokens }, Property("outputTokens") { $0.outputTokens },
  ]
}
