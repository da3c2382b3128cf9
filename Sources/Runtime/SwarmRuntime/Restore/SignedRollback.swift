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
    let chains = Self.endangeredChains(by: genesis, among: copies.compactMap(\.genesis))
    for copy in copies where !isIgnored(copy) {
      guard let chain = copy.genesis?.chain, chains.contains(chain) else { continue }
      let isSameChain = chain == genesis.chain
      do {
        let source = try ArchiveSource(copy.configuration)
        guard let height = try source.progress(beyond: isSameChain ? archives.height : 0) else {
          continue
        }
        let reason =
          isSameChain
          ? "is final up to height \(height), and the backups only up to \(archives.height)"
          : "is of an earlier restore, and has finalized writes since"
        return SignedRollback(copy: copy, reason: reason)
      } catch {
        return SignedRollback(copy: copy, reason: "cannot be compared with the backups: \(error)")
      }
    }
    return nil
  }

  /// Returns a swarm's chain, and those that were restored from it or from one of its ancestors.
  private static func endangeredChains(by swarm: SwarmGenesis, among others: [SwarmGenesis])
    -> Set<ChainID>
  {
    var bases: [ChainID: ChainID] = [:]
    for genesis in others + [swarm] { bases[genesis.chain] = genesis.base?.chain }
    // A chain's ID is a hash that covers its base, so there is no cycle.
    func lineage(_ chain: ChainID) -> [ChainID] { Array(sequence(first: chain) { bases[$0] }) }
    let own = lineage(swarm.chain)
    let related = others.map(\.chain).filter { lineage($0).last == own.last }
    return Set(related).subtracting(own.dropFirst())
  }
}
