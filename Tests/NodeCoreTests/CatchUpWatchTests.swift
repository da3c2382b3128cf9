import CoreKit
import GossipCore
import NodeCore
import Primitives
import Records
import Testing

/// When a node counts as caught up with the lanes and the Raft log.
struct CatchUpWatchTests {
  private var watch = CatchUpWatch()
  private var cluster: Cluster
  private let leader: Int
  private let follower: Int
  private let third: Int

  init() throws {
    cluster = try Cluster(3)
    leader = try cluster.elect()
    cluster.advance(milliseconds: 500)
    (follower, third) = ((leader + 1) % 3, (leader + 2) % 3)
  }

  private mutating func look() -> CatchUpWatch.Lag? {
    watch.look(at: cluster.machines[follower], now: cluster.now)
  }

  /// Lets a peer tell the follower how far it holds a lane that the follower lacks.
  private mutating func greet(from peer: Int, bundles: UInt64 = 0) {
    let id = ClusterID(digest: Digest(words: 1, 2, 3, 4))
    let lane = LaneID(digest: Digest(words: 9, 9, 9, 9))
    let hello = GossipMessage.Hello(
      version: GossipMessage.version, cluster: id, swarm: SwarmID(named: "tests", in: id),
      progress: bundles == 0
        ? [] : [LaneProgress(lane: lane, applied: bundles, synced: bundles, mark: 1)])
    cluster.handle(
      .swarm(.main, .received(.hello(hello), from: cluster.peer(follower, peer))), at: follower)
  }

  @Test func `a node that has not heard a leader has not caught up`() throws {
    var fresh = CatchUpWatch()
    #expect(fresh.look(at: try Cluster(3).machines[0], now: .origin) == .raftLog)
  }

  @Test mutating func `a node that has just started needs enough voters without itself`() {
    #expect(look() == .peers(heard: 0, needed: 2))
    greet(from: leader)
    #expect(look() == .peers(heard: 1, needed: 2))
    #expect(!watch.isCaughtUp && watch.completeAsOf == nil)
    greet(from: third)
    #expect(look() == nil)
    #expect(watch.isCaughtUp && watch.completeAsOf == cluster.now)
  }

  @Test mutating func `it waits for what peers have, and a peer that leaves does not count`() {
    greet(from: leader)
    greet(from: third, bundles: 3)
    #expect(look() == .lanes)
    cluster.handle(.disconnected(cluster.peer(follower, third)), at: follower)
    #expect(look() == .peers(heard: 1, needed: 2))
  }

  @Test mutating func `it catches up again after a partition, with its own disk as one copy`() {
    for peer in [leader, third] { greet(from: peer) }
    #expect(look() == nil)
    let complete = watch.completeAsOf
    cluster.handle(.disconnected(cluster.peer(follower, third)), at: follower)
    cluster.isolated = [follower]
    cluster.advance(milliseconds: 3_000)
    #expect(look() == nil)
    cluster.advance(milliseconds: 3_000)
    #expect(look() == .raftLog)
    cluster.isolated = []
    cluster.advance(milliseconds: 2_000)
    #expect(look() == nil)
    #expect(watch.completeAsOf == complete)
  }
}
