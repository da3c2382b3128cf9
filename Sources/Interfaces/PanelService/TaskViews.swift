internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit

/// A step that waits for a member.
struct TaskEntry: DescribedObject {
  let consultation: Consultation
  let now: UInt64

  static var title: String? { "TaskEntry" }
  static let properties: [Property<TaskEntry>] = [
    Property("consultation") { $0.consultation.request.id },
    Property("step") { $0.consultation.steps.count - 1 },
    Property("phase", as: .choice(Consultation.Phase.allCases.map(\.rawValue))) {
      $0.consultation.step.phase.rawValue
    },
    Property("remainingMilliseconds", note: "The time until the step's deadline.") {
      max($0.consultation.deadline, $0.now) - $0.now
    },
    Property("isNeeded", note: "Whether the result depends on the members that are missing.") {
      $0.consultation.needsMissing
    },
    Property("isHurried", note: "Whether the asker has set a shorter time limit than the panel's.")
    { $0.consultation.request.procedure.seconds < $0.consultation.panel.procedure.seconds },
  ]
}

struct TaskList: DescribedObject {
  let tasks: [TaskEntry]
  let cursor: UInt64
  let asOf: UInt64

  static var title: String? { "TaskList" }
  static let properties: [Property<TaskList>] = [
    Property("tasks") { $0.tasks },
    Property("cursor", note: "The value of after that waits for further tasks.") { $0.cursor },
    Property("asOf", note: "A missing task has ended if it was listed with a cursor below this.") {
      $0.asOf
    },
  ]
}

/// A stored draft, without its author.
struct DraftView: DescribedObject {
  let json: JSONValue?
  var label: String?

  static var title: String? { "Draft" }
  static let content: [Property<DraftView>] = [
    Property(optional: "content") { $0.json?["content"]?.string },
    Property(optional: "value", note: "The short answer.") { $0.json?["value"]?.string },
    Property(optional: "toolCalls", note: "A list of objects with name and arguments.") {
      $0.json?["toolCalls"].map { StoredJSON($0.compactText) }
    },
    Property(optional: "reasoning") { $0.json?["reasoning"]?.string },
  ]
  static let properties = [Property<DraftView>(optional: "label") { $0.label }] + content
}

/// A voter's reason, for the author of the synthesis.
private struct ReviewView: DescribedObject {
  let text: String
  let labels: [String]

  static var title: String? { "BallotReason" }
  static let properties: [Property<ReviewView>] = [
    Property("text") { $0.text },
    Property("labels", note: "The drafts that the text calls A, B and so on: labels, or own.") {
      $0.labels
    },
  ]
}

/// A task with everything that its member may see.
struct TaskView: DescribedObject {
  private let entry: TaskEntry
  let content: TaskContent
  var texts: [TextReference: JSONValue] = [:]
  var storedTexts: [PrivateText]?
  var derivesValue = false

  init(_ entry: TaskEntry, for member: AgentID) {
    self.entry = entry
    content = TaskContent(of: member, in: entry.consultation)
  }

  private var reviews: [ReviewView] {
    content.reviews.map {
      ReviewView(text: texts[$0.text]?["reasoning"]?.string ?? "", labels: $0.labels)
    }
  }

  static var title: String? { "PanelTask" }
  static let properties: [Property<TaskView>] = [
    Property(all: TaskEntry.properties) { $0.entry },
    Property("prompt", note: "A chat completion request, with choices or type if it has them.") {
      StoredJSON(
        ($0.texts[$0.entry.consultation.request.prompt]?.merging(["swarm": nil]) ?? .null)
          .compactText)
    },
    Property(optional: "own", note: "The member's draft, in a debate or synthesis.") { view in
      view.content.own.map { DraftView(json: view.texts[$0]) }
    },
    Property("candidates", note: "The drafts to criticize, score or merge.") { view in
      view.content.candidates.enumerated().map {
        DraftView(json: view.texts[$1], label: TaskContent.label($0))
      }
    },
    Property(
      optional: "derive",
      note: "True if the panel wants a value with each chat reply that has a short answer."
    ) { $0.derivesValue ? true : nil },
    Property("reviews", note: "In a synthesis, the reasons of the ballots.") { $0.reviews },
    Property(
      optional: "texts",
      note: "In a signed swarm, the stored prompt, own draft, candidates and reviews."
    ) { $0.storedTexts?.map { ReceiptText(text: $0) } },
  ]
}

struct AcceptedContribution: DescribedObject {
  let contribution: Contribution

  static var title: String? { "AcceptedContribution" }
  static let properties: [Property<AcceptedContribution>] = [
    Property("consultation") { $0.contribution.consultation },
    Property("step") { Int($0.contribution.step) },
    Property("kind", as: .choice(Contribution.Kind.allCases.map(\.name))) {
      $0.contribution.kind.name
    },
  ]
}
