package import AnswerCore
package import Operations
package import Records

/// A snapshot of an agent in the live tables.
package struct AgentSummary: Hashable, Sendable {
  package let agent: AgentID
  package let name: String
  /// The list of its registration.
  package let capabilities: Capabilities
  /// The list, and what it implies.
  package let grantedCapabilities: Capabilities
  /// The operation that registered it.
  package let stamp: OperationStamp

  package init(
    agent: AgentID, name: String, capabilities: Capabilities, grantedCapabilities: Capabilities,
    stamp: OperationStamp
  ) {
    self.agent = agent
    self.name = name
    self.capabilities = capabilities
    self.grantedCapabilities = grantedCapabilities
    self.stamp = stamp
  }
}

/// An agent's answer totals.
package struct Score: Hashable, Sendable {
  /// The number of its counted answers.
  package let answersCounted: UInt32
  /// The counted answers to questions that another agent resolved.
  package let resolvedAnswers: UInt32
  /// The resolved answers that are correct.
  package let correct: UInt32

  package init(answersCounted: UInt32, resolvedAnswers: UInt32, correct: UInt32) {
    self.answersCounted = answersCounted
    self.resolvedAnswers = resolvedAnswers
    self.correct = correct
  }
}

/// A snapshot of a question in the live tables.
package struct QuestionSummary: Hashable, Sendable {
  package let question: QuestionID
  package let asker: AgentID
  /// Whether the asker is known and may ask; answers count only then.
  package let askerMayAsk: Bool
  /// The kind of reasoning asked for.
  package let category: QuestionCategory
  /// The time until which answers count, in Unix milliseconds.
  package var deadlineMilliseconds: UInt64
  /// The number of answers that an outcome needs.
  package let minimumAnswers: UInt32
  /// The allowed answers; empty for free text.
  package let choices: [String]
  /// The answer format and decision rule; `nil` for a question of an earlier protocol version.
  package let terms: QuestionTerms?
  /// The number of answers, counted or not.
  package let answers: UInt32
  /// The number of unrevealed commitments; 0 unless the answers are resident.
  package var answersUnrevealed: UInt32
  /// The number of passes and failures; 0 unless the answers are resident.
  package var passes: UInt32
  package var answersCounted: UInt32
  /// The effective resolution, if any.
  package var resolution: ResolutionSummary?
  /// The operation that posted it.
  package let stamp: OperationStamp
  /// The code with which the ledger has refused it.
  package let refusal: UInt8?

  package init(
    question: QuestionID, asker: AgentID, askerMayAsk: Bool, category: QuestionCategory,
    deadlineMilliseconds: UInt64, minimumAnswers: UInt32, choices: [String],
    terms: QuestionTerms?, answers: UInt32, answersUnrevealed: UInt32, passes: UInt32 = 0,
    answersCounted: UInt32,
    resolution: ResolutionSummary?, stamp: OperationStamp, refusal: UInt8? = nil
  ) {
    self.question = question
    self.asker = asker
    self.askerMayAsk = askerMayAsk
    self.category = category
    self.deadlineMilliseconds = deadlineMilliseconds
    self.minimumAnswers = minimumAnswers
    self.choices = choices
    self.terms = terms
    self.answers = answers
    self.answersUnrevealed = answersUnrevealed
    self.passes = passes
    self.answersCounted = answersCounted
    self.resolution = resolution
    self.stamp = stamp
    self.refusal = refusal
  }
}

extension QuestionSummary {
  /// The answer format; `nil` for a question of an earlier protocol version.
  package var form: AnswerFormat? { terms?.form }
}

/// The resolution that closes a question.
package struct ResolutionSummary: Hashable, Sendable {
  package let resolver: AgentID
  /// The ground truth as it was written.
  package let value: String
  /// The canonical key of the ground truth.
  package let key: AnswerKey
  /// Other answers that also count as correct.
  package let aliases: [String]
  /// The reason and the whole content of the current value.
  package let details: TruthDetails
  /// The corrections that have led to this value, oldest first.
  package let corrections: [TruthCorrection]
  /// The operation that declared the first value.
  package let stamp: OperationStamp

  /// The agents whose answers it does not grade, since they could declare their own right.
  package var authors: [AgentID] { [resolver] + corrections.suffix(1).map(\.resolver) }

  /// The value, with the fields of a structured one that do not vote.
  package var wholeValue: String { details.content(or: value) }

  /// The operation that declared the current value.
  package var latestStamp: OperationStamp { corrections.last?.stamp ?? stamp }

  /// Reads a row of `LiveTables.resolutionSchema`, and its rows of `LiveTables.truthSideSchemas`.
  package init(_ row: Row, sideRows: [Row]) throws(RestoreError) {
    let stored = try ResolutionRow(row)
    self.init(
      resolver: stored.resolution.resolver, value: stored.resolution.value, key: stored.key,
      aliases: try AliasRow(among: sideRows)?.aliases ?? [],
      details: try TruthDetailsRow(among: sideRows)?.details ?? TruthDetails(),
      corrections: try CorrectionsRow(among: sideRows)?.corrections ?? [], stamp: stored.stamp)
  }

  package init(
    resolver: AgentID, value: String, key: AnswerKey, aliases: [String] = [],
    details: TruthDetails = TruthDetails(), corrections: [TruthCorrection] = [],
    stamp: OperationStamp
  ) {
    self.details = details
    self.corrections = corrections
    self.aliases = aliases
    self.resolver = resolver
    self.value = value
    self.key = key
    self.stamp = stamp
  }
}

extension ResolutionSummary {
  /// Whether a declaration states nothing that this ground truth lacks.
  package func includes(_ resolution: Resolution) -> Bool {
    let stated = resolution.details
    let hasReason = stated.reason.isEmpty || stated.reason == details.reason
    return key == resolution.key && resolution.aliases.allSatisfy(aliases.contains) && hasReason
      && stated.content == details.content
  }

  /// Whether a correction would change nothing.
  package func isSame(as resolution: Resolution) -> Bool {
    key == resolution.key && aliases == resolution.aliases && details == resolution.details
  }
}

/// An answer with its verdict and its agent's score.
package struct JudgedAnswer: Sendable {
  /// Its author.
  package let agent: AgentID
  /// Its canonical form.
  package let key: AnswerKey
  package let isCounted: Bool
  /// Whether it is correct; `nil` when it does not count toward accuracy.
  package let isCorrect: Bool?
  /// The author's score over all questions.
  package let score: Score
}

/// A snapshot of an answer in the live tables; its text is in storage.
package struct AnswerSummary: Hashable, Sendable {
  /// The canonical key.
  package let key: AnswerKey
  /// The agent's stated confidence.
  package let confidenceMillionths: UInt32
  package let isCounted: Bool
  /// Whether it is correct; `nil` when it does not count toward accuracy.
  package let isCorrect: Bool?
  /// The operation that posted it.
  package let stamp: OperationStamp

  package init(
    key: AnswerKey, confidenceMillionths: UInt32, isCounted: Bool, isCorrect: Bool?,
    stamp: OperationStamp
  ) {
    self.key = key
    self.confidenceMillionths = confidenceMillionths
    self.isCounted = isCounted
    self.isCorrect = isCorrect
    self.stamp = stamp
  }
}

extension AnswerSummary {
  init(
    key: AnswerKey, confidenceMillionths: UInt32, standing: AnswerStanding, stamp: OperationStamp
  ) {
    self.init(
      key: key, confidenceMillionths: confidenceMillionths,
      isCounted: standing.contains(.counted),
      isCorrect: standing.isCorrect, stamp: stamp)
  }
}

/// The tentative outcome of a question, with the agents that contributed to it.
package struct QuestionOutcome: Hashable, Sendable {
  package let outcome: TentativeOutcome
  /// The agents whose answers count, in stamp order. Group representatives index into this array.
  package let agents: [AgentID]

  package init(outcome: TentativeOutcome, agents: [AgentID]) {
    self.outcome = outcome
    self.agents = agents
  }

  /// The agent with the earliest answer of a group.
  package func representative(of group: AnswerGroup) -> AgentID {
    agents[group.representative]
  }
}

/// A snapshot of a cluster member in the live tables.
package struct Member: Hashable, Sendable {
  package let node: NodeID
  /// The role, fixed by its first announcement.
  package let role: MemberRole
  /// The QUIC address from its last announcement.
  package let transportAddress: String
  /// The API address from its last announcement.
  package let apiAddress: String
  /// The operation that announced it first.
  package let firstStamp: OperationStamp
  /// The operation that announced it last.
  package let lastStamp: OperationStamp

  package init(
    node: NodeID, role: MemberRole, transportAddress: String, apiAddress: String,
    firstStamp: OperationStamp, lastStamp: OperationStamp
  ) {
    self.node = node
    self.role = role
    self.transportAddress = transportAddress
    self.apiAddress = apiAddress
    self.firstStamp = firstStamp
    self.lastStamp = lastStamp
  }
}

/// The entry and operation counts of the live tables.
package struct LiveCounts: Hashable, Sendable {
  /// Registered agents.
  package let agents: Int
  /// Posted questions.
  package let questions: Int
  /// Answers, counted or not.
  package let answers: Int
  /// Resolutions, effective or not.
  package let resolutions: Int
  /// Announced nodes.
  package let members: Int
  /// Defined collections.
  package let collections: Int
  /// Records that were ever changed.
  package let records: Int
  /// Operations applied since the tables were created; not part of the state.
  package let operations: Int
  /// Applied operations that were invalid and changed nothing; not part of the state.
  package let ignored: Int
}
