package import Primitives

/// An invariant that is checked in every run.
package enum Checker: String, CaseIterable, Sendable {
  /// The numbered invariants of the cores hold after every step.
  case coreInvariants = "core-invariants"
  /// When a write is acknowledged, it is as durable as its consistency level requires.
  case acknowledgedIsDurable = "acknowledged-is-durable"
  /// Every acknowledged write ends up on every node, unchanged and at its lane position.
  case nothingAcknowledgedIsLost = "nothing-acknowledged-is-lost"
  /// A bundle is seen outside its node only when it is durable there.
  case publishedIsDurable = "shown-is-durable"
  /// No two nodes apply different bundles at one lane position, unless the author is Byzantine, in
  /// which case all nodes end up with the proof.
  case lanesDoNotFork = "lanes-do-not-fork"
  /// Every applied bundle was signed by the node that it names.
  case authorship = "authorship"
  /// Bundles are applied in causal order: chain, context and time.
  case causalOrder = "causal-order"
  /// Equal frontiers have equal roots and rows.
  case equalFrontiersAreEqual = "equal-frontiers-are-equal"
  /// Every write is reported once, and not long after its deadline.
  case writesAreReportedOnce = "writes-are-reported-once"
  /// Recovery finds exactly the data that survived the crash, and rows match their digest.
  case recoveryIsExact = "recovery-is-exact"
  /// No node spins without time advancing.
  case timeAdvances = "time-moves-on"
  /// No claim by a peer can shut a node down.
  case noRemoteShutdown = "nobody-is-talked-down"
  /// A Raft term has at most one leader.
  case electionSafety = "election-safety"
  /// No more terms have a leader than the scenario allows: a rejoining node does not disrupt the
  /// leader.
  case leaderStability = "leaders-stay"
  /// A Raft member votes at most once per term.
  case oneVotePerTerm = "votes-bind"
  /// A vote or append acknowledgement is sent only once it is durable.
  case durableBeforeSend = "said-is-durable"
  /// Logs with an entry of one index and term agree up to there.
  case logMatching = "log-matching"
  /// A leader has every previously committed entry.
  case leaderCompleteness = "leader-completeness"
  /// Every node applies the same entry at an index.
  case stateMachineSafety = "state-machine-safety"
  /// Every applied entry is on the disks of a quorum.
  case durableCommit = "durable-commit"
  /// The control plane's client history is linearizable, with one register per key.
  case linearizability
  /// A lock has one holder at a time, and a later one a greater token.
  case mutualExclusion = "locks-exclude"
  /// No lease expires before its TTL has elapsed.
  case noEarlyLeaseExpiry = "leases-last"
  /// No agent uses another's lease or lock, or changes the operator's keys.
  case ownership
  /// Watches deliver every change once, in order, and nothing else.
  case watchCompleteness = "watches-are-whole"
  /// A subscriber receives each event exactly once and in causal order, even across failovers.
  case exactlyOnceEvents = "events-come-once"
  /// All nodes execute the same block at each height, and compute the same root.
  case oneChain = "one-chain"
  /// A write reported as final is durably executed on the reporting node, and keeps its position on
  /// every node.
  case finalIsDurable = "final-is-kept"
  /// A node prunes only data that is final, old, and stored by all nodes except those down for
  /// long.
  case safePruning = "history-is-kept"
  /// No node receives data of a protocol version that it does not support, a restart never lowers
  /// the active version, and all nodes end on the highest version.
  case versionCompatibility = "rules-are-known"
  /// No node halts or diverges from the certified state.
  case noConsensusHalt = "agreement-goes-on"
  /// Answers acknowledged at `quorum` before the deadline count, however long finality stalls, and
  /// without a stall questions end on time.
  case deadlinesHold = "deadlines-hold"
  /// The scenario's expectations of its workload were exercised and met.
  case expectationsHold = "expectations-hold"
  /// A hidden answer's value is in no lane until its question stops accepting answers. It counts if
  /// its node reveals it in time, and carries no penalty otherwise.
  case answersStayHidden = "answers-stay-hidden"
  /// Every control plane request gets exactly one response, at most shortly after its deadline.
  case exactlyOneResponse = "requests-are-answered-once"
  /// Commands are acknowledged again within the stated time after any fault.
  case commandLiveness = "commands-go-on"
  /// All nodes detect every crash within the stated time.
  case crashesAreDetected = "crashes-are-detected"
  /// No live node is marked down.
  case noFalseDown = "nobody-is-buried-alive"
  /// A memory acknowledged at `quorum` is synced, with its key, on a majority of its replicas, so
  /// it survives any minority of them.
  case memoriesSurvive = "memories-survive"
  /// In the end every replica can read every acknowledged memory, and no other node stores it.
  case replicasConverge = "replicas-converge"
  /// Erased data is deleted on every node, and never stored again.
  case erasedStaysErased = "erased-stays-erased"
  /// Every step of a documented procedure ends, and the node that it started becomes ready.
  case proceduresComplete = "procedures-complete"
  /// The validators change only as the operator key has authorized, and once per authorization.
  case validatorsAreAuthorized = "validators-are-authorized"
  /// After a procedure every kind of write succeeds on every member, at every level.
  case writesSucceed = "writes-succeed"
  /// All nodes converge within the stated time after the last fault.
  case convergence = "convergence"
}

/// A violation of an invariant.
package struct Violation: Sendable {
  package let checker: Checker
  package let at: Instant
  /// The zero-based node index; `nil` if no single node is at fault.
  package let node: Int?
  package let detail: String
}
