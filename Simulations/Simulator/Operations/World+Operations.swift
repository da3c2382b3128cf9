internal import BFTCore
internal import ControlCore
internal import ExecutionCore
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// What operators do to nodes, and what a node does by itself in a cluster whose members change.
extension World {
  /// Starts a write and plans the next one: of any kind where an operator drives the run, and else
  /// of memories.
  func writeAnyKind() {
    guard !isHealing else { return }
    let pause = operationsRandom.next(in: 0...2_000_000 / scenario.memoriesPerSecond)
    queue.add(.writeAnyKind, at: now + .microseconds(pause))
    let kinds = scenario.isOperated ? WriteKind.all : WriteKind.ofMemories
    if !isIdle { startWrite(kinds[operationsRandom.next(below: kinds.count)]) }
  }

  /// Starts a write at any running member and any level.
  func startWrite(_ kind: WriteKind) {
    let running = nodes.filter(\.isAlive)
    let levels = kind.levels.filter { $0 != .final || scenario.epochLength != nil }
    guard !running.isEmpty else { return }
    CheckedWrite(
      kind, level: levels[operationsRandom.next(below: levels.count)],
      at: running[operationsRandom.next(below: running.count)].index, in: self)
  }

  // MARK: Membership

  /// The operation that tells all members of a node.
  func announcement(of index: Int) -> SwarmOperation {
    .announce(
      MemberAnnouncement(
        node: nodes[index].id, role: index < founders.count ? .voter : .learner,
        transportAddress: "192.0.2.\(index + 1):4001",
        apiAddress: "http://192.0.2.\(index + 1):8001"))
  }

  /// Has a node that starts announce itself unless its tables show it, as `NodeHost` does.
  func announceSelf(_ index: Int) {
    let id = nodes[index].id
    guard scenario.isOperated, nodes[index].withSwarm({ $0.tables.isAnnounced(id) }) == false else {
      return
    }
    submit([announcement(of: index)], .local, within: .seconds(30), to: index) { _ in }
  }

  /// Whether a node accepts a connection with another, as `PeerLinks` decides it.
  func admits(_ other: Int, at index: Int) -> Bool {
    if let placement { return placement.view(at: index)?.host(nodes[other].id) != nil }
    guard scenario.isOperated else { return true }
    if options.mutant == .refuseJoiners, other >= founders.count { return false }
    let id = nodes[other].id
    let isKnown = other < founders.count || nodes[index].knownPeers.contains(other)
    return nodes[index].withMachine { machine in
      !machine.control.isBanned(id)
        && (isKnown || machine.swarms[0].tables.isAnnounced(id))
    } == true
  }

  /// Has a node record the members that it knows, as `KnownPeers` does.
  func notePeers(of index: Int) {
    let node = nodes[index]
    node.knownPeers = nodes.indices.filter { other in
      let id = nodes[other].id
      return node.knownPeers.contains(other)
        || node.withSwarm { $0.tables.isAnnounced(id) } == true
    }
  }

  /// Why `node health` does not say a bare `ready`; `nil` when it does. Memories that only the
  /// nodes in `lost` can have are not waited for: they count until those nodes are removed.
  func obstacleToReadiness(of index: Int, lost: [NodeID]) -> String? {
    guard let memories = nodes[index].memories else { return "the node is not running" }
    if options.mutant == .readyAtOnce { return nil }
    if nodes[index].withSwarm({ $0.finality?.engine.isRecovering }) == true {
      return "it has not recovered its votes"
    }
    if let lag = memories.lag { return "it has not caught up: \(lag)" }
    let status = memories.core.status
    let isExcused = status.isChecked && !lost.isEmpty && status.absent.allSatisfy(lost.contains)
    return status.isReady || isExcused ? nil : "\(status)"
  }

  // MARK: Disks

  /// Empties the data directory of a node that does not run; its key and the marks beside it stay.
  func loseData(of index: Int) {
    let node = nodes[index]
    precondition(!node.isAlive, "the data of node \(index + 1) is deleted while it runs")
    probes[.nodeWiped] += 1
    ledger.lostDisks.append((node.id, node.disk, now))
    ledger.promises.removeAll { $0.level == .local && $0.operation.bundle.lane == node.lane }
    operations.loseDisk(of: index)
    node.disk = SimulatedDisk()
    node.memoryStore = VolatileReplicaStore()
    node.rescued = []
    node.chain?.lose()
    loseControlDisk(of: index)
    renewLane(of: index)
  }

  /// Takes a node out of the run for good.
  func loseHost(of index: Int) {
    guard nodes[index].isPresent else { return }
    crashNode(index)
    loseData(of: index)
    nodes[index].isPresent = false
    nodes[index].isHostDown = true
  }

  /// Gives a node without data the newest snapshot of a member in its reach; false when none has
  /// one.
  func installSnapshot(at index: Int) -> Bool {
    let peers = nodes.filter {
      $0.index != index && $0.pausedUntil <= now && network.isOpen(PairIndex(index, $0.index))
        && admits(index, at: $0.index)
        && ($0.index < founders.count || nodes[index].knownPeers.contains($0.index))
    }
    guard let (source, snapshot) = newestSnapshot(among: peers) else { return false }
    note { "node \(index + 1) takes the snapshot of height \(snapshot.ledger.height)" }
    probes[.joinedBySnapshot] += 1
    install(snapshot, of: source, at: index)
    nodes[index].chain?.keepSnapshot()
    nodes[index].chain?.forgetPast()
    return true
  }
}
