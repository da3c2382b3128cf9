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

/// Makes the data with which the founders of a cluster begin that goes on with the state of another
/// one: the same for all of them.
///
/// ```
/// rows of the old state ─► rows of the new one ─► root ─► genesis ─► main, ledger ─► control log
/// ```
struct ClusterFounding {
  /// The genesis as it would be without the old state.
  let plan: Genesis
  /// Where `data` is made.
  let directory: String

  /// What each founder needs.
  var data: String { "\(directory)/data" }

  /// Makes everything of an old chain that was executed to `ledger`; gives the genesis, which names
  /// the root that the rows lead to.
  func make(after chain: ArchivedChain, _ ledger: Ledger, control: [UInt8]?) throws -> Genesis {
    guard let validators = plan.ledgerTrust?.validators else {
      throw ArchiveUnusable("the new cluster has no valid validator set")
    }
    let heads = ledger.laneHeads
    guard !heads.isEmpty else {
      throw ArchiveUnusable("it contains no writes: create the cluster without it")
    }
    // Every founder begins a lane of its own beside those of the old cluster.
    guard heads.count + plan.voters.count <= GossipLimits().lanesMax else {
      throw ArchiveUnusable(
        "it has \(heads.count) lanes, and the maximum for a cluster is \(GossipLimits().lanesMax)")
    }
    try Files.makeDirectory(data)
    let paths = SwarmPaths(data: data)
    try SnapshotInstall.discard(paths)
    let making = try StateImport(paths, of: chain.chain)
    defer { making.abandon() }
    try chain.forEachRow { row in
      if let row = LedgerSuccession.row(row) { try making.add(row) }
    }
    for row in LedgerSuccession(after: ledger, to: validators).genesisRows { try making.add(row) }
    let executed = try making.close()
    let genesis = try plan.beginning(
      with: GenesisBase(chain: chain.chain, height: ledger.height, root: executed.root))
    guard let trust = genesis.ledgerTrust else { preconditionFailure("validators have vanished") }
    try making.finish(
      executed,
      StateImport.Beginning(
        chain: trust.chain, block: nil, epochs: [LedgerEpoch(first: validators, of: trust.chain)]),
      values: [(SwarmStart.clusterKey, genesis.cluster.digest.bytes)])
    try StoredFile.replace(paths.ready, with: Array("yes\n".utf8))
    try SnapshotInstall.finish(paths)
    if plan.swarm == nil { try beginControlLog(control) }
    return genesis
  }

  private func beginControlLog(_ bytes: [UInt8]?) throws {
    let step = try ControlSuccession.step(
      for: plan.voters.map(\.node), after: bytes,
      // Before everything: webhooks are told that events were lost.
      webhookCursor: SwarmPosition().description)
    let opened = try ControlStorage.open(
      directory: "\(data)/control", newRaftIncarnation: 0, onDurable: { _ in }, onFailure: { _ in })
    guard opened.isNew else { throw StartError("\(data) already contains a Raft log") }
    guard opened.storage.submit(step) == .accepted else {
      throw StartError("cannot write to the Raft log in \(data)")
    }
    try opened.storage.close()
  }
}
