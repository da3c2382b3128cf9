import FeedCore
import Primitives
import Records
import Testing

/// Followers that change nodes at random while bundles spread in any order that puts causes first,
/// and nodes restart: each sees every bundle once, causes first.
@Suite struct ManyNodesTests {
  /// A bundle: its place, and how much its node held when it was made.
  private struct Bundle {
    let lane: Int
    let number: UInt64
    let causes: [UInt64]
  }

  private struct Node {
    /// All that came, as it lies on the disk.
    var disk: [Bundle] = []
    var held: [UInt64]
    var arrivals: Arrivals<Bundle>
  }

  private struct Follower {
    var node: Int
    var course: FeedReader
    /// What it was shown of each lane, without any cursor.
    var shown: [UInt64]
  }

  private static let lanes = (0..<5).map {
    LaneID(digest: Digest(words: 0x9e37_79b9_7f4a_7c15 &* UInt64($0 + 1), 0, 0, 0))
  }

  private var random: Xoshiro256
  private var nodes: [Node] = []
  private var followers: [Follower] = []
  /// Every bundle by its lane.
  private var made: [[Bundle]]
  private var limits = ArrivalLimits()

  init() {
    random = Xoshiro256(seed: 0)
    made = Self.lanes.map { _ in [] }
  }

  private mutating func begin(_ seed: UInt64) {
    random = Xoshiro256(seed: seed, purpose: "followers")
    limits.operations = 1 + random.next(below: 40)
    for _ in Self.lanes {
      let held = Self.lanes.map { _ in UInt64(0) }
      nodes.append(
        Node(held: held, arrivals: Arrivals(holding: Frontier(), limits: limits)))
    }
    for _ in 0..<6 {
      followers.append(
        Follower(
          node: random.next(below: nodes.count),
          course: FeedReader(after: SwarmPosition(), by: .lanes),
          shown: Self.lanes.map { _ in 0 }))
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
      lane: node, number: nodes[node].held[node] + 1, causes: nodes[node].held)
    made[node].append(bundle)
    store(bundle, at: node)
  }

  /// A node takes the next bundle of a lane, if there is one whose causes it holds.
  private mutating func spread(_ lane: Int, to node: Int) {
    let held = nodes[node].held
    guard held[lane] < UInt64(made[lane].count) else { return }
    let bundle = made[lane][Int(held[lane])]
    if zip(bundle.causes, held).allSatisfy({ $0 <= $1 }) { store(bundle, at: node) }
  }

  private mutating func restart(_ node: Int) throws {
    var frontier = Frontier()
    for (lane, number) in zip(Self.lanes, nodes[node].held) { frontier[lane] = number }
    nodes[node].arrivals = Arrivals(holding: frontier, limits: limits)
    // Whom it served begins anew, too.
    for follower in followers.indices where followers[follower].node == node {
      try change(follower, to: node)
    }
  }

  private mutating func change(_ follower: Int, to node: Int) throws {
    // Nothing but the text of the cursor comes along.
    let cursor = try #require(SwarmPosition(followers[follower].course.seen.description))
    followers[follower].course = FeedReader(after: cursor, by: .lanes)
    followers[follower].node = node
  }

  /// Shows a follower some of what comes next; whether there was anything.
  private mutating func show(_ follower: Int) -> Bool {
    let node = nodes[followers[follower].node]
    switch followers[follower].course.next(in: node.arrivals, before: node.arrivals.end) {
    case .arrival:
      if let bundle = followers[follower].course.take(from: node.arrivals) {
        check(bundle, at: follower)
      }
    case .bundles:
      let seen = followers[follower].course.seen
      let missing = node.disk.filter { seen[Self.lanes[$0.lane]] < $0.number }
      #expect(!missing.isEmpty)
      for bundle in missing.prefix(1 + random.next(below: 5)) {
        let part = PositionPart.lane(Self.lanes[bundle.lane])
        if followers[follower].course.take(part, to: bundle.number, operationCount: 1) {
          check(bundle, at: follower)
        }
      }
    case .end: return false
    case .blocks, .reset:
      Issue.record("there are no blocks, and everything is held")
      return false
    }
    return true
  }

  private mutating func check(_ bundle: Bundle, at follower: Int) {
    let shown = followers[follower].shown
    #expect(bundle.number == shown[bundle.lane] + 1, "lost, or shown twice")
    #expect(zip(bundle.causes, shown).allSatisfy { $0 <= $1 }, "shown before its causes")
    followers[follower].shown[bundle.lane] = bundle.number
  }

  private mutating func run(_ seed: UInt64) throws {
    begin(seed)
    for _ in 0..<600 {
      let node = random.next(below: nodes.count)
      let follower = random.next(below: followers.count)
      switch random.next(below: 40) {
      case 0..<10: write(at: node)
      case 10..<25: spread(random.next(below: nodes.count), to: node)
      case 25..<37: _ = show(follower)
      case 37..<39: try change(follower, to: node)
      default: try restart(node)
      }
    }
    for _ in 0..<made.reduce(0, { $0 + $1.count }) {
      for node in nodes.indices { for lane in made.indices { spread(lane, to: node) } }
    }
    for follower in followers.indices {
      while show(follower) {}
      #expect(followers[follower].shown == made.map { UInt64($0.count) })
    }
  }

  @Test(arguments: UInt64(1)...60)
  func `each follower sees every bundle once, causes first`(seed: UInt64) throws {
    var trial = self
    try trial.run(seed)
  }
}
