import ExecutionCore
import LedgerService
import Records
import Testing

/// Retention must not delete what no sink has, unless that is a decision.
struct FeedCoverageTests {
  /// The feed's table for each expiring one, and its columns that have another name there.
  private static let exported: [String: (table: String, renamed: [String: String])] = [
    "question": ("questions", ["question": "id", "time": "created_at"]),
    "question_form": ("questions", ["question": "id"]),
    "question_policy": (
      "questions",
      ["question": "id", "close_after": "close_after_answers", "words": "limit_newcomers"]
    ),
    "question_labels": ("questions", ["question": "id"]),
    "question_rule": ("questions", ["question": "id"]),
    "answer": ("answers", ["time": "created_at"]),
    "debate_word": ("debates", ["time": "created_at"]),
    "resolution": ("truths", ["time": "created_at"]),
    "resolution_alias": ("truths", [:]),
    "resolution_correction": ("truths", ["corrections": "replaced"]),
    "resolution_details": ("truths", ["content": "whole_value"]),
    "question_state": ("outcomes", ["ends": "decided_at", "winner": "winner_key"]),
    "question_outcome": ("outcomes", ["answer_key": "decided_key"]),
    "verification": ("outcomes", ["time": "verified_at"]),
    "decision": ("decisions", ["time": "decided_at"]),
    "decision_part": ("weights", ["bytes": "votes"]),
    "result": ("decisions", ["agent": "representative", "value": "decided_value"]),
    "panel_outcome": ("consultations", ["consultation": "id", "record": "members"]),
    "consultation_alias": ("consultations", ["consultation": "id", "aliases": "members"]),
  ]

  private static let dropped: [(names: [String], reason: String)] = [
    (["*.lane", "*.number", "*.idx"], "a position in a lane, which is pruned too"),
    (["*.height"], "every change has its height"),
    (["question_state.window", "question_state.settled"], "the progress of execution"),

    (["question_reward.*"], "a question with a locked reward does not expire"),
    (["stake.*"], "answers has the stakes, and accounts their effect"),
    (["request_record.*"], "derived from idempotency keys, which are secret"),
    (["record_request.*", "consultation_request.*"], "derived from secrets too"),
    (["panel_outcome.text_digest", "memory_fact.*"], "panel texts and memories are private"),
    (["consultation_index.*"], "an index of panel_outcome"),
    (["question_tag.*"], "an index of question_labels"),
    (["held_stake.*"], "it is released before its question expires"),
    (["erased_answer.*"], "erasures has the notice"),
    (["result.round"], "debates has the representative's revision"),
    (["truth_value.*"], "derived from the ground truth and the question's type"),
    (["displaced_ask.*"], "an index of refused"),
    (["refused.*", "refused_answer.*", "refused_index.*"], "rejected writes had no effect"),
  ]

  @Test func `every table has exactly one lifetime`() {
    #expect(
      TableLifetime.allCases.flatMap(\.tables).sorted() == Ledger.schemas.map(\.name).sorted())
  }

  @Test func `every expiring column is exported, or dropped for a reason`() {
    let dropped = Set(Self.dropped.flatMap(\.names))
    let expiring = [TableLifetime.question, .period, .memory].flatMap(\.tables)
    for schema in Ledger.schemas where expiring.contains(schema.name) {
      let target = Self.exported[schema.name]
      let columns = FeedTable.all.first { $0.name == target?.table }?.columns.map(\.name) ?? []
      for name in schema.columns.map(\.name)
      where dropped.isDisjoint(with: ["*.\(name)", "\(schema.name).*", "\(schema.name).\(name)"]) {
        #expect(columns.contains(target?.renamed[name] ?? name), "\(schema.name).\(name)")
      }
    }
  }
}
