package import Primitives

/// Timeouts that follow measured delays. The settings are their minimums, which hold on a fast
/// network with fast disks.
extension Raft {
  /// The most doublings of the wait between elections.
  private static let backoffMax = 5
  /// The longest sync that timeouts allow for: a disk that has hung says nothing of the next one.
  static let syncTimeMax = TimeSpan.seconds(5)

  /// The time for which a leader and its followers tolerate silence. Heartbeats wait for no disk.
  var electionTimeout: TimeSpan {
    let doublings = min(max(timers.termsWithoutCommit - 1, 0), Raft.backoffMax)
    return max(settings.electionBase * (1 << UInt64(doublings)), timers.roundTrip * 3)
  }

  /// The time that a campaign may take, in which the voters sync.
  var campaignTimeout: TimeSpan { max(electionTimeout, commitTime * 2) }

  /// The head start of a voter over the next in rank: a pre-vote and the way of a vote request.
  var rankStep: TimeSpan { max(settings.rankStep, timers.roundTrip * 2) }

  var readTimeout: TimeSpan { max(settings.readTimeout, commitTime * 4) }
  var pullTimeout: TimeSpan { max(settings.pullTimeout, timers.roundTrip * 3) }
  var snapshotTimeout: TimeSpan { max(settings.snapshotTimeout, commitTime * 6) }

  /// The expected time to commit an entry: a round trip and a sync.
  package var commitTime: TimeSpan {
    TimeSpan(nanoseconds: timers.roundTrip.nanoseconds + timers.syncTime.nanoseconds)
  }
}
