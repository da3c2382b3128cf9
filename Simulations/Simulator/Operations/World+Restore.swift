internal import ControlCore
internal import ExecutionCore
internal import MemoryCore
internal import NodeCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// The contents of a backup: one node's ledger, lanes and control state, and the contents and
/// keys of all spaces.
struct SimulatedBackup {
  let chain: SimulatedChain
  let control: [UInt8]
  let memories: VolatileReplicaStore
  /// The node's lanes. A restore reads only the bundles that are not final.
  let lanes: SimulatedDisk
}

/// Backup and restore, with the cores that `ClusterFounding` uses.
extension World {
  /// Makes a backup at a running node.
  func backUp(at index: Int) -> SimulatedBackup {
    guard let chain = nodes[index].chain,
      let control = nodes[index].withMachine({ $0.control.state.snapshotBytes })
    else { preconditionFailure("node \(index + 1) cannot make a backup") }
    operations.keepBackedUp(at: index)
    var memories = VolatileReplicaStore()
    for store in members.map(\.memoryStore) {
      for space in nodes[index].memories?.core.directory.spaces ?? [] {
        memories.keep(store.secrets(of: space).map { ($0, space) })
        memories.keep(store.memories(of: space, limit: .max).compactMap(store.text))
      }
    }
    memories.sync()
    return SimulatedBackup(
      chain: chain, control: control, memories: memories, lanes: nodes[index].disk)
  }

  /// Loses all hosts at once.
  func crashCluster() {
    checkLogMatching()
    for index in nodes.indices { crashNode(index) }
    checkHistory()
  }

  /// Creates a cluster with new keys from another's backup. Time, trace and counters carry over.
  convenience init(_ scenario: Scenario, restoring backup: SimulatedBackup, after old: World) {
    self.init(scenario, seed: old.operationsRandom.next(), options: old.options)
    (now, audit, probes, trace) = (old.now, old.audit, old.probes, old.trace)
    (eventCount, isIdle, operations) = (old.eventCount, old.isIdle, old.operations)
    ledger.writes = old.ledger.writes
    control.statistics = old.control.statistics
    // Use fresh keys, because the linearizability check assumes that keys are initially absent.
    commands.prefix = "key-\(now.nanoseconds)-"
    probes[.clusterRestored] += 1
    do {
      try bootstrap(with: backup)
    } catch {
      report(.recoveryIsExact, nil, "the backup cannot be restored: \(error)")
    }
  }

  private func bootstrap(with backup: SimulatedBackup) throws {
    var oldChain = backup.chain
    try oldChain.recover(from: backup.lanes)
    let initialChain = try SimulatedChain(
      chain: chain, founders: foundingValidators, after: oldChain)
    let disk = try SimulatedDisk(joiningAt: initialChain, backup.lanes)
    let step = try ControlSuccession.step(
      for: initialMembers.map(\.id), after: backup.control,
      webhookCursor: SwarmPosition().description, protocolVersion: scenario.protocolVersion)
    origin = initialChain.cut
    control.base = step.installedSnapshot?.metadata.index ?? 0
    for node in initialMembers {
      node.chain = initialChain
      node.disk = disk
      node.memoryStore = backup.memories
      node.controlDisk.begin(with: step)
    }
  }
}
