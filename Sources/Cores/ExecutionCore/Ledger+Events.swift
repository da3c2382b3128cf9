internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// Events: what whoever follows the ledger is told of a block, in the order of execution.
///
/// They follow from the block and the state before it. No root covers them, and restoring a state
/// gives none.
extension Ledger {
  /// Tells that the time for answers is over, or a round of the debate, with what the answers
  /// amount to. `leader` is the first group of the stored decision, whose words all reads show.
  mutating func tellEnd(
    of index: Int, with outcome: TentativeOutcome?, shownAs leader: OutcomeFigures.Group? = nil
  ) {
    let (question, life) = (questions[index].question, questions[index].life)
    guard life.isOver else {
      return events.append(.debate(question, round: life.round, ends: life.ends))
    }
    if let outcome, let winner = outcome.winner, let first = outcome.groups.first {
      let offered = tables.choice(winner, of: question)
      if offered == nil, let row = wording(of: winner, to: index, shownAs: leader) {
        // The block's own event comes first.
        wordsWanted.append(WordsWanted(place: events.count + 1, table: row.table, key: row.key))
      }
      events.append(
        .reached(
          question,
          ReachedOutcome(
            winner: offered ?? "", shareMillionths: first.shareMillionths,
            marginMillionths: outcome.marginMillionths,
            answersCounted: UInt32(clamping: outcome.groups.reduce(0) { $0 + $1.count }),
            isCarried: outcome.hasSupermajority)))
    }
    events.append(.closed(question, life.phase, truth: nil))
  }

  /// The row in which an answer stands as it was executed first; `nil` when nobody put it into
  /// words.
  private func wording(
    of key: AnswerKey, to index: Int, shownAs group: OutcomeFigures.Group?
  ) -> (table: UInt16, key: [ColumnValue])? {
    let question = questions[index].question
    if let agent = group.flatMap({ $0.count > 0 ? $0.representative : nil })
      ?? orderedAnswers(to: index).first(where: { $0.key == key })?.agent
    {
      return (LiveTables.answerSchema.number, [.bytes(question.bytes), .bytes(agent.bytes)])
    }
    return tables.firstRevision(saying: key, to: question).map {
      (LiveTables.debateSchema.number, $0)
    }
  }

  /// Tells that a true answer was declared, and what that made of the records of all whose answers
  /// it judges.
  mutating func tellTruth(_ resolution: Resolution, judging answers: [JudgedAnswer]) {
    let question = resolution.question
    let truth = tables.choice(resolution.key, of: question) ?? resolution.value
    events.append(.closed(question, .verified, truth: truth))
    for answer in answers {
      guard let isRight = answer.isCorrect else { continue }
      let score = answer.score
      events.append(
        .record(
          answer.agent,
          ChangedRecord(
            question: question, isRight: isRight, correct: score.correct,
            resolvedAnswers: score.resolvedAnswers)))
    }
  }

  /// Gives what the block at work has led to, and begins anew.
  mutating func takeEvents(
    root: Digest, operations: Int
  ) -> (events: [FinalEvent], wordsWanted: [WordsWanted]) {
    defer { (events, wordsWanted) = ([], []) }
    let block = FinalEvent.Kind.block(root: root, operations: UInt32(clamping: operations))
    let told = ([block] + events).enumerated().map { place, kind in
      FinalEvent(
        height: height, place: UInt32(clamping: place), milliseconds: timestamp, kind: kind)
    }
    return (told, wordsWanted)
  }
}
