internal import AgentService
internal import CoreKit
internal import Crypto
internal import GossipCore
internal import LaneStorage
internal import NodeCore
internal import OperationCore
internal import Platform
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import Telemetry
internal import Wire

/// Hosts one swarm of a node: its storage and threads, what is final, snapshots and repair.
final class SwarmHost: NodePart {
  /// Bytes of unverified or undurable input at which peers' credit is withheld.
  private static let inputBytesMax = 32 << 20

  unowned let node: NodeHost
  let index: SwarmIndex
  let storage: SwarmStorage
  let finality: FinalityParts
  let verifier = BundleVerifier()
  var verifierThread: WorkerThread?

  // What is under way.
  var pulls: [RequestID: (pull: PullID, peer: PeerIndex)] = [:]

  /// Bundles that a repair found behind damage, until all of them are held.
  var rescue: Rescue?
  var counters = SwarmCounters()

  /// The heads of all lanes as they are on the disk, and the hash over the rows that go with them.
  private(set) var durableHeads = SortedMap<LaneID, LaneHead>()
  private var durableRowSet: [UInt8]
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
  weak var feedWatch: (any FeedWatching)?
  private lazy var feedTimer = loop.makeTimer { [unowned self] in feedWatch?.timeReached() }
  /// Why the process is to begin anew, once it is.
  private(set) var restart: (any Error)?

  init(
    _ index: SwarmIndex, of node: NodeHost, storage: SwarmStorage, finality: FinalityParts
  ) {
    self.node = node
    self.index = index
    self.storage = storage
    self.finality = finality
    let machine = node.core.swarms[Int(index.value)]
    durableRowSet = machine.tables.rowSet.bytes
    for head in machine.gossip.heads { durableHeads[head.lane] = head }
  }

  /// The swarm's part of the machine, as a copy: for what is seldom asked.
  var machine: SwarmMachine { node.core.swarms[Int(index.value)] }

  /// Asks the swarm's part of the machine in its place. The question may ask the node for nothing
  /// else.
  func ask<Answer>(_ question: (borrowing SwarmMachine) -> Answer) -> Answer {
    node.ask(index, question)
  }

  var links: PeerLinks { node.links }

  /// Gives the swarm one event.
  func step(_ event: consuming SwarmEvent) { node.step(.swarm(index, event)) }

  /// Does what the swarm asked for; true when that gave it new events.
  func carryOut(_ effects: SwarmEffects) -> Bool {
    var hasEvents = false
    if let batch = effects.batch { hand(batch) }
    guard fatal == nil else { return false }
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
    for disconnect in effects.disconnects { links.drop(disconnect.peer, disconnect.reason) }
    carryOut(effects.finality)
    for notice in effects.notices where fatal == nil { hear(notice) }
    return hasEvents
  }

  func endTurn() {
    // Peers are held back while too much of what they sent is not yet verified, applied or durable.
    links.pauseBundles(
      verifier.pendingBytes > SwarmHost.inputBytesMax || isStorageLoaded || ask { $0.isLoaded }
        || node.isDiskFull)
  }

  /// Takes note that every batch up to `sequence` is on the disk.
  func markDurable(through sequence: UInt64) {
    while let first = batchesInFlight.first, first.sequence <= sequence {
      for head in first.heads { durableHeads[head.lane] = head }
      if !first.rowSet.isEmpty { durableRowSet = first.rowSet }
      if !first.bundles.isEmpty { feedWatch?.becameDurable(first.bundles) }
      if first.hasMemories { node.memories?.noteChange() }
      batchesInFlight.removeFirst()
    }
    if batchesInFlight.isEmpty { rowCache.rowsRest() }
    handHeld()
    step(.durable(through: sequence))
  }

  func wakeFeed(at instant: Instant) {
    // Not in this turn: who wrote what is told is answered at its end.
    loop.arm(feedTimer, at: max(instant.nanoseconds, loop.now() + 1))
  }

  private func hand(_ batch: StorageBatch) {
    rowCache.rowsChange()
    let hasMemories = batch.rows.contains { LiveTables.memoryTables.contains($0.table) }
    batchesInFlight.append(
      (batch.sequence, batch.heads, batch.rowSet, batch.bundles, hasMemories))
    stepsHeld.append(batch)
    handHeld()
  }

  /// Hands over what storage has room for. A full queue ends in a durable step, which calls again.
  ///
  /// One operation can change as many rows as a question has answers, so that a single turn fills
  /// the queue whatever is held back at the door.
  private func handHeld() {
    while let batch = stepsHeld.first {
      switch storage.submit(batch) {
      case .accepted: stepsHeld.removeFirst()
      case .busy: return
      case .stopped: return fail("storage has stopped")
      }
    }
  }

  /// Whether storage holds so much that more must wait; well below where it refuses.
  var isStorageLoaded: Bool {
    guard stepsHeld.isEmpty else { return true }
    let statistics = storage.statistics
    return statistics.pendingBatches > storage.options.queuedBatchesMax / 4
      || statistics.pendingBytes > storage.options.queuedBytesMax / 2
  }

  /// The ends of all lanes that `rowsDigest` goes with: while the tables are behind the lanes,
  /// those on the disk.
  var shownHeads: [LaneHead] {
    ask { $0.isApplying ? nil : $0.gossip.heads } ?? durableHeads.entries.map(\.value)
  }

  var rowsDigest: Digest {
    guard ask({ $0.isApplying }), let durable = LatticeHash(durableRowSet) else {
      return ask { $0.tables.rowsDigest }
    }
    return durable.digest
  }

  private func hear(_ notice: SwarmNotice) {
    switch notice {
    case .write(let write, let outcome):
      waits.end(WaitID(write.value), with: outcome)
    case .membersChanged: links.followMembers()
    case .laneForked(let proof):
      logger.log(
        .error, "a lane forked: its node signed two bundles with the same number",
        [
          LogField("lane", proof.lane.digest.hexadecimal),
          LogField("node", proof.first.header.node.key.hexadecimal),
          LogField("number", "\(proof.number)"),
        ])
      if proof.lane == machine.gossip.ownLane {
        fail(
          "this node's own lane forked: another process is signing with this key, or the "
            + "data was rolled back; remove the data directory so that the node rejoins with a "
            + "new lane")
      }
    case .outOfReach(let lanes): joinAgain(lanes)
    case .ownLaneEarly(let milliseconds): leaveLane(endingAhead: milliseconds)
    case .answersDamaged: reportDamagedAnswers()
    case .ownLaneAhead(let position):
      fail(
        "a peer has bundle \(position.number) of this node's own lane, which this node has "
          + "lost: its data and vote journal are an old copy; remove the data directory so that "
          + "the node recovers from its peers; only if all nodes were restored from copies, run "
          + "swarmoracle recover DIR --new-lane --apply instead"
      )
    }
  }

  /// Ends serving; the process then begins anew.
  func beginAnew(because reason: any Error) {
    restart = reason
    loop.stop()
  }
}

/// What the host of a swarm counted since it started; for metrics.
struct SwarmCounters {
  /// Bundles refused at the door: undecodable, forged or inconsistent.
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
