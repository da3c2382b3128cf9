package import GossipCore
package import Primitives
package import Records

/// A swarm's view of the cluster, which its node resends on every change.
package struct ClusterView: Equatable, Sendable {
  /// The nodes whose lanes are accepted, ascending.
  package var members: [NodeID] = []
  /// Those of them that were removed, or no longer host the swarm.
  package var departed: [NodeID] = []
  /// The voters that count toward quorums, one set per half of a joint Raft configuration, so that
  /// quorums during a change intersect those before and after it.
  package var voterSets: [[NodeID]] = []
  /// The identity of that configuration.
  package var voters = VotersVersion(index: 0, contentHash: 0)
  /// The number of changes to voters or roles.
  package var changes: UInt64 = 0
  /// The control state's active protocol version.
  package var protocolVersion = ProtocolVersion.latest
  /// The highest protocol version that every member supports.
  package var commonVersion: UInt16 = 0
  /// The rate limit for an agent without a track record; 0 means unlimited.
  package var writesPerMinute: UInt64 = 0
  /// The time until which no stamps should be issued, because the host's clock may be wrong.
  package var clockUncertainUntil: Instant?
  /// The round-trip time to a majority of the voters.
  package var roundTrip = TimeSpan.zero
  /// The round-trip time to each live peer that was measured.
  package var peerRoundTrips = SortedMap<NodeID, TimeSpan>()

  package init() {}

  /// Returns the protocol version to which a chain that is at `version` should rise.
  ///
  /// Peers below the floor or the control state's version are refused, so a chain goes that far
  /// without absent members. Below the floor it aims no higher: a quorum must consent to the same
  /// version before writes resume, whichever members each validator has heard from.
  package func targetVersion(after version: UInt16) -> UInt16 {
    let required = min(max(ProtocolVersion.floor, protocolVersion), ProtocolVersion.latest)
    return version < ProtocolVersion.floor ? required : max(required, commonVersion)
  }
}
