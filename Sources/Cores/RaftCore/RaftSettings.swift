package import Primitives

/// The configurable timeouts and limits of Raft.
package struct RaftSettings: Hashable, Sendable {
  /// The heartbeat interval under load.
  package var heartbeatActive = TimeSpan.milliseconds(15)
  /// The heartbeat interval when idle.
  package var heartbeatIdle = TimeSpan.milliseconds(75)
  /// The heartbeat interval for learners, which never campaign and learn of commits separately.
  /// They never get heartbeats more often than voters.
  package var heartbeatLearner = TimeSpan.milliseconds(250)
  /// The time that a commit index update waits to piggyback on entries, unless the peer awaits it.
  package var commitNoticeDelay = TimeSpan.milliseconds(1)
  /// The time after the last proposal during which `heartbeatActive` applies.
  package var activeWindow = TimeSpan.seconds(1)
  /// The minimum election timeout, and the CheckQuorum timeout. Must be equal on all members.
  package var electionBase = TimeSpan.milliseconds(150)
  /// The additional election timeout per rank: a round trip and a sync.
  package var rankStep = TimeSpan.milliseconds(30)
  /// The maximum random addition to an election timeout.
  package var jitter = TimeSpan.milliseconds(10)
  /// The delay past a deadline above which the core assumes that the process was not scheduled.
  package var stallThreshold = TimeSpan.milliseconds(8)
  /// The interval between a follower's liveness probes while a heartbeat is overdue.
  package var probeInterval = TimeSpan.milliseconds(20)
  /// The minimum interval between accepted hints that the leader is dead.
  package var hintInterval = TimeSpan.milliseconds(100)
  /// The timeout of a follower's read index request.
  package var readTimeout = TimeSpan.seconds(1)
  /// The inactivity timeout of a snapshot transfer, after which the peer is probed again.
  package var snapshotTimeout = TimeSpan.seconds(2)
  /// The timeout after which a snapshot chunk is requested again.
  package var pullTimeout = TimeSpan.milliseconds(500)

  /// Bytes of entries in one message, unless one entry alone has more.
  package var entriesBytesPerMessageMax = 256 * 1_024
  /// In-flight appends per peer.
  package var inflightMessagesMax = 128
  /// Bytes of in-flight entries per peer.
  package var inflightBytesMax = 4 << 20
  /// Bytes of entries that a leader has accepted and not yet committed.
  package var uncommittedBytesMax = 16 << 20
  /// Pending local reads. Forwarded reads are limited by `PendingReads.perMemberMax`.
  package var pendingReadsMax = 16_384
  /// Outstanding snapshot chunk requests of a follower.
  package var pullWindow = 4
  /// The number of applied entries that triggers a snapshot, raised to one per
  /// `snapshotBytesPerEntry` of the last snapshot.
  package var snapshotAfterEntries: UInt64 = 20_000
  /// The bytes of applied entries that trigger a snapshot, raised to the last snapshot's size.
  package var snapshotAfterBytes = 16 << 20
  /// The maximum random increase of both snapshot thresholds, in thousandths.
  package var snapshotJitterMax: UInt64 = 500
  /// Entries retained after compaction for slightly lagging peers; more with a large snapshot.
  package var keepEntries: UInt64 = 5_000
  /// Bytes of entries retained after compaction, or a quarter of the snapshot's size if larger.
  package var keepBytes = 4 << 20
  /// The snapshot bytes that count as one entry when scaling the entry limits.
  package var snapshotBytesPerEntry = 1_024
  /// The seed for jitter and read contexts. Must differ on every start, so that contexts are not
  /// reused.
  package var seed: UInt64

  package init(seed: UInt64) {
    self.seed = seed
  }
}

/// Bounds that are part of the protocol.
package enum RaftLimits {
  /// The largest term and index that a message may hold.
  package static let numberMax: UInt64 = 1 << 62
  /// The maximum lead of a message's term over the receiver's; no correct peer reaches it.
  package static let termJumpMax: UInt64 = 1 << 32
  /// Entries in one message.
  package static let entriesPerMessageMax = 65_536
  /// Bytes of one encoded message.
  package static let messageBytesMax = 1 << 20
  /// Bytes of the largest message that travels unordered.
  package static let datagramBytesMax = 1_100
  /// Voters that a heartbeat ranks.
  package static let ranksMax = 32
}
