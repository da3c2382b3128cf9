import Primitives
import RaftCore
import Records
import Testing

/// Elections while the round trip is longer than the timeouts assume.
@Suite struct DelayStepTests {
  private static let longerLog = RaftMessage.Body.preVote(lastIndex: 9, lastTerm: 1)
  private static let grant = RaftMessage.Body.preVoteResponse(isGranted: true)

  /// Returns a pre-candidate of term 1 that has granted the pre-vote of member 2's longer log.
  private static func outranked() throws -> RaftHarness {
    var rig = try RaftHarness.follower()
    rig.campaign()
    #expect(rig.receive(longerLog, from: 2, term: 2).bodies(to: 2) == [grant])
    return rig
  }

  @Test(arguments: [3, 5, 7], [200, 500] as [UInt64])
  func `a step in delay costs one election`(count: Int, milliseconds: UInt64) throws {
    let world = SimulatedCluster(seed: 1, count: count)
    let all = Array(0..<count)
    #expect(world.run(atMost: 1_500) { world.leader != nil && world.isConverged(all) })
    world.run(milliseconds: 200)
    let term = try #require(world.machines[0].raft?.term)
    let commit = world.checker.commit
    let delay = milliseconds * 1_000_000
    world.faults.delay = delay...delay + 900_000
    world.run(milliseconds: 20 * milliseconds)
    #expect(world.isConverged(all, beyond: commit))
    #expect(world.machines.map(\.raft?.term) == all.map { _ in term + 1 })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `a pre-candidate with a quorum gives way to a longer log`() throws {
    var rig = try Self.outranked()
    rig.receive(Self.grant, from: 1, term: 2)
    #expect(rig.advance(600).sends.isEmpty && rig.raft.term == 1)
    rig.receive(.vote(lastIndex: 9, lastTerm: 1, isTransfer: false), from: 2, term: 2)
    #expect(rig.sync().bodies(to: 2) == [.voteResponse(isGranted: true)])
  }

  @Test(arguments: 0..<3) func `between equal logs the higher ID gives way`(number: Int) throws {
    let rival = (number + 1) % 3
    var rig = try RaftHarness(number)
    rig.campaign()
    rig.receive(.preVote(lastIndex: 0, lastTerm: 0), from: rival, term: 1)
    rig.receive(Self.grant, from: rival, term: 1)
    #expect(rig.raft.role == (Fixture.id(rival) < Fixture.id(number) ? .preCandidate : .candidate))
  }

  @Test func `the wait lasts while grants of earlier rounds arrive`() throws {
    var rig = try Self.outranked()
    for _ in 0..<4 {
      rig.receive(Self.grant, from: 1, term: 2)
      #expect(rig.advance(500).sends.isEmpty)
    }
    #expect(rig.raft.term == 1)
  }

  @Test func `a deaf rival delays a campaign only once`() throws {
    var rig = try Self.outranked()
    rig.receive(Self.grant, from: 1, term: 2)
    #expect(rig.advance(650).bodies(to: 1) == [.preVote(lastIndex: 0, lastTerm: 0)])
    rig.receive(Self.longerLog, from: 2, term: 2)
    rig.receive(Self.grant, from: 1, term: 2)
    #expect(rig.raft.role == .candidate)
  }

  @Test func `a rival that has stopped asking delays no campaign`() throws {
    var rig = try Self.outranked()
    rig.advance(600)
    rig.receive(Self.grant, from: 1, term: 2)
    #expect(rig.raft.role == .candidate)
  }

  @Test func `a rival that asked first and failed delays no campaign`() throws {
    var rig = try RaftHarness.follower()
    rig.advance(140)
    #expect(rig.receive(Self.longerLog, from: 2, term: 2).bodies(to: 2) == [Self.grant])
    rig.campaign()
    rig.receive(Self.grant, from: 1, term: 2)
    #expect(rig.raft.role == .candidate)
  }

  @Test func `a rival delays no campaign after a crash hint`() throws {
    var rig = try RaftHarness.follower()
    rig.step(.suspectLeader(Fixture.node(1)))
    rig.receive(Self.longerLog, from: 2, term: 2)
    rig.receive(Self.grant, from: 2, term: 2)
    #expect(rig.raft.role == .candidate)
  }

  @Test func `late votes elect a leader, which waits as long for its first responses`() throws {
    var rig = try RaftHarness.follower()
    rig.campaign()
    rig.receive(Self.grant, from: 1, term: 2)
    rig.sync()
    rig.advance(1_000)
    #expect(rig.raft.role == .preCandidate)
    rig.receive(.voteResponse(isGranted: true), from: 1, term: 2)
    rig.advance(1_990)
    #expect(rig.raft.role == .leader && rig.raft.term == 2)
    #expect(rig.advance(20).notices.contains(.quorumLost(term: 2)))
  }

  @Test(arguments: [false, true])
  func `duplicate votes do not elect a former leader again`(restarts: Bool) throws {
    var rig = try RaftHarness.leader()
    if restarts { rig = try RaftHarness(recovery: rig.disk.recovery) }
    rig.advance(500)
    #expect(rig.raft.role == .preCandidate && rig.raft.term == 1)
    for voter in 1...2 { rig.receive(.voteResponse(isGranted: true), from: voter) }
    #expect(rig.raft.role == .preCandidate)
  }

  @Test func `a pre-candidate asks a voter as soon as it connects`() throws {
    var rig = try RaftHarness.follower()
    #expect(rig.step(.connected(Fixture.id(2))).sends.isEmpty)
    rig.campaign()
    let effects = rig.step(.connected(Fixture.id(2)))
    #expect(effects.bodies(to: 2) == [.preVote(lastIndex: 0, lastTerm: 0)])
    #expect(effects.sends.map(\.term) == [2])
  }
}
