package import GossipCore
package import Primitives
package import Records

/// What a swarm knows of the cluster: its node tells it, and again whatever is new.
package struct ClusterView: Hashable, Sendable {
  /// Everybody whose lanes are accepted, ascending.
  package var members: [NodeID] = []
  /// The voters that count toward quorums, by half of the control log's configuration: while they
  /// change, every quorum shares a node with every quorum before and after.
  package var voterSets: [[NodeID]] = []
  /// The name of that configuration.
  package var voters = VotersVersion(index: 0, contentHash: 0)
  /// How often voters or roles have changed.
  package var changes: UInt64 = 0
  /// The rules in force for the control state.
  package var rules: UInt16 = 0
  /// The highest rules that every member knows.
  package var commonRules: UInt16 = 0
  /// How many operations an agent without a record may write in a minute; 0: any number.
  package var writesPerMinute: UInt64 = 0
  /// Until when nothing should be stamped: the host's clock may be wrong.
  package var doubtEnds: Instant?
  /// The round-trip time to a majority of the voters.
  package var roundTrip = TimeSpan.zero

  package init() {}
}
