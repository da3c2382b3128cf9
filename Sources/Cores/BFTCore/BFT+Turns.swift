internal import CoreKit
internal import Primitives
internal import Records
internal import Wire

/// Turns: the rules after each event, timers, and the step of the journal.
extension BFT {
  /// Applies the rules until nothing follows any more.
  mutating func settle(at now: Moment, into effects: inout BFTEffects) {
    if !uncounted.isEmpty {
      let votes = uncounted
      uncounted = []
      for vote in votes { add(vote, at: now, into: &effects) }
    }
    settleDoubt()
    beginEpoch(at: now, into: &effects)
    signHandover(into: &effects)
    settleEndings(into: &effects)
    tellBreach(into: &effects)
    if let pending = pendingFinalization {
      if blocks.isLinked(pending.statement.hash) {
        finalize(pending, at: now, into: &effects)
      } else {
        fetchLater(at: now)
      }
    }
    consider(at: now, into: &effects)
    voteDespiteDoubt(at: now, into: &effects)
    settleChangedViews(at: now, into: &effects)
    askForBody(at: now, into: &effects)
    arm(at: now)
  }

  /// A view runs out only while there is something to agree on.
  private mutating func arm(at now: Moment) {
    let isWanted =
      hasWork || hasUnfinalized || (views[view]?.isActive ?? false) || pendingFinalization != nil
    if isWanted || finalized.view != statusSaid.view {
      statusAt = min(statusAt, now.instant + configuration.statusInterval)
    }
    guard isWanted, !isEpochOver, breach == nil else {
      armedAt = nil
      retryAt = nil
      return
    }
    if armedAt == nil {
      armedAt = now.instant
      retryAt = now.instant + retryInterval
    }
  }

  /// Equal statuses after which one can be lost without harm: whoever is behind has heard another.
  private static let statusesUntilCalm = 5

  mutating func tick(at now: Moment, into effects: inout BFTEffects) {
    if now.instant >= statusAt {
      let repeated = repeatedMessages
      let isCalm = armedAt == nil && repeated.isEmpty && unconfirmed == nil && !isRecovering
      statusSaid = (
        finalized.view, isCalm && statusSaid.view == finalized.view ? statusSaid.times + 1 : 0
      )
      statusAt =
        now.instant
        + (statusSaid.times >= BFT.statusesUntilCalm
          ? configuration.calmInterval : configuration.statusInterval)
      tellStatus(into: &effects)
      for message in repeated { broadcast(message, into: &effects) }
      if let memoryQuery { broadcast(memoryQuery, into: &effects) }
      if isEndingDue(at: now) { askForEnding(at: now, into: &effects) }
    }
    if let due = fetchAt, now.instant >= due { fetchBlocks(at: now, into: &effects) }
    guard let armed = armedAt else { return }
    if now.instant >= armed + patience, canVoteNow, mayGiveUp, guardian[view].nullify == nil,
      guardian[view].finalize == nil
    {
      // Who is silent says nothing of how long messages take.
      if !isLeaderSilent { timeouts = min(timeouts + 1, BFT.backoffMax) }
      vote(.nullify, in: view, for: .zero, into: &effects)
    }
    if let retry = retryAt, now.instant >= retry {
      retryAt = now.instant + retryInterval
      tellStatus(into: &effects)
      // Who only follows has nothing that a view waits for, and is helped when its status is heard.
      if isValidator {
        for message in retryMessages { tellValidators(message, into: &effects) }
      }
    }
  }

  /// Peers that hear a status in their turn.
  private static let statusFanout = 3

  /// Says where this node stands: a validator to all others, and anybody to a few more in turn.
  ///
  /// It is said when a view takes long, and who is ahead answers with certificates. From everybody
  /// to everybody that would be what makes the next view take long.
  private mutating func tellStatus(into effects: inout BFTEffects) {
    let message = FinalityMessage.status(status)
    if isValidator { tellValidators(message, into: &effects) }
    var left = BFT.statusFanout
    for _ in peers.indices where left > 0 {
      statusToldTo = (statusToldTo + 1) % peers.count
      let peer = peers[statusToldTo]
      guard peer.isConnected, !isValidator || validators.index(of: peer.node) == nil else {
        continue
      }
      effects.sends.append((peer.index, message))
      left -= 1
    }
  }

  /// Hands the journal what the turn's votes rest on.
  mutating func endTurn(at now: Moment, into effects: inout BFTEffects) {
    let endsAmnesia = amnesia?.phase == .settled && stepsInFlight.isEmpty
    guard !records.isEmpty || endsAmnesia else {
      if let notarization = unpassed.take() { pass(notarization, into: &effects) }
      return
    }
    if endsAmnesia { amnesia?.phase = .saving(step: nextStep) }
    recordsSinceCheckpoint += records.count
    var isCheckpoint = false
    if endsAmnesia || recordsSinceCheckpoint > configuration.checkpointRecords,
      stepsInFlight.isEmpty
    {
      records = checkpoint()
      recordsSinceCheckpoint = 0
      isCheckpoint = true
    }
    effects.journal = VoteStep(
      sequence: nextStep, records: records, isCheckpoint: isCheckpoint, endsAmnesia: endsAmnesia)
    stepsInFlight.append((nextStep, held, unpassed.take(), now.instant))
    nextStep += 1
    records = []
    held = []
  }

  /// Everything that must still be known: votes of views that are not final on this node's disk,
  /// and the certificates above.
  private func checkpoint() -> [[UInt8]] {
    // Always: without votes it says which epoch was reached (B7).
    var kept = [JournalRecord.abstain(epoch: epoch, view: guardian.abstainThrough)] + laterRecords
    if let breach { kept.append(.breach(breach)) }
    if let last = lastDoubtfulView {
      kept.append(.remembered(epoch: epoch, view: last - BFT.doubtfulViews))
    }
    // The last one counts for the guard.
    for said in ownHandovers where said != guardian.handover { kept.append(.vote(said, nil)) }
    if let handover = guardian.handover { kept.append(.vote(handover, nil)) }
    if let consent = guardian.consent, let change = ownChange {
      kept.append(.consent(consent, added: change.added, removed: change.removed))
    }
    for entry in views.entries { kept += entry.value.certificates.map { .certificate($0) } }
    for vote in guardian.votes(above: 0) {
      kept.append(.vote(vote, blocks[vote.statement.hash] ?? finalBlock(vote.statement.hash)))
    }
    return kept.map(\.encoded)
  }

  private func finalBlock(_ hash: Digest) -> Block? {
    recent.last { $0.block.hash == hash }?.block
  }
}
