import Primitives
import RaftCore
import Records
import Testing

/// Regression tests for election bugs found in other Raft implementations.
@Suite struct ElectionBugTests {
  @Test func `B1: a configuration change requires a committed entry of the current term`() throws {
    var rig = try RaftHarness.leader()
    let change = RaftEvent.changeConfiguration(Fixture.change(voters: [0, 1, 2, 3]), requestID: 1)
    #expect(rig.step(change).outcomes == [.busy])
    rig.sync()
    #expect(rig.step(change).outcomes == [.busy])
    rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 1)
    #expect(rig.step(change).outcomes == [.appended(term: 1, index: 2)])
    // Only one change may be in progress.
    let another = RaftEvent.changeConfiguration(Fixture.change(voters: [0, 1]), requestID: 2)
    #expect(rig.step(another).outcomes == [.busy])
  }

  @Test func `B2: a configuration takes effect on append and is reverted on truncation`() throws {
    var rig = try RaftHarness.follower()
    let joint = Fixture.configuration(voters: [0, 3, 4], outgoing: [0, 1, 2])
    rig.append([Fixture.entry(1, term: 1), Fixture.entry(2, term: 1, joint)], after: 0, term: 0)
    rig.sync()
    #expect(rig.raft.configuration == joint && rig.raft.commit == 0)
    // The campaign contacts both voter sets and needs a majority of each.
    let recipients = Set(rig.campaign().sends.map(\.to))
    #expect(recipients == Set([1, 2, 3, 4].map { Fixture.id($0) }))
    rig.receive(.preVoteResponse(isGranted: true), from: 1, term: 2)
    rig.receive(.preVoteResponse(isGranted: true), from: 2, term: 2)
    #expect(rig.raft.role == .preCandidate)
    rig.receive(.preVoteResponse(isGranted: true), from: 3, term: 2)
    #expect(rig.raft.role == .candidate)
    // A leader without that entry truncates it.
    rig.append([Fixture.entry(2, term: 3)], after: 1, term: 1, from: 2, inTerm: 3)
    #expect(rig.raft.configuration == Fixture.configuration(voters: [0, 1, 2]))
  }

  @Test func `B3: a stale pre-vote is rejected with the higher term, which the sender adopts`()
    throws
  {
    var rig = try RaftHarness.follower()
    rig.advance(1_000)
    rig.receive(.vote(lastIndex: 0, lastTerm: 0, isTransfer: false), from: 2, term: 9)
    let effects = rig.receive(.preVote(lastIndex: 5, lastTerm: 5), from: 1, term: 6)
    #expect(effects.bodies(to: 1) == [.preVoteResponse(isGranted: false)])
    #expect(effects.sends.first?.term == 9)

    var lagging = try RaftHarness.follower()
    lagging.campaign()
    #expect(lagging.raft.role == .preCandidate)
    lagging.receive(.preVoteResponse(isGranted: false), from: 2, term: 9)
    #expect(lagging.raft.term == 9 && lagging.raft.role == .follower)
    #expect(lagging.raft.nextDeadline != nil)
  }

  @Test(arguments: 0..<8) func `B3: a longer log wins over a shorter log with a higher term`(
    seed: UInt64
  ) {
    var higherTerm = ControlRecovery(raftIncarnation: 0)
    higherTerm.hardState = RaftHardState(term: 10)
    higherTerm.entries = [Fixture.entry(1, term: 1)]
    var lowerTerm = ControlRecovery(raftIncarnation: 0)
    lowerTerm.hardState = RaftHardState(term: 5)
    lowerTerm.entries = [Fixture.entry(1, term: 1), Fixture.entry(2, term: 5)]
    let world = SimulatedCluster(seed: seed, count: 3, disks: [higherTerm, lowerTerm])
    world.crash(2)
    #expect(world.run(atMost: 2_000) { world.leader == 1 && world.isConverged([0, 1], beyond: 2) })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `B4: a pre-vote changes no state and its grant does not count as a vote`() throws {
    var rig = try RaftHarness.follower()
    rig.advance(140)
    let before = (rig.raft.term, rig.raft.leader, rig.raft.nextDeadline)
    let effects = rig.receive(.preVote(lastIndex: 9, lastTerm: 9), from: 2, term: 2)
    #expect(effects.bodies(to: 2) == [.preVoteResponse(isGranted: true)])
    #expect(effects.write == nil)
    #expect(before == (rig.raft.term, rig.raft.leader, rig.raft.nextDeadline))

    var candidate = try RaftHarness.follower()
    candidate.campaign()
    candidate.receive(.preVoteResponse(isGranted: true), from: 1, term: 2)
    #expect(candidate.raft.role == .candidate)
    candidate.sync()
    // The second pre-vote grant arrives late and must not count as a vote.
    candidate.receive(.preVoteResponse(isGranted: true), from: 2, term: 2)
    candidate.receive(.preVoteResponse(isGranted: true), from: 2, term: 3)
    #expect(candidate.raft.role == .candidate)
  }

  @Test func `B5: a follower grants a pre-vote to its current leader`() throws {
    var rig = try RaftHarness.follower()
    rig.advance(10)
    let own = rig.receive(.preVote(lastIndex: 0, lastTerm: 0), from: 1, term: 2)
    #expect(own.bodies(to: 1) == [.preVoteResponse(isGranted: true)])
    let other = rig.receive(.preVote(lastIndex: 0, lastTerm: 0), from: 2, term: 2)
    #expect(other.bodies(to: 2) == [.preVoteResponse(isGranted: false)])
  }

  @Test func `B6: a leader that loses its quorum stops sending leader messages`() throws {
    var rig = try RaftHarness.establishedLeader(voters: [0, 1, 2, 3, 4])
    rig.step(.read(requestID: 1))
    var quorumLost = false
    for _ in 0..<60 {
      // One follower acknowledges every heartbeat, like a bridge node in a partial partition.
      var effects = rig.advance(5)
      for body in effects.bodies(to: 1) {
        if case .heartbeat(let heartbeat) = body {
          effects = rig.receive(
            .heartbeatResponse(round: heartbeat.round, isBehind: false), from: 1)
        }
      }
      if rig.raft.role != .leader { quorumLost = true }
      if quorumLost {
        rig.receive(.readIndex(context: 5), from: 1)
        rig.receive(.probe, from: 1)
        #expect(!effects.hasLeaderTraffic)
      }
    }
    #expect(quorumLost)
  }

  @Test(arguments: 0..<6)
  func `B7: an election succeeds after a leader removes itself and crashes`(
    seed: UInt64
  ) {
    let joint = Fixture.configuration(voters: [1], outgoing: [0])
    let final = Fixture.configuration(voters: [1])
    var removed = ControlRecovery(raftIncarnation: 0)
    removed.hardState = RaftHardState(term: 1, vote: Fixture.id(0), commit: 2)
    removed.entries = [
      Fixture.entry(1, term: 1), Fixture.entry(2, term: 1, joint), Fixture.entry(3, term: 1, final),
    ]
    var other = ControlRecovery(raftIncarnation: 0)
    other.hardState = RaftHardState(term: 1, commit: 1)
    other.entries = Array(removed.entries.prefix(2))
    let world = SimulatedCluster(seed: seed, count: 2, voters: 1, disks: [removed, other])
    #expect(world.run(atMost: 3_000) { world.leader == 1 && world.isConverged([1], beyond: 3) })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `B8: a leadership transfer skips the pre-vote and overrides leader stickiness`() throws
  {
    var target = try RaftHarness.follower()
    target.advance(5)
    let effects = target.receive(.timeoutNow, from: 1)
    #expect(target.raft.role == .candidate && target.raft.term == 2)
    #expect(
      effects.bodies(to: 2) == [.vote(lastIndex: 0, lastTerm: 0, isTransfer: true)])

    var sticky = try RaftHarness.follower()
    sticky.advance(5)
    sticky.receive(.vote(lastIndex: 0, lastTerm: 0, isTransfer: false), from: 2, term: 2)
    #expect(sticky.raft.term == 1)
    sticky.receive(.vote(lastIndex: 0, lastTerm: 0, isTransfer: true), from: 2, term: 2)
    #expect(sticky.sync().bodies(to: 2) == [.voteResponse(isGranted: true)])
  }

  @Test(arguments: 0..<6) func `B8: a leadership transfer succeeds while heartbeats continue`(
    seed: UInt64
  ) throws {
    let world = SimulatedCluster(seed: seed, count: 3)
    #expect(world.run(atMost: 1_000) { world.leader != nil && world.isConverged([0, 1, 2]) })
    let old = try #require(world.leader)
    world.inject(old, .transferLeadership(nil))
    #expect(world.run(atMost: 100) { world.leader != nil && world.leader != old })
    world.run(milliseconds: 30)
    #expect(world.notices.contains { $0.machine == old && $0.notice.isTransferred })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }
}

extension RaftNotice {
  fileprivate var isTransferred: Bool {
    if case .transferred = self { return true }
    return false
  }
}
