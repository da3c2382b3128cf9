internal import SwarmBackend
internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmQueries
package import SwarmState

/// Metrics under externally defined names, so that existing dashboards and alerts work with this
/// node.
package final class CompatibilityMetrics {
  /// The labels of a response time histogram: agent and question type.
  struct Response: Hashable {
    /// `nil` stands for all agents without a histogram of their own.
    var agent: AgentID?
    let type: String
  }

  /// The labels of a decision time histogram: question type and range of the answer count.
  struct Decision: Hashable {
    let type: String
    let agents: String
  }

  /// The limit on pairs of agent and question type that have their own histogram.
  private static let pairsMax = 16
  /// The limit on tables that have their own histogram; greater than the number of tables.
  private static let tablesMax = 32
  private static let othersName = "other"

  private var responses = DurationTable<Response>(
    boundsMicroseconds: [
      100_000, 500_000, 1_000_000, 5_000_000, 10_000_000, 30_000_000, 60_000_000,
    ], keysMax: pairsMax)
  private var decisions = DurationTable<Decision>(
    boundsMicroseconds: [
      100_000, 500_000, 1_000_000, 2_000_000, 5_000_000, 10_000_000, 30_000_000,
    ], keysMax: .max)
  private var queries = DurationTable<String>(
    boundsMicroseconds: [1_000, 5_000, 10_000, 50_000, 100_000, 500_000, 1_000_000],
    keysMax: tablesMax)
  package var agents = ActiveAgents()

  /// Records how long an agent took to answer a question.
  package func countAnswer(
    by agent: AgentID, to question: QuestionSummary, at milliseconds: UInt64
  ) {
    let postedAt = min(question.stamp.time.milliseconds, milliseconds)
    let type = CompatibilityMetrics.type(of: question)
    responses.count(
      microseconds: (milliseconds - postedAt) * 1_000, for: Response(agent: agent, type: type),
      or: Response(agent: nil, type: type))
  }

  /// Records how long it took to compute a question's outcome.
  package func countDecision(on question: QuestionSummary, microseconds: UInt64) {
    // Ranges bound the label's cardinality.
    let agents =
      switch question.answers {
      case 0..<10: "0-9"
      case 10..<100: "10-99"
      case 100..<1_000: "100-999"
      default: "1000-"
      }
    let decision = Decision(type: CompatibilityMetrics.type(of: question), agents: agents)
    decisions.count(microseconds: microseconds, for: decision, or: decision)
  }

  /// Records the duration of a database read, including the wait for a reader.
  func countRead(_ queries: [RowQuery], microseconds: UInt64) {
    self.queries.count(
      microseconds: microseconds, for: queries.first?.table ?? CompatibilityMetrics.othersName,
      or: CompatibilityMetrics.othersName)
  }

  private static func type(of question: QuestionSummary) -> String {
    question.form?.kind.name ?? "none"
  }

  /// Writes the histograms.
  func write(into text: inout MetricsText) {
    text.family(
      "consensus_calculation_duration_seconds", .histogram,
      "Time to compute a question's outcome from its answers.")
    for (decision, durations) in decisions.entries {
      text.histogram(
        durations, [("question_type", decision.type), ("agent_count", decision.agents)])
    }
    text.family(
      "agent_response_duration_seconds", .histogram,
      "Time from posting a question to an agent's answer.")
    for (response, durations) in responses.entries {
      let agent = response.agent?.description ?? CompatibilityMetrics.othersName
      text.histogram(durations, [("agent_id", agent), ("question_type", response.type)])
    }
    text.family(
      "database_query_duration_seconds", .histogram, "Duration of database reads.")
    for (table, durations) in queries.entries {
      text.histogram(durations, [("operation", "select"), ("table", table)])
    }
  }
}

extension SharedServices {
  /// Appends the histograms and gauges.
  package func writeCompatibilityMetrics(into text: inout MetricsText) {
    metrics.write(into: &text)
    text.family(
      "active_agents_total", .gauge, "Agents that authenticated on this node in the last minute.")
    text.sample(UInt64(metrics.agents.count(at: backend.now)))
    text.family(
      "consensus_accuracy_rate", .gauge,
      "Fraction of questions with ground truth whose outcome was correct.")
    // Accuracy is undefined until a question has ground truth.
    if let accuracy = backend.finalSummary.accuracyMillionths {
      text.sample(millionths: accuracy)
    }
  }
}

extension FinalSummary {
  /// The fraction of correct outcomes, in millionths; `nil` until one has been scored.
  package var accuracyMillionths: UInt64? {
    let tallies = QuestionCategory.allCases.map { calibration.tally(from: 0, in: $0) }
    let questions = tallies.reduce(0) { $0 + UInt64($1.questions) }
    guard questions > 0 else { return nil }
    return tallies.reduce(0) { $0 + UInt64($1.correct) } * 1_000_000 / questions
  }
}
