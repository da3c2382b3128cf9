import FeedCore
import Primitives
import Records
import Testing

/// A randomized test in which subscribers switch nodes, nodes restart and bundles replicate in any
/// causal order. Each subscriber must see every bundle once, in causal order.
@Suite struct ManyNodesTests {
  /// A bundle's lane and number, with its node's frontier when it was written.
  private struct Bundle {
    let lane: Int
    let number: UInt64
    let dependencies: [UInt64]
  }

  private struct Node {
    /// All received bundles, in storage order.
    var disk: [Bundle] = []
    var held: [UInt64]
    var arrivals: Arrivals<Bundle>
  }

  private struct Subscriber {
    var node: Int
    var reader: FeedReader
    /// The last delivered bundle number per lane, tracked independently of the cursor.
    var delivered: [UInt64]
  }

  private static let lanes = (0..<5).map {
    LaneID(digest: Digest(words: 0x9e37_79b9_7f4a_7c15 &* UInt64($0 + 1), 0, 0, 0))
  }

  private var random: Xoshiro256
  private var nodes: [Node] = []
  private var subscribers: [Subscriber] = []
  /// All bundles, by lane.
  private var written: [[Bundle]]
  private var limits = ArrivalLimits()

  init() {
    random = Xoshiro256(seed: 0)
    written = Self.lanes.map { _ in [] }
  }

  private mutating func setUp(_ seed: UInt64) {
    random = Xoshiro256(seed: seed, purpose: "followers")
    limits.operations = 1 + random.next(below: 40)
    for _ in Self.lanes {
      let held = Self.lanes.map { _ in UInt64(0) }
      nodes.append(
        Node(held: held, arrivals: Arrivals(holding: Frontier(), limits: limits)))
    }
    for _ in 0..<6 {
      subscribers.append(
        Subscriber(
          node: random.next(below: nodes.count),
          reader: FeedReader(after: SwarmPosition(), by: .lanes),
          delivered: Self.lanes.map { _ in 0 }))
    }
  }

  private mutating func store(_ bundle: Bundle, at node: Int) {
    nodes[node].disk.append(bundle)
    nodes[node].held[bundle.lane] = bundle.number
    nodes[node].arrivals.append(
      .lane(Self.lanes[bundle.lane]), to: bundle.number, bundle, operationCount: 1, byteCount: 1)
  }

  private mutating func write(at node: Int) {
    let bundle = Bundle(
      lane: node, number: nodes[node].held[node] + 1, dependencies: nodes[node].held)
    written[node].append(bundle)
    store(bundle, at: node)
  }

  /// Stores the lane's next bundle at a node, if it exists and the node has its dependencies.
  private mutating func replicate(_ lane: Int, to node: Int) {
    let held = nodes[node].held
    guard held[lane] < UInt64(written[lane].count) else { return }
    let bundle = written[lane][Int(held[lane])]
    if zip(bundle.dependencies, held).allSatisfy({ $0 <= $1 }) { store(bundle, at: node) }
  }

  private mutating func restart(_ node: Int) throws {
    var frontier = Frontier()
    for (lane, number) in zip(Self.lanes, nodes[node].held) { frontier[lane] = number }
    nodes[node].arrivals = Arrivals(holding: frontier, limits: limits)
    // The node's subscribers reconnect.
    for subscriber in subscribers.indices where subscribers[subscriber].node == node {
      try reconnect(subscriber, to: node)
    }
  }

  private mutating func reconnect(_ subscriber: Int, to node: Int) throws {
    // Only the cursor string carries over.
    let cursor = try #require(SwarmPosition(subscribers[subscriber].reader.cursor.description))
    subscribers[subscriber].reader = FeedReader(after: cursor, by: .lanes)
    subscribers[subscriber].node = node
  }

  /// Delivers some pending bundles to a subscriber. Returns whether any were pending.
  private mutating func deliver(_ subscriber: Int) -> Bool {
    let node = nodes[subscribers[subscriber].node]
    switch subscribers[subscriber].reader.next(in: node.arrivals, before: node.arrivals.end) {
    case .arrival:
      if let bundle = subscribers[subscriber].reader.read(from: node.arrivals) {
        check(bundle, at: subscriber)
      }
    case .bundles:
      let seen = subscribers[subscriber].reader.cursor
      let missing = node.disk.filter { seen[Self.lanes[$0.lane]] < $0.number }
      #expect(!missing.isEmpty)
      for bundle in missing.prefix(1 + random.next(below: 5)) {
        let part = PositionPart.lane(Self.lanes[bundle.lane])
        if subscribers[subscriber].reader.read(part, to: bundle.number, operationCount: 1) {
          check(bundle, at: subscriber)
        }
      }
    case .end: return false
    case .blocks, .reset:
      Issue.record("there are no blocks, and everything is held")
      return false
    }
    return true
  }

  private mutating func check(_ bundle: Bundle, at subscriber: Int) {
    let delivered = subscribers[subscriber].delivered
    #expect(bundle.number == delivered[bundle.lane] + 1, "lost, or shown twice")
    #expect(zip(bundle.dependencies, delivered).allSatisfy { $0 <= $1 }, "shown before its causes")
    subscribers[subscriber].delivered[bundle.lane] = bundle.number
  }

  private mutating func run(_ seed: UInt64) throws {
    setUp(seed)
    for _ in 0..<600 {
      let node = random.next(below: nodes.count)
      let subscriber = random.next(below: subscribers.count)
      switch random.next(below: 40) {
      case 0..<10: write(at: node)
      case 10..<25: replicate(random.next(below: nodes.count), to: node)
      case 25..<37: _ = deliver(subscriber)
      case 37..<39: try reconnect(subscriber, to: node)
      default: try restart(node)
      }
    }
    for _ in 0..<written.reduce(0, { $0 + $1.count }) {
      for node in nodes.indices { for lane in written.indices { replicate(lane, to: node) } }
    }
    for subscriber in subscribers.indices {
      while deliver(subscriber) {}
      #expect(subscribers[subscriber].delivered == written.map { UInt64($0.count) })
    }
  }

  @Test(arguments: UInt64(1)...60)
  func `each subscriber sees every bundle once, in causal order`(seed: UInt64) throws {
    var trial = self
    try trial.run(seed)
  }
}
