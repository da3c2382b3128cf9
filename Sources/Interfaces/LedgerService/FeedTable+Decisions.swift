internal import AnswerCore
internal import ExecutionCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import SwarmBackend
internal import Records
internal import ServiceKit
internal import SwarmState

/// The tables that say what a swarm or a panel decided, and why.
extension FeedTable {
  static let decisions = FeedTable(
    "decisions", Ledger.decisionSchema,
    joining: [Ledger.decisionPartSchema, QuestionResult.schema],
    [
      "question": .id, "leader_key": .word, "plurality_key": .word, "margin": .decimal,
      "answers": .integer, "answers_counted": .integer, "group_count": .integer, "groups": .json,
      "equal_votes": .flag, "inferred": .flag, "cap_changed_winner": .flag,
      "weight_of_tables": .decimal, "estimate": .estimate, "low": .estimate, "high": .estimate,
      "trimmed_mean": .estimate, "decided_at": .time, "decided": .flag, "supporters": .integer,
      "representative": .id, "decided_value": .text, "fields": .text,
    ]
  ) { source in
    let summary = try StoredDecision(source.joined(0).map { try Ledger.decisionPart($0) } ?? [])
      .summary
    let keys = [summary.winner ?? summary.groups.first?.key, summary.plurality].map {
      $0.map { HexadecimalBytes($0.bytes) }
    }
    let row = source.row
    let numbers = summary.estimate
    let groups = summary.groups.map(GroupCell.init)
    let tables = summary.weightOfTables.map { Millionths(parts: $0) }
    let result = source.joined(1).flatMap { QuestionResult($0.values) }
    let texts = [result?.value, result?.fields].map { $0 == "" ? nil : $0 }
    return [
      try row.identifier(0) as QuestionID, keys[0], keys[1],
      Millionths(Int64(summary.marginMillionths)), row.number(2), summary.answersCounted,
      summary.groupCount, groups, summary.usedEqualVotes, summary.isInferred,
      summary.capChangedWinner, tables, numbers?.median, numbers?.low, numbers?.high,
      numbers?.trimmedMean, time(UInt64(row.number(4))), result?.isDecided, result?.supporters,
      result?.representative?.agent, texts[0], texts[1],
    ]
  }

  static let weights = FeedTable(
    "weights", Ledger.decisionPartSchema, ["question": .id, "part": .integer, "votes": .json]
  ) { source in
    let part = source.row.number(1)
    let bytes = try Ledger.decisionPart(source.row)
    let weights =
      try part == 0 ? StoredDecision(bytes).firstWeights : StoredDecision.weights(in: bytes)
    let votes = weights.flatMap { weight in
      [("answer", weight.answer), ("final", weight.finalVote)].compactMap { stage, vote in
        vote.map { VoteCell(agent: weight.agent, stage: stage, vote: $0) }
      }
    }
    return [try source.row.identifier(0) as QuestionID, part, votes]
  }

  static let consultations = FeedTable(
    "consultations", PanelTables.outcome, joining: [PanelTables.alias],
    [
      "id": .id, "panel": .word, "asker": .id, "author": .id, "decided_by": .word,
      "agreeing": .integer, "asked_everyone": .flag, "correct": .flag, "members": .json,
      "created_at": .time, "ended_at": .time,
    ]
  ) { source in
    var record = try PanelTables.consultation(source.row)
    record.aliases = try source.joined(0).map(PanelTables.aliases) ?? []
    let isCorrect = record.resolution.map { $0.value == record.winner?.value }
    let members = record.panel.members.map { MemberCell(agent: $0, record: record) }
    return [
      record.request.id, record.panel.name, record.request.asker, record.winner?.member,
      record.basis?.rawValue, record.agreeingCount, record.askedEveryone, isCorrect, members,
      time(record.steps[0].start), time(record.end ?? 0),
    ]
  }

  static let calibration = FeedTable(
    "calibration", Ledger.certaintySchema,
    ["category": .word, "min_certainty": .decimal, "questions": .integer, "correct": .integer]
  ) { source in
    let row = source.row
    let category = QuestionCategory(rawValue: UInt8(clamping: row.number(0))).map {
      CategoryNames.name(of: $0)
    }
    return [category, Millionths(row.number(1)), row.number(2), row.number(3)]
  }
}

private struct GroupCell: DescribedObject {
  let group: OutcomeSummary.Group

  static let properties: [Property<GroupCell>] = [
    Property("answer_key") { HexadecimalBytes($0.group.key.bytes) },
    Property("representative") { $0.group.representative },
    Property("answers") { $0.group.count },
    Property("weight") { Millionths(parts: $0.group.weight.raw) },
    Property("share") { Millionths(Int64($0.group.shareMillionths)) },
    Property(optional: "by_records") { $0.group.byRecords.map { Millionths(parts: $0) } },
    Property(optional: "by_tables") { $0.group.byTables.map { Millionths(parts: $0) } },
  ]
}

private struct VoteCell: DescribedObject {
  let agent: AgentID
  let stage: String
  let vote: AgentWeight.Vote

  static let properties: [Property<VoteCell>] = [
    Property("agent") { $0.agent }, Property("stage") { $0.stage },
    Property("group_index") { $0.vote.group },
    Property("weight") { Millionths(parts: $0.vote.reasons.weight.raw) },
    Property("independence") { Millionths(parts: Int64($0.vote.reasons.independence) << 8) },
    Property("resolved_answers") { $0.vote.reasons.resolvedAnswers },
    Property("correct") { $0.vote.reasons.correct },
    Property(optional: "share") { $0.vote.reasons.share.map { Millionths(parts: $0) } },
    Property(optional: "similarity") { $0.vote.similarityMillionths.map { Millionths(Int64($0)) } },
  ]
}

private struct MemberCell: DescribedObject {
  let agent: AgentID
  let record: Consultation

  private func total(_ tokens: (Contribution) -> UInt32) -> Int {
    record.contributions.reduce(0) { $0 + ($1.member == agent ? Int(tokens($1)) : 0) }
  }

  static let properties: [Property<MemberCell>] = [
    Property("agent") { $0.agent },
    Property("answered") { cell in cell.record.drafts.contains { $0.member == cell.agent } },
    Property(optional: "correct") { $0.record.isCorrect($0.agent) },
    Property("input_tokens") { $0.total(\.inputTokens) },
    Property("output_tokens") { $0.total(\.outputTokens) },
  ]
}
