internal import BFTCore
internal import ControlCore
internal import ExecutionCore
internal import MemoryCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// Operator actions on nodes, and node behavior under membership changes.
extension World {
  /// Starts a write and schedules the next: of any kind in an operator-driven run, otherwise of a
  /// memory.
  func writeAnyKind() {
    guard !isHealing else { return }
    let delay = operationsRandom.next(in: 0...2_000_000 / scenario.memoriesPerSecond)
    queue.add(.writeAnyKind, at: now + .microseconds(delay))
    let kinds = scenario.isOperated ? WriteKind.all : WriteKind.memoryKinds
    if !isIdle { startWrite(kinds[operationsRandom.next(below: kinds.count)]) }
  }

  /// Starts a write on a random running member at a random level.
  func startWrite(_ kind: WriteKind) {
    let running = nodes.filter(\.isAlive)
    let levels = kind.levels.filter { $0 != .final || scenario.epochLength != nil }
    guard !running.isEmpty else { return }
    CheckedWrite(
      kind, level: levels[operationsRandom.next(below: levels.count)],
      at: running[operationsRandom.next(below: running.count)].index, in: self)
  }

  // MARK: Membership

  /// Returns the operation that announces a node to all members.
  func announcement(of index: Int) -> SwarmOperation {
    .announce(
      MemberAnnouncement(
        node: nodes[index].id, role: index < initialMembers.count ? .voter : .learner,
        transportAddress: "192.0.2.\(index + 1):4001",
        apiAddress: "http://192.0.2.\(index + 1):8001"))
  }

  /// Announces a starting node unless its tables already list it, as `NodeHost` does.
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
    if options.mutant == .refuseJoiners, other >= initialMembers.count { return false }
    let id = nodes[other].id
    let isKnown = other < initialMembers.count || nodes[index].knownPeers.contains(other)
    return nodes[index].withMachine { machine in
      !machine.control.isBanned(id)
        && (isKnown || machine.swarms[0].tables.isAnnounced(id))
    } == true
  }

  /// Records the members that a node knows, as `KnownPeers` does.
  func recordPeers(of index: Int) {
    let node = nodes[index]
    node.knownPeers = nodes.indices.filter { other in
      let id = nodes[other].id
      return node.knownPeers.contains(other)
        || node.withSwarm { $0.tables.isAnnounced(id) } == true
    }
  }

  /// Returns the reason that `node health` would not report a plain `ready`, or `nil`. Ignores
  /// memories that only `lostMembers` can have: they count as missing until these members are
  /// removed.
  func readinessBlocker(of index: Int, lostMembers: [NodeID]) -> String? {
    guard let memories = nodes[index].memories else { return "the node is not running" }
    if options.mutant == .readyAtOnce { return nil }
    if nodes[index].withSwarm({ $0.finality?.engine.isRecovering }) == true {
      return "it has not recovered its votes"
    }
    if let lag = memories.lag { return "it has not caught up: \(lag)" }
    let status = memories.core.status
    let isExempt =
      status.isChecked && !lostMembers.isEmpty
      && status.absentMembers.allSatisfy(lostMembers.contains)
    return status.isReady || isExempt ? nil : "\(status)"
  }

  // MARK: Disks

  /// Empties a stopped node's data directory, keeping its key and marker files.
  func loseData(of index: Int) {
    let node = nodes[index]
    precondition(!node.isAlive, "the data of node \(index + 1) is deleted while it runs")
    probes[.nodeWiped] += 1
    ledger.lostDisks.append((node.id, node.disk, now))
    ledger.acknowledged.removeAll { $0.level == .local && $0.operation.bundle.lane == node.lane }
    operations.loseDisk(of: index)
    node.disk = SimulatedDisk()
    node.memoryStore = VolatileReplicaStore()
    node.rescuedBundles = []
    node.chain?.wipe()
    loseControlDisk(of: index)
    renewLane(of: index)
  }

  /// Removes a node from the run permanently.
  func loseHost(of index: Int) {
    guard nodes[index].isPresent else { return }
    crashNode(index)
    loseData(of: index)
    nodes[index].isPresent = false
    nodes[index].isHostDown = true
  }

  /// Installs the newest snapshot of a reachable member on an empty node. Returns false if there is
  /// none.
  func installSnapshot(at index: Int) -> Bool {
    let peers = nodes.filter {
      $0.index != index && $0.pausedUntil <= now && network.isOpen(PairIndex(index, $0.index))
        && admits(index, at: $0.index)
        && ($0.index < initialMembers.count || nodes[index].knownPeers.contains($0.index))
    }
    guard let (source, snapshot) = newestSnapshot(among: peers) else { return false }
    addToTrace { "node \(index + 1) takes the snapshot of height \(snapshot.ledger.height)" }
    probes[.joinedBySnapshot] += 1
    install(snapshot, of: source, at: index)
    nodes[index].chain?.saveSnapshot()
    nodes[index].chain?.dropHistory()
    return true
  }
}
