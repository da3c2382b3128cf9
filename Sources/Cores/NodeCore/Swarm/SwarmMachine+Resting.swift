internal import CoreKit
internal import Primitives
internal import Records
internal import SwarmState

/// Answers to questions that are over leave the memory, a few now and then, and come back when an
/// operation needs them.
extension SwarmMachine {
  /// How often answers are let go of.
  private static var restPause: TimeSpan { .milliseconds(5) }
  /// What is spent on it each time, in about microseconds.
  private static var restEffort: Int { 500 }

  /// Lets answers go and puts their sums into the batch, as far as this turn's effort goes; false
  /// while the batch lacks some.
  mutating func layToRest(at now: Moment) -> Bool {
    // The host's clock may be wrong, and others will soon have told theirs.
    if let end = cluster.doubtEnds { restAt = max(restAt, end) }
    if restAt <= now.instant {
      let delay = min(configuration.restMilliseconds, now.wallMilliseconds)
      if settlement.sweepAt <= now.instant {
        tables.noteSettled(settlement.phases, at: now.wallMilliseconds - delay)
        tables.unloadEnded(settlement.phases)
        settlement.sweepAt = now.instant + .milliseconds(100)
      }
      var share = min(effort, SwarmMachine.restEffort)
      isRestDue = !tables.rest(
        endedBefore: now.wallMilliseconds - delay, stored: durableOperations, within: &share)
      restAt = now.instant + SwarmMachine.restPause
    }
    // A question that was begun with is finished first: its sums are written together.
    let isWhole =
      tables.finishRest(within: &effort)
      && tables.writeSums(within: &effort, into: &batch.rows)
    batch.countRows()
    if !isWhole { applyAt = applyAt ?? now.instant + SwarmMachine.applyingPause }
    return isWhole
  }

  /// Asks for the answers that applying waits for, and for those that it will need next.
  mutating func wantAnswers(into effects: inout SwarmEffects) {
    isReadingAnswers = true
    if tables.areAnswersDamaged {
      effects.notices.append(.answersDamaged)
    } else {
      effects.answersWanted = tables.wantedAhead(
        of: batch.bundles[applied.bundles...], from: applied.operations)
    }
  }

  /// Goes on applying with answers that were read.
  mutating func take(_ found: [AnswersFound]) {
    precondition(isReadingAnswers, "S6: answers were read that nobody asked for")
    tables.load(found)
    isReadingAnswers = false
  }
}
