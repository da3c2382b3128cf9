package import Archives
package import Configuration
internal import ControlCore
internal import ControlStorage
internal import LaneStorage
internal import NodeCore
internal import Platform
internal import Records

/// The initial data of a cluster, or of one swarm, that continues from another's state.
package struct RestoredCluster {
  /// The new genesis, which commits to that state.
  package let genesis: Genesis
  /// The directory that each initial member copies as its data directory, only once: a node that
  /// later loses it must start with an empty one.
  package let data: String
  let memories: ArchivedMemories
  /// The newest control state of the archives.
  let control: ControlState?
  package let pending: PendingReport
  let hiddenAnswers: [WithheldOperation]
  /// The number of committed answers that no archive can reveal.
  package let lostAnswerCount: Int

  /// Writes into each initial member's copy of `data` the texts and keys of the spaces that it
  /// replicates. Every validator gets the hidden answers, so that they do not depend on which nodes
  /// are running. Call it once, before the directory of `prepare` is removed.
  package func complete(_ initialMembers: [(key: NodeKey, data: String)], at milliseconds: UInt64)
    throws -> MemoryReport
  {
    let validators = genesis.ledgerTrust?.validators.members ?? []
    for (key, data) in initialMembers where !hiddenAnswers.isEmpty && validators.contains(key.node)
    {
      try WithheldTable.insert(hiddenAnswers, into: SwarmPaths(data: data).swarm.installed)
    }
    let replicas = try RestoredReplicas(initialMembers, for: memories.directory)
    let report = try memories.finish(
      at: milliseconds, keepKey: replicas.add(_:of:), keepContent: replicas.add(_:))
    try replicas.finish()
    return report
  }

  /// Writes the Raft log of a new cluster, which starts with the given swarms, and has `recipient`
  /// among its `backupRecipients`.
  package func createControlLog(
    with swarms: [SwarmRestore] = [], isCopy: Bool = false, recipient: ArchiveRecipient? = nil
  ) throws {
    let step = try Self.controlStep(
      for: genesis, after: control, with: swarms, isCopy: isCopy, recipient: recipient)
    let opened = try ControlStorage.open(
      directory: "\(data)/control", newRaftIncarnation: 0, onDurable: { _ in }, onFailure: { _ in })
    guard opened.isNew else { throw StartError("\(data) already contains a Raft log") }
    guard opened.storage.submit(step) == .accepted else {
      throw StartError("cannot write to the Raft log in \(data)")
    }
    try opened.storage.close()
  }

  /// Returns the first write to a new cluster's Raft log, or throws if no node could start from it.
  static func controlStep(
    for cluster: Genesis, after control: ControlState?, with swarms: [SwarmRestore], isCopy: Bool,
    recipient: ArchiveRecipient? = nil
  ) throws -> ControlWrite {
    try ControlSuccession.step(
      for: cluster.voters.map(\.node), after: control?.snapshotBytes,
      webhookCursor: isCopy ? Webhook.pausedCursor : Webhook.originCursor,
      protocolVersion: cluster.controlProtocolVersion
    ) { state in
      if let recipient { state.addInitialRecipient(recipient.key) }
      try state.add(swarms.map { ($0.plan, $0.original) }, isCopy: isCopy)
    }
  }
}
