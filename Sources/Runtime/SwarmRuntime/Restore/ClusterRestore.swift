internal import NodeCore
internal import Platform
package import Archives
package import Configuration
internal import ExecutionCore
internal import Primitives
internal import Records
package import Telemetry

/// Creates a new cluster from an archive after all nodes of the old one are lost.
///
/// ```
/// final blocks ─► pending bundles ─► last state ─► rows of the new chain ─► root ─► genesis
/// ```
package enum ClusterRestore {
  /// Replays archives, and creates the initial data of a new cluster.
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
    let oldGenesis = try archives.genesis()
    try check(oldGenesis, trust: trust, plan: plan)
    let chain = try ArchivedChain(oldGenesis, in: replayDirectory)
    defer { chain.cancel() }
    logger.log(.info, "reading the backup", ["height": "\(archives.height)"])
    let memories = try ArchivedMemories(archives, scratch: directory)
    let pending = try PendingBundles(archives, scratch: directory)
    try archives.read { record in
      if try pending.collect(record) { return }
      try memories.collect(record)
      switch record {
      case .genesis(let bytes): try check(Genesis(json: bytes), trust: oldGenesis, plan: plan)
      case .manifest(let manifest): try chain.add(manifest)
      case .part(let index, let rows): try chain.add(part: rows, at: index)
      case .initialRows(let rows): try chain.add(initialRows: rows)
      case .block(let block, let bundles): try chain.add(block, bundles)
      // Execution knows the validators of each epoch.
      case .control, .handover, .key, .text, .pending, .withheld, .other: break
      }
    }
    let final = try chain.finishBlocks()
    let report = try pending.replay(after: final.heads, of: oldGenesis) { bundles in
      for bundle in bundles { try memories.collect(.pending(bundle)) }
      try chain.recover(bundles)
    }
    let ledger = try chain.finish()
    logger.log(
      .info, "replayed the backup", ["height": "\(final.height)", "rows": "\(ledger.rowCount)"])
    let hiddenAnswers = try hiddenAnswers(in: archives, for: ledger)
    let founding = ClusterFounding(plan: plan, directory: directory)
    let genesis = try founding.make(after: chain, ledger, finalHeight: final.height)
    try chain.remove()
    logger.log(.info, "created the data of the initial members", ["directory": founding.data])
    return RestoredCluster(
      genesis: genesis, data: founding.data, memories: memories, control: try archives.control(),
      pending: report, hiddenAnswers: hiddenAnswers,
      lostAnswerCount: ledger.unrevealedCount - hiddenAnswers.count)
  }

  private static func check(_ genesis: Genesis, trust: Genesis?, plan: Genesis) throws {
    if let reason = genesis.mismatch(with: trust ?? genesis) { throw ArchiveUnusable(reason) }
    guard (genesis.swarm == nil) == (plan.swarm == nil) else {
      throw ArchiveUnusable(
        genesis.swarm == nil
          ? "it is a backup of main, which restores a cluster"
          : "it is a backup of one swarm: use 'swarmoracle swarm restore'")
    }
  }

  private static func hiddenAnswers(in archives: ArchiveSet, for ledger: Ledger) throws
    -> [WithheldOperation]
  {
    var recovery = AnswerRecovery()
    let count = ledger.unrevealedCount
    for archive in archives.newestEncrypted where recovery.answers.count < count {
      try archives.read(archive) {
        if case .withheld(let item) = $0 { recovery.add(item, to: ledger) }
      }
    }
    return recovery.answers
  }
}
