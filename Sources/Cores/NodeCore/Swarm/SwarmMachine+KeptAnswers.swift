internal import AnswerCore
internal import CoreKit
internal import GossipCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Answers that are hidden until nobody can follow them any more (S7).
///
/// ```
/// submitted ─► seal in a bundle, answer beside it on the disk ─► kept ─► answer in a later bundle
/// ```
///
/// Both are durable in one step, and so are the later bundle and that nothing is kept any more. A
/// node that dies finds again what it has promised to show.
extension SwarmMachine {
  /// How many answers this node keeps to itself.
  package var answersKept: Int { kept.count }
  /// How many it has shown in this run.
  package var answersShown: UInt64 { kept.shownCount }
  /// How many it could not show in time in this run.
  package var answersLate: UInt64 { kept.lateCount }

  /// The number of other nodes' hidden answers of which it holds a share.
  package var escrowsHeld: Int { escrows.count }
  /// The number of those that it has opened since it started.
  package var escrowsRecovered: UInt64 { escrows.recoveredCount }
  /// The number that it has dropped for lack of room since it started.
  package var escrowsRefused: UInt64 { escrows.refusedCount }

  /// Whether this node can keep so many more answers of an agent.
  package func hasRoom(forAnswers count: Int, of agent: AgentID) -> Bool {
    kept.hasRoom(for: count, of: agent)
  }

  /// Seals the answers among operations that are to be shown later; `nil` when nobody could say
  /// when, since the question of one is not known here.
  mutating func seal(_ operations: [[UInt8]]) -> (operations: [[UInt8]], answers: [KeptAnswer])? {
    var operations = operations
    var answers: [KeptAnswer] = []
    for (index, bytes) in operations.enumerated() {
      guard let answer = SwarmOperation.openedAnswer(bytes) else { continue }
      guard let question = tables.question(answer.posting.question) else { return nil }
      let kept = KeptAnswer(
        answer, WithheldOperation(bytes), deadline: question.deadlineMilliseconds,
        isByClock: finality == nil)
      var sealed = kept.sealed
      if question.terms?.policy != nil { sealed.escrow = escrow(of: bytes) }
      operations[index] = SwarmOperation.seal(sealed).encoded
      answers.append(kept)
    }
    return (operations, answers)
  }

  /// Takes up what an earlier run has kept, once the tables have all that the lanes say: a start
  /// goes through operations of later rules last. What belongs to nothing that is known then is let
  /// go of.
  mutating func restoreWithheld() {
    guard !withheld.isEmpty, !tables.hasDuePostponed else { return }
    defer { withheld = [] }
    for operation in withheld {
      if let held = HeldEscrow(stored: operation.bytes), hold(held) { continue }
      guard let answer = SwarmOperation.openedAnswer(operation.bytes),
        let question = tables.question(answer.posting.question)
      else {
        batch.released.append(operation.digest)
        continue
      }
      let found = KeptAnswer(
        answer, operation, deadline: question.deadlineMilliseconds, isByClock: finality == nil)
      kept.reserve([found])
      kept.keep(found)
      if question.resolution != nil { kept.open(question.question) }
    }
  }

  /// Has answers shown to questions that take no more by the final state.
  mutating func follow(_ courses: FinalPhases, at now: Moment) {
    restoreWithheld()
    if escrows.count > 0 { batch.released += escrows.follow(courses, at: now.instant) }
    guard !kept.isEmpty else { return }
    for (question, life) in courses.underWay where life.phase == .opening {
      // After a stall, the next block extends the window.
      kept.open(question, until: finalRules ?? 0 >= Tick.rules ? nil : life.ends)
    }
    let late = kept.popOver(courses)
    kept.drop(late)
    batch.released += late.map(\.operation.digest)
  }

  /// Looks at answers to questions whose true answer the rows of the batch declare.
  mutating func noteDeclared() {
    guard !kept.isEmpty else { return }
    for row in batch.rows where row.table == LiveTables.resolutionSchema.number {
      // order: the columns of a row stand in theirs.
      guard case .bytes(let bytes)? = row.values.first, let question = QuestionID(bytes),
        tables.question(question)?.resolution != nil
      else { continue }
      kept.open(question)
    }
  }

  /// Finds out which answers are to be written now. The tables must hold all of the own lane.
  mutating func openAnswers(at now: Moment) {
    while let (question, answers, isLate) = kept.popOpening(at: now.wallMilliseconds) {
      // Once the truth is known, a node could choose what to show: it proves nothing any more.
      if isLate || tables.question(question)?.resolution != nil {
        kept.drop(answers)
        batch.released += answers.map(\.operation.digest)
        continue
      }
      // Also of agents who answered through another node, too: which answer was first is known to
      // the final state alone.
      for answer in answers { kept.show(answer) }
    }
  }

  /// When to look for answers to be shown; `nil` while nothing could be written.
  func openingDeadline(at now: Moment) -> Instant? {
    guard let time = kept.nextOpening, stampAt == nil, !isApplying,
      gossip.fault(of: gossip.ownLane) == nil
    else { return nil }
    let pause = time - min(time, now.wallMilliseconds)
    return max(now.instant + .milliseconds(max(pause, 1)), cluster.doubtEnds ?? .origin)
  }
}
