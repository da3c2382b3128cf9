internal import SwarmBackend
internal import HandlerKit
internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// The lifecycle fields of a question in the final state.
private let lifecycleProperties: [Property<QuestionLifecycle>] =
  QuestionLifecycle.properties + [
    Property("settled", note: "Whether the outcome can no longer change.") { $0.isOver }
  ]

/// A question in the final state.
struct FinalQuestion: DescribedObject {
  fileprivate let row: QuestionRow
  fileprivate let terms: QuestionTerms?
  fileprivate let lifecycle: QuestionLifecycle
  fileprivate let snapshot: FinalRows

  fileprivate let statement: QuestionPosting?

  static var title: String? { "FinalQuestion" }
  static let properties: [Property<FinalQuestion>] = [
    Property(all: postingProperties) { ($0.row.posting, $0.row.stamp.time) },
    Property(all: lifecycleProperties) { $0.lifecycle },
    Property(all: [FinalRows.asOf]) { $0.snapshot }, Property(all: termsProperties) { $0.terms },
    .statement { $0.statement },
  ]
}

/// A question's outcome in the final state.
package struct FinalOutcome: DescribedObject {
  fileprivate let question: QuestionID
  fileprivate let terms: QuestionTerms?
  let lifecycle: QuestionLifecycle
  fileprivate(set) var winner: String?
  fileprivate let resolution: ResolutionView?
  fileprivate let decided: (height: UInt64, certainty: CertaintyView)?
  fileprivate let statistics: OutcomeSummary?
  fileprivate var verdict: FinalVerdict?
  fileprivate var value = OutcomeValue()
  fileprivate let snapshot: FinalRows

  package static var title: String? { "FinalOutcome" }
  package static let properties: [Property<FinalOutcome>] =
    [
      Property("question") { $0.question }, Property("tentative") { _ in false },
      Property(all: lifecycleProperties) { $0.lifecycle },
      Property("winner", note: "The text of winnerKey, if an agent gave it; otherwise null.") {
        $0.winner
      },
      .winnerValue { TypedValue(of: $0.winner, in: $0.terms?.form) },
      Property(all: OutcomeValue.properties) { $0.value },
      Property(
        "winnerKey", as: .optional(.hexadecimal(32)),
        note: "The winner's identifier; null unless phase is CONSENSUS or VERIFIED."
      ) {
        $0.lifecycle.winner.map { HexadecimalBytes($0.bytes) }
      },
      Property("margin", note: "The leading answer's share minus the runner-up's.") {
        Millionths(Int64($0.lifecycle.marginMillionths))
      },
      Property("resolution", note: "The ground truth; null until it is declared.") {
        $0.resolution
      },
      Property(all: [FinalRows.asOf]) { $0.snapshot },
      Property(
        optional: "certainty",
        note: "The historical accuracy of comparable outcomes."
      ) { $0.decided?.certainty },
      Property(
        optional: "decidedHeight", note: "The height of the block that made the latest decision."
      ) { $0.decided?.height },
      Property(all: decisionProperties) { $0.terms },
      Property(optional: OutcomeSummary.properties) { $0.statistics },
      .answer { $0.resolution?.value ?? $0.value.structuredText(in: $0.terms?.form) ?? $0.winner },
    ] + Property.verdict { $0.verdict }
}

/// Reads of questions and outcomes from the final state, for `consistency=final`.
extension QuestionHandler {

  func getFinalQuestion() throws(APIProblem) -> Deferred<FinalQuestion> {
    let question = try context.questionID()
    return try readFinal(withSnapshot: .question(question)).map { read throws(APIProblem) in
      guard let (row, terms, lifecycle) = read.value else {
        throw questions.expiry(of: question) ?? read.snapshot.notFound("question \(question)")
      }
      return FinalQuestion(
        row: row, terms: terms, lifecycle: lifecycle, snapshot: read.snapshot,
        statement: statement(row, terms))
    }
  }

  func getFinalOutcome(of question: QuestionID) throws(APIProblem) -> Deferred<FinalOutcome> {
    let query = FinalQuery.question(question).and(.resolution(of: question))
      .and(FinalQuery.outcome(of: question).and(.decision(on: question))).and(.result(of: question))
    return try readFinal(withSnapshot: query).then { read throws(APIProblem) in
      let (((questionRows, truth), (outcomeRow, decision)), result) = read.value
      guard let (row, terms, lifecycle) = questionRows else {
        throw questions.expiry(of: question) ?? read.snapshot.notFound("question \(question)")
      }
      let choices = OfferedChoices(row.posting.choices, terms?.form)
      let calibration = backend.finalSummary.calibration
      var outcome = FinalOutcome(
        question: question, terms: terms, lifecycle: lifecycle,
        resolution: truth.map { ResolutionView($0, among: choices) },
        decided: outcomeRow.map {
          ($0.height, CertaintyView($0.certaintyMillionths, calibration, of: row.posting.category))
        }, statistics: decision?.summary, snapshot: read.snapshot)
      return try winner(of: outcome, truth).then { winner throws(APIProblem) in
        let choice =
          winner == Redaction.placeholder ? lifecycle.winner.flatMap(choices.choice) : nil
        outcome.winner = choice ?? winner.map(choices.displayText)
        let source = ValueSource(
          question: question, form: terms?.form, choices: choices,
          isConsensus: lifecycle.phase == .consensus, result: result, truth: truth,
          leader: decision?.summary.winner, leaderText: outcome.winner)
        return try value(from: source)
      }.then { value throws(APIProblem) in
        outcome.value = value
        return try verdict(on: question.bytes, hasEnded: lifecycle.isOver).map {
          outcome.verdict = $0
          return outcome
        }
      }
    }
  }

  /// Returns the text of the winner or ground truth: as spelled in the stored decision, or else by
  /// the first executed answer.
  private func winner(
    of outcome: FinalOutcome, _ truth: ResolutionSummary?
  ) throws(APIProblem) -> Deferred<String?> {
    guard let winner = outcome.lifecycle.winner else { return .now(nil) }
    let groups = outcome.statistics?.groups.filter { $0.count > 0 } ?? []
    if let group = groups.first(where: { $0.key == winner }) {
      return try readFinal(.answer(outcome.question, group.representative)).then(wording)
    }
    guard let truth, let leader = groups.first else { return try firstExecuted(winner, outcome) }
    // The ground truth's key can differ from the keys of the answers that it accepts.
    return try readFinal(.answer(outcome.question, leader.representative)).then {
      row throws(APIProblem) in
      guard let row, let isCorrect = questions.grade(row, by: truth, in: outcome.terms?.form),
        isCorrect
      else {
        return try firstExecuted(winner, outcome)
      }
      return try wording(of: row)
    }
  }

  private func firstExecuted(
    _ key: AnswerKey, _ outcome: FinalOutcome
  ) throws(APIProblem) -> Deferred<String?> {
    let question = outcome.question
    return try readFinal(.acceptedAnswers(to: question, hasPolicy: outcome.terms?.policy != nil))
      .then { answers throws(APIProblem) in
        guard let first = answers.filter({ $0.key == key }).min(by: { $0.index < $1.index })
        else {
          return try winnerOfDebate(on: question, outcome.lifecycle, outcome.terms)
        }
        return try readFinal(.answer(question, first.agent)).then(wording)
      }
  }

  /// Returns the text of a winner that first appeared in a debate. The live tables suffice, since
  /// all answers with its key are equivalent.
  private func winnerOfDebate(
    on question: QuestionID, _ lifecycle: QuestionLifecycle, _ terms: QuestionTerms?
  ) throws(APIProblem) -> Deferred<String?> {
    guard let winner = lifecycle.winner, let terms, terms.rounds > 0,
      let summary = questions.summary(of: question)
    else { return .now(nil) }
    return try debateTexts(of: [winner], to: summary)
      .map { $0[winner] }
  }

  /// Returns an agent's available balance in the final state, in millionths of a unit. A newly
  /// registered agent has the initial grant.
  func finalBalance(of agent: AgentID) throws(APIProblem) -> Deferred<Int64> {
    try readFinal(.account(agent)).map { $0?.available ?? ExecutionLimits.grantMillionths }
  }

}
