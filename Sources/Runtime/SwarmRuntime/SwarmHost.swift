package import SwarmBackend
internal import Configuration
internal import CoreKit
internal import Crypto
internal import GossipCore
internal import LaneStorage
package import NodeCore
internal import Platform
package import Primitives
internal import QUICTransport
package import Reactor
package import Records
package import ServiceKit
internal import SwarmQueries
internal import SwarmState
internal import Telemetry
internal import Wire

/// The runtime of one swarm: it drives the swarm's core, and owns its stores, workers, finality,
/// memories, snapshots, backups and repair. It sees its node only as a `SwarmNode`.
///
/// ```
/// open ── damage ─► closed: a thread closes, repairs and opens the files ─► open, with a new core
///   └──────────────────────────── failure ─► stopped
/// ```
///
/// Invariants:
/// - H1: while the swarm is closed nothing leaves its core, and its requests get a retryable error.
/// - H2: nothing from the threads of earlier stores reaches a later core (`SwarmInbox`).
/// - H3: a core is made from the files alone, as at a start, and only after the earlier stores are
///   closed. So the vote journal and the lane epoch prevent double signing as they do in a restart.
///
/// Confined to the loop thread.
package final class SwarmHost {
  /// Bytes of unverified or undurable input at which peers' credit is withheld.
  private static let inputBytesMax = 32 << 20

  /// The swarm's place in its node.
  package let index: SwarmIndex
  /// The swarm's identity.
  package let setup: SwarmSetup
  /// The requests that wait.
  package let waits: PendingRequests
  unowned let node: any SwarmNode
  let loop: EventLoop
  /// The open files and their threads; `nil` while the swarm is closed.
  var stores: SwarmStores?
  /// The thread that closes and reopens the files, and its way to the peers.
  var reopening:
    (thread: WorkerThread, relay: SnapshotRelay, result: Monitor<Result<OpenedSwarm, any Error>?>)?
  var snapshotRequests = SnapshotRequests()
  var memories: MemoryReplicator?
  var memoryStore = MemoryStoreWatch()

  var backup: BackupScheduler?
  var finality = FinalityProgress()
  var lag = (lanes: LagWatch<Frontier>(), ledger: LagWatch<UInt64>())

  var pulls: [RequestID: (pull: PullID, peer: PeerIndex, byteCount: Int)] = [:]
  /// Bundles that a repair found behind damage, until all of them are held.
  var rescue: Rescue?
  var losses: [LossLog.Loss] = []
  var counters = SwarmCounters()
  var retention = RetentionDuties()
  var arrivals = BundleArrivals()
  private var inlineBudget = InlineBudget()
  /// The heads of all lanes as they are on the disk, and the hash over the rows that go with them.
  private(set) var durableHeads = SortedMap<LaneID, LaneHead>()
  private var durableRowSet: [UInt8] = []
  private(set) var durableBatch: UInt64 = 0
  /// What the disk has yet to confirm: heads and rows, the bundles for those who follow events, and
  /// whether something is about memories.
  private var batchesInFlight:
    [(
      sequence: UInt64, heads: [LaneHead], rowSet: [UInt8], bundles: [SignedBundle],
      hasMemories: Bool
    )] = []
  /// Steps that storage had no room for, oldest first: handed over when it has.
  private var stepsHeld: [StorageBatch] = []
  /// What was read of the rows since they last changed.
  var rowCache = RowCache()
  /// What was last said of the node's health, and in which turn.
  var healthKnown: (at: Instant, health: NodeHealth)?
  package weak var feedObserver: (any FeedObserver)?
  private(set) lazy var feedTimer = loop.makeTimer { [weak self] in self?.feedObserver?.timeReached() }
  private(set) lazy var doorbell = loop.makeMailbox(limit: 1) { [weak self] (_: [Bool]) in
    self?.readInbox()
  }

  /// Makes the host of a swarm that is closed until `start`.
  package init(
    _ setup: SwarmSetup, as index: SwarmIndex, of node: any SwarmNode, on loop: EventLoop,
    waits: PendingRequests
  ) {
    self.setup = setup
    self.index = index
    self.node = node
    self.loop = loop
    self.waits = waits
  }

  /// Takes a retired swarm's timer and mailbox off the loop.
  package func leaveLoop() {
    loop.cancel(feedTimer)
    loop.remove(doorbell)
  }

  /// Runs opened stores, whose core the node has by now.
  package func start(_ opened: OpenedSwarm) throws {
    precondition(stores == nil, "the swarm \(setup.name) is open")
    (stores, losses) = (opened.stores, opened.losses)
    (durableHeads, durableRowSet) = (SortedMap(), ask { $0.tables.rowSet.bytes })
    for head in ask({ $0.gossip.heads }) { durableHeads[head.lane] = head }
    (batchesInFlight, stepsHeld, rowCache, durableBatch) = ([], [], RowCache(), 0)
    finality = FinalityProgress(executed: opened.stores.executed, delays: finality.delays)
    lag = (LagWatch(), LagWatch())
    opened.stores.inbox.attach(doorbell)
    opened.stores.start()
    memoryStore = MemoryStoreWatch()
    if let repair = opened.memoryRepair { memoryStore.noteDamage(repair, at: now) }
    memories = try MemoryReplicator(of: self, opened.stores)
    backup = BackupScheduler(of: self)
    beginRescue()
    (retention, arrivals) = (RetentionDuties(), BundleArrivals())
    retention.timer = loop.schedule(at: loop.now() + 1) { [weak self] in self?.tendRetention() }
  }

  /// Whether the swarm serves.
  package var isOpen: Bool { stores != nil }
  /// The swarm's core, as a copy: for what is seldom asked.
  package var machine: SwarmMachine { ask { copy $0 } }
  var configuration: NodeConfiguration { setup.configuration }
  var logger: Logger { setup.logger }
  var moment: Moment { Moment(of: loop) }
  var links: any PeerNetwork { node.network }
  /// Whether the swarm may still act.
  var isRunning: Bool { stores != nil && node.fatal == nil }

  /// Reads the swarm's core in place. The question may not call the node.
  package func ask<Answer>(_ question: (borrowing SwarmMachine) -> Answer) -> Answer {
    node.ask(index, question)
  }

  /// Gives the swarm one event.
  package func step(_ event: consuming SwarmEvent) { node.step(.swarm(index, event)) }

  /// Whether the loop may verify a frame whose verifier was just seen idle. With an empty inbox it
  /// then overtakes no earlier one.
  func admitInline(_ frame: [UInt8]) -> Bool {
    stores?.inbox.isEmpty == true
      && inlineBudget.admit(bytes: frame.count, turnStart: loop.now(), turnAge: loop.age)
  }

  private func readInbox() {
    guard let inbox = stores?.inbox else { return }
    for message in inbox.removeAll() where isOpen {
      switch message {
      case .durable(let sequence): markDurable(through: sequence)
      case .votesDurable(let sequence): markVotesDurable(through: sequence)
      case .bundles(let finding): handle(finding)
      case .finality(let finding): handle(finding)
      case .execution(let report): handle(report)
      case .damaged(let damage): repair(damage)
      case .failed(let reason): storageFailed(reason)
      case .call(let body): body(self)
      }
    }
  }

  /// Does what the swarm asked for; true when that gave it new events.
  package func carryOut(_ effects: SwarmEffects) -> Bool {
    var hasEvents = false
    for prepared in effects.prepared {
      // After a repair of the log, executed bundles come again.
      let header = prepared.bundle.header
      if header.number > ask({ $0.executed(header.lane) }) {
        stores?.worker.prepared.insert(prepared)
      }
    }
    if isOpen, let batch = effects.batch { hand(batch) }
    guard isRunning else {
      // Writes that ended before the swarm was closed still have their outcomes.
      if node.fatal == nil { endWrites(effects.notices) }
      return false
    }
    if !effects.answersWanted.isEmpty { find(effects.answersWanted) }
    for send in effects.sends {
      // A control channel that is full carries a digest less: the next one says the same and more.
      links.send(send.message.encoded, on: .control, to: send.peer)
    }
    for push in effects.pushes {
      for peer in push.peers where !links.push(push.bytes, to: peer) {
        step(.pushBlocked(peer))
        hasEvents = true
      }
    }
    for pull in effects.pulls { hasEvents = start(pull) || hasEvents }
    for wanted in effects.headersWanted { load(wanted) }
    if !effects.prune.isEmpty { prune(to: effects.prune) }
    for disconnect in effects.disconnects {
      links.drop(disconnect.peer, "disconnected a peer", "\(disconnect.reason)")
    }
    carryOut(effects.finality)
    for notice in effects.notices where node.fatal == nil { hear(notice) }
    return hasEvents
  }

  func endWrites(_ notices: [SwarmNotice]) {
    for case .write(let write, let outcome) in notices {
      waits.end(WaitID(write.value), with: outcome)
    }
  }

  /// Whether peers are to be held back: too much of what they sent is not yet verified, applied or
  /// durable.
  package var isBacklogged: Bool {
    guard let verifier = stores?.verifier else { return false }
    return verifier.pendingBytes > SwarmHost.inputBytesMax || isStorageLoaded
      || ask { $0.isBacklogged } || isDiskFull
  }

  /// Takes note that every batch up to `sequence` is on the disk.
  func markDurable(through sequence: UInt64) {
    while let first = batchesInFlight.first, first.sequence <= sequence {
      for head in first.heads { durableHeads[head.lane] = head }
      if !first.rowSet.isEmpty { durableRowSet = first.rowSet }
      if !first.bundles.isEmpty { feedObserver?.becameDurable(first.bundles) }
      recordOwn(first.bundles, isDurable: true)
      if first.hasMemories { memories?.noteChange() }
      batchesInFlight.removeFirst()
    }
    durableBatch = sequence
    if batchesInFlight.isEmpty { rowCache.resume() }
    handHeld()
    step(.durable(through: sequence))
  }

  package func wakeFeed(at instant: Instant) {
    // Not in this turn: who wrote what is told is answered at its end.
    loop.arm(feedTimer, at: max(instant.nanoseconds, loop.now() + 1))
  }

  private func hand(_ batch: StorageBatch) {
    rowCache.invalidate()
    recordOwn(batch.bundles, isDurable: false)
    let hasMemories = batch.rows.contains { LiveTables.memoryTables.contains($0.table) }
    batchesInFlight.append(
      (batch.sequence, batch.heads, batch.rowSet, batch.bundles, hasMemories))
    stepsHeld.append(batch)
    handHeld()
  }

  /// Hands over what storage has room for. A full queue ends in a durable step, which calls again.
  ///
  /// One operation can change as many rows as a question has answers, so that a single turn fills
  /// the queue whatever is held back by flow control.
  private func handHeld() {
    while let batch = stepsHeld.first, let storage = stores?.storage {
      switch storage.submit(batch) {
      case .accepted: stepsHeld.removeFirst()
      case .busy: return
      case .stopped: return storageFailed("storage has stopped")
      }
    }
  }

  /// Whether storage holds so much that more must wait; well below where it refuses.
  var isStorageLoaded: Bool {
    guard !batchesInFlight.isEmpty, let storage = stores?.storage else { return false }
    guard stepsHeld.isEmpty else { return true }
    let statistics = storage.statistics
    return statistics.pendingBatches > storage.options.queuedBatchesMax / 4
      || statistics.pendingBytes > storage.options.queuedBytesMax / 2
  }

  /// The ends of all lanes that `rowsDigest` goes with: while the tables are behind the lanes
  /// or a batch is held, those on the disk.
  package var shownHeads: [LaneHead] {
    ask { $0.isApplying || $0.heldBatch != nil ? nil : $0.gossip.heads }
      ?? durableHeads.entries.map(\.value)
  }

  /// The digest of the live rows.
  package var rowsDigest: Digest {
    guard ask({ $0.isApplying || $0.heldBatch != nil }), let durable = LatticeHash(durableRowSet)
    else {
      return ask { $0.tables.rowsDigest }
    }
    return durable.digest
  }

  private func hear(_ notice: SwarmNotice) {
    switch notice {
    case .write(let write, let outcome):
      waits.end(WaitID(write.value), with: outcome)
    case .membersChanged: node.swarm(self, did: .changeMembers)
    case .laneForked(let proof):
      logger.log(
        .error, "a lane forked: its node signed two bundles with the same number",
        [
          "lane": proof.lane.digest.hexadecimal, "node": proof.first.header.node.key.hexadecimal,
          "number": "\(proof.number)",
        ])
      if proof.lane == machine.gossip.ownLane {
        fail(
          "this node's own lane forked: another process is signing with this key, or the "
            + "data was rolled back; remove the data directory so that the node rejoins with a "
            + "new lane")
      }
    case .snapshotNeeded(let lanes): joinAgain(lanes)
    case .ownLaneInFuture(let milliseconds): leaveLane(endingAhead: milliseconds)
    case .answersCorrupt: reportDamagedAnswers()
    case .ownLaneAhead(let position):
      fail(
        "a peer has bundle \(position.number) of this node's own lane, which this node has "
          + "lost: its data and vote journal are an old copy; remove the data directory so that "
          + "the node recovers from its peers; only if all nodes were restored from copies, run "
          + "swarmoracle recover DIR --new-lane --apply instead"
      )
    }
  }

}

/// What the host of a swarm counted since it started; for metrics.
struct SwarmCounters {
  /// Bundles refused by the verifier: undecodable, forged or inconsistent.
  var bundlesRefused: UInt64 = 0
  /// Pull requests served.
  var pullsServed: UInt64 = 0
  /// Frames of agreement that came while too many waited to be judged.
  var finalityFramesDropped: UInt64 = 0
  /// Messages of agreement of an epoch whose validators are not known here.
  var finalityUnknownEpoch: UInt64 = 0
  /// Wishes of peers for final blocks that came while too many waited.
  var finalityReadsDropped: UInt64 = 0
  /// Validators found to have signed votes that contradict each other.
  var finalityEvidence: UInt64 = 0
}
