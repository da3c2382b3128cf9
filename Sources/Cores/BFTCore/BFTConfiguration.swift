package import Crypto
package import Primitives
package import Records

/// The settings of a chain's engine.
package struct BFTConfiguration: Sendable {
  /// Blocks by which execution may lag behind a block with content.
  package static let executionLagMax: UInt64 = 8
  /// Heights between a finalized change of validators and the end of its epoch.
  package static let reconfigurationDelay: UInt64 = 8
  /// Milliseconds by which a leader's clock may run ahead.
  package static let aheadMillisecondsMax: UInt64 = 2_000
  /// Views beyond its own of which a node takes votes.
  package static let viewsAhead: UInt64 = 8
  /// Views below the final one that are remembered.
  package static let viewsBehind: UInt64 = 8

  /// The chain.
  package var chain: ChainID
  /// The validators of the first epoch.
  package var genesis: ValidatorSet
  /// The node's key; a node whose key is no validator's only follows.
  package var key: SigningKey
  /// Heights of an epoch.
  package var epochLength: UInt64 = 1_000
  /// The assumed time for a message to arrive before any was measured.
  package var delayAtFirst = TimeSpan.milliseconds(100)
  /// The least that is assumed.
  package var delayMin = TimeSpan.milliseconds(20)
  /// The most that is assumed.
  package var delayMax = TimeSpan.seconds(2)
  /// The longest that back-off makes a timer.
  package var timerMax = TimeSpan.seconds(10)
  /// How long a leader lets work gather that was there before the last block was final: then there
  /// is more to come, and a block costs every validator the same whatever it carries.
  package var gatherDelay = TimeSpan.milliseconds(25)
  /// How often a node says where it stands.
  package var statusInterval = TimeSpan.seconds(1)
  /// The same once it has said the same a few times, and nothing waits.
  package var calmInterval = TimeSpan.seconds(5)
  /// Records after which the journal is rewritten.
  package var checkpointRecords = 1_024

  package init(chain: ChainID, genesis: ValidatorSet, key: SigningKey) {
    self.chain = chain
    self.genesis = genesis
    self.key = key
  }
}

/// The stored state that an engine starts from: the journal, and the last executed block with all
/// that it rests on.
package struct BFTRecovery: Sendable {
  /// The records of the vote journal, in order.
  package var journal: [[UInt8]] = []
  /// Whether the journal was lost after the key had signed, and no step has ended that amnesia.
  package var isAmnesiac = false
  /// The epoch.
  package var epoch: UInt64 = 1
  /// The validators of the epoch; `nil` for the first epoch's.
  package var validators: ValidatorSet?
  /// The sets of earlier epochs that are remembered, ascending.
  package var earlierSets: [(epoch: UInt64, set: ValidatorSet)] = []
  /// A quorum's word on the end of the epoch before, when it is stored.
  package var ending: Certificate?
  /// The earliest epoch whose end no quorum has confirmed, if there is one.
  package var unconfirmed: EpochEnd?
  /// The block that the epoch follows; `nil` for the chain's beginning.
  package var genesis: BlockReference?
  /// The time of the state with which the chain began, in milliseconds since 1970: the first block
  /// is later.
  package var startTimestamp: UInt64 = 0
  /// The last block that was executed, when it is of this epoch.
  package var tip: Block?
  /// The certificate that finalizes it.
  package var certificate: Certificate?
  /// The height that execution has reached, and the root there.
  package var executed: (height: UInt64, root: Digest) = (0, .zero)
  /// Roots of the latest heights before, ascending.
  package var earlierRoots: [(height: UInt64, root: Digest)] = []
  /// The latest final blocks, ascending, for peers.
  package var recent: [FinalizedBlock] = []
  /// The first height of the epoch that changes the validators, when that is executed: it may lie
  /// below every block that is known.
  package var changeHeight: UInt64?

  /// The state of a node that never ran.
  package init() {}
}
