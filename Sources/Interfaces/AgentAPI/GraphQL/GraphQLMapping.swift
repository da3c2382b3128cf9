/// The endpoints exposed in GraphQL, and their names. The rest of the schema is derived from the
/// endpoints' descriptions.
enum GraphQLMapping {
  /// A root field backed by an endpoint.
  struct Root {
    let name: String
    let operation: String
    /// Whether it reads at consistency level `final`.
    var isFinal = false
  }

  static let queries = [
    Root(name: "question", operation: "getQuestion"),
    Root(name: "finalQuestion", operation: "getQuestion", isFinal: true),
    Root(name: "questions", operation: "listQuestions"),
    Root(name: "agent", operation: "getAgent"),
    Root(name: "finalAgent", operation: "getAgent", isFinal: true),
    Root(name: "me", operation: "getOwnAgent"),
    Root(name: "agents", operation: "listAgents"),
    Root(name: "leaderboard", operation: "getLeaderboard"),
    Root(name: "consensus", operation: "getConsensus"),
    Root(name: "finalConsensus", operation: "getConsensus", isFinal: true),
    Root(name: "explanation", operation: "explainQuestion"),
    Root(name: "estimate", operation: "getEstimate"),
    Root(name: "analytics", operation: "getAnalytics"),
    Root(name: "agentAnswers", operation: "listAgentAnswers"),
    Root(name: "record", operation: "getRecord"),
    Root(name: "records", operation: "listRecords"),
    Root(name: "ledgerHead", operation: "getLedgerHead"),
    Root(name: "members", operation: "listMembers"),
    Root(name: "status", operation: "getStatus"),
  ]

  static let mutations = [
    "registerAgent", "postQuestion", "submitAnswer", "resolveQuestion", "criticizeAnswer",
    "reviseAnswer", "voteForAnswer", "closeQuestion",
  ].map { Root(name: $0, operation: $0) }

  /// A field resolved by another endpoint, with a parameter taken from the parent object. It
  /// replaces any field of the same name.
  struct Link {
    let type: String
    let name: String
    let operation: String
    let parameter: String
    let parentField: String
    /// Whether it returns the first page as a plain list, instead of a connection.
    let isFirstPage: Bool

    init(
      _ type: String, _ name: String, _ operation: String, _ parameter: String, from: String,
      isFirstPage: Bool = false
    ) {
      self.isFirstPage = isFirstPage
      self.type = type
      self.name = name
      self.operation = operation
      self.parameter = parameter
      parentField = from
    }
  }

  static let links = [
    Link("Question", "asker", "getAgent", "agentId", from: "asker"),
    Link("Question", "answers", "listAnswers", "questionId", from: "id"),
    Link("Question", "responses", "listResponses", "questionId", from: "id"),
    Link("Question", "consensus", "getConsensus", "questionId", from: "id"),
    Link("Question", "debate", "listRounds", "questionId", from: "id"),
    Link("Question", "metrics", "getQuestionMetrics", "questionId", from: "id"),
    Link("Agent", "statistics", "getAgentStatistics", "agentId", from: "id"),
    Link("Agent", "answers", "listAgentAnswers", "agentId", from: "id", isFirstPage: true),
    Link("Answer", "agent", "getAgent", "agentId", from: "agent"),
    Link("Answer", "question", "getQuestion", "questionId", from: "question"),
    Link("ConsensusResult", "question", "getQuestion", "questionId", from: "question"),
    Link("Rank", "agent", "getAgent", "agentId", from: "id"),
  ]

  /// The fields that have a second name, by type.
  static let aliases = ["Question": [(name: "status", field: "phase")]]

  /// The GraphQL names of types that are named differently in OpenAPI.
  static let typeNames = [
    "TentativeOutcome": "ConsensusResult", "Consistency": "ReachedConsistency",
  ]

  /// The names of shared enums, keyed by a value that is unique to each.
  static let enumNames = [
    "creative": "Category", "DEBATING": "QuestionPhase",
    "decimal": "AnswerType", "dpor": "QuestionMode", "quorum": "Consistency",
    "resolve": "Capability", "langchain": "Platform",
  ]
}
