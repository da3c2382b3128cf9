internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The events that a block emits to ledger subscribers, in execution order.
///
/// They are derived from the block and the preceding state. No root covers them, and a restore
/// emits none.
extension Ledger {
  /// Emits the end of the answer window or of a debate round, with the outcome. `leader` is the
  /// first group of the stored decision, whose text all reads show.
  mutating func emitEnd(
    of index: Int, with outcome: TentativeOutcome?,
    leadingGroup leader: OutcomeSummary.Group? = nil, result: QuestionResult? = nil
  ) {
    let question = questions[index].question
    let lifecycle = questions[index].lifecycle
    guard lifecycle.isOver else {
      return events.append(.debate(question, round: lifecycle.round, ends: lifecycle.ends))
    }
    if let outcome, let winner = outcome.winner, let topGroup = outcome.groups.first {
      let choiceText = tables.choice(winner, of: question)
      let value = result?.value ?? ""
      let isValueText = value.isEmpty && result?.representative != nil
      if choiceText == nil, let row = wording(of: winner, to: index, leadingGroup: leader) {
        let form = isValueText ? tables.question(question)?.form : nil
        // The block's own event comes first.
        textLookups.append(
          TextLookup(index: events.count + 1, table: row.table, key: row.key, valueForm: form))
      }
      events.append(
        .reached(
          question,
          ReachedOutcome(
            winner: choiceText ?? "", shareMillionths: topGroup.shareMillionths,
            marginMillionths: outcome.marginMillionths,
            answersCounted: UInt32(clamping: outcome.groups.reduce(0) { $0 + $1.count }),
            hasSupermajority: outcome.hasSupermajority, value: value)))
    }
    events.append(.closed(question, lifecycle.phase, truth: nil))
  }

  /// Emits the ground truth, and the updated track record of each agent whose answer it judges.
  mutating func emitResolution(_ resolution: Resolution, judging answers: [JudgedAnswer]) {
    let question = resolution.question
    let truth = tables.choice(resolution.key, of: question) ?? resolution.value
    events.append(.closed(question, .verified, truth: truth))
    for answer in answers {
      guard let isCorrect = answer.isCorrect else { continue }
      let score = answer.score
      events.append(
        .record(
          answer.agent,
          ChangedRecord(
            question: question, isCorrect: isCorrect, correct: score.correct,
            resolvedAnswers: score.resolvedAnswers)))
    }
  }

  /// Removes and returns the current block's events.
  mutating func takeEvents(
    root: Digest, operations: Int
  ) -> (events: [FinalEvent], textLookups: [TextLookup]) {
    defer {
      events = []
      textLookups = []
    }
    let block = FinalEvent.Kind.block(root: root, operations: UInt32(clamping: operations))
    let blockEvents = ([block] + events).enumerated().map { index, kind in
      FinalEvent(
        height: height, index: UInt32(clamping: index), milliseconds: timestamp, kind: kind)
    }
    return (blockEvents, textLookups)
  }
}
