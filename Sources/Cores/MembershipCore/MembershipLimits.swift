package import Primitives

/// The configurable limits and timeouts of membership.
package struct MembershipLimits: Hashable, Sendable {
  package static let membersMax = 512
  /// The maximum number of removed members that stay listed.
  package static let removedMax = 512

  /// The protocol period: the interval between probes in a small cluster.
  package var period = TimeSpan.milliseconds(200)
  /// The cluster size above which the period grows linearly, to keep the total message rate
  /// constant.
  package var periodMembers: UInt64 = 64
  /// The longest period.
  package var periodMax = TimeSpan.seconds(1)
  /// The minimum timeout of a direct ping.
  package var ackTimeoutMin = TimeSpan.milliseconds(80)
  /// The timeout of a direct ping before the first round-trip sample.
  package var ackTimeoutInitial = TimeSpan.milliseconds(250)
  /// The maximum timeout of a direct ping, unless round trips are consistently longer.
  package var ackTimeoutMax = TimeSpan.seconds(1)
  /// The number of helpers in an indirect probe.
  package var helpersMax = 3
  /// The number of members that are sent the queued updates, twice per `period`.
  package var gossipFanout = 3
  /// The number of times that each update is sent, per decimal digit of the cluster size.
  package var retransmitFactor = 4
  /// The minimum suspicion timeout in periods, per log10 of the cluster size.
  package var suspicionFactor: UInt64 = 4
  /// The maximum suspicion timeout as a multiple of the minimum.
  package var suspicionMaxFactor: UInt64 = 6
  /// The number of confirmations that reduces a suspicion timeout to its minimum.
  package var confirmationsMax = 2
  /// The expected number of members that probe a new suspect immediately.
  package var checkers: UInt64 = 8
  /// The maximum local health multiplier.
  package var healthMax = 8
  /// The time without any message after which all members are suspected.
  package var isolationTimeout = TimeSpan.seconds(2)
  /// The lateness of a step above which it counts as a local stall.
  package var stallMin = TimeSpan.milliseconds(100)
  /// The interval between full state exchanges with a random peer.
  package var exchangeInterval = TimeSpan.seconds(10)
  /// The minimum interval between full state replies to one peer.
  package var exchangeReplyMin = TimeSpan.seconds(1)
  /// The initial backoff between pings to a down member; it doubles.
  package var announceMin = TimeSpan.seconds(1)
  /// The cap on that backoff while few members are down.
  package var announceSoftMax = TimeSpan.seconds(8)
  /// The upper bound of the cap, which grows by one second per down member.
  package var announceMax = TimeSpan.seconds(60)
  /// Incarnations reserved on the disk at once.
  package var incarnationReserve: UInt64 = 16
  /// The largest incarnation increase accepted from a third party.
  package var incarnationJumpMax: UInt64 = 1 << 32
  /// The maximum number of relayed probes in flight.
  package var relaysMax = 64
  /// The maximum number of updates queued for dissemination.
  package var queueMax = 2_048
  /// The maximum number of connected nodes, including non-members.
  package var connectionsMax = 1_024

  package init() {}
}
