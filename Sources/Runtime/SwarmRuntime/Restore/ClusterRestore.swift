internal import Platform
package import Archives
package import Configuration
internal import ExecutionCore
internal import Primitives
internal import Records
package import Telemetry

/// What the founders of a cluster begin with that goes on with the state of another one.
package struct RestoredCluster {
  /// The new cluster's document, which names the state.
  package let genesis: Genesis
  /// A directory of which each founder needs a copy as its data directory, once: who loses that
  /// later begins with an empty one.
  package let data: String
  let memories: ArchivedMemories
  /// The control state of the last archive.
  package let control: [UInt8]?

  /// Gives each founder's copy of `data` the texts and keys of the spaces that it is a replica of;
  /// called once, before the directory of `prepare` is removed.
  package func restoreMemories(
    to founders: [(key: NodeKey, data: String)], at milliseconds: UInt64
  ) throws -> MemoryReport {
    let replicas = try RestoredReplicas(founders, for: memories.directory)
    let report = try memories.finish(
      at: milliseconds, keepKey: replicas.keep(_:of:), keepText: replicas.keep(_:))
    try replicas.finish()
    return report
  }
}

/// Makes a new cluster of what an archive holds, when all nodes of the old one are gone.
///
/// ```
/// archive ─► executed as by any node ─► last state ─► rows of the new chain ─► root ─► genesis
/// ```
package enum ClusterRestore {
  /// Executes archives to their last height, and makes the data of the founders of a new cluster.
  ///
  /// It takes the time and the room that the state takes, not those of all that ever happened; some
  /// 40 µs for each answer.
  ///
  /// - Parameters:
  ///   - archives: a full archive and those that follow it.
  ///   - trust: the old cluster's genesis; without it the one in the archive is believed.
  ///   - plan: the new cluster's genesis as it would be without an archive.
  ///   - directory: an empty directory.
  ///   - logger: told of each step.
  /// - Returns: the new genesis and the data.
  /// - Throws: also when the archive cannot be believed, or leads to no state.
  package static func prepare(
    _ archives: ArchiveSet, trust: Genesis?, for plan: Genesis, in directory: String,
    logger: Logger
  ) throws -> RestoredCluster {
    let old = "\(directory)/old"
    try Files.makeDirectory(old)
    var chain: ArchivedChain?
    defer { chain?.abandon() }
    var known = trust
    var control: [UInt8]?
    logger.log(.info, "reading the backup", ["height": "\(archives.height)"])
    let memories = try ArchivedMemories(archives, scratch: directory)
    try archives.read { record in
      try memories.collect(record)
      switch record {
      case .genesis(let bytes):
        let genesis = try Genesis(json: bytes)
        if let reason = genesis.mismatch(with: known ?? genesis) { throw ArchiveUnusable(reason) }
        guard (genesis.swarm == nil) == (plan.swarm == nil) else {
          throw ArchiveUnusable(
            genesis.swarm == nil
              ? "it is a backup of main, which restores a cluster"
              : "it is a backup of one swarm: use 'swarmoracle swarm restore'")
        }
        known = genesis
        if chain == nil { chain = try ArchivedChain(genesis, in: old) }
      case .control(let bytes): control = bytes
      case .manifest(let manifest): try chain?.take(manifest)
      case .part(let index, let rows): try chain?.take(part: rows, at: index)
      case .block(let block, let bundles): try chain?.take(block, bundles)
      // Execution knows the validators of each epoch.
      case .handover, .key, .text, .other: break
      }
    }
    guard let executed = chain.take() else {
      throw ArchiveUnusable("it does not identify a cluster")
    }
    defer { executed.abandon() }
    let ledger = try executed.finish()
    logger.log(
      .info, "replayed the backup", ["height": "\(ledger.height)", "rows": "\(ledger.rowCount)"])
    let founding = ClusterFounding(plan: plan, directory: directory)
    let genesis = try founding.make(after: executed, ledger, control: control)
    try executed.remove()
    logger.log(.info, "created the data of the initial members", ["directory": founding.data])
    return RestoredCluster(
      genesis: genesis, data: founding.data, memories: memories, control: control)
  }
}
