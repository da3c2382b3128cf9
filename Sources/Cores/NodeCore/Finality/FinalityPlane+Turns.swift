internal import BFTCore
package import CoreKit
package import GossipCore
internal import Primitives
internal import Records
internal import SwarmState

/// End-of-iteration work: serves the engine's requests and dispatches final blocks for execution.
///
/// Queries that run several times per iteration are `mutating` only to run in place: this value is
/// large, and a non-mutating call copies it.
extension FinalityPlane {
  /// Processes the iteration's events and appends the driver's effects to `out`.
  package mutating func endTurn(
    _ gossip: borrowing Gossip, at now: Moment, into out: inout FinalityPlaneEffects
  ) {
    if lanesChanged || isRefillDue { requestOutlines(gossip, into: &out) }
    if lanesChanged {
      lanesChanged = false
      hasAdvance = CutBuilder.hasAdvance(windows, gossip)
      fork = unreportedFork(gossip)
      revalidateAwaited(gossip, at: now)
    }
    if targetVersion > protocolVersion.current, engine.owesConsent(toVersion: targetVersion) {
      engine.handle(.consentToVersion(targetVersion), at: now, into: &effects)
    }
    announceDemand(gossip)
    updateLazyTimer(at: now)
    offerDeferred(gossip, at: now)
    engine.handle(.work(hasWork(at: now)), at: now, into: &effects)
    // The engine's requests are served at once, and the responses can trigger more requests.
    var rounds = 0
    while rounds < 16, serveEngine(gossip, at: now) { rounds += 1 }
    let isWaiting = hasWork(at: now)
    if rounds > 0 { engine.handle(.work(isWaiting), at: now, into: &effects) }
    waitingSince = isWaiting ? waitingSince ?? now.instant : nil
    engine.handle(.turnEnded, at: now, into: &effects)
    refetch(at: now, into: &out)
    dispatchExecution(gossip, into: &out)
    out.sends.append(contentsOf: effects.sends)
    out.blockRequests.append(contentsOf: effects.loadRequests)
    out.comparisonRequests.append(contentsOf: effects.comparisonRequests)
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
    unservedAt =
      effects.validationRequests.isEmpty && effects.bodyRequests.isEmpty
        && effects.finalized.isEmpty
      ? nil : now.instant
    armDue(at: now)
  }

  /// Requests the outlines (bundle metadata) that are not in memory.
  private mutating func requestOutlines(
    _ gossip: borrowing Gossip, into out: inout FinalityPlaneEffects
  ) {
    isRefillDue = false
    for (lane, number) in gossip.syncedFrontier.entries {
      if windows[lane] == nil { windows[lane] = LaneWindow() }
      guard let window = windows[lane], !window.isLoading, window.last < number,
        window.count < LaneWindow.countMax / 2
      else { continue }
      windows[lane]?.isLoading = true
      out.outlineRequests.append(
        .init(lane: lane, first: window.last + 1, count: LaneWindow.countMax / 2))
    }
  }

  /// Serves the engine's requests; returns whether there were any.
  private mutating func serveEngine(_ gossip: borrowing Gossip, at now: Moment) -> Bool {
    let checks = exchange(&effects.validationRequests, with: [])
    let bodies = exchange(&effects.bodyRequests, with: [])
    let finalized = exchange(&effects.finalized, with: [])
    for block in finalized { handleFinalized(block, at: now) }
    if !finalized.isEmpty {
      hasAdvance = CutBuilder.hasAdvance(windows, gossip)
      fork = unreportedFork(gossip)
      updateLazyTimer(at: now)
    }
    for request in checks {
      validate(
        AwaitedCut(request.block, over: CutBase(after: request.parentChain)), gossip, at: now)
    }
    for request in bodies { propose(request, gossip, at: now) }
    return !(checks.isEmpty && bodies.isEmpty && finalized.isEmpty)
  }

  private mutating func handleFinalized(_ block: FinalizedBlock, at now: Moment) {
    let change = lastChange
    demand.writerWait = waitForWriters(at: now)
    for advance in block.block.body.advances {
      let before = windows[advance.lane]?.final ?? 0
      counters.bundlesFinalized += advance.number - min(advance.number, before)
      if windows[advance.lane] == nil { windows[advance.lane] = LaneWindow() }
      windows[advance.lane]?.finalize(through: advance.number)
    }
    for case .fork(let proof, _) in block.block.body.transactions
    where !reportedForks.nodes.contains(proof.node) {
      reportedForks.lanes.append(proof.lane)
      reportedForks.nodes.append(proof.node)
    }
    if !block.block.body.isEmpty { lastChange = block.block.header.height }
    if let due = nextDue, block.block.header.timestamp > due {
      // This block performs the due work; its execution reports the next due time.
      lastChange = block.block.header.height
      nextDue = nil
    }
    if lastChange > change { certifyAt = now.instant + configuration.certifyDelay }
    satisfyDemand(by: block.block)
    isRefillDue = true
    waitingSince = nil
    counters.blocksFinalized += 1
    enqueue(block)
  }

  /// Revalidates the awaited blocks whose missing bundle has arrived.
  private mutating func revalidateAwaited(_ gossip: borrowing Gossip, at now: Moment) {
    let cuts = awaitedCuts
    awaitedCuts.clear()
    for cut in cuts where cut.block.header.height > engine.finalized.height {
      if isBacklogged || cut.isBlocked(gossip) {
        awaitedCuts.append(cut)
      } else {
        validate(cut, gossip, at: now)
      }
    }
  }

  private mutating func validate(_ cut: AwaitedCut, _ gossip: borrowing Gossip, at now: Moment) {
    // This height was finalized in the meantime, so the base to validate against is gone.
    guard cut.block.header.height > engine.finalized.height else { return }
    let verdict =
      isBacklogged ? .missing : CutBuilder.validate(cut.block, over: cut.base, windows, gossip)
    switch verdict {
    case .valid:
      engine.handle(.verdict(cut.block.hash, .valid), at: now, into: &effects)
    case .invalid(let reason):
      engine.handle(.verdict(cut.block.hash, .invalid(reason)), at: now, into: &effects)
    case .missing:
      counters.cutsAwaited += 1
      // Each block appears once, and the engine holds no more than this.
      if awaitedCuts.count < BFT.blocksMax { awaitedCuts.append(cut.updatingMissing(gossip)) }
    }
  }

  private mutating func propose(
    _ request: BodyRequest, _ gossip: borrowing Gossip, at now: Moment
  ) {
    deferredBody = nil
    deferredUntil = nil
    batchTarget = nil
    if isBacklogged {
      deferredBody = request
      return
    }
    let advances = advances(request, gossip)
    let isWanted = !advances.isEmpty && isAdvanceDue(after: request.parentChain)
    if isWanted, beginBatch(request, advances, gossip, at: now) { return }
    guard !isWanted, isExecutionLagging(request) || !isDue(at: now, after: request.parentChain)
    else {
      return offer(request, advances, at: now)
    }
    // Empty blocks only add consensus and execution work: wait for execution or for bundles, but
    // not until the other validators time out.
    deferredBody = request
    deferredUntil = now.instant + configuration.emptyDelay
  }

  /// Whether execution is so far behind that a block after this parent must be empty
  /// (back-pressure).
  private mutating func isExecutionLagging(_ request: BodyRequest) -> Bool {
    request.parent.height > executedHeight + BFTConfiguration.executionLagMax
  }

  /// Returns the advances for a block after this parent.
  private mutating func advances(_ request: BodyRequest, _ gossip: borrowing Gossip) -> [CutAdvance]
  {
    if isExecutionLagging(request) { return [] }
    // A failed view may have been caused by bundles that other validators lack.
    let isCautious = request.parent.view + 1 < request.view
    return CutBuilder.advances(
      over: CutBase(after: request.parentChain), windows, gossip,
      validators: isCautious ? engine.validators : nil)
  }

  private mutating func offer(_ request: BodyRequest, _ advances: [CutAdvance], at now: Moment) {
    let reported = request.parentChain.flatMap(\.body.transactions).map(\.equivocator)
    let transactions = [fork].compactMap(\.self).filter { !reported.contains($0.equivocator) }
    engine.handle(
      .body(
        BlockBody(advances: advances, transactions: transactions), parent: request.parent.hash,
        view: request.view), at: now, into: &effects)
  }

  /// Returns a fork proof against a current validator that is not yet in a final block.
  private mutating func unreportedFork(_ gossip: borrowing Gossip) -> ValidatorTransaction? {
    // A validator that rejoins has a new bond.
    reportedForks.nodes.removeAll { engine.validators.index(of: $0) == nil }
    let proof = gossip.forkProofs.first {
      engine.validators.index(of: $0.node) != nil && !reportedForks.nodes.contains($0.node)
        && !reportedForks.lanes.contains($0.lane)
    }
    return proof.map { .fork($0, of: gossip.cluster) }
  }

  /// Offers the deferred body once it has content, or once the delay has passed and work remains.
  private mutating func offerDeferred(_ gossip: borrowing Gossip, at now: Moment) {
    guard let request = deferredBody else { return }
    if let until = deferredUntil, until <= now.instant { deferredUntil = nil }
    guard !isBacklogged else { return }
    if let target = batchTarget, deferredUntil != nil,
      demandedOperations(after: request.parentChain, gossip) < target
    {
      return
    }
    let hasTimedOut = deferredUntil == nil && (hasWork(at: now) || engine.hasUnfinalized)
    let isDue = !isExecutionLagging(request) && isDue(at: now, after: request.parentChain)
    guard hasTimedOut || isDue || isAdvanceDue(after: request.parentChain) else { return }
    let advances = hasAdvance ? advances(request, gossip) : []
    guard hasTimedOut || isDue || !advances.isEmpty else { return }
    if batchTarget == nil, !isDue, beginBatch(request, advances, gossip, at: now) { return }
    deferredBody = nil
    deferredUntil = nil
    offer(request, advances, at: now)
  }

  /// Whether there is something to finalize: bundles that are due, proof of a fork, changes whose
  /// outcome no final header certifies, or something due by time.
  private mutating func hasWork(at now: Moment) -> Bool {
    isAdvanceDue() || fork != nil || isDue(at: now)
  }

  /// Whether an empty block is needed: to certify an execution root that has waited long enough, to
  /// perform work that is due by time, or because the engine requests one.
  ///
  /// False if `chain`, the blocks on top of the final one, already does so.
  private mutating func isDue(at now: Moment, after chain: [Block] = []) -> Bool {
    if engine.isBlockNeeded(after: chain) { return true }
    let last = chain.last?.header
    let certified = max(engine.finalizedExecutedHeight, last?.executedHeight ?? 0)
    let isWaiting = certified < min(lastChange, executedHeight)
    if isWaiting, certified < demand.height || certifyAt.map({ $0 <= now.instant }) ?? true {
      return true
    }
    if certified < min(demand.height, recoveredHeight) { return true }
    guard let nextDue else { return false }
    return nextDue < now.wallMilliseconds && (last?.timestamp ?? 0) <= nextDue
  }

  private mutating func armDue(at now: Moment) {
    guard let nextDue, dueAt == nil, nextDue >= now.wallMilliseconds else { return }
    let wait = min(nextDue - now.wallMilliseconds + 1, 1_000)
    dueAt = now.instant + .milliseconds(wait)
  }

  /// Dispatches final blocks up to the last certified one whose bundles are all on disk.
  private mutating func dispatchExecution(
    _ gossip: borrowing Gossip, into out: inout FinalityPlaneEffects
  ) {
    missingBundles = []
    var end = dispatchedCount
    for index in unexecuted.indices.dropFirst(dispatchedCount) {
      if index >= FinalityPlane.executingMax, end > 0 { break }
      missingBundles = unexecuted[index].block.body.advances.filter {
        gossip.synced($0.lane) < $0.number
      }
      guard missingBundles.isEmpty else { break }
      if unexecuted[index].certificate != nil { end = index + 1 }
    }
    guard end > dispatchedCount else { return }
    out.execute.append(contentsOf: unexecuted[dispatchedCount..<end])
    dispatchedCount = end
  }
}
