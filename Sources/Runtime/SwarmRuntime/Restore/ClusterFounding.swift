internal import Journal
internal import Configuration
internal import ControlStorage
internal import ExecutionCore
internal import GossipCore
internal import LedgerStorage
internal import NodeCore
internal import Platform
internal import Primitives
internal import Records

/// Creates the initial data of a cluster that continues from another cluster's state. It is
/// identical for all initial members.
///
/// ```
/// rows of the old state ─► rows of the new one ─► root ─► genesis ─► main, ledger
/// ```
struct ClusterFounding {
  /// The genesis as it would be without the old state.
  let plan: Genesis
  /// The parent directory of `data`.
  let directory: String

  /// The data directory that each initial member needs a copy of.
  var data: String { "\(directory)/data" }

  /// Creates the data from an old chain that was executed to `ledger`. Returns the genesis, which
  /// contains the root of the resulting rows.
  func make(after chain: ArchivedChain, _ ledger: Ledger, finalHeight: UInt64) throws -> Genesis {
    guard let validators = plan.ledgerTrust?.validators else {
      throw ArchiveUnusable("the new cluster has no valid validator set")
    }
    let heads = ledger.laneHeads
    guard !heads.isEmpty || plan.swarm != nil else {
      throw ArchiveUnusable("it contains no writes: create the cluster without it")
    }
    // Each initial member adds a lane to those of the old cluster.
    guard heads.count + plan.voters.count <= GossipLimits().lanesMax else {
      throw ArchiveUnusable(
        "it has \(heads.count) lanes, and the maximum for a cluster is \(GossipLimits().lanesMax)")
    }
    try Files.makeDirectory(data)
    let paths = SwarmPaths(data: data)
    try SnapshotInstall.discard(paths)
    let importer = try StateImport(paths, of: chain.chain)
    defer { importer.cancel() }
    var initialState = InitialState(paths)
    func add(_ row: Row) throws {
      try importer.add(row)
      try initialState.add(row)
    }
    try chain.forEachRow { try LedgerSuccession.row($0).map(add) }
    for row in LedgerSuccession(after: ledger, to: validators).genesisRows { try add(row) }
    try initialState.flush()
    let executed = try importer.close()
    let genesis = try plan.beginning(
      with: GenesisBase(chain: chain.chain, height: max(finalHeight, 1), root: executed.root))
    guard let trust = genesis.ledgerTrust else { preconditionFailure("validators have vanished") }
    try importer.finish(
      executed,
      StateImport.Origin(
        chain: trust.chain, block: nil, epochs: [LedgerEpoch(first: validators, of: trust.chain)]),
      values: [(SwarmStart.clusterKey, genesis.cluster.digest.bytes)])
    try StoredFile.replace(paths.readyMarker, with: Array("yes\n".utf8))
    try SnapshotInstall.finish(paths)
    return genesis
  }

}
