/// A coverage probe: a rare event that the scenarios must trigger, or its handling is untested.
package enum Probe: String, CaseIterable, Sendable {
  /// A bundle arrived before its dependencies and was buffered.
  case bundleParked = "bundle-parked"
  /// A bundle arrived that the node already had.
  case duplicateReceived = "duplicate-received"
  /// A pull fetched bundles that pushes had missed.
  case pullRepaired = "pull-repaired"
  /// A pull failed because of a partition, crash or timeout.
  case pullFailed = "pull-failed"
  /// A bundle with a future timestamp was delayed.
  case futureDelayed = "future-delayed"
  /// A peer became pull-only because its push channel was full.
  case pushBlocked = "push-blocked"
  /// A write timed out.
  case writeUndecided = "write-undecided"
  /// A write was rejected because of overload.
  case writeOverloaded = "write-overloaded"
  /// A crash lost unacknowledged writes.
  case writeLostInCrash = "write-lost-in-crash"
  /// A crash tore a group commit.
  case groupTorn = "group-torn"
  /// A crash left the log ahead of the rows, and bundles were replayed into the tables.
  case replayedAfterCrash = "replayed-after-crash"
  /// An operation loaded evicted answers.
  case answersLoaded = "answers-woken"
  /// A restarted node recovered answers that it has yet to reveal.
  case answersRecovered = "answers-found-again"
  /// A node restarted too late to reveal its answers.
  case answersTooLate = "answers-too-late"
  /// A node restarted with less than it had reported to a peer.
  case appliedRegressed = "applied-went-back"
  /// The verifier rejected an invalid bundle.
  case forgeryRefused = "forgery-refused"
  /// A validly signed bundle from a non-member was rejected.
  case nonMemberRefused = "stranger-refused"
  /// A lane's fork was proven.
  case equivocationProven = "equivocation-proven"
  /// The other half of a proof was read from the log.
  case headerLoaded = "header-loaded"
  /// A restarted node reconnected before its peer noticed the disconnect.
  case connectionReplaced = "connection-replaced"
  case leaderElected = "leader-elected"
  /// A leader stepped down after losing its quorum.
  case quorumLost = "quorum-lost"
  /// A follower acted on a hint that its leader is dead.
  case leaderForgotten = "leader-forgotten"
  /// A host reported that a peer's port is closed.
  case crashHinted = "crash-hinted"
  case leadershipTransferred = "leadership-transferred"
  /// A Raft membership change was committed.
  case configurationCommitted = "configuration-committed"
  /// A node executed a final block.
  case blockExecuted = "block-executed"
  /// A node held a version of a forked bundle that did not become final.
  case versionLost = "version-lost"
  /// A crash lost ledger rows, and their blocks were re-executed.
  case ledgerRowsLost = "ledger-rows-lost"
  /// Tombstones were applied to the live tables.
  case questionsExpired = "questions-expired"
  /// The packets of a broken link went through a third node.
  case linkRelayed = "link-relayed"
  /// An evicted question was loaded from its rows.
  case questionReloaded = "question-reloaded"
  /// A node pruned final bundles.
  case bundlesPruned = "bundles-pruned"
  /// A peer rejected a pull for pruned bundles.
  case pullRefused = "pull-refused"
  /// A node that was down for too long rejoined from a snapshot.
  case rejoined = "joined-again"
  /// A node without data bootstrapped from a snapshot.
  case joinedBySnapshot = "joined-by-snapshot"
  /// A new cluster was restored from another's backup.
  case clusterRestored = "cluster-restored"
  /// A request between memory replicas failed when its connection closed.
  case replicaRequestFailed = "replica-request-failed"
  /// A node received the content of a memory that it knew to be erased.
  case erasedContentOffered = "forgotten-text-offered"
  /// A writer reached no replica with the key of its space, and added another key.
  case keyRenewed = "key-renewed"
  /// A rejoining node restored bundles that no other node had.
  case bundlesRescued = "bundles-rescued"
  /// A node started a new lane, because its old one ended too far in the future.
  case laneAbandoned = "lane-left"
  /// A node executed the proof that a validator forked its lane.
  case forkPunished = "fork-punished"
  /// A node executed the last block of an epoch.
  case epochEnded = "epoch-ended"
  /// An epoch began with a different validator set.
  case validatorsChanged = "validators-changed"
  /// A node that lacked the block that changes the validators started between that block and the
  /// epoch's end.
  case startedBeforeChange = "started-before-change"
  /// A node saw an epoch's handover certificate.
  case epochHandedOver = "epoch-handed-over"
  /// A node that had lost its votes learned what it may have signed.
  case amnesiaEnded = "amnesia-ended"
  /// A node made a snapshot of its control state.
  case snapshotTaken = "snapshot-taken"
  /// A node installed a snapshot.
  case snapshotInstalled = "snapshot-installed"
  /// A crash tore a Raft log write.
  case controlStepTorn = "control-step-torn"
  /// A process crashed around the end of a Raft log sync.
  case crashedAtCommit = "crashed-at-commit"
  /// A node found its Raft log corrupt.
  case controlLogCorrupt = "control-log-damaged"
  /// A node lost its data and restarted as a new incarnation.
  case nodeWiped = "node-wiped"
  /// A host handed a swarm over and discarded its files.
  case hostLeft = "host-left"
  /// A command's outcome was not known to its client.
  case commandUnknown = "command-unknown"
  case leaseExpired = "lease-expired"
  /// An agent was refused another's lease or lock, or a key of the operator.
  case intrusionRefused = "intrusion-refused"
  /// A watch delivered changes.
  case changesWatched = "changes-watched"
  /// A member was marked down.
  case memberDown = "member-down"
  /// A node pulled more than 100 bundles in one incarnation.
  case caughtUp = "caught-up"
}

/// The hit count of each probe.
package struct ProbeCounts: Sendable, Hashable {
  private var counts = [UInt64](repeating: 0, count: Probe.allCases.count)

  package init() {}

  /// The hit count of `probe`.
  package subscript(probe: Probe) -> UInt64 {
    get { counts[ProbeCounts.index(of: probe)] }
    set { counts[ProbeCounts.index(of: probe)] = newValue }
  }

  /// Adds another run's counts.
  package mutating func add(_ other: ProbeCounts) {
    for index in counts.indices { counts[index] += other.counts[index] }
  }

  private static let indices = Dictionary(
    uniqueKeysWithValues: Probe.allCases.enumerated().map { ($1, $0) })

  private static func index(of probe: Probe) -> Int { indices[probe] ?? 0 }
}
