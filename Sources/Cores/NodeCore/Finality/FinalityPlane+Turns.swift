internal import BFTCore
package import CoreKit
package import GossipCore
internal import Primitives
internal import Records
internal import SwarmState

/// What a turn does: answers the engine, and hands out what is final.
///
/// What it asks itself several times in a turn is `mutating` only to be asked in place: this value
/// is large, and other questions are answered by a copy.
extension FinalityPlane {
  /// Does what the turn's events call for; `out` gets what is for the driver.
  package mutating func endTurn(
    _ gossip: borrowing Gossip, at now: Moment, into out: inout FinalityPlaneEffects
  ) {
    if lanesMoved || isRefillDue { refill(gossip, into: &out) }
    if lanesMoved {
      lanesMoved = false
      hasAdvance = CutBuilder.hasAdvance(windows, gossip)
      fork = unsaidFork(gossip)
      judgeAwaited(gossip, at: now)
    }
    if commonRules > rules.number, engine.owesConsent(toVersion: commonRules) {
      engine.handle(.consentToVersion(commonRules), at: now, into: &effects)
    }
    announceDemand(gossip)
    updateLazyTimer(at: now)
    offerDeferred(gossip, at: now)
    engine.handle(.work(hasWork(at: now)), at: now, into: &effects)
    // What the engine asks is answered at once, and the answers can make it ask again.
    var rounds = 0
    while rounds < 16, answer(gossip, at: now) { rounds += 1 }
    let isWaiting = hasWork(at: now)
    if rounds > 0 { engine.handle(.work(isWaiting), at: now, into: &effects) }
    waitingSince = isWaiting ? waitingSince ?? now.instant : nil
    engine.handle(.turnEnded, at: now, into: &effects)
    refetch(at: now, into: &out)
    handOut(gossip, into: &out)
    out.sends.append(contentsOf: effects.sends)
    out.blocksWanted.append(contentsOf: effects.loadRequests)
    out.comparisonsWanted.append(contentsOf: effects.comparisonRequests)
    out.notices.append(contentsOf: effects.notices)
    if let step = effects.journal {
      precondition(out.journal == nil, "a journal step is made before the last one was taken")
      out.journal = step
    }
    effects.sends.clear()
    effects.loadRequests.clear()
    effects.comparisonRequests.clear()
    effects.notices.clear()
    effects.journal = nil
    unansweredAt =
      effects.validationRequests.isEmpty && effects.bodyRequests.isEmpty && effects.finalized.isEmpty
      ? nil : now.instant
    armDue(at: now)
  }

  /// Asks for the outlines that memory lacks.
  private mutating func refill(
    _ gossip: borrowing Gossip, into out: inout FinalityPlaneEffects
  ) {
    isRefillDue = false
    for (lane, number) in gossip.syncedFrontier.entries {
      if windows[lane] == nil { windows[lane] = LaneWindow() }
      guard let window = windows[lane], !window.isLoading, window.last < number,
        window.count < LaneWindow.countMax / 2
      else { continue }
      windows[lane]?.isLoading = true
      out.outlinesWanted.append(
        .init(lane: lane, first: window.last + 1, count: LaneWindow.countMax / 2))
    }
  }

  /// Answers what the engine wants to know; true when it wanted something.
  private mutating func answer(_ gossip: borrowing Gossip, at now: Moment) -> Bool {
    let checks = exchange(&effects.validationRequests, with: [])
    let bodies = exchange(&effects.bodyRequests, with: [])
    let finalized = exchange(&effects.finalized, with: [])
    for block in finalized { take(block, at: now) }
    if !finalized.isEmpty {
      hasAdvance = CutBuilder.hasAdvance(windows, gossip)
      fork = unsaidFork(gossip)
      updateLazyTimer(at: now)
    }
    for wanted in checks {
      judge(AwaitedCut(wanted.block, over: CutBase(after: wanted.parentChain)), gossip, at: now)
    }
    for wanted in bodies { propose(wanted, gossip, at: now) }
    return !(checks.isEmpty && bodies.isEmpty && finalized.isEmpty)
  }

  private mutating func take(_ block: FinalizedBlock, at now: Moment) {
    let change = lastChange
    demand.returning = waitForWriters(at: now)
    for advance in block.block.body.advances {
      let before = windows[advance.lane]?.final ?? 0
      counters.bundlesFinalized += advance.number - min(advance.number, before)
      if windows[advance.lane] == nil { windows[advance.lane] = LaneWindow() }
      windows[advance.lane]?.finalize(through: advance.number)
    }
    for case .fork(let proof, _) in block.block.body.transactions
    where !forksSaid.nodes.contains(proof.node) {
      forksSaid.lanes.append(proof.lane)
      forksSaid.nodes.append(proof.node)
    }
    if !block.block.body.isEmpty { lastChange = block.block.header.height }
    if let due = nextDue, block.block.header.timestamp > due {
      // Until it is executed: the block does what was due.
      lastChange = block.block.header.height
      nextDue = nil
    }
    if lastChange > change {
      let isLazy = rules.number >= BlockDemand.requiredVersion
      vouchAt = now.instant + (isLazy ? configuration.lazyVouchDelay : configuration.vouchDelay)
    }
    satisfyDemand(by: block.block)
    isRefillDue = true
    waitingSince = nil
    counters.blocksFinalized += 1
    keep(block)
  }

  /// Judges the blocks again whose cut may be held by now: of each what it lacked is remembered.
  private mutating func judgeAwaited(_ gossip: borrowing Gossip, at now: Moment) {
    let cuts = awaited
    awaited.clear()
    for cut in cuts where cut.block.header.height > engine.finalized.height {
      if isBacklogged || cut.isLacking(gossip) {
        awaited.append(cut)
      } else {
        judge(cut, gossip, at: now)
      }
    }
  }

  private mutating func judge(_ cut: AwaitedCut, _ gossip: borrowing Gossip, at now: Moment) {
    // Meanwhile something of that height became final: there is nothing left to judge by.
    guard cut.block.header.height > engine.finalized.height else { return }
    let judgement =
      isBacklogged ? .missing : CutBuilder.judge(cut.block, over: cut.base, windows, gossip)
    switch judgement {
    case .held:
      engine.handle(.verdict(cut.block.hash, .valid), at: now, into: &effects)
    case .wrong(let reason):
      engine.handle(.verdict(cut.block.hash, .invalid(reason)), at: now, into: &effects)
    case .missing:
      counters.cutsAwaited += 1
      // Each once: the engine asks about as many as it holds.
      if awaited.count < BFT.blocksMax { awaited.append(cut.noting(gossip)) }
    }
  }

  private mutating func propose(
    _ wanted: BodyRequest, _ gossip: borrowing Gossip, at now: Moment
  ) {
    (deferred, deferredUntil, batchTarget) = (nil, nil, nil)
    if isBacklogged {
      deferred = wanted
      return
    }
    let advances = advances(wanted, gossip)
    let isWanted = !advances.isEmpty && isAdvanceDue(after: wanted.parentChain)
    if isWanted, beginBatch(wanted, advances, gossip, at: now) { return }
    guard !isWanted, isBehind(wanted) || !isDue(at: now, after: wanted.parentChain) else {
      return offer(wanted, advances, at: now)
    }
    // Blocks without content would only be more to agree on and to execute: wait for execution or
    // for bundles, but not until others lose patience.
    deferred = wanted
    deferredUntil = now.instant + configuration.emptyDelay
  }

  /// Whether execution is so far behind that a block after this parent must be empty
  /// (back-pressure).
  private mutating func isBehind(_ wanted: BodyRequest) -> Bool {
    wanted.parent.height > executedHeight + BFTConfiguration.executionLagMax
  }

  /// What a block after this parent can move.
  private mutating func advances(_ wanted: BodyRequest, _ gossip: borrowing Gossip) -> [CutAdvance] {
    if isBehind(wanted) { return [] }
    // Once a view was lost, bundles that others lack may have been the reason.
    let isCautious = wanted.parent.view + 1 < wanted.view
    return CutBuilder.advances(
      over: CutBase(after: wanted.parentChain), windows, gossip,
      validators: isCautious ? engine.validators : nil)
  }

  private mutating func offer(_ wanted: BodyRequest, _ advances: [CutAdvance], at now: Moment) {
    let said = wanted.parentChain.flatMap(\.body.transactions).map(\.equivocator)
    let transactions = [fork].compactMap(\.self).filter { !said.contains($0.equivocator) }
    engine.handle(
      .body(
        BlockBody(advances: advances, transactions: transactions), parent: wanted.parent.hash,
        view: wanted.view), at: now, into: &effects)
  }

  /// Proof that a present validator forked its lane and that no final block has.
  private mutating func unsaidFork(_ gossip: borrowing Gossip) -> ValidatorTransaction? {
    // Whoever comes back as a validator has a new bond.
    forksSaid.nodes.removeAll { engine.validators.index(of: $0) == nil }
    let proof = gossip.forkProofs.first {
      engine.validators.index(of: $0.node) != nil && !forksSaid.nodes.contains($0.node)
        && !forksSaid.lanes.contains($0.lane)
    }
    return proof.map { .fork($0, of: gossip.cluster) }
  }

  /// Offers the body that was put off when it has something to carry, or the time is over and there
  /// still is something to agree on.
  private mutating func offerDeferred(_ gossip: borrowing Gossip, at now: Moment) {
    guard let wanted = deferred else { return }
    if let until = deferredUntil, until <= now.instant { deferredUntil = nil }
    guard !isBacklogged else { return }
    if let target = batchTarget, deferredUntil != nil,
      wantedOperations(after: wanted.parentChain, gossip) < target
    {
      return
    }
    let isOver = deferredUntil == nil && (hasWork(at: now) || engine.hasUnfinalized)
    let isDue = !isBehind(wanted) && isDue(at: now, after: wanted.parentChain)
    guard isOver || isDue || isAdvanceDue(after: wanted.parentChain) else { return }
    let advances = hasAdvance ? advances(wanted, gossip) : []
    guard isOver || isDue || !advances.isEmpty else { return }
    if batchTarget == nil, !isDue, beginBatch(wanted, advances, gossip, at: now) { return }
    deferred = nil
    deferredUntil = nil
    offer(wanted, advances, at: now)
  }

  /// Whether there is something to finalize: bundles that are due, proof of a fork, changes whose
  /// outcome no final header vouches for, or something due by time.
  private mutating func hasWork(at now: Moment) -> Bool {
    isAdvanceDue() || fork != nil || isDue(at: now)
  }

  /// Whether a block without content says something: it vouches for what was executed and has
  /// waited for that long enough, does what is due by time, or is one that the engine wants.
  ///
  /// Not when `chain`, blocks on top of the final one, does so already.
  private mutating func isDue(at now: Moment, after chain: [Block] = []) -> Bool {
    if engine.isBlockWanted(after: chain) { return true }
    let last = chain.last?.header
    let vouched = max(engine.finalizedExecutedHeight, last?.executedHeight ?? 0)
    let isWaiting = vouched < min(lastChange, executedHeight)
    if isWaiting, vouched < demand.height || vouchAt.map({ $0 <= now.instant }) ?? true {
      return true
    }
    guard let nextDue else { return false }
    return nextDue < now.wallMilliseconds && (last?.timestamp ?? 0) <= nextDue
  }

  private mutating func armDue(at now: Moment) {
    guard let nextDue, dueAt == nil, nextDue >= now.wallMilliseconds else { return }
    let wait = min(nextDue - now.wallMilliseconds + 1, 1_000)
    dueAt = now.instant + .milliseconds(wait)
  }

  /// Hands out finalized blocks up to the last certified one of which everything is held.
  private mutating func handOut(
    _ gossip: borrowing Gossip, into out: inout FinalityPlaneEffects
  ) {
    lacking = []
    var end = handedOut
    for index in unexecuted.indices.dropFirst(handedOut) {
      if index >= FinalityPlane.executingMax, end > 0 { break }
      lacking = unexecuted[index].block.body.advances.filter {
        gossip.synced($0.lane) < $0.number
      }
      guard lacking.isEmpty else { break }
      if unexecuted[index].certificate != nil { end = index + 1 }
    }
    guard end > handedOut else { return }
    out.execute.append(contentsOf: unexecuted[handedOut..<end])
    handedOut = end
  }
}
