package import CoreKit
internal import Primitives
package import Records

/// One Raft peer of the control log: leader election and log replication.
///
/// Purpose: whatever one member emits as committed, every other emits at the same index, in the
/// same order, whichever minority crashes, is partitioned or loses unsynced writes.
///
/// Source: Ongaro and Ousterhout, "In search of an understandable consensus algorithm" (2014), and
/// Ongaro, "Consensus: bridging theory and practice" (2014): elections, replication, snapshots,
/// joint consensus (4.3), read index (6.4), disk in parallel (10.2.1). The messages and the order
/// of persisting and sending are those of etcd's raft. Deviations:
/// - A configuration takes effect once appended; all but learner-only changes use joint consensus.
/// - PreVote and CheckQuorum are always on; a leader without a quorum steps down silently.
/// - Election timeouts are staggered by a rank that the leader publishes, and fully randomized only
///   after a failed round.
/// - A pre-candidate gives way once to a better one, and votes that arrive after the timeout count.
/// - A hint that the leader died only makes a follower forget it; term, vote and log still decide.
/// - A candidate leads only after its own vote is durable, and advertises only durable entries: the
///   same ID could otherwise win one term twice, or win with votes granted to a longer log.
/// - A member outside every configuration that it knows responds but never campaigns.
///
/// ```
///             election timeout         pre-vote           vote quorum, and
///             or a hint                quorum             the self-vote is durable
///   follower ───────────► preCandidate ───────► candidate ───────────► leader
///     ▲  ▲                  │   ▲    timeout     │  │                    │
///     │  │                  │   └────────────────┘  │                    │
///     │  └──────────────────┴───────────────────────┘                    │
///     │     a leader of this term, or a later term                       │
///     └──────────────────────────────────────────────────────────────────┘
///           a later term, quorum lost, or removed
///   follower ── timeoutNow from the leader ──► candidate
///   preCandidate ── a late vote quorum of its campaign in this term ──► leader
/// ```
///
/// Invariants:
/// - R1: the term never decreases; a vote is sent only after it is durable, and there is one per
///   term.
/// - R2: entries, and the term in which they are accepted, are durable before they are
///   acknowledged.
/// - R3: a leader only appends to its log; committed entries are never truncated.
/// - R4: a leader commits by counting only entries of its own term, on a quorum's disks.
/// - R5: committed entries are emitted in order, each once.
/// - R6: the last configuration in the log is active; a leader begins a change only when the last
///   one, and an entry of its own term, are committed.
/// - R7: only the leader sends leader messages.
/// - R8: `applied <= commit <= lastIndex`, `persistedIndex <= lastIndex`; a member's `match` never
///   decreases, and is below its `next`.
/// - R9: a read is served at an index that was committed when it arrived, after a quorum has
///   acknowledged a later heartbeat round, and after that index is applied.
/// - R10: every queue is bounded.
///
/// Across nodes the simulator checks R1 (`votes-bind`), R2 (`said-is-durable`), R3 and R4
/// (`leader-completeness`, `durable-commit`) and R9 (`linearizability`).
package struct Raft: ProtocolCore {
  /// This node's Raft identity.
  package let member: RaftMember
  package let settings: RaftSettings
  var random: Xoshiro256

  // Persistent state.
  /// The latest term this member knows of.
  package internal(set) var term: UInt64
  var vote: RaftID?
  var log: RaftLog
  var configurations: ConfigurationHistory
  /// The highest index known to be committed.
  package internal(set) var commit: UInt64
  /// The highest index emitted as committed or included in the restored snapshot.
  package internal(set) var applied: UInt64
  var snapshot: RaftSnapshot?
  var pendingRestore: RaftSnapshot?

  // The disk.
  var disk: RaftDisk
  /// The candidate of this term whose granted vote waits for the disk.
  var voteDue: RaftID?

  // The role.
  package internal(set) var role = RaftRole.follower
  /// The current leader, which may be this member; `nil` if unknown or forgotten.
  package internal(set) var leader: RaftID?
  /// The leader observed in this term; there can be no other.
  var termLeader: RaftID?
  var preVotesGranted: [RaftID] = []
  var deference = Deference.unneeded
  var candidacy: Candidacy?

  // Follower state.
  /// The highest index known to match the current leader's log.
  var matchIndex: UInt64 = 0
  /// The highest commit index that the current leader has reported.
  package internal(set) var leaderCommit: UInt64 = 0
  var ackedIndex: UInt64 = 0
  var isAcknowledgementDue = false
  var ranks: [RaftID] = []
  var heartbeatInterval: TimeSpan
  var incomingSnapshot: IncomingSnapshot?

  // Leader state.
  var progress: [RaftProgress] = []
  var uncommittedBytes = 0
  /// The index of the first entry of this leader's term.
  var termStart: UInt64 = 0
  var round: UInt64 = 0
  var isRoundDue = false
  var transfer: LeadershipTransfer?
  /// The target of the transfer that was in progress when this member stepped down.
  var transferTarget: RaftID?
  var scratch: [UInt64] = []

  // Reads.
  var reads: PendingReads

  // Local snapshots.
  var bytesSinceSnapshot = 0
  var pendingSnapshotIndex: UInt64?
  /// The random increase of the next snapshot's threshold, in thousandths.
  var snapshotJitter: UInt64 = 0

  // Time.
  var timers = RaftTimers()

  /// Creates a member from its recovered state.
  ///
  /// `bootstrap` is the genesis configuration, which is active before any entry. Initial members
  /// always pass the same one; all others pass `nil`.
  package init(
    node: NodeID, settings: RaftSettings, recovery: ControlRecovery,
    bootstrap: RaftConfiguration?
  ) throws(RaftRecoveryFault) {
    let recovered = try RecoveredLog(recovery, bootstrap: bootstrap)
    member = RaftMember(node: node, incarnation: recovery.raftIncarnation)
    self.settings = settings
    random = Xoshiro256(seed: settings.seed, purpose: "raft")
    reads = PendingReads(firstContext: random.next(below: RaftLimits.numberMax / 2))
    term = recovery.hardState.term
    vote = recovery.hardState.vote
    log = recovered.log
    configurations = recovered.configurations
    snapshot = recovery.snapshot
    pendingRestore = recovery.snapshot
    applied = recovery.snapshot?.metadata.index ?? 0
    commit = max(recovery.hardState.commit, applied)
    disk = RaftDisk(recovery.hardState, lastIndex: recovered.log.lastIndex)
    heartbeatInterval = settings.heartbeatIdle
    snapshotJitter = random.next(in: 0...settings.snapshotJitterMax)
  }

  package mutating func handle(
    _ event: consuming RaftEvent, at now: Moment, into effects: inout RaftEffects
  ) {
    let now = now.instant
    observeTime(now, into: &effects)
    switch event {
    case .received(let message):
      receive(message, at: now, into: &effects)
    case .propose(let command, let requestID):
      propose(command, requestID, at: now, into: &effects)
    case .awaited(let peer):
      if let slot = progressIndex(of: peer) { progress[slot].awaitedIndex = log.lastIndex }
    case .read(let requestID):
      read(requestID, at: now, into: &effects)
    case .changeConfiguration(let change, let requestID):
      proposeChange(change, requestID, at: now, into: &effects)
    case .transferLeadership(let target):
      transferLeadership(to: target, at: now, into: &effects)
    case .suspectLeader(let node):
      suspect(node, at: now, into: &effects)
    case .connected(let peer):
      connect(peer, at: now, into: &effects)
    case .disconnected(let peer):
      disconnect(peer, into: &effects)
    case .measured(let roundTrip):
      timers.roundTrip = roundTrip
    case .persisted(let sequence):
      markPersisted(through: sequence, at: now, into: &effects)
    case .snapshotTaken(let snapshot):
      receive(snapshot)
    case .deadline:
      handleDeadline(at: now, into: &effects)
    case .turnEnded:
      endTurn(at: now, into: &effects)
    }
  }
}
