internal import CoreKit
internal import Primitives
internal import Records

/// The gossip state of one peer.
struct PeerState: Sendable {
  let index: PeerIndex
  let node: NodeID
  var isConnected = false
  /// Whether the peer's hello has arrived on this connection.
  var hasHello = false
  /// Whether local bundles are pushed to the peer; otherwise it pulls them.
  var isEager = true
  /// Whether the peer has reported on this connection that no write waits for acknowledgements.
  var isLazy = false
  /// The peer's last reported progress in each lane.
  var progress = SortedMap<LaneID, LaneProgress>()
  /// The voter configuration under which the peer reported each lane's durable progress.
  var voters = SortedMap<LaneID, VotersVersion>()
  /// Per lane, a bundle number at which the peer's fingerprint matched before this node dropped its
  /// own fingerprint.
  var confirmed = SortedMap<LaneID, UInt64>()
  /// The progress last sent to the peer on this connection.
  var announced = SortedMap<LaneID, LaneProgress>()
  /// Per lane, the number up to which the peer reported that it has no bundles.
  var bases = SortedMap<LaneID, UInt64>()
  /// The number of in-flight pulls from the peer.
  var pullCount = 0
  /// The time until which the peer gets no pulls, because it was unavailable.
  var pullNotBefore = Instant.origin

  init(index: PeerIndex, node: NodeID) {
    self.index = index
    self.node = node
  }

  /// Merges a report that may be late or duplicated. Progress never regresses.
  mutating func merge(_ update: LaneProgress, votersVersion version: VotersVersion?) {
    guard let previous = progress[update.lane] else {
      progress[update.lane] = update
      voters[update.lane] = version
      return
    }
    // For equal progress, keep the earlier configuration: it shows that the peer knew no later
    // voters then. At the same index, another configuration may have replaced it.
    let isEarlier =
      update.synced == previous.synced && (version?.index ?? 0) <= (voters[update.lane]?.index ?? 0)
    if update.synced > previous.synced || isEarlier { voters[update.lane] = version }
    let isAhead = update.applied >= previous.applied
    progress[update.lane] = LaneProgress(
      lane: update.lane, applied: max(previous.applied, update.applied),
      synced: max(previous.synced, update.synced),
      fingerprint: isAhead ? update.fingerprint : previous.fingerprint)
  }
}
