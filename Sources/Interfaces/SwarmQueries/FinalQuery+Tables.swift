internal import Wire
internal import AnswerCore
package import ExecutionCore
package import Operations
internal import Primitives
package import Records
package import SwarmState

/// The maximum number of answers to one question that a query reads.
private let answersMax = 10_000

/// An agent's account in the ledger.
package struct AccountRow: Sendable {
  /// The unstaked and staked balances, in millionths.
  package let available: Int64, locked: Int64
  /// The evidence from correct and from wrong answers, in 65,536ths.
  package let right: Int64, wrong: Int64
  /// The number of the agent's operations.
  package let operations: Int64
  /// The Merkle root of the agent's operations.
  package let streamRoot: [UInt8]
}

/// A node's entry in the ledger's table of validators.
package struct ValidatorRow: Sendable {
  /// The node's key.
  package let node: [UInt8]
  package let status: ValidatorStatus
  /// Its deposit, in millionths.
  package let bond: Int64
}

extension FinalQuery<AgentRow?> {
  /// An agent.
  package static func agent(_ agent: AgentID) -> FinalQuery {
    FinalQuery(AgentRow.schema, key: [.id(agent)]) { row throws(RestoreError) in
      try AgentRow(columns: row.values)
    }
  }
}

extension FinalQuery<AccountRow?> {
  /// An agent's account.
  package static func account(_ agent: AgentID) -> FinalQuery {
    FinalQuery(Ledger.accountSchema, key: [.id(agent)]) { row throws(RestoreError) in
      let row = row.values
      return AccountRow(
        available: try row.integer(1), locked: try row.integer(2), right: try row.integer(3),
        wrong: try row.integer(4), operations: try row.integer(5), streamRoot: try row.bytes(6))
    }
  }
}

extension FinalQuery<[ValidatorRow]> {
  /// Current and former validators.
  package static func validators(limit: Int) -> FinalQuery {
    FinalQuery(Ledger.validatorSchema, prefixes: [[]], limit: limit) { row throws(RestoreError) in
      guard let status = ValidatorStatus(rawValue: UInt8(clamping: try row.integer(1))) else {
        throw row.badValue(1)
      }
      return ValidatorRow(node: try row.bytes(0), status: status, bond: try row.integer(2))
    }
  }
}

extension FinalQuery<(row: QuestionRow, terms: QuestionTerms?, lifecycle: QuestionLifecycle)?> {
  /// A question with its terms and its lifecycle.
  package static func question(_ question: QuestionID) -> FinalQuery {
    let tables = [QuestionRow.schema, Ledger.questionStateSchema] + LiveTables.termsSchemas
    return FinalQuery(
      tables.map { .row(table: $0.number, key: [.id(question)]) },
      subject: "a question's stored state"
    ) { sets throws(RestoreError) in
      guard let row = sets[0].first, let state = sets[1].first else { return nil }
      let terms = try LiveTables.terms(among: Array(sets.joined()))
      return (try QuestionRow(columns: row.values), terms, try Ledger.lifecycle(state))
    }
  }
}

extension FinalQuery<AnswerRow?> {
  /// An agent's answer to a question.
  package static func answer(_ question: QuestionID, _ agent: AgentID) -> FinalQuery {
    FinalQuery(AnswerRow.schema, key: [.id(question), .id(agent)]) { row throws(RestoreError) in
      try AnswerRow(columns: row.values)
    }
  }
}

extension FinalQuery<DebateRow?> {
  /// The message that the ledger accepted in a slot of a debate.
  package static func message(at slot: DebateSlot) -> FinalQuery {
    FinalQuery(DebateRow.schema, key: slot.keyColumns) { row throws(RestoreError) in
      try DebateRow(columns: row.values)
    }
  }
}

extension FinalQuery<[(agent: AgentID, index: Int64, key: AnswerKey)]> {
  /// The accepted answers to a question, each with its index: in stamp order if the question
  /// `hasPolicy`, otherwise in execution order.
  package static func acceptedAnswers(to question: QuestionID, hasPolicy: Bool) -> FinalQuery {
    if hasPolicy {
      return FinalQuery([
        .rows(table: AnswerRow.schema.number, prefix: [.id(question)], limit: answersMax)
      ]) { sets throws(RestoreError) in
        let rows = try sets[0].map { row throws(RestoreError) in try AnswerRow(columns: row.values)
        }
        return rows.sorted { $0.stamp < $1.stamp }.enumerated().map {
          ($1.posting.agent, Int64($0), $1.key)
        }
      }
    }
    return FinalQuery(Ledger.stakeSchema, prefixes: [[.id(question)]], limit: answersMax) {
      row throws(RestoreError) in
      (agent: try row.identifier(1), index: try row.integer(2), key: try row.identifier(3))
    }
  }
}

extension FinalQuery<[DebateRow]> {
  /// The revised answers of each round of a debate.
  package static func revisions(of question: QuestionID) -> FinalQuery {
    let kind = DebateMessageKind.revision.rawValue
    let prefixes: [[ColumnValue]] = OperationLimits.round.map {
      [.id(question), .int($0), .int(kind)]
    }
    return FinalQuery(DebateRow.schema, prefixes: prefixes, limit: answersMax) {
      row throws(RestoreError) in try DebateRow(columns: row)
    }
  }
}

extension FinalQuery<ResolutionSummary?> {
  /// The ground truth of a question, with its side rows: the ledger accepts one at most.
  package static func resolution(of question: QuestionID) -> FinalQuery {
    let tables = [LiveTables.resolutionSchema] + LiveTables.truthSideSchemas
    let lookups = tables.map {
      FinalRowQuery.rows(table: $0.number, prefix: [.id(question)], limit: 1)
    }
    return FinalQuery(lookups, subject: "a stored ground truth") { sets throws(RestoreError) in
      guard let row = sets[0].first else { return nil }
      return try ResolutionSummary(row, sideRows: Array(sets.joined()))
    }
  }
}

extension FinalQuery<RecordedOutcome?> {
  /// The height and the certainty of the latest decision on a question that has a type.
  package static func outcome(of question: QuestionID) -> FinalQuery {
    FinalQuery(Ledger.outcomeSchema, key: [.id(question)], subject: "a stored outcome") {
      row throws(RestoreError) in try Ledger.outcome(row)
    }
  }
}

extension FinalQuery<UInt32?> {
  /// The result code of an operation that the ledger rejected.
  package static func refusal(of stamp: OperationStamp) -> FinalQuery {
    FinalQuery(Ledger.refusedSchema, key: stamp.positionColumns) {
      row throws(RestoreError) in
      UInt32(clamping: try row.values.integer(4))
    }
  }
}

extension FinalQuery {
  /// The decision on a question, with the weights of its first agents.
  package static func decision(on question: QuestionID) -> FinalQuery
  where Value == StoredDecision? {
    part(0, of: question, StoredDecision.init)
  }

  /// The weights in a later part of the decision on a question.
  package static func weights(on question: QuestionID, part index: Int) -> FinalQuery
  where Value == [AgentWeight]? {
    part(index, of: question, StoredDecision.weights)
  }

  private static func part<Part>(
    _ index: Int, of question: QuestionID, _ decode: @escaping ([UInt8]) throws(WireError) -> Part
  ) -> FinalQuery where Value == Part? {
    let key: [ColumnValue] = [.id(question), .int(index)]
    return FinalQuery(lookups: [.row(table: Ledger.decisionPartSchema.number, key: key)]) {
      sets throws(CorruptRow) in
      guard let row = sets.first?.first else { return nil }
      do { return try decode(try Ledger.decisionPart(row)) } catch {
        throw CorruptRow(description: "a stored decision cannot be read: \(error)")
      }
    }
  }
}
