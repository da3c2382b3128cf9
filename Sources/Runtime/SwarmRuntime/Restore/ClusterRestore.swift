internal import Platform
package import Archives
package import Configuration
internal import ExecutionCore
internal import Primitives
internal import Records
package import Telemetry

/// The initial data of a cluster that continues from another cluster's state.
package struct RestoredCluster {
  /// The new cluster's genesis, which commits to that state.
  package let genesis: Genesis
  /// The directory that each initial member copies as its data directory, only once: a node that
  /// later loses it must start with an empty one.
  package let data: String
  let memories: ArchivedMemories
  /// The control state of the last archive.
  package let control: [UInt8]?

  /// Writes into each initial member's copy of `data` the texts and keys of the spaces that it
  /// replicates. Call it once, before the directory of `prepare` is removed.
  package func restoreMemories(
    to initialMembers: [(key: NodeKey, data: String)], at milliseconds: UInt64
  ) throws -> MemoryReport {
    let replicas = try RestoredReplicas(initialMembers, for: memories.directory)
    let report = try memories.finish(
      at: milliseconds, keepKey: replicas.add(_:of:), keepContent: replicas.add(_:))
    try replicas.finish()
    return report
  }
}

/// Creates a new cluster from an archive after all nodes of the old one are lost.
///
/// ```
/// archive ─► executed as by any node ─► last state ─► rows of the new chain ─► root ─► genesis
/// ```
package enum ClusterRestore {
  /// Replays archives to their last height, and creates the initial data of a new cluster.
  ///
  /// Time and space are proportional to the state, not to the history: about 40 µs per answer.
  ///
  /// - Parameters:
  ///   - archives: a full archive and its incremental successors.
  ///   - trust: the old cluster's genesis; without it the one in the archive is trusted.
  ///   - plan: the new cluster's genesis as it would be without an archive.
  ///   - directory: an empty directory.
  ///   - logger: logs each step.
  /// - Returns: the new genesis and the data.
  /// - Throws: also if the archive fails verification or yields no state.
  package static func prepare(
    _ archives: ArchiveSet, trust: Genesis?, for plan: Genesis, in directory: String,
    logger: Logger
  ) throws -> RestoredCluster {
    let replayDirectory = "\(directory)/old"
    try Files.makeDirectory(replayDirectory)
    var chain: ArchivedChain?
    defer { chain?.cancel() }
    var trustedGenesis = trust
    var control: [UInt8]?
    logger.log(.info, "reading the backup", ["height": "\(archives.height)"])
    let memories = try ArchivedMemories(archives, scratch: directory)
    try archives.read { record in
      try memories.collect(record)
      switch record {
      case .genesis(let bytes):
        let genesis = try Genesis(json: bytes)
        if let reason = genesis.mismatch(with: trustedGenesis ?? genesis) {
          throw ArchiveUnusable(reason)
        }
        guard (genesis.swarm == nil) == (plan.swarm == nil) else {
          throw ArchiveUnusable(
            genesis.swarm == nil
              ? "it is a backup of main, which restores a cluster"
              : "it is a backup of one swarm: use 'swarmoracle swarm restore'")
        }
        trustedGenesis = genesis
        if chain == nil { chain = try ArchivedChain(genesis, in: replayDirectory) }
      case .control(let bytes): control = bytes
      case .manifest(let manifest): try chain?.add(manifest)
      case .part(let index, let rows): try chain?.add(part: rows, at: index)
      case .block(let block, let bundles): try chain?.add(block, bundles)
      // Execution knows the validators of each epoch.
      case .handover, .key, .text, .other: break
      }
    }
    guard let oldChain = chain.take() else {
      throw ArchiveUnusable("it does not identify a cluster")
    }
    defer { oldChain.cancel() }
    let ledger = try oldChain.finish()
    logger.log(
      .info, "replayed the backup", ["height": "\(ledger.height)", "rows": "\(ledger.rowCount)"])
    let founding = ClusterFounding(plan: plan, directory: directory)
    let genesis = try founding.make(after: oldChain, ledger, control: control)
    try oldChain.remove()
    logger.log(.info, "created the data of the initial members", ["directory": founding.data])
    return RestoredCluster(
      genesis: genesis, data: founding.data, memories: memories, control: control)
  }
}
