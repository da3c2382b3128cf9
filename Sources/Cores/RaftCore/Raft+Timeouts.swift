package import Primitives

/// Timeouts that adapt to measured latency. The settings are their minimums, which apply on a fast
/// network with fast disks.
extension Raft {
  /// The maximum number of doublings of the election timeout.
  private static let backoffMax = 5
  /// The longest sync that timeouts allow for: one hung sync does not predict the next.
  static let syncTimeMax = TimeSpan.seconds(5)

  /// The time for which a leader and its followers tolerate silence. Heartbeats never wait for the
  /// disk.
  var electionTimeout: TimeSpan {
    let doublings = min(max(timers.termsWithoutCommit - 1, 0), Raft.backoffMax)
    return max(settings.electionBase * (1 << UInt64(doublings)), timers.roundTrip * 3)
  }

  /// The time that a campaign may take, in which the voters sync.
  var campaignTimeout: TimeSpan { max(electionTimeout, commitTime * 2) }

  /// The head start of a voter over the next in rank: a pre-vote round trip plus the delivery of a
  /// vote request.
  var rankStep: TimeSpan { max(settings.rankStep, timers.roundTrip * 2) }

  /// The longest time between two pre-vote rounds at the minimum timeouts, apart from rank: two
  /// timeouts for a round, one for the late heartbeats of a leader that has stepped down, and one
  /// until that leader is missed again.
  var preVoteGapMax: TimeSpan { settings.electionBase * 4 }

  var readTimeout: TimeSpan { max(settings.readTimeout, commitTime * 4) }
  var pullTimeout: TimeSpan { max(settings.pullTimeout, timers.roundTrip * 3) }

  var activeHeartbeatInterval: TimeSpan { max(settings.heartbeatActive, datagramIntervalMin) }

  var probeInterval: TimeSpan { max(settings.probeInterval, datagramIntervalMin) }

  /// Heartbeats and probes are sent before entries. Dozens of them per round trip would fill a
  /// small congestion window, and leave no room for any stream.
  private var datagramIntervalMin: TimeSpan {
    min(timers.roundTrip.fraction(1, of: 8), settings.heartbeatIdle)
  }
  var snapshotTimeout: TimeSpan { max(settings.snapshotTimeout, commitTime * 6) }

  /// The expected time to commit an entry: a round trip and a sync.
  package var commitTime: TimeSpan {
    TimeSpan(nanoseconds: timers.roundTrip.nanoseconds + timers.syncTime.nanoseconds)
  }
}
