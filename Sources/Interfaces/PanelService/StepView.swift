internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit

/// One step in the transcript of a consultation.
struct StepView: DescribedObject {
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
    Property("label") { TaskContent.label($0.position) },
    Property("agent", note: "The draft's author.") { $0.draft.member },
    Property("step", note: "The step in which the draft was written.") { Int($0.draft.step) },
    Property("score") { Int($0.score) },
  ]
}
