/// What of the interface is offered in GraphQL, and under which names. Everything else about it
/// follows from the endpoints' own description.
enum GraphQLOffer {
  /// A root field that is an endpoint.
  struct Root {
    let name: String
    let operation: String
    /// Whether it asks for what is final, where an endpoint gives that, too.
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

  /// A field that is another endpoint, of which a parameter is a member of the object. It takes the
  /// place of a member with its name.
  struct Link {
    let type: String
    let name: String
    let operation: String
    let parameter: String
    let member: String

    init(_ type: String, _ name: String, _ operation: String, _ parameter: String, from: String) {
      self.type = type
      self.name = name
      self.operation = operation
      self.parameter = parameter
      member = from
    }
  }

  static let links = [
    Link("Question", "asker", "getAgent", "agentId", from: "asker"),
    Link("Question", "answers", "listAnswers", "questionId", from: "id"),
    Link("Question", "consensus", "getConsensus", "questionId", from: "id"),
    Link("Question", "debate", "listRounds", "questionId", from: "id"),
    Link("Answer", "agent", "getAgent", "agentId", from: "agent"),
    Link("Answer", "question", "getQuestion", "questionId", from: "question"),
    Link("ConsensusResult", "question", "getQuestion", "questionId", from: "question"),
    Link("Rank", "agent", "getAgent", "agentId", from: "id"),
  ]

  /// Types that have other names than in the description.
  static let titles = [
    "TentativeOutcome": "ConsensusResult", "Consistency": "ReachedConsistency",
  ]

  /// Names for sets of words that several members have, by a word that only one of the sets has.
  static let words = [
    "creative": "Category", "EXPIRED": "QuestionStatus", "DEBATING": "QuestionPhase",
    "decimal": "AnswerType", "dpor": "QuestionMode", "quorum": "Consistency",
    "resolve": "Capability", "langchain": "Platform",
  ]
}
