package import Crypto
package import GossipCore
package import Primitives
package import Records
package import SwarmState

/// What a node is in a swarm, and its bounds.
package struct SwarmConfiguration: Sendable {
  /// The node's key.
  package var key: SigningKey
  /// The life of its database.
  package var epoch: Identifier<LaneEpoch>
  /// The cluster.
  package var cluster: ClusterID
  /// The swarm.
  package var swarm: SwarmID
  /// What finality is made with; `nil` for a swarm without.
  package var finality: FinalityPlaneConfiguration?
  /// When final bundles are let go of; `nil` for never.
  package var pruning: PruningConfiguration?
  /// How often it is looked at whether peers still have what this node lacks.
  package var reachPeriod = TimeSpan.seconds(10)
  /// The bounds of gossip.
  package var gossipLimits = GossipLimits()
  /// Operations accepted and not yet in a bundle.
  package var pendingOperationsMax = 65_536
  /// Bytes of operations accepted and not yet in a bundle.
  package var pendingBytesMax = 32 << 20
  /// Writes that wait for a level.
  package var waitersMax = 65_536
  /// Own bundles made and not yet durable, when full bundles are waiting.
  package var ownBundlesInFlightMax = 4
  /// What the live tables take on in one turn, in about microseconds.
  package var effortPerTurn = 5_000
  /// How long after its deadline the answers to a question stay in memory, in milliseconds.
  package var restMilliseconds: UInt64 = 60_000
  /// Answers that are kept until it is time to show them.
  package var keptAnswersMax = 65_536
  /// For every choice by chance.
  package var seed: UInt64

  package init(
    key: SigningKey, epoch: Identifier<LaneEpoch>, cluster: ClusterID, swarm: SwarmID,
    seed: UInt64
  ) {
    self.key = key
    self.epoch = epoch
    self.cluster = cluster
    self.swarm = swarm
    self.seed = seed
  }
}

/// What a swarm starts from: what storage held, with everything replayed.
package struct SwarmRecovery: Sendable {
  /// Every stored lane with the time of the last operation and the first word of the digest of
  /// each bundle.
  package var lanes: [RestoredLane] = []
  /// Every stored proof.
  package var proofs: [EquivocationProof] = []
  /// Operations that the node keeps to itself, in the order in which they came.
  package var withheld: [WithheldOperation] = []
  /// The live tables, at the frontier of the lanes.
  package var tables = LiveTables()
  /// The number of the first batch: 1, or what follows the batches of the replay.
  package var nextBatch: UInt64 = 1

  /// What was stored of finality.
  package var finality: FinalityRecovery?

  /// What a swarm starts from of which nothing is stored.
  package init() {}
}
