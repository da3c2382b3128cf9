internal import FeedCore
internal import Primitives
internal import Records

/// Clients that follow everything that is written, each behind the cursor that some node gave it
/// last, and what nodes have to tell.
struct EventFollowers {
  /// What a client knows.
  struct Client {
    /// The text of its cursor: all that it takes along to another node.
    var cursor = "0"
    /// The node that serves it, in which life, and how far it is there.
    var node: Int?
    var life: UInt64 = 0
    var course = FeedReader(after: SwarmPosition(), by: .lanes)
    /// What it was shown of each lane, without any cursor: the digests of bundles in their order.
    var shown = SortedMap<LaneID, [Digest]>()
  }

  var clients: [Client]
  /// By node, what came since its process began. A few arrivals are kept, so that clients often
  /// need what lies on the disk.
  var feeds: [Arrivals<SignedBundle>?]
  let limits: ArrivalLimits
  var random: Xoshiro256

  init(_ scenario: Scenario, seed: UInt64) {
    clients = Array(repeating: Client(), count: scenario.followers)
    feeds = Array(repeating: nil, count: scenario.nodeCount)
    var limits = ArrivalLimits()
    limits.operations = 100
    self.limits = limits
    random = Xoshiro256(seed: seed, purpose: "followers")
  }
}
