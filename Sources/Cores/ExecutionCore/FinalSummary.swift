internal import Primitives
package import PanelCore
package import AnswerCore
package import Operations
package import Records
package import SwarmState

/// What is asked of the final state so often that nobody reads rows for it; copies share what they
/// hold.
package struct FinalSummary: Sendable {
  /// How often outcomes were right, by how certain they were.
  package internal(set) var certainties = CertaintyRecords()
  /// Where each question stands.
  package private(set) var questions = FinalPhases()
  /// The outcomes of questions with a form; others have theirs in their lifecycle.
  var outcomes = ChunkedMap<QuestionID, KeptOutcome>()
  /// Who answers new questions that have delegates, category by category; nobody while too few
  /// agents have a record.
  private var delegates = [[AgentID]](repeating: [], count: QuestionCategory.allCases.count)
  /// The panels and their open consultations.
  package private(set) var panels = PanelDirectory()
  /// The state of retention.
  package internal(set) var retention = Retention()
  /// Another number whenever something changed.
  package private(set) var version = 0

  package init() {}

  /// Who answers new questions of a category that have delegates, in ascending order.
  package func delegates(in category: QuestionCategory) -> [AgentID] {
    delegates[Int(category.rawValue) - 1]
  }

  /// Takes others as those who answer new questions of a category.
  package mutating func appoint(_ agents: [AgentID], in category: QuestionCategory) {
    delegates[Int(category.rawValue) - 1] = agents
    change()
  }

  /// The leading answer of a question whose decision is not stored: the ledger's once the question
  /// is settled, as far as it has kept one, and else the one that was `computed`.
  package func leader(of question: QuestionSummary, computed: AnswerKey?) -> AnswerKey? {
    guard let life = questions[question.question], life.isOver else { return computed }
    if question.form != nil {
      return outcome(of: question.question)?.answer
    }
    return life.phase == .consensus ? life.winner : computed
  }

  /// The outcome of a question with a form.
  package func outcome(of question: QuestionID) -> KeptOutcome? {
    outcomes[question] ?? questions.unloaded(question)?.outcome
  }

  /// Changes where questions stand.
  package mutating func update(_ body: (inout FinalPhases) -> Void) {
    body(&questions)
    change()
  }

  mutating func updatePanels(_ body: (inout PanelDirectory) -> Void) {
    body(&panels)
    change()
  }

  /// Advances the time up to which questions have ended.
  package mutating func advance(to milliseconds: UInt64) { questions.advance(to: milliseconds) }

  /// Lets a reader's copy find unloaded questions.
  package mutating func attach(_ store: (any SettlementStore)?) { questions.store = store }

  /// Takes note that something changed.
  mutating func change() { version += 1 }
}
