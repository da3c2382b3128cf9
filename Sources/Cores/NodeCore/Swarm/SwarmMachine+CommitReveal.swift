internal import AnswerCore
internal import CoreKit
internal import GossipCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Commit-reveal: answers stay hidden until no agent can copy them (S7).
///
/// ```
/// submitted ─► commitment in a bundle, answer on disk ─► pending ─► answer in a later bundle
/// ```
///
/// Commitment and answer become durable atomically, as do the later bundle and the removal of the
/// stored answer. After a crash, the node recovers every answer that it must reveal.
extension SwarmMachine {
  /// The time for which a node keeps an answer to a question that neither its tables nor the ledger
  /// have, in milliseconds.
  private static let missingQuestionTimeout: UInt64 = 600_000

  package var answersPendingReveal: Int { reveals.count }
  /// The number of answers revealed since startup.
  package var answersRevealed: UInt64 { reveals.revealedCount }
  /// The number of answers that missed their reveal window since startup.
  package var answersLate: UInt64 { reveals.lateCount }

  /// The number of other nodes' committed answers of which this node holds a share.
  package var escrowsHeld: Int { escrows.count }
  /// The number of answers recovered from escrows since startup.
  package var escrowsRecovered: UInt64 { escrows.recoveredCount }
  /// The number of escrows rejected for lack of capacity since startup.
  package var escrowsRefused: UInt64 { escrows.refusedCount }

  /// Whether this node can hold `count` more unrevealed answers of an agent.
  package func hasCapacity(forAnswers count: Int, of agent: AgentID) -> Bool {
    reveals.hasCapacity(for: count, of: agent)
  }

  /// Replaces the reveal operations with commitments; `nil` if a question, and so its reveal time,
  /// is unknown here.
  mutating func commitAnswers(_ operations: [[UInt8]]) -> (
    operations: [[UInt8]], answers: [PendingReveal]
  )? {
    var operations = operations
    var answers: [PendingReveal] = []
    for (index, bytes) in operations.enumerated() {
      guard let answer = SwarmOperation.revealedAnswer(Envelope.payload(of: bytes)) else {
        continue
      }
      guard let question = tables.question(answer.posting.question) else { return nil }
      var reveal = PendingReveal(
        answer, bytes, deadline: question.deadlineMilliseconds, usesClock: finality == nil)
      reveal.index = index
      var commitment = reveal.commitment
      if question.terms?.policy != nil { commitment.escrow = escrow(of: bytes) }
      operations[index] = Envelope.encode(.commit(commitment), signedLike: bytes)
      answers.append(reveal)
    }
    return (operations, answers)
  }

  /// Restores the operations withheld before a restart, once the tables have caught up with the
  /// lanes: startup applies operations of later protocol versions last.
  mutating func restoreWithheld(at now: Moment) {
    guard !withheld.isEmpty, !tables.hasDuePostponed else { return }
    defer { withheld = [] }
    for operation in withheld {
      if let entry = HeldEscrow(stored: operation.bytes), hold(entry) { continue }
      let answer = SwarmOperation.anyReveal(in: operation.bytes)
      let question = answer.flatMap { tables.question($0.posting.question) }
      // After a repair, the question may yet return from a peer. The ledger tells when it opens.
      guard let answer, question != nil || finality != nil else {
        batch.released.append(operation.digest)
        continue
      }
      let deadline =
        question?.deadlineMilliseconds ?? now.wallMilliseconds + Self.missingQuestionTimeout
      // Only the committing lane may reveal without naming the commitment.
      let stamp = answer.commitStamp ?? ownCommitStamp(of: answer)
      let namedStamp = stamp?.lane == gossip.ownLane ? nil : stamp
      var reveal = PendingReveal(
        answer, answer.encoded(naming: namedStamp, signedLike: operation.bytes),
        deadline: deadline, usesClock: finality == nil)
      reveal.storageDigest = operation.digest
      reveals.reserve([reveal])
      reveals.add(reveal)
      if let question, question.resolution != nil { reveals.revealNow(question.question) }
    }
  }

  /// Schedules reveals for the questions that accept no more answers in the final state.
  mutating func applyPhases(_ phases: FinalPhases, at now: Moment) {
    restoreWithheld(at: now)
    areRevealsDeferred = false
    guard escrows.count > 0 || !reveals.isEmpty else { return }
    // A window that the clock has passed is either paused by a stall, or belongs to an old block
    // that this node is catching up on. In that case the question may have been erased since.
    let isCurrent = finality?.isCurrent ?? true
    let mustWait = { [isChainAtFloor] (lifecycle: QuestionLifecycle) in
      let isInDoubt = !isCurrent && lifecycle.ends < now.wallMilliseconds
      return isInDoubt || !isChainAtFloor
    }
    batch.released += escrows.applyPhases(phases, at: now.instant, deferring: mustWait)
    for (question, lifecycle) in phases.inProgress where lifecycle.phase == .opening {
      guard !mustWait(lifecycle) else {
        areRevealsDeferred = true
        continue
      }
      reveals.revealNow(question)
    }
    let lateAnswers = reveals.popEnded(phases)
    reveals.drop(lateAnswers)
    batch.released += lateAnswers.compactMap(\.storageDigest)
  }

  /// Applies the phases again once the node has caught up, and the chain has reached the floor.
  mutating func resumeReveals(at now: Moment) {
    guard areRevealsDeferred, isChainAtFloor, finality?.isCurrent ?? false else { return }
    applyPhases(settlement.phases, at: now)
  }

  /// Schedules the pending answers to questions whose ground truth the batch declares.
  mutating func scheduleResolved() {
    guard !reveals.isEmpty else { return }
    for row in batch.rows where row.table == LiveTables.resolutionSchema.number {
      // order: a row's values are an array in column order.
      guard case .bytes(let bytes)? = row.values.first, let question = QuestionID(bytes),
        tables.question(question)?.resolution != nil
      else { continue }
      reveals.revealNow(question)
    }
  }

  /// Queues the answers that are due for reveal. The local lane must be fully applied.
  mutating func revealAnswers(at now: Moment) {
    while let (question, answers, isLate) = reveals.popScheduled(at: now.wallMilliseconds) {
      // Once ground truth is known, a node could reveal selectively, so a reveal proves nothing.
      if isLate || tables.question(question)?.resolution != nil {
        reveals.drop(answers)
        batch.released += answers.compactMap(\.storageDigest)
        continue
      }
      // Even for agents that also answered through another node: only the final state determines
      // which answer was first.
      for answer in answers { reveals.enqueueReveal(answer) }
    }
  }

  /// Returns the time of the next reveal; `nil` while nothing can be written.
  func revealDeadline(at now: Moment) -> Instant? {
    guard let time = reveals.nextRevealTime, stampAt == nil, !isApplying,
      gossip.fault(of: gossip.ownLane) == nil
    else { return nil }
    let delay = time - min(time, now.wallMilliseconds)
    return max(now.instant + .milliseconds(max(delay, 1)), cluster.clockUncertainUntil ?? .origin)
  }
}
