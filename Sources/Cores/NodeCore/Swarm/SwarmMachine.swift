package import Records
internal import CausalClocks
package import CoreKit
internal import Crypto
package import GossipCore
package import Primitives
package import SwarmState
internal import Wire

/// One swarm at one node: lanes, live tables, quorums and the group commit of its own operations.
///
/// An operation's life here: `submit` queues it; at the end of the turn everything queued becomes
/// one bundle, stamped, signed, applied to the tables and put into the turn's batch; when the batch
/// is durable the bundle is pushed, `local` is reached, and peers' acknowledgements raise it to
/// `quorum`. While a bundle is on its way to the disk others queue: the disk's pace sets the size
/// of the groups, together with `CommitDelay`.
///
/// ```
/// submit ─► queued ─► bundle in a batch ─► durable: local ─► on a majority's disks: quorum
///              │ full                          │ deadline
///              ▼                               ▼
///          overloaded                      undecided
/// ```
///
/// Of the cluster it knows what its node tells it (`ClusterView`), of other swarms nothing.
///
/// Invariants:
/// - S1: an own bundle is pushed, and a write reported, only after its batch is durable.
/// - S2: `quorum` is reported only when a majority of voters said that it is synced.
/// - S3: batches are numbered without gaps and hold whole bundles with all their rows.
/// - S4: every write is reported exactly once.
/// - S5: a batch is handed out when the tables hold all that gossip has delivered, and nothing
///   else.
/// - S6: while answers at rest are read that an operation needs, nothing else is applied; answers
///   leave the memory only when they are durable.
/// - S7: what a sealed answer says is in no bundle before its question takes no more answers.
///
/// The simulator checks S1 and S2 (`shown-is-durable`, `acknowledged-is-durable`), S4
/// (`writes-are-reported-once`) and S7 (`answers-stay-hidden`). `NodeMachineTests` checks S5.
///
/// What is final is `finality`'s business; it has invariants of its own.
package struct SwarmMachine: ProtocolCore {
  let configuration: SwarmConfiguration
  let node: NodeID
  /// What the node last told of the cluster.
  var cluster = ClusterView()
  /// The rules in the final state, where blocks are agreed on.
  var finalRules: UInt16?
  /// The rules by which this node may write and send here, see `ProtocolVersion`: those that stand
  /// in the control state and in the final state. It reads all that it knows.
  package internal(set) var rules: UInt16 = 0
  /// The lanes and what peers hold of them.
  package internal(set) var gossip: Gossip
  /// The live tables; behind gossip's frontier while `isApplying`.
  package internal(set) var tables: LiveTables
  /// What is final; `nil` in a swarm without finality.
  package internal(set) var finality: FinalityPlane?
  /// Whether blocks are agreed on.
  package var hasFinality: Bool { finality != nil }
  /// The last bundle of a lane that is executed.
  package func executed(_ lane: LaneID) -> UInt64 { finality?.executed(lane) ?? 0 }
  /// What is let go of; `nil` in a node that keeps everything.
  var pruner: Pruner?
  /// Whether peers still have what this node lacks.
  var reach: ReachWatch
  /// Makes the stamps of own operations.
  var clock = HybridClock()
  /// Whether the own lane was found to end so far ahead of the time that a new one must begin.
  var isLaneGivenUp = false
  var gossipEffects = GossipEffects()
  /// When to be called next, as of the end of the last turn. It is kept, since a question to the
  /// whole machine copies it.
  package private(set) var nextDeadline: Instant?
  /// Whether it has had an event since its last turn ended.
  var hasNews = true
  /// Whether its storage is closed: it ignores events, and its state stays readable.
  var isClosed = false
  /// Whether the tables lacked something at the end of the last turn; kept for the same reason.
  package private(set) var isLoaded = false

  // Own writes.
  var queue: [QueuedWrite] = []
  var queuedOperations = 0
  var queuedBytes = 0
  /// How many of the queued operations are whose, while what agents write is limited. For lookup
  /// alone.
  var queuedBy: [AgentID: Int] = [:]
  /// What the own lane's contexts add up to in this run.
  var ownContext = Frontier()
  /// Own bundles made and not yet durable, oldest first.
  var ownInFlight: [Verified<SignedBundle>] = []
  /// When to try again to stamp, after the clock refused.
  var stampAt: Instant?

  /// Answers that are sealed and yet to be shown.
  var kept: PendingReveals
  var commitDelay = CommitDelay()

  // Batches.
  var batch: StorageBatch
  var lazySync = LazySync()
  /// How much of the batch the tables hold: whole bundles, and operations of the next one.
  var applied = (bundles: 0, operations: 0)
  /// Those operations of the next one.
  var prepared: [PreparedOperation] = []
  /// What the tables may still take on in this turn, and when to go on with what is left.
  var effort: Int
  var applyAt: Instant?
  /// Batches handed out and not yet durable: what each makes durable, and how many operations the
  /// tables were given by then.
  var batchesInFlight: [(sequence: UInt64, positions: [LanePosition], operations: Int)] = []
  /// Whether other members are announced than when the node last looked.
  var hasMembersChanged = false

  // Answers at rest.
  /// How many of the operations that the tables were given are durable.
  var durableOperations: Int
  /// Whether answers are being read.
  var isReadingAnswers = false
  /// When answers may be let go of again, and whether some are due by then.
  var restAt: Instant
  var isRestDue = false
  /// Tombstones that wait for the end of the batch.
  var nextExpired: ExpiryPage?
  /// The final phases of questions, and the next time to look for settled ones.
  var settlement = (phases: FinalPhases(), sweepAt: Instant.origin)

  /// What an earlier run has kept of hidden answers, until the tables know their questions.
  var withheld: [WithheldOperation] = []
  /// Hidden answers of other nodes, of whose keys this one holds a share.
  var escrows: HeldEscrows

  // Waiting writes.
  var waiters: [Waiter] = []
  /// No write's deadline is earlier; `nil` when none waits.
  var nextExpiry: Instant?
  /// Whether something moved that may end a wait.
  var waitersDue = false

  /// How many own operations were written in this run.
  package internal(set) var operationsWritten: UInt64 = 0
  /// Bytes of own bundles made durable in this run.
  var bytesWritten: UInt64 = 0

  /// Makes the core of a swarm from what storage held.
  package init(
    _ configuration: SwarmConfiguration, recovery: consuming SwarmRecovery, at now: Moment
  ) throws {
    self.configuration = configuration
    node = NodeID(key: configuration.key.publicKey)
    gossip = Gossip(
      node: node, epoch: configuration.epoch, cluster: configuration.cluster,
      swarm: configuration.swarm, lanes: recovery.lanes, proofs: recovery.proofs,
      limits: configuration.gossipLimits, seed: configuration.seed)
    tables = recovery.tables
    tables.defersScores = true
    durableOperations = recovery.tables.counts.operations
    restAt = now.instant
    effort = configuration.effortPerTurn
    for lane in recovery.lanes { clock.observe(lane.head.lastTime) }
    batch = StorageBatch(sequence: recovery.nextBatch)
    kept = PendingReveals(countMax: configuration.keptAnswersMax)
    escrows = HeldEscrows(key: configuration.key)
    pruner = configuration.pruning.map { Pruner($0, at: now) }
    reach = ReachWatch(every: configuration.reachPeriod, at: now)
    withheld = recovery.withheld
    guard let settings = configuration.finality else {
      tables.follow(.all)
      restoreWithheld()
      return
    }
    guard let stored = recovery.finality else {
      preconditionFailure("a swarm with finality starts without what was stored of it")
    }
    let plane = try FinalityPlane(settings, recovery: stored, at: now)
    follow(plane.rules)
    finality = plane
    restoreWithheld()
  }

  package mutating func handle(
    _ event: consuming SwarmEvent, at now: Moment, into effects: inout SwarmEffects
  ) {
    guard !isClosed else { return }
    switch event {
    case .cluster(let view): follow(view, into: &effects)
    case .connected(let peer, let node):
      gossip.connect(peer, node, at: now, into: &gossipEffects)
      finality?.connect(peer, node, at: now)
    case .disconnected(let peer):
      effects.forget(peer)
      gossip.disconnect(peer, at: now, into: &gossipEffects)
      finality?.disconnect(peer, at: now)
    case .received(let message, let peer):
      gossip.receive(message, from: peer, at: now, into: &gossipEffects)
      waitersDue = true
    case .bundles(let bundles, let peer, let arrival):
      gossip.receive(bundles, from: peer, arrival, at: now, into: &gossipEffects)
    case .pullEnded(let pull, let outcome):
      gossip.end(pull, outcome, at: now, into: &gossipEffects)
    case .pushBlocked(let peer): gossip.setEager(false, peer)
    case .pushReady(let peer): gossip.setEager(true, peer)
    case .routes(let routes): gossip.setRoutes(routes)
    case .comparePeer(let node): gossip.setAntiEntropyPeer(node)
    case .submit(let write, let operations, let level, let deadline, let writer):
      submit(write, operations, level, deadline, by: writer, into: &effects)
    case .follow(let write, let position, let level, let deadline):
      lazySync.suspend(at: now.instant)
      wait(write, position, level, deadline, into: &effects)
    case .durable(let sequence):
      markDurable(through: sequence, at: now, into: &effects)
    case .syncAwaited: lazySync.suspend(at: now.instant)
    case .headerLoaded(let stored, let conflicting):
      gossip.completeProof(stored, against: conflicting, at: now, into: &gossipEffects)
    case .answersFound(let found): take(found)
    case .expired(let page): nextExpired = page
    case .snapshotKept(let cut): pruner?.keep(cut, at: now)
    case .pruned(let heads): pruner?.end(heads, &gossip, at: now)
    case .courses(let courses):
      settlement.phases = courses
      follow(courses, at: now)
    case .finality(let event):
      let isExecution = if case .executed = event { true } else { false }
      finality?.handle(event, at: now)
      if isExecution { noteExecution() }
    case .deadline: handleDeadline(at: now, into: &effects)
    case .turnEnded:
      endTurn(at: now, into: &effects)
      hasNews = false
      return
    }
    hasNews = true
    settle(at: now, into: &effects)
  }

  /// Whether a turn or a deadline is anything to it: there was an event, or something is due. The
  /// node goes on for its control plane alone much more often than for a swarm.
  package func isDue(at now: Moment) -> Bool {
    !isClosed && (hasNews || nextDeadline.map { $0 <= now.instant } ?? true)
  }

  /// Makes a closed, empty core, which holds the place of a swarm whose files are not open.
  package static func vacant(_ configuration: SwarmConfiguration, at now: Moment) throws
    -> SwarmMachine
  {
    var machine = try SwarmMachine(configuration, recovery: SwarmRecovery(), at: now)
    machine.isClosed = true
    return machine
  }

  /// Ends every write that waits, and ignores events from now on.
  mutating func close(at now: Moment, into effects: inout SwarmEffects) {
    let end = Moment(instant: Instant(nanoseconds: .max), wallMilliseconds: now.wallMilliseconds)
    expireWrites(at: end, into: &effects)
    (isClosed, nextDeadline) = (true, nil)
  }

  /// Takes what the event led to.
  private mutating func settle(at now: Moment, into effects: inout SwarmEffects) {
    takeGossip(at: now, into: &effects)
    if (rules >= 2) != (gossip.voters != nil) { tellVoters(into: &effects) }
    if waitersDue { settleWaiters(into: &effects) }
  }

  private mutating func handleDeadline(at now: Moment, into effects: inout SwarmEffects) {
    if let due = stampAt, due <= now.instant { stampAt = nil }
    resumeApplying(at: now)
    gossip.handleDeadline(at: now, into: &gossipEffects)
    finality?.handleDeadline(at: now)
    prune(at: now, into: &effects)
    watchReach(at: now, into: &effects)
    expireWrites(at: now, into: &effects)
  }

  private mutating func endTurn(at now: Moment, into effects: inout SwarmEffects) {
    restoreWithheld()
    openEscrows(at: now)
    writeOwn(at: now)
    takeGossip(at: now, into: &effects)
    emitBatch(at: now, into: &effects)
    takeUpPostponed(into: &effects)
    beginExpiry(into: &effects)
    endFinalityTurn(at: now, into: &effects.finality)
    if effects.finality.sends.count > 1 { gossip.piggybackDigest(at: now, into: &gossipEffects) }
    settle(at: now, into: &effects)
    isLoaded = isApplying
    var next = gossip.nextDeadline
    if let due = finality?.nextDeadline { next = min(next, due) }
    if let due = pruner?.nextDeadline { next = min(next, due) }
    if let due = reach.due { next = min(next, due) }
    if let due = pacingDeadline(at: now) { next = min(next, due) }
    if let stampAt { next = min(next, stampAt) }
    if let applyAt { next = min(next, applyAt) }
    if isRestDue, !isApplying { next = min(next, restAt) }
    if let end = cluster.doubtEnds, !queue.isEmpty { next = min(next, end) }
    if let nextExpiry { next = min(next, nextExpiry) }
    if let due = openingDeadline(at: now) { next = min(next, due) }
    if let due = escrows.nextLook { next = min(next, due) }
    if let due = tickDeadline(at: now) { next = min(next, due) }
    nextDeadline = next
  }

  private mutating func endFinalityTurn(
    at now: Moment, into effects: inout FinalityPlaneEffects
  ) {
    guard finality != nil else { return }
    finality?.commonRules = cluster.commonRules
    finality?.endTurn(gossip, at: now, into: &effects)
    for end in finality?.lacking ?? [] {
      gossip.agree(
        on: LanePosition(lane: end.lane, number: end.number), digest: end.digest, at: now)
    }
    guard let found = finality?.contradiction else { return }
    gossip.suspectFork(found.position, at: now)
    // Not without the proof: lanes that build on what is taken out could never go on.
    guard gossip.isForked(found.position.lane) else { return }
    effects.withdrawal = LanePosition(lane: found.position.lane, number: found.after)
  }

  /// Moves what gossip asked for into the swarm's effects, and applies what it delivered.
  mutating func takeGossip(at now: Moment, into effects: inout SwarmEffects) {
    guard !gossipEffects.isEmpty else { return applyDelivered(at: now, into: &effects) }
    effects.sends.append(contentsOf: gossipEffects.sends)
    effects.disconnects.append(contentsOf: gossipEffects.disconnects)
    effects.pulls.append(contentsOf: gossipEffects.pulls)
    for handed in gossipEffects.forwards {
      effects.pushes.append(.init(peers: handed.peers, bytes: handed.bundle.value.encoded))
    }
    effects.headersWanted.append(contentsOf: gossipEffects.headerRequests)
    if let position = gossipEffects.ownLaneAhead {
      effects.notices.append(.ownLaneAhead(position))
    }
    if !gossipEffects.proofs.isEmpty { finality?.noteLanesMoved() }
    for proof in gossipEffects.proofs {
      batch.proofs.append(proof)
      effects.notices.append(.laneForked(proof))
    }
    batch.tiles.append(contentsOf: gossipEffects.tiles)
    take(gossipEffects.delivered)
    gossipEffects.removeAll()
    applyDelivered(at: now, into: &effects)
  }

  /// The first numbered invariant that does not hold; for the simulator, after every step.
  package var brokenInvariant: String? {
    // One by one: what `??` leaves for later would hold a copy of everything.
    if let broken = gossip.brokenInvariant { return broken }
    if let broken = finality?.brokenInvariant { return broken }
    if ownInFlight.count > configuration.ownBundlesInFlightMax {
      return "\(ownInFlight.count) own bundles in flight"
    }
    if isReadingAnswers != (tables.wanted != nil) {
      return "S6: the tables \(isReadingAnswers ? "lack nothing" : "wait") and answers are "
        + (isReadingAnswers ? "read" : "not read")
    }
    let queued = queue.reduce(0) { $0 + $1.operations.count }
    if queued != queuedOperations { return "\(queued) queued counted as \(queuedOperations)" }
    let waiting = queue.reduce(0) { $0 + $1.answers.count }
    if let broken = kept.brokenInvariant(waiting: waiting) { return broken }
    for pair in zip(batchesInFlight, batchesInFlight.dropFirst())
    where pair.0.sequence + 1 != pair.1.sequence {
      return "S3: batch \(pair.1.sequence) after \(pair.0.sequence)"
    }
    return nil
  }
}
