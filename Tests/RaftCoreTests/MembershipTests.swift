import Primitives
import RaftCore
import Records
import Testing

@Suite struct MembershipTests {
  @Test(arguments: 0..<6) func `replace all voters and retire the old ones`(seed: UInt64) throws {
    let world = SimulatedCluster(seed: seed, count: 6, voters: 3)
    #expect(world.run(atMost: 1_500) { world.leader != nil && world.isConverged([0, 1, 2]) })
    let old = try #require(world.leader)
    world.change(old, Fixture.change(voters: [3, 4, 5]))
    #expect(world.run(atMost: 2_000) { (world.leader ?? 0) >= 3 })
    let leader = try #require(world.leader)
    world.propose(leader, "after")
    #expect(world.run(atMost: 1_000) { world.isConverged([3, 4, 5], beyond: 4) })
    #expect(
      world.machines[leader].raft?.configuration == Fixture.configuration(voters: [3, 4, 5]))
    // Removed voters have learned of their removal and do not disrupt the leader by campaigning.
    let term = world.machines[leader].raft?.term
    for number in 0..<3 {
      #expect(world.machines[number].raft?.configuration.isVoter(Fixture.id(number)) == false)
    }
    world.run(milliseconds: 2_000)
    #expect(world.leader == leader && world.machines[leader].raft?.term == term)
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `let a learner catch up before it is promoted`() throws {
    let world = SimulatedCluster(seed: 3, count: 4, voters: 3) { settings in
      settings.snapshotAfterEntries = 10
      settings.keepEntries = 2
    }
    #expect(world.run(atMost: 1_500) { world.leader != nil && world.isConverged([0, 1, 2]) })
    let leader = try #require(world.leader)
    for number in 0..<40 {
      world.propose(leader, "\(number)")
      world.run(milliseconds: 5)
    }
    world.change(leader, Fixture.change(voters: [0, 1, 2], learners: [3]))
    #expect(world.run(atMost: 1_000) { world.isConverged([0, 1, 2, 3], beyond: 40) })
    #expect(world.machines[3].raft?.role == .follower)
    let peer = world.machines[leader].raft?.peers.first { $0.id == Fixture.id(3) }
    #expect(peer?.state == .replicate)
    // The learner serves reads with the leader's read index.
    let read = world.read(3)
    world.run(milliseconds: 60)
    #expect(world.outcomes[read].map { if case .readable = $0 { true } else { false } } == true)
    world.change(leader, Fixture.change(voters: [0, 1, 2, 3]))
    #expect(
      world.run(atMost: 1_000) {
        world.machines[3].raft?.committedConfiguration
          == Fixture.configuration(voters: [0, 1, 2, 3])
      })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `use a joint configuration that needs a majority of both voter sets`() throws {
    var rig = try RaftHarness.establishedLeader { $0.commitNoticeDelay = .milliseconds(1) }
    rig.step(.changeConfiguration(Fixture.change(voters: [0, 3, 4]), requestID: 1))
    #expect(
      rig.raft.configuration == Fixture.configuration(voters: [0, 3, 4], outgoing: [0, 1, 2]))
    rig.sync()
    rig.receive(.appendAccepted(index: 2, entryTerm: 1), from: 1)
    rig.receive(.appendAccepted(index: 2, entryTerm: 1), from: 2)
    #expect(rig.raft.commit == 1)
    rig.receive(.appendAccepted(index: 2, entryTerm: 1), from: 3)
    #expect(rig.raft.commit == 2)
    // The leader leaves the joint configuration automatically.
    #expect(rig.raft.configuration == Fixture.configuration(voters: [0, 3, 4]))
    #expect(rig.raft.lastIndex == 3)
    rig.receive(.appendAccepted(index: 3, entryTerm: 1), from: 3)
    let effects = rig.sync()
    #expect(rig.raft.commit == 3)
    // The last message to removed members commits their removal.
    #expect(effects.appends(to: 1).map(\.commit) == [3])
    #expect(rig.raft.peers.map(\.id) == [Fixture.id(3), Fixture.id(4)].sorted())
  }

  @Test func `that affect only learners need no joint configuration`() throws {
    var rig = try RaftHarness.establishedLeader()
    rig.step(.changeConfiguration(Fixture.change(voters: [0, 1, 2], learners: [5]), requestID: 1))
    #expect(rig.raft.configuration == Fixture.configuration(voters: [0, 1, 2], learners: [5]))
    let same = RaftEvent.changeConfiguration(
      Fixture.change(voters: [0, 1, 2], learners: [5]), requestID: 2)
    rig.sync()
    rig.receive(.appendAccepted(index: 2, entryTerm: 1), from: 1)
    #expect(rig.step(same).outcomes == [.busy])
  }

  @Test func `are finished by the next leader`() throws {
    var recovery = ControlRecovery(raftIncarnation: 0)
    let joint = Fixture.configuration(voters: [0, 1], outgoing: [0, 1, 2])
    recovery.hardState = RaftHardState(term: 1)
    recovery.entries = [Fixture.entry(1, term: 1), Fixture.entry(2, term: 1, joint)]
    var rig = try RaftHarness(recovery: recovery)
    rig.elect(by: [1])
    rig.sync()
    #expect(rig.raft.configuration == joint)
    rig.receive(.appendAccepted(index: 3, entryTerm: 2), from: 1)
    #expect(rig.raft.configuration == Fixture.configuration(voters: [0, 1]))
  }
}
