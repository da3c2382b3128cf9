internal import SwarmBackend
internal import HandlerKit
package import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmState

/// The outcome of a question on a default read.
package struct TentativeView: DescribedObject {
  let report: ConsensusReport
  let certainties: CalibrationTable

  /// How likely the winner is right, and how often that was so; questions of earlier rules do not
  /// say.
  private var certainty: CertaintyView? {
    guard report.question.form != nil, let leader = report.leader else { return nil }
    return CertaintyView(leader.shareMillionths, certainties, of: report.question.category)
  }

  private var figures: OutcomeFigures { report.figures }

  package static var title: String? { "TentativeOutcome" }
  package static let properties: [Property<TentativeView>] = [
    Property("question") { $0.report.question.question },
    Property(
      "tentative",
      note: "True unless consistency is final. Use settled to tell if the outcome can change."
    ) {
      _ in true
    }, Property(all: [QuestionStanding.status]) { $0.report.standing },
    Property(all: ConsensusReport.properties + [ConsensusReport.asOf, ConsensusReport.state]) {
      $0.report
    }, Property("answersCounted") { $0.figures.answersCounted },
    Property("minimumAnswers") { $0.report.question.minimumAnswers },
    Property("plurality", note: "The answer with the most unweighted votes.") {
      $0.report.text(of: $0.figures.plurality)
    },
    Property("margin", note: "The lead of the first answer group over the second.") {
      Millionths(Int64($0.figures.marginMillionths))
    },
    Property(
      "equalVotes", note: "Whether all votes were equal because no track record carried weight."
    ) {
      $0.figures.usedEqualVotes
    },
    Property("groups", note: "Groups of equivalent answers, highest weight first.") {
      zip($0.figures.groups, $0.report.texts).map(GroupView.init)
    },
    Property("groupsOmitted", note: "The number of answer groups omitted from the response.") {
      $0.figures.groupCount - $0.figures.groups.count
    },
    Property("resolution", note: "The ground truth; null until it is declared.") {
      $0.report.question.shownResolution
    },
    Property(
      optional: "certainty",
      note: "The historical accuracy of outcomes that were at least this clear."
    ) { $0.certainty },
    Property(all: decisionProperties) { $0.report.question.terms },
  ]
}

/// A question's tentative or final outcome.
package typealias ConsensusView = Either<TentativeView, FinalOutcome>

extension ConsensusView {
  package var standing: (life: QuestionLifecycle, isSettled: Bool) {
    switch self {
    case .first(let view): (view.report.standing.life, view.report.standing.isSettled)
    case .second(let outcome): (outcome.life, outcome.life.isOver)
    }
  }

  /// The answers that count and those required; a final read has neither.
  package var progress: (answers: Int64, required: Int64) {
    guard case .first(let view) = self else { return (0, 0) }
    return (Int64(view.report.figures.answersCounted), Int64(view.report.question.minimumAnswers))
  }
}

/// How certain an outcome is, and how often outcomes were right that were as certain.
struct CertaintyView: DescribedObject {
  private let millionths: UInt32
  private let tally: CalibrationTable.Tally

  init(_ millionths: UInt32, _ certainties: CalibrationTable, of category: QuestionCategory) {
    self.millionths = millionths
    tally = certainties.tally(from: millionths, in: category)
  }

  static var title: String? { "Certainty" }
  static let properties: [Property<CertaintyView>] = [
    Property("share", note: "The leading answer's share of the total weight.") {
      Millionths(Int64($0.millionths))
    },
    Property("atLeast", note: "The minimum share of the leading answer in the questions compared.")
    {
      Millionths(Int64($0.tally.minimumMillionths))
    },
    Property("verified", note: "The number of comparable questions with ground truth.") {
      $0.tally.questions
    },
    Property("right", note: "The number of those questions whose leading answer was correct.") {
      $0.tally.correct
    },
  ]
}

/// Equal answers.
struct GroupView: DescribedObject {
  let group: OutcomeFigures.Group
  let text: String

  static var title: String? { "AnswerGroup" }
  static let properties: [Property<GroupView>] = [
    Property("value") { $0.text },
    Property("answers", note: "The group's size; 0 if it first appeared in a debate.") {
      $0.group.count
    },
    Property("weight", note: "The group's weight, in bits of evidence.") {
      Millionths(parts: $0.group.weight.raw)
    },
    Property(
      "share", note: "The group's share of the total weight. Below 1 even if all agents agree."
    ) { Millionths(Int64($0.group.shareMillionths)) },
    Property("representative", note: "The first agent that gave the answer in this spelling.") {
      $0.group.representative
    },
  ]
}

extension QuestionHandler {
  func getConsensus(_: EmptyRequest) throws(APIProblem) -> Deferred<ConsensusView> {
    if wantsFinal {
      return try getFinalOutcome(of: try context.questionID()).map { .second($0) }
    }
    return try report(on: try backend.question(of: context)).map {
      .first(TentativeView(report: $0, certainties: backend.finalSummary.calibration))
    }
  }

  /// Gives what the answers to some questions amount to, in their order: at once, or later when
  /// they are many or not at hand.
  func outcomes(
    of questions: [QuestionSummary]
  ) throws(APIProblem) -> Deferred<[DecidedQuestion]> {
    if let decided = try outcomes.decideAtOnce(questions) { return .now(decided) }
    return .later { done in
      outcomes.decide(
        questions, until: context.deadline, orEarlier: context.position.isOrigin, completion: done)
    }
  }
}
