internal import OperationCore
internal import Primitives
internal import Records

/// Another agent, and how often both said the same.
private struct CorrelationView: DescribedObject {
  let agent: AgentID
  let shared: Int64
  let agreed: Int64
  /// How often they would have by chance, in millionths.
  let expected: Int64

  init(_ row: [ColumnValue]) throws(APIProblem) {
    var reader = ColumnReader(row)
    agent = try reader.identifier()
    shared = try reader.integer()
    agreed = try reader.integer()
    expected = try reader.integer()
  }

  /// Cohen's kappa: 1 for always the same, 0 for no more often than by chance.
  private var agreement: Millionths {
    let (chance, all) = (expected, shared * 1_000_000)
    guard all > chance else { return Millionths(0) }
    return Millionths(max(-1_000_000, (agreed * 1_000_000 - chance) * 1_000_000 / (all - chance)))
  }

  static var title: String? { "Correlation" }
  static let properties: [Property<CorrelationView>] = [
    Property("agent") { $0.agent },
    Property("shared", note: "The number of questions that both agents answered.") { $0.shared },
    Property("agreed", note: "The number of shared questions on which they agreed.") { $0.agreed },
    Property(
      "expected", note: "The number of agreements expected by chance, given other agents' answers."
    ) {
      Millionths($0.expected)
    },
    Property(
      "agreement",
      note: "Chance-corrected agreement: 1 is always, 0 is chance, negative is below chance."
    ) { $0.agreement },
  ]
}

private struct Correlations: DescribedObject {
  let correlations: [CorrelationView]

  static var title: String? { "CorrelationList" }
  static let properties: [Property<Correlations>] = [Property("correlations") { $0.correlations }]
}

/// How often something was said within a minute.
private struct PatternPoint: DescribedObject {
  let milliseconds: UInt64
  let value: String
  let count: Int64

  init(_ row: [ColumnValue]) throws(APIProblem) {
    var reader = ColumnReader(row)
    milliseconds = UInt64(clamping: try reader.integer()) * 60_000
    let short = try reader.prose()
    let content = try reader.prose()
    value = short.isEmpty ? content : short
    count = try reader.integer()
  }

  static var title: String? { "PatternPoint" }
  static let properties: [Property<PatternPoint>] = [
    Property("at", note: "The start of the one-minute interval.") { Timestamp($0.milliseconds) },
    Property("value", note: "One spelling of the answer.") { $0.value },
    Property("count", note: "The number of agents that gave this answer in the interval.") {
      $0.count
    },
  ]
}

private struct PatternView: DescribedObject {
  let points: [PatternPoint]

  static var title: String? { "AnswerPattern" }
  static let properties: [Property<PatternView>] = [Property("points") { $0.points }]
}

extension Endpoint {
  static let patterns: [Endpoint] = [
    Endpoint(
      "listCorrelations",
      "Lists how strongly other agents' answers correlate with an agent's, corrected for chance.",
      problems: [.notFound, .overloaded, .storageFailed], RequestContext.listCorrelations),
    Endpoint(
      "getAnswerPattern", "Returns a question's answer counts per value and minute.",
      problems: [.notFound, .overloaded, .storageFailed], RequestContext.getAnswerPattern),
  ]
}

extension RequestContext {
  fileprivate func listCorrelations() throws(APIProblem) -> Deferred<Correlations> {
    let agent = try agentID()
    guard backend.agent(agent) != nil else {
      throw APIProblem(.notFound, "agent \(agent) not found on this node")
    }
    return try read([.correlations(of: agent)]).map { sets throws(APIProblem) in
      var found: [CorrelationView] = []
      for row in sets[0] { found.append(try CorrelationView(row)) }
      return Correlations(correlations: found)
    }
  }

  fileprivate func getAnswerPattern() throws(APIProblem) -> Deferred<PatternView> {
    let question = try knownQuestion().question
    return try read([.pattern(of: question)]).map { sets throws(APIProblem) in
      var points: [PatternPoint] = []
      for row in sets[0] { points.append(try PatternPoint(row)) }
      return PatternView(points: points)
    }
  }
}

extension RowQuery {
  /// The agents who agree most with another one beyond chance, from eight common questions on. Two
  /// answers are the same when their canonical keys are; by chance two agents agree as often as two
  /// answers to the question that are drawn at random.
  ///
  /// What it reads does not grow with history: the agent's latest 256 answers among the latest
  /// 4,096 questions, and of these no question with more than 1,000 answers.
  fileprivate static func correlations(of agent: AgentID) -> RowQuery {
    RowQuery(
      """
      WITH recent AS MATERIALIZED (
        SELECT question, time FROM question ORDER BY time DESC LIMIT 4096),
      latest AS MATERIALIZED (
        SELECT answer.question AS question, answer.answer_key AS answer_key
        FROM recent CROSS JOIN answer ON answer.question = recent.question AND answer.agent = ?
        WHERE answer.value <> '' OR answer.content <> '' ORDER BY recent.time DESC LIMIT 256),
      mine AS MATERIALIZED (
        SELECT question, answer_key FROM latest WHERE 1000 >= (
          SELECT count(*) FROM (
            SELECT 1 FROM answer WHERE answer.question = latest.question LIMIT 1001))),
      groups AS (
        SELECT answer.question AS question, count(*) AS size
        FROM mine JOIN answer ON answer.question = mine.question
        GROUP BY answer.question, answer.answer_key),
      chance AS MATERIALIZED (
        SELECT question, 1000000 * sum(size * size) / (sum(size) * sum(size)) AS share
        FROM groups GROUP BY question)
      SELECT answer.agent, count(*), sum(answer.answer_key = mine.answer_key), sum(chance.share)
      FROM mine JOIN answer ON answer.question = mine.question
      JOIN chance ON chance.question = mine.question
      WHERE answer.agent <> ? GROUP BY answer.agent HAVING count(*) >= 8
      ORDER BY 1000000 * sum(answer.answer_key = mine.answer_key) - sum(chance.share) DESC,
        answer.agent LIMIT 64
      """, [.bytes(agent.bytes), .bytes(agent.bytes)])
  }

  /// How often each answer was given in each minute, the latest last; what is hidden is left out.
  fileprivate static func pattern(of question: QuestionID) -> RowQuery {
    RowQuery(
      """
      SELECT (time >> 16) / 60000 AS minute, min(value), min(content), count(*) FROM answer
      WHERE question = ? AND (value <> '' OR content <> '')
      GROUP BY minute, answer_key ORDER BY minute, count(*) DESC, answer_key LIMIT 10000
      """, [.bytes(question.bytes)])
  }
}
