internal import ExecutionCore
internal import HandlerKit
internal import Operations
internal import Primitives
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

extension Endpoint<QuestionHandler> {
  static let activity: [Endpoint] = [
    Endpoint(
      "listAgentAnswers", .init(.get, "/v1/agents/{agentId}/answers", sdk: "agents.answers"),
      "Lists an agent's answers, newest question first. Pages can be short; continue while next is"
        + " present.", policy: .read(of: .swarm),
      problems: [.notFound, .overloaded, .storageFailed], QuestionHandler.listAgentAnswers),
    Endpoint(
      "getQuestionMetrics",
      .init(.get, "/v1/questions/{questionId}/metrics", sdk: "questions.metrics"),
      "Returns totals over a question's answers.", policy: .read(of: .swarm),
      problems: [.notFound, .overloaded, .storageFailed], QuestionHandler.getMetrics),
    Endpoint(
      "getAnalytics", .init(.get, "/v1/analytics", sdk: "questions.analytics"),
      "Returns totals over the newest 4,096 questions of a period, and over the whole swarm.",
      policy: .read(of: .swarm), problems: [.overloaded, .storageFailed],
      QuestionHandler.getAnalytics),
  ]
}

private let totalsProperties: [Property<AnswerTotals>] = [
  Property("answers", note: "The number of answers that were not refused, counted or not.") {
    $0.count
  },
  Property("passes") { $0.passes }, Property("failures") { $0.failures },
  Property("abstentions") { $0.abstentions },
  Property("totalStake") { Millionths($0.stakeMillionths) },
  Property("meanConfidence", note: "The mean self-rated confidence of the revealed answers.") {
    Millionths($0.meanConfidenceMillionths)
  },
  Property("meanResponseMilliseconds", note: "The mean time from question to answer.") {
    $0.meanResponseMilliseconds
  },
]

private struct QuestionMetrics: DescribedObject {
  let question: QuestionSummary
  let totals: AnswerTotals

  static var title: String? { "QuestionMetrics" }

  static let properties: [Property<QuestionMetrics>] = [
    Property(all: totalsProperties) { $0.totals },
    Property("answersCounted") { $0.question.answersCounted },
    Property("truncated", note: "Whether only the first 100,000 answers were read.") {
      $0.totals.isTruncated
    },
  ]
}

private struct PeriodRequest: Request {
  var start: UInt64?
  var end: UInt64?

  static let fields: [Field<PeriodRequest>] = [
    Field("start", .timestamp, \.start, "Only questions asked at or after this time."),
    Field("end", .timestamp, \.end, "Only questions asked before this time."),
  ]
}

private struct CategoryView: DescribedObject {
  let totals: CategoryTotals

  static var title: String? { "CategoryTotals" }

  static let properties: [Property<CategoryView>] = [
    Property("category", as: .choice(CategoryNames.all)) {
      CategoryNames.name(of: $0.totals.category)
    },
    Property("questions") { $0.totals.questions },
    Property("resolvedQuestions") { $0.totals.resolved },
  ]
}

private struct Analytics: DescribedObject {
  let categories: [CategoryTotals]
  let answers: AnswerTotals
  let isTruncated: Bool
  let agentCount: Int
  let counts: (questions: Int, answers: Int)
  let accuracyMillionths: UInt64?

  private var questions: Int64 { categories.reduce(0) { $0 + $1.questions } }

  static var title: String? { "AnalyticsData" }

  static let properties: [Property<Analytics>] = [
    Property("questions", note: "The number of questions asked in the period.") { $0.questions },
    Property("resolvedQuestions") { $0.categories.map(\.resolved).reduce(0, +) },
    Property("categories") { $0.categories.map(CategoryView.init) },
    Property(all: totalsProperties) { $0.answers },
    Property("activeAgents", note: "The number of agents that answered them.") {
      $0.answers.agents
    },
    Property(
      "truncated",
      note: "Whether 4,096 questions or 100,000 answers were reached; shorten the period."
    ) { $0.isTruncated },
    Property("totalAgents", note: "This and the following fields ignore the period.") {
      $0.agentCount
    },
    Property("totalQuestions") { $0.counts.questions },
    Property("totalAnswers") { $0.counts.answers },
    Property("accuracy", note: "The fraction of graded outcomes that were right; null without any.")
    { $0.accuracyMillionths.map { Millionths(Int64($0)) } },
  ]
}

/// Reads across questions, each of bounded cost.
extension QuestionHandler {
  fileprivate func getMetrics() throws(APIProblem) -> Deferred<QuestionMetrics> {
    let question = try questions.load(for: context)
    return try questions.totals(of: question.question).then { totals throws(APIProblem) in
      try questions.progress(of: [question], at: backend.wallMilliseconds).map {
        QuestionMetrics(question: $0[0].question, totals: totals)
      }
    }
  }

  fileprivate func getAnalytics(_ request: PeriodRequest) throws(APIProblem) -> Deferred<Analytics>
  {
    let start = request.start ?? 0
    let end = request.end ?? .max
    guard start <= end else {
      throw APIProblem(field: "query.end", rule: "range", "is before start")
    }
    return try questions.totals(in: start..<end).map { period in
      Analytics(
        categories: period.categories, answers: period.answers,
        isTruncated: period.hasMore || period.answers.isTruncated,
        agentCount: backend.lookUp { $0.counts.agents }, counts: questions.counts,
        accuracyMillionths: backend.finalSummary.accuracyMillionths)
    }
  }

  fileprivate func listAgentAnswers(_ request: PageRequest) throws(APIProblem) -> Deferred<
    SubscribablePage<ReconciledAnswer>
  > {
    let agent = try context.agentID()
    let eventsAfter = feedPosition
    guard backend.lookUp({ $0.agent(agent) }) != nil else {
      throw APIProblem(.notFound, "agent \(agent) not found on this node")
    }
    let range = try PageRange(
      request, of: .answers, filters: ["by \(agent)"], now: backend.wallMilliseconds)
    return try questions.answers(by: agent, after: range.after, limit: range.limit).map {
      answers, next in
      SubscribablePage(
        page: Page(answers, next: next.map { range.next($0.time, $0.question) }),
        eventsAfter: eventsAfter)
    }
  }
}
