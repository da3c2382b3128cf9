internal import Journal
internal import Records
internal import Crypto
package import Telemetry
package import Configuration
package import Archives
package import ControlCore
internal import Platform

/// The files of a swarm that continues from a backup, with one node as its only host.
///
/// The operator's process prepares them beside the node's data, so that the secret of the backup
/// never reaches the node. The node then creates the swarm and moves them into place.
package struct SwarmRestore: Sendable {

  /// The swarm to create.
  package let plan: SwarmPlan
  /// The swarm that was backed up.
  private let original: SwarmGenesis
  /// The operations that recreate its keys, webhooks, suspensions and access settings.
  package let operations: [ControlOperation]
  /// The swarm's directory.
  package let data: String

  /// Whether a swarm is the one that was backed up, or descends from it.
  package func sharesTokens(with swarm: SwarmRecord) -> Bool {
    swarm.genesis == original || swarm.adminDigest == plan.adminDigest
      || swarm.genesis.base?.chain == plan.genesis.base?.chain
  }

  /// Replays archives into an empty directory.
  package static func prepare(
    _ archives: ArchiveSet, trust: Genesis?, as name: String, at node: NodeConfiguration,
    in directory: String, logger: Logger
  ) throws -> MemoryReport {
    var swarm = SwarmGenesis(
      cluster: node.cluster, name: name, nonce: Entropy.identifier(), validators: [node.node])
    swarm.followsHosts = try archives.genesis().swarm?.followsHosts ?? true
    if node.masterKey == nil {
      // Before anything is written in plaintext.
      try archives.read {
        guard case .control(let bytes) = $0 else { return }
        for oldSwarm in try ControlState(snapshot: bytes, through: .max).swarms {
          try node.checkMasterKey(for: oldSwarm.settings)
        }
      }
    }
    // These directories get their own data keys, so the node's key rotation does not affect them.
    for scope in [directory, "\(directory)/data"] {
      try NodeEncryption.prepare(scope, under: node.masterKey)
    }
    let restored = try ClusterRestore.prepare(
      archives, trust: trust, for: node.hosting(swarm).genesis, in: directory, logger: logger)
    try StoredFile.replace("\(directory)/control", with: restored.control ?? [])
    try Files.create("\(restored.data)/\(Genesis.fileName)", restored.genesis.json)
    return try restored.restoreMemories(
      to: [(node.nodeKey, restored.data)], at: SystemClock.wallMilliseconds)
  }

  /// Reads the output of `prepare`.
  package init(preparedIn directory: String) throws {
    data = "\(directory)/data"
    let state = try ControlState(
      snapshot: StoredFile.read("\(directory)/control", limit: 1 << 28), through: .max)
    guard let oldSwarm = state.swarms.first,
      let genesis = try Genesis(contentsOf: "\(data)/\(Genesis.fileName)").swarm
    else { throw ArchiveUnusable("it has no settings of a swarm") }
    (plan, original) = (
      SwarmPlan(genesis, oldSwarm.settings, adminDigest: oldSwarm.adminDigest), oldSwarm.genesis
    )
    operations = state.scope(oldSwarm.number).restoreOperations(
      webhookCursor: SwarmPosition().description)
  }
}

extension ArchiveSet {
  /// Reads the genesis with which the first archive begins.
  fileprivate func genesis() throws -> Genesis {
    struct Found: Error { let bytes: [UInt8] }
    do {
      try read { if case .genesis(let bytes) = $0 { throw Found(bytes: bytes) } }
    } catch let found as Found {
      return try Genesis(json: found.bytes)
    }
    throw ArchiveUnusable("it does not identify a cluster")
  }
}
