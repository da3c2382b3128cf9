import GossipCore
import NodeCore
import Primitives
import Records
import Testing

extension SwarmRig {
  fileprivate init() throws {
    try self.init(3)
    syncMilliseconds = 2
  }

  /// Runs closed-loop writers at the first node, with think times of 0, 1, 2 … milliseconds.
  fileprivate mutating func run(writers: Int, milliseconds: Int) throws {
    var pending = try (0..<writers).map { _ in (write: try submit(), thinkTime: 0) }
    for _ in 0..<milliseconds {
      try tick()
      for writer in pending.indices where acknowledged.contains(pending[writer].write) {
        pending[writer].thinkTime += 1
        if pending[writer].thinkTime > writer { pending[writer] = (try submit(), 0) }
      }
    }
    while !pending.allSatisfy({ acknowledged.contains($0.write) }) { try tick() }
  }

  fileprivate mutating func latency(_ level: WriteLevel) throws -> UInt64 {
    let (start, write) = (now, try submit(level))
    while !acknowledged.contains(write), now < start + 100 { try tick() }
    return now - start
  }

  fileprivate func syncCount(at node: Int) -> Int { syncs.count { $0.node == node } }
}

/// The commit delay and lazy syncs, in virtual time.
struct PacingTests {
  @Test func `a lone writer has no commit delay, and peers sync each of its bundles`() throws {
    var swarm = try SwarmRig()
    for _ in 0..<100 { #expect(try swarm.latency(.local) == 2) }
    #expect(swarm.syncCount(at: 1) == 100)
  }

  @Test func `writers that return one by one share a bundle, and the last one waits once`() throws {
    var swarm = try SwarmRig()
    try swarm.run(writers: 4, milliseconds: 200)
    #expect(
      swarm.acknowledged.count > 150 && swarm.syncCount(at: 0) <= swarm.acknowledged.count / 4 + 1)
    #expect(try swarm.latency(.local) <= 6)
    #expect(try swarm.latency(.local) == 2)
  }

  @Test func `after a pause a lone writer is not delayed for earlier ones`() throws {
    var swarm = try SwarmRig()
    try swarm.run(writers: 4, milliseconds: 300)
    for _ in 0..<1_100 { try swarm.tick() }
    for _ in 0..<5 { #expect(try swarm.latency(.local) == 2 && swarm.machines[1].heldBatch == nil) }
  }

  @Test func `a pause ends lazy syncing even if several writers follow it`() throws {
    var swarm = try SwarmRig()
    try swarm.run(writers: 4, milliseconds: 300)
    for _ in 0..<1_100 { try swarm.tick() }
    let before = (own: swarm.syncCount(at: 0), peer: swarm.syncCount(at: 1))
    try swarm.run(writers: 4, milliseconds: 30)
    #expect(swarm.syncCount(at: 1) - before.peer == swarm.syncCount(at: 0) - before.own)
  }

  @Test func `futile waits back off`() throws {
    var (swarm, delayed) = (try SwarmRig(), 0)
    for _ in 0..<100 {
      try swarm.submit()
      _ = try swarm.latency(.local)
      if try swarm.latency(.local) > 2 { delayed += 1 }
    }
    #expect((1...12).contains(delayed))
  }

  @Test func `peers sync lazily, and eventually sync everything`() throws {
    var swarm = try SwarmRig()
    try swarm.run(writers: 2, milliseconds: 600)
    let (own, peer) = (swarm.syncCount(at: 0), swarm.syncCount(at: 1))
    #expect(own >= 200 && peer <= 33 + 600 / 20)
    for _ in 0..<22 { try swarm.tick() }
    #expect(swarm.machines[1].gossip.syncedFrontier == swarm.machines[1].gossip.frontier)
  }

  @Test func `a quorum write or a waiting read ends lazy syncing immediately`() throws {
    var swarm = try SwarmRig()
    try swarm.run(writers: 2, milliseconds: 150)
    for _ in 0..<2 where swarm.machines[1].heldBatch == nil { _ = try swarm.latency(.local) }
    try #require(swarm.machines[1].heldBatch != nil)
    var reading = swarm
    try reading.handle(.syncAwaited, at: 1)
    try reading.exchange()
    #expect(reading.machines[1].heldBatch == nil && reading.machines[2].heldBatch != nil)
    for _ in 0..<10 {
      try swarm.submit()
      #expect(try swarm.latency(.quorum) == 4)
    }
  }
}
