internal import FeedCore
internal import Primitives
internal import Records
internal import ScenarioLanguage

/// Clients that subscribe to all writes, each resuming from its last cursor, and the nodes' event
/// feeds.
struct EventSubscribers {
  /// A subscriber's state.
  struct Client {
    /// The serialized cursor: the only state that it carries to another node.
    var cursor = "0"
    /// The node that serves it.
    var node: Int?
    var incarnation: UInt64 = 0
    var reader = FeedReader(after: SwarmPosition(), by: .lanes)
    /// The digests of the bundles received from each lane, in order, tracked independently of the
    /// cursor.
    var received = SortedMap<LaneID, [Digest]>()
  }

  var clients: [Client]
  /// Each node's events since it started. The buffers are small, so that clients often have to read
  /// from disk.
  var feeds: [Arrivals<SignedBundle>?]
  let limits: ArrivalLimits
  var random: Xoshiro256

  init(_ scenario: Scenario, seed: UInt64) {
    clients = Array(repeating: Client(), count: scenario.subscribers)
    feeds = Array(repeating: nil, count: scenario.nodeCount)
    var limits = ArrivalLimits()
    limits.operations = 100
    self.limits = limits
    random = Xoshiro256(seed: seed, purpose: "followers")
  }
}
