internal import BFTCore
internal import CoreKit
internal import Crypto
internal import ExecutionCore
internal import GossipCore
internal import NodeCore
internal import Primitives
internal import Records
internal import Wire

/// Letting go of history, and coming back after others have: what `SwarmHost+Pruning` and `Rejoin`
/// do in a process.
extension World {
  /// Blocks between two snapshots.
  private static let snapshotBlocks: UInt64 = 8
  /// Rescued bundles that a node is given at once.
  private static let rescueCount = 64

  func configurePruning(_ configuration: inout SwarmConfiguration) {
    guard let pruning = scenario.pruning else {
      // Where all hold everything nothing is out of reach; a look would only shift other events.
      if !makesSnapshots { configuration.gapCheckInterval = .seconds(1_000_000) }
      return
    }
    let absence = options.mutant == .pruneAbsent ? .zero : pruning.absence
    configuration.pruning = PruningConfiguration(
      retentionMilliseconds: pruning.keep.nanoseconds / 1_000_000,
      absenceMilliseconds: absence.nanoseconds / 1_000_000, interval: .milliseconds(500))
    configuration.pruning?.stepDelay = .milliseconds(20)
    configuration.gapCheckInterval = .milliseconds(300)
  }

  // MARK: Snapshots

  /// Whether nodes make snapshots of the final state.
  var makesSnapshots: Bool { scenario.makesSnapshots || scenario.pruning != nil }

  /// Makes a snapshot when it is time, and tells the node of the oldest one that it serves.
  func tellSnapshots(_ index: Int) {
    guard makesSnapshots, let chain = nodes[index].chain else { return }
    // A chain that began with a state cannot be replayed: its first snapshot is made at once.
    let due =
      chain.snapshots.last.map { $0.ledger.height + World.snapshotBlocks }
      ?? (origin == nil ? World.snapshotBlocks : 1)
    // Who joins needs a block with a certificate of its own.
    if chain.ledger.height >= due, chain.blocks.last?.certificate != nil,
      chain.blocks.last?.descendants.isEmpty == true
    {
      nodes[index].chain?.keepSnapshot()
    }
    give(.snapshotRetained(nodes[index].chain?.snapshots.first?.cut ?? Frontier()), to: index)
  }

  // MARK: Letting go

  func prune(to positions: [LanePosition], at index: Int) {
    for position in positions { checkPruned(position, at: index) }
    let heads = nodes[index].disk.prune(to: positions, &chainRandom)
    if !heads.isEmpty { probes[.bundlesPruned] += 1 }
    for head in heads { audit.mix(head.digest) }
    queue.add(
      .own(node: index, life: nodes[index].life, .swarm(place, .pruned(heads))),
      at: now + scenario.diskLatency.pick(&chainRandom))
  }

  /// Restates when a bundle may go, from what disks and ledgers hold.
  private func checkPruned(_ position: LanePosition, at index: Int) {
    guard let pruning = scenario.pruning, let bundle = nodes[index].disk.bundle(position) else {
      report(.historyIsKept, index, "\(place(position)) is pruned but was never held")
      return
    }
    // A node goes by the median of all clocks, which its own may be behind and the latest is not.
    let latest = nodes.map { $0.wallMilliseconds(at: now) }.max() ?? 0
    let written = bundle.header.lastTime.milliseconds
    let age = latest - min(latest, written)
    let keep = pruning.keep.nanoseconds / 1_000_000
    if age < keep {
      report(.historyIsKept, index, "\(place(position)) is pruned after \(age) ms")
    }
    let executed = nodes[index].chain?.ledger.head(of: position.lane)?.number ?? 0
    if executed < position.number {
      report(.historyIsKept, index, "\(place(position)) is pruned but not executed")
    }
    guard age < keep + pruning.absence.nanoseconds / 1_000_000 else { return }
    for node in nodes where node.disk.durable(position.lane) < position.number {
      report(
        .historyIsKept, index,
        "\(place(position)) is pruned after \(age) ms, but node \(node.index + 1) lacks it")
    }
  }

  func endRefusedPull(_ pull: UInt64, _ frame: [UInt8], at index: Int) {
    probes[.pullRefused] += 1
    do throws(WireError) {
      endPull(pull, .refused(base: try PullRefusal(decoding: frame).base), at: index)
    } catch {
      report(.coreInvariants, index, "a rejection cannot be read: \(error)")
    }
  }

  // MARK: Coming back

  /// Sets aside what a node holds and gives it the newest snapshot that anybody serves. Key, votes
  /// and control log stay.
  func joinAgain(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life else { return }
    guard let (source, snapshot) = newestSnapshot(among: nodes.filter { $0.index != index }) else {
      report(.historyIsKept, index, "peers have pruned history, but none has a snapshot")
      return
    }
    crashNode(index)
    probes[.joinedAgain] += 1
    note { "node \(index + 1) joins again at height \(snapshot.ledger.height)" }
    let old = nodes[index].disk
    let cut = snapshot.cut
    install(snapshot, of: source, at: index)
    nodes[index].rescued += old.lanes.entries.flatMap { lane in
      lane.value.bundles.filter { $0.header.number > max(cut[lane.key], old.base(lane.key)) }
    }
    beginLane(of: index)
  }

  /// The newest snapshot that one of some nodes serves, and that node.
  func newestSnapshot(
    among peers: [SimulatedNode]
  ) -> (source: SimulatedNode, snapshot: SimulatedChain)? {
    peers.filter(\.isAlive).compactMap { peer in peer.chain?.snapshots.last.map { (peer, $0) } }
      .max { $0.1.ledger.height < $1.1.ledger.height }
  }

  /// Makes the lanes, rows and ledger of a node that does not run from another's snapshot.
  func install(_ snapshot: SimulatedChain, of source: SimulatedNode, at index: Int) {
    do {
      nodes[index].disk = try SimulatedDisk(joiningAt: snapshot, source.disk)
      nodes[index].chain?.join(snapshot)
    } catch {
      report(.recoveryIsExact, index, "the rows of a snapshot are invalid: \(error)")
    }
  }

  /// Restarts a node whose lane ends too far ahead of the time, with another one.
  func leaveLane(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life else { return }
    probes[.laneLeft] += 1
    crashNode(index)
    beginLane(of: index)
  }

  private func beginLane(of index: Int) {
    renewLane(of: index)
    queue.add(.restart(index), at: now + .milliseconds(chainRandom.next(in: 20...500)))
  }

  /// Has a node write another lane from its next start on.
  func renewLane(of index: Int) {
    nodes[index].renewLane(
      Identifier(high: chainRandom.next(), low: chainRandom.next()), in: swarm)
    ledger.authors[nodes[index].lane] = index
  }

  /// The disk with a swarm's lanes is gone, and with it every promise that rested on it alone. The
  /// swarm comes back there in another lane; the process and its other swarms go on.
  func loseLanes(_ index: Int, for span: TimeSpan) {
    guard nodes[index].isAlive else { return }
    crashNode(index)
    probes[.nodeWiped] += 1
    nodes[index].disk = SimulatedDisk()
    ledger.promises.removeAll { promise in
      !nodes.contains { $0.disk.bundle(promise.operation.bundle) != nil }
    }
    renewLane(of: index)
    queue.add(.restart(index), at: now + span)
  }

  /// Gives a node what it held before it joined again, as soon as what comes before is there.
  func rescue(_ index: Int, _ life: UInt64) {
    guard nodes[index].isAlive, nodes[index].life == life,
      let frontier = nodes[index].withSwarm({ $0.gossip.frontier })
    else { return }
    nodes[index].rescued.removeAll { $0.header.number <= frontier[$0.header.lane] }
    guard !nodes[index].rescued.isEmpty else { return }
    probes[.bundlesRescued] += 1
    let bundles = nodes[index].rescued.prefix(World.rescueCount).compactMap {
      Verified(checking: $0)
    }
    give(.bundles(bundles, from: .ownDisk, .pulled), to: index)
    queue.add(.rescue(node: index, life: life), at: now + .milliseconds(100))
  }
}
