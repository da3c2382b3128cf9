internal import Platform
package import Archives
package import Configuration
internal import ControlCore
internal import ControlStorage
internal import LaneStorage
internal import NodeCore
internal import Records

/// The initial data of a cluster, or of one swarm, that continues from another's state.
package struct RestoredCluster {
  /// The new genesis, which commits to that state.
  package let genesis: Genesis
  /// The directory that each initial member copies as its data directory, only once: a node that
  /// later loses it must start with an empty one.
  package let data: String
  let memories: ArchivedMemories
  /// The control state of the last archive.
  let control: ControlState?
  package let pending: PendingReport
  let hiddenAnswers: [WithheldOperation]
  /// The number of committed answers that no archive can reveal.
  package let lostAnswerCount: Int

  /// Writes into each initial member's copy of `data` the texts and keys of the spaces that it
  /// replicates, and into the first the hidden answers. Call it once, before the directory of
  /// `prepare` is removed.
  package func complete(_ initialMembers: [(key: NodeKey, data: String)], at milliseconds: UInt64)
    throws -> MemoryReport
  {
    if !hiddenAnswers.isEmpty {
      try WithheldTable.insert(
        hiddenAnswers, into: SwarmPaths(data: initialMembers[0].data).swarm.installed)
    }
    let replicas = try RestoredReplicas(initialMembers, for: memories.directory)
    let report = try memories.finish(
      at: milliseconds, keepKey: replicas.add(_:of:), keepContent: replicas.add(_:))
    try replicas.finish()
    return report
  }

  /// Writes the Raft log of a new cluster, which starts with the given swarms.
  package func createControlLog(with swarms: [SwarmRestore] = [], isCopy: Bool = false) throws {
    var refusal: (any Error)?
    let step = try ControlSuccession.step(
      for: genesis.voters.map(\.node), after: control?.snapshotBytes,
      webhookCursor: isCopy ? Webhook.pausedCursor : Webhook.originCursor
    ) { state in
      do { try Self.add(swarms, to: &state, isCopy: isCopy) } catch { refusal = error }
    }
    if let refusal { throw refusal }
    let opened = try ControlStorage.open(
      directory: "\(data)/control", newRaftIncarnation: 0, onDurable: { _ in }, onFailure: { _ in })
    guard opened.isNew else { throw StartError("\(data) already contains a Raft log") }
    guard opened.storage.submit(step) == .accepted else {
      throw StartError("cannot write to the Raft log in \(data)")
    }
    try opened.storage.close()
  }

  private static func add(_ swarms: [SwarmRestore], to state: inout ControlState, isCopy: Bool)
    throws
  {
    guard !swarms.isEmpty else { return }
    func apply(_ operations: [ControlOperation], for swarm: SwarmRestore) throws {
      for operation in operations {
        // A peer's settings come from its own archive, and may not allow the peering.
        if case .refused(let reason) = state.bootstrap(operation).outcome,
          reason != .swarm(.isolation)
        {
          throw ArchiveUnusable(
            "the new control state refuses \(swarm.plan.genesis.name): \(reason)")
        }
      }
    }
    // Only this release can open the new data.
    _ = state.bootstrap(.setSetting(.rules, value: UInt64(ProtocolVersion.latest)))
    _ = state.bootstrap(
      .setSetting(.swarmsMax, value: max(state.settings[.swarmsMax], UInt64(swarms.count))))
    for swarm in swarms {
      try apply([.createSwarm(swarm.plan)], for: swarm)
      try apply(
        swarm.original.scopeOperations(for: state.revision, in: state, isCopy: isCopy), for: swarm)
    }
    var linked: [String] = []
    for swarm in swarms.sorted(by: { $0.original.state.revision > $1.original.state.revision }) {
      guard let record = state.swarm(swarm.plan.genesis) else { continue }
      var original = swarm.original
      original.newerPeers = linked
      linked.append(record.name)
      try apply(original.peeringOperations(for: record, in: state), for: swarm)
      try apply(original.messageOperations(for: record, in: state), for: swarm)
    }
  }
}
