package import Archives
package import Configuration
internal import Primitives
internal import Records

/// A host's copy of a signed swarm that has finalized more than the archives to be restored.
///
/// A restore below it would reopen settled questions, which could then get a second verdict under
/// the same ID. Any one host can terminate the swarm and offer an old backup, so each host checks
/// its own files.
package struct SignedRollback {
  package let copy: Survivor
  /// What the copy has and the archives lack, as a clause.
  package let reason: String

  /// Returns the first copy on a node that a restore would roll back.
  ///
  /// - Parameters:
  ///   - archives: the archives of a signed swarm.
  ///   - node: the running node that is to host it.
  ///   - isIgnored: selects copies that are part of this restore.
  /// - Returns: `nil` if the restore loses nothing that this node has finalized.
  /// - Throws: if the archives or the node's directory cannot be read.
  package static func find(
    below archives: ArchiveSet, on node: NodeConfiguration, ignoring isIgnored: (Survivor) -> Bool
  ) throws -> SignedRollback? {
    guard let genesis = try archives.genesis().swarm else { return nil }
    let copies = try Survivor.all(of: node, isRunning: true)
    let kept = Self.keptHeights(
      by: genesis, at: archives.height, among: copies.compactMap(\.genesis))
    for copy in copies where !isIgnored(copy) {
      guard let chain = copy.genesis?.chain, let keptHeight = kept[chain] else { continue }
      do {
        let source = try ArchiveSource(copy.configuration)
        guard let height = try source.progress(beyond: keptHeight) else { continue }
        let reason =
          keptHeight > 0
          ? "is final up to height \(height), and the backups only up to \(keptHeight)"
          : "is of an earlier restore, and has finalized writes since"
        return SignedRollback(copy: copy, reason: reason)
      } catch {
        return SignedRollback(copy: copy, reason: "cannot be compared with the backups: \(error)")
      }
    }
    return nil
  }

  /// Returns the height up to which a swarm's archives contain each related chain: its own, its
  /// ancestors, and those that were restored from any of them.
  private static func keptHeights(
    by swarm: SwarmGenesis, at height: UInt64, among others: [SwarmGenesis]
  ) -> [ChainID: UInt64] {
    var bases: [ChainID: GenesisBase] = [:]
    for genesis in others + [swarm] { bases[genesis.chain] = genesis.base }
    // A chain's ID is a hash that covers its base, so there is no cycle.
    func lineage(_ chain: ChainID) -> [ChainID] {
      Array(sequence(first: chain) { bases[$0]?.chain })
    }
    let own = lineage(swarm.chain)
    var heights: [ChainID: UInt64] = [:]
    for other in others where lineage(other.chain).last == own.last { heights[other.chain] = 0 }
    heights[swarm.chain] = height
    let names = Dictionary(others.map { ($0.chain, $0.name) }) { first, _ in first }
    for child in own {
      guard let base = bases[child] else { continue }
      // This host was checked when it joined a restore that replaced the swarm, unlike a copy.
      let wasChecked = names[child] != nil && names[child] == names[base.chain]
      heights[base.chain] = wasChecked ? nil : base.height
    }
    return heights
  }
}
