import RaftCore
import Testing

/// Vote requests and their responses are datagrams, which the network may drop.
@Suite struct LostVoteTests {
  private static let request = RaftMessage.Body.vote(lastIndex: 0, lastTerm: 0, isTransfer: false)
  private static let grant = RaftMessage.Body.voteResponse(isGranted: true)

  /// Returns a candidate of term 2, among five voters.
  private func candidate() throws -> RaftHarness {
    var rig = try RaftHarness.follower(voters: [0, 1, 2, 3, 4])
    rig.campaign()
    for voter in 1...2 { rig.receive(.preVoteResponse(isGranted: true), from: voter, term: 2) }
    try #require(rig.raft.role == .candidate)
    return rig
  }

  @Test func `a candidate asks again until a voter grants its vote`() throws {
    var rig = try candidate()
    rig.sync()
    rig.receive(Self.grant, from: 1)
    let effects = rig.advance(60)
    #expect(effects.bodies(to: 1).isEmpty)
    #expect(effects.bodies(to: 2) == [Self.request, Self.request])
    rig.receive(Self.grant, from: 2)
    #expect(rig.raft.role == .leader && rig.raft.term == 2)
    #expect(!rig.advance(60).bodies(to: 3).contains(Self.request))
  }

  @Test(arguments: [false, true])
  func `a candidate stops asking at its timeout`(isDiskHung: Bool) throws {
    var rig = try candidate()
    if !isDiskHung { rig.sync() }
    rig.advance(1_000)
    #expect(!rig.advance(1_000).bodies(to: 2).contains(Self.request))
  }

  @Test func `a voter repeats its vote, and a deaf candidate does not hold it back`() throws {
    var rig = try RaftHarness()
    rig.receive(Self.request, from: 1, term: 1)
    #expect(rig.sync().bodies(to: 1) == [Self.grant])
    for _ in 0..<20 {
      rig.advance(30)
      #expect(rig.receive(Self.request, from: 1).bodies(to: 1) == [Self.grant])
    }
    #expect(rig.raft.role == .preCandidate && rig.raft.term == 1)
  }
}
