import CoreKit
import GossipCore
import NodeCore
import Primitives
import Records
import Testing

/// The conditions under which a node counts as caught up with the lanes and the Raft log.
struct CatchUpWatchTests {
  private var watch = CatchUpTracker()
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

  private mutating func check() -> CatchUpTracker.Lag? {
    watch.check(at: cluster.machines[follower], now: cluster.now)
  }

  /// Delivers a hello to the follower with the peer's progress in a lane that the follower lacks.
  private mutating func receiveHello(from peer: Int, bundles: UInt64 = 0) {
    let id = ClusterID(digest: Digest(words: 1, 2, 3, 4))
    let lane = LaneID(digest: Digest(words: 9, 9, 9, 9))
    let hello = GossipMessage.Hello(
      version: GossipMessage.version, cluster: id, swarm: SwarmID(named: "tests", in: id),
      progress: bundles == 0
        ? [] : [LaneProgress(lane: lane, applied: bundles, synced: bundles, fingerprint: 1)])
    cluster.handle(
      .swarm(.main, .received(.hello(hello), from: cluster.peer(follower, peer))), at: follower)
  }

  @Test func `a node that has not heard from a leader is not caught up`() throws {
    var fresh = CatchUpTracker()
    #expect(fresh.check(at: try Cluster(3).machines[0], now: .origin) == .raftLog)
  }

  @Test mutating func `a newly started node needs a quorum of voters other than itself`() {
    #expect(check() == .peers(reported: 0, needed: 2))
    receiveHello(from: leader)
    #expect(check() == .peers(reported: 1, needed: 2))
    #expect(!watch.isCaughtUp && watch.completeAsOf == nil)
    receiveHello(from: third)
    #expect(check() == nil)
    #expect(watch.isCaughtUp && watch.completeAsOf == cluster.now)
  }

  @Test mutating func `a node waits for its peers' bundles, and disconnected peers do not count`() {
    receiveHello(from: leader)
    receiveHello(from: third, bundles: 3)
    #expect(check() == .lanes)
    cluster.handle(.disconnected(cluster.peer(follower, third)), at: follower)
    #expect(check() == .peers(reported: 1, needed: 2))
  }

  @Test mutating func `a node catches up after a partition, counting its own disk as one copy`() {
    for peer in [leader, third] { receiveHello(from: peer) }
    #expect(check() == nil)
    let complete = watch.completeAsOf
    cluster.handle(.disconnected(cluster.peer(follower, third)), at: follower)
    cluster.isolated = [follower]
    cluster.advance(milliseconds: 3_000)
    #expect(check() == nil)
    cluster.advance(milliseconds: 3_000)
    #expect(check() == .raftLog)
    cluster.isolated = []
    cluster.advance(milliseconds: 2_000)
    #expect(check() == nil)
    #expect(watch.completeAsOf == complete)
  }
}
