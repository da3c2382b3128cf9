/// A bug injected into the simulator's drivers, to show that the checkers detect it.
///
/// Production code is unchanged: each mutant violates a driver's contract with its core.
package enum Mutant: String, CaseIterable, Sendable {
  /// A batch is reported durable before it is synced.
  case skipFsync = "skip-fsync"
  /// The verifier accepts bundles that their author did not sign.
  case acceptUnsigned = "accept-unsigned"
  /// Gaps in lanes are never filled: pulls complete immediately without data.
  case dropGaps = "drop-gaps"
  /// A node pushes its bundles before they are durable.
  case pushBeforeDurable = "push-before-durable"
  /// Raft log writes are reported durable before they are synced.
  case loseControlSync = "lose-control-sync"
  /// A node forgets whom it voted for when it starts.
  case forgetVote = "forget-vote"
  /// A node forgets the last entries of its log when it starts.
  case forgetTail = "forget-tail"
  /// Raft writes without entries, including votes, are reported durable before they are synced.
  case voteBeforePersist = "vote-before-persist"
  /// A node votes for every candidate in a term.
  case doubleVote = "double-vote"
  /// A pre-vote request advances the receiver's term.
  case preVoteBumpsTerm = "pre-vote-binds"
  /// A node that believes it is the leader serves reads without confirming its leadership.
  case leaseReads = "lease-reads"
  /// Followers treat every received entry as committed.
  case commitUncounted = "commit-uncounted"
  /// Leaders commit entries of earlier terms by counting replicas.
  case commitOldTerms = "commit-old-terms"
  /// Members treat configuration changes as no-ops.
  case skipConfigurations = "skip-configurations"
  /// Nodes prune history without waiting for members that are down.
  case pruneAbsent = "prune-absent"
  /// A node advertises a protocol version that it does not support.
  case overstateVersion = "overstate-rules"
  /// Events are published before they are durable.
  case publishBeforeDurable = "tell-before-durable"
  /// Replicas acknowledge memory contents before their store is synced.
  case confirmUnsyncedContent = "confirm-unsynced-texts"
  /// Memory replication is not notified of erasures.
  case skipErasure = "skip-forgetting"
  /// Replicas respond to every fetch with an empty batch.
  case denyContent = "deny-texts"
  /// A node reports `ready` as soon as it starts.
  case readyAtOnce = "ready-at-once"
  /// Nodes accept connections only from the initial members.
  case refuseJoiners = "refuse-joiners"
  /// Validators consent to membership changes without checking the operator's signature.
  case trustControlState = "trust-control-state"
  /// Hosts confirm a host change as soon as they learn of it.
  case confirmAtOnce = "confirm-at-once"
  /// `local` writes are acknowledged when their batch is submitted to the disk.
  case acknowledgeBeforeDurable = "acknowledge-before-durable"

  /// Deadlines depend on block time alone: the ledger executes by rules without a watermark.
  case ignoreWatermark = "ignore-watermark"
  /// Nothing is relayed around a broken link.
  case ignoreBrokenLinks = "ignore-broken-links"
}
