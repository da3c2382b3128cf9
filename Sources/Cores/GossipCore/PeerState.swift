internal import CoreKit
internal import Primitives
internal import Records

/// What a node knows of one peer.
struct PeerState: Sendable {
  let index: PeerIndex
  let node: NodeID
  var isConnected = false
  /// Whether the peer's hello has come on this connection.
  var isGreeted = false
  /// Whether own bundles are pushed; when not, the peer pulls them.
  var isEager = true
  /// Whether the peer has said on this connection that no write waits for acknowledgements.
  var isLazy = false
  /// What the peer last said of each lane.
  var progress = SortedMap<LaneID, LaneProgress>()
  /// Which voters the peer knew when it said how far each lane is synced.
  var voters = SortedMap<LaneID, VotersMark>()
  /// Per lane, a place where the peer was found to hold the same bundle as this node, which has
  /// forgotten the mark since.
  var confirmed = SortedMap<LaneID, UInt64>()
  /// What the peer was last told of each lane on this connection.
  var told = SortedMap<LaneID, LaneProgress>()
  /// Per lane, the number up to which the peer said that it does not hold it.
  var bases = SortedMap<LaneID, UInt64>()
  /// Pulls under way at the peer.
  var pullCount = 0

  init(index: PeerIndex, node: NodeID) {
    self.index = index
    self.node = node
  }

  /// Takes news that may arrive late or twice: nothing goes back.
  mutating func learn(_ news: LaneProgress, knowing mark: VotersMark?) {
    guard let known = progress[news.lane] else {
      progress[news.lane] = news
      voters[news.lane] = mark
      return
    }
    // Of the same said twice the earlier word counts: that it knew of no later voters then. Other
    // voters may have taken the place of those, at the same index.
    let isEarlier =
      news.synced == known.synced && mark?.index ?? 0 <= voters[news.lane]?.index ?? 0
    if news.synced > known.synced || isEarlier { voters[news.lane] = mark }
    let isAhead = news.applied >= known.applied
    progress[news.lane] = LaneProgress(
      lane: news.lane, applied: max(known.applied, news.applied),
      synced: max(known.synced, news.synced), mark: isAhead ? news.mark : known.mark)
  }
}
