import Primitives
import RaftCore
import Records
import Testing

@Suite struct LivenessTests {
  private static func convergedCluster(_ seed: UInt64, _ count: Int) throws -> (
    SimulatedCluster, Int
  ) {
    let world = SimulatedCluster(seed: seed, count: count)
    let all = world.machines.indices.map { $0 }
    #expect(world.run(atMost: 1_500) { world.leader != nil && world.isConverged(all) })
    world.run(milliseconds: 200)
    return (world, try #require(world.leader))
  }

  /// Returns whether a leader other than `old` is established within `limit` ms and then commits.
  private static func recovers(_ world: SimulatedCluster, without old: Int, atMost limit: UInt64)
    -> Bool
  {
    let initialCommit = world.checker.commit
    let hasLeader = world.run(atMost: limit) {
      guard let leader = world.leader, leader != old else { return false }
      return world.machines[leader].raft?.isTermEstablished == true
    }
    if let leader = world.leader { world.propose(leader, "after") }
    return hasLeader && world.run(atMost: 500) { world.checker.commit > initialCommit + 1 }
  }

  @Test(arguments: 0..<8) func `after the leader is partitioned`(seed: UInt64) throws {
    let (world, leader) = try Self.convergedCluster(seed, 3)
    world.partition([[leader], [0, 1, 2].filter { $0 != leader }])
    #expect(Self.recovers(world, without: leader, atMost: 600))
    world.heal()
    #expect(world.run(atMost: 500) { world.isConverged([0, 1, 2]) })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test(arguments: 0..<8) func `B6: when the leader reaches one follower that reaches all`(
    seed: UInt64
  ) throws {
    let (world, leader) = try Self.convergedCluster(seed, 5)
    let others = (0..<5).filter { $0 != leader }
    let bridge = others[Int(seed) % 4]
    var links = [(leader, bridge)]
    for one in others { for two in others where one < two { links.append((one, two)) } }
    world.connect(only: links)
    #expect(Self.recovers(world, without: leader, atMost: 1_200))
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test(arguments: 0..<8) func `B6: when the leader and one follower reach only a hub node`(
    seed: UInt64
  ) throws {
    let (world, leader) = try Self.convergedCluster(seed, 5)
    let others = (0..<5).filter { $0 != leader }
    let (leaf, hub) = (others[0], others[1])
    let core = Array(others.dropFirst())
    var links = [(leader, hub), (leaf, hub)]
    for one in core { for two in core where one < two { links.append((one, two)) } }
    world.connect(only: links)
    #expect(Self.recovers(world, without: leader, atMost: 1_200))
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test(arguments: 0..<8) func `when only the leader's outbound messages are lost`(
    seed: UInt64
  ) throws {
    let (world, leader) = try Self.convergedCluster(seed, 3)
    for other in 0..<3 where other != leader { world.blockLink(from: leader, to: other) }
    #expect(Self.recovers(world, without: leader, atMost: 900))
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test(arguments: 0..<8) func `when only the leader's inbound messages are lost`(
    seed: UInt64
  ) throws {
    let (world, leader) = try Self.convergedCluster(seed, 3)
    for other in 0..<3 where other != leader { world.blockLink(from: other, to: leader) }
    #expect(Self.recovers(world, without: leader, atMost: 900))
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test(arguments: 0..<8) func `within the top-ranked follower's election timeout after a crash`(
    seed: UInt64
  ) throws {
    let (world, leader) = try Self.convergedCluster(seed, 5)
    world.crash(leader)
    // Base timeout, jitter, two round trips and two fsyncs.
    #expect(Self.recovers(world, without: leader, atMost: 180))
  }

  @Test(arguments: 0..<16) func `immediately after a crash hint`(seed: UInt64) throws {
    let (world, leader) = try Self.convergedCluster(seed, 5)
    world.crash(leader)
    world.run(milliseconds: 2)
    for other in 0..<5 where other != leader {
      world.inject(other, .suspectLeader(Fixture.node(leader)))
    }
    #expect(Self.recovers(world, without: leader, atMost: 30))
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `and keeps it despite a false crash hint`() throws {
    let (world, leader) = try Self.convergedCluster(2, 3)
    let term = world.machines[leader].raft?.term
    let follower = (leader + 1) % 3
    world.inject(follower, .suspectLeader(Fixture.node(leader)))
    world.run(milliseconds: 1_000)
    #expect(world.leader == leader && world.machines[leader].raft?.term == term)
  }

  @Test func `and keeps it while idle under 2% message loss`() throws {
    let (world, leader) = try Self.convergedCluster(1, 5)
    let term = world.machines[leader].raft?.term
    world.faults.loss = Ratio(1, in: 50)
    world.run(milliseconds: 8_000)
    #expect(world.leader == leader && world.machines[leader].raft?.term == term)
  }

  @Test func `and keeps it when a follower stalls for a second`() throws {
    let (world, leader) = try Self.convergedCluster(4, 3)
    let follower = (leader + 1) % 3
    let term = world.machines[leader].raft?.term
    for _ in 0..<4 {
      world.pause(follower, milliseconds: 1_000)
      world.run(milliseconds: 1_300)
    }
    #expect(world.leader == leader && world.machines[leader].raft?.term == term)
  }

  @Test func `in a single-node cluster`() throws {
    let world = SimulatedCluster(seed: 1, count: 1)
    #expect(world.run(atMost: 50) { world.leader == 0 && world.checker.commit == 1 })
    world.propose(0, "a")
    let read = world.read(0)
    world.run(milliseconds: 20)
    #expect(world.checker.commit == 2)
    #expect(world.outcomes[read] == .readable(index: 1))
    world.crash(0)
    world.start(0)
    #expect(world.run(atMost: 50) { world.checker.commit == 3 && world.isConverged([0]) })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }
}
