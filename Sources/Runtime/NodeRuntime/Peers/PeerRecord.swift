internal import Primitives
internal import QUICTransport
internal import Records

/// The connection state of one peer.
struct PeerRecord {
  let node: NodeID
  /// The connection that is up now.
  var connection: PeerConnectionID?
  /// Whether its push channel is full.
  var isPushBlocked = false
  /// Whether its consensus channel is full; BFT messages to it are dropped until that drains.
  var isConsensusBlocked = false
  /// The time of the last log line about the peer's outdated version.
  var outdatedLoggedAt: Instant?
}
