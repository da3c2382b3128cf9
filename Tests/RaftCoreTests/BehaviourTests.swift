import Primitives
import RaftCore
import Records
import Testing

@Suite struct BehaviourTests {
  @Test func `commits only by current-term entries, counting its own disk as one replica`() throws {
    var recovery = ControlRecovery(raftIncarnation: 0)
    recovery.hardState = RaftHardState(term: 1)
    recovery.entries = [Fixture.entry(1, term: 1)]
    var rig = try RaftHarness(recovery: recovery)
    rig.elect(by: [1])
    #expect(rig.raft.term == 2 && rig.raft.lastIndex == 2)
    // The old term's entry is on every node, but counting replicas does not commit it.
    rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 1)
    rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 2)
    #expect(rig.raft.commit == 0)
    // Both followers persist the new entry before the leader does.
    rig.receive(.appendAccepted(index: 2, entryTerm: 2), from: 1)
    rig.receive(.appendAccepted(index: 2, entryTerm: 2), from: 2)
    #expect(rig.raft.commit == 2 && rig.raft.persistedIndex == 1)

    var slow = try RaftHarness.leader()
    slow.step(.propose([1], requestID: 1))
    slow.receive(.appendAccepted(index: 2, entryTerm: 1), from: 1)
    #expect(slow.raft.commit == 0)
    slow.sync()
    #expect(slow.raft.commit == 2)
  }

  @Test func `batches one loop iteration's proposals into one append per follower`() throws {
    var rig = try RaftHarness.establishedLeader()
    var effects = RaftEffects()
    let moment = Fixture.moment(instant: rig.now)
    for number in 0..<100 {
      rig.raft.handle(.propose([UInt8(number)], requestID: 1), at: moment, into: &effects)
    }
    rig.raft.handle(.turnEnded, at: moment, into: &effects)
    #expect(effects.appends(to: 1).map(\.entries.count) == [100])
    #expect(effects.appends(to: 2).map(\.entries.count) == [100])
    #expect(effects.write?.entries.count == 100)
  }

  @Test func `limits the appends in flight`() throws {
    var rig = try RaftHarness.establishedLeader { settings in
      settings.entriesBytesPerMessageMax = 100
      settings.inflightMessagesMax = 4
    }
    var sent = 0
    for number in 0..<10 {
      sent += rig.step(.propose([UInt8(number)], requestID: 1)).appends(to: 1)
        .count { !$0.entries.isEmpty }
    }
    #expect(sent == 4)
    // A heartbeat response from a lagging follower triggers an empty append to detect losses.
    let probe = rig.receive(.heartbeatResponse(round: 1, isBehind: false), from: 1).appends(to: 1)
    #expect(probe.map(\.entries.count) == [0] && probe.map(\.previousIndex) == [5])
    let more = rig.receive(.appendAccepted(index: 5, entryTerm: 1), from: 1).appends(to: 1)
    #expect(more.first?.previousIndex == 5 && more.reduce(0) { $0 + $1.entries.count } == 6)
  }

  @Test func `backtracks over conflicting entries in one step per term`() throws {
    var recovery = ControlRecovery(raftIncarnation: 0)
    recovery.hardState = RaftHardState(term: 5)
    recovery.entries = (1...40).map { Fixture.entry($0, term: $0 <= 10 ? 1 : 5) }
    var rig = try RaftHarness(recovery: recovery)
    rig.elect(by: [1])
    let response = rig.receive(
      .appendRejected(previousIndex: 40, hintIndex: 30, hintTerm: 3), from: 2)
    #expect(response.appends(to: 2).map(\.previousIndex) == [10])
  }

  @Test func `drops proposals beyond the limit on uncommitted bytes`() throws {
    var rig = try RaftHarness.establishedLeader { $0.uncommittedBytesMax = 200 }
    let payload = [UInt8](repeating: 1, count: 76)
    #expect(rig.step(.propose(payload, requestID: 1)).outcomes == [.appended(term: 1, index: 2)])
    #expect(rig.step(.propose(payload, requestID: 2)).outcomes == [.appended(term: 1, index: 3)])
    #expect(rig.step(.propose([1], requestID: 3)).outcomes == [.dropped])
    rig.sync()
    rig.receive(.appendAccepted(index: 3, entryTerm: 1), from: 1)
    #expect(rig.step(.propose([1], requestID: 4)).outcomes == [.appended(term: 1, index: 4)])
    #expect(
      try RaftHarness.follower().outcomesAfter(.propose([1], requestID: 1)) == [
        .notLeader(leader: Fixture.id(1))
      ])
  }

  @Test func `rejects proposals during a leadership transfer and stays leader if it fails`() throws
  {
    var rig = try RaftHarness.establishedLeader()
    let effects = rig.step(.transferLeadership(Fixture.id(2)))
    #expect(effects.bodies(to: 2).contains(.timeoutNow))
    #expect(rig.step(.propose([1], requestID: 1)).outcomes == [.busy])
    var notices: [RaftNotice] = []
    for _ in 0..<20 {
      rig.receive(.heartbeatResponse(round: 1, isBehind: false), from: 1)
      notices += rig.advance(10).notices
    }
    #expect(notices.contains(.transferAborted(to: Fixture.id(2))))
    #expect(rig.step(.propose([1], requestID: 2)).outcomes == [.appended(term: 1, index: 2)])
  }

  @Test func `transfers leadership to the most up-to-date follower, once it has caught up`() throws
  {
    var rig = try RaftHarness.establishedLeader()
    rig.step(.propose([1], requestID: 1))
    rig.sync()
    #expect(rig.step(.transferLeadership(Fixture.id(1))).bodies(to: 1).isEmpty)
    let effects = rig.receive(.appendAccepted(index: 2, entryTerm: 1), from: 1)
    #expect(effects.bodies(to: 1).contains(.timeoutNow))

    var best = try RaftHarness.establishedLeader()
    best.step(.propose([1], requestID: 1))
    best.sync()
    best.receive(.appendAccepted(index: 2, entryTerm: 1), from: 2)
    #expect(best.step(.transferLeadership(nil)).bodies(to: 2).contains(.timeoutNow))
  }

  @Test func `fails pending reads when it loses leadership`() throws {
    var rig = try RaftHarness.establishedLeader()
    rig.step(.read(requestID: 8))
    let lost = rig.receive(.voteResponse(isGranted: false), from: 1, term: 7)
    #expect(lost.outcomes == [.readFailed(leader: nil)])
    #expect(rig.step(.read(requestID: 9)).outcomes == [.readFailed(leader: nil)])
  }

  @Test func `serves a follower read once the leader's read index is applied`() throws {
    var rig = try RaftHarness.follower()
    rig.append(
      [Fixture.entry(1, term: 1), Fixture.entry(2, term: 1)], after: 0, term: 0, commit: 1)
    let requests = rig.step(.read(requestID: 1)).bodies(to: 1)
    guard case .readIndex(let context)? = requests.first else {
      Issue.record("asked \(requests)")
      return
    }
    let early = rig.receive(.readIndexResponse(context: context, index: 2), from: 1)
    #expect(early.responses.isEmpty)
    let late = rig.append([], after: 2, term: 1, commit: 2)
    #expect(late.outcomes == [.readable(index: 2)])
    // A pending read fails when the leader disconnects.
    rig.step(.read(requestID: 2))
    #expect(rig.step(.disconnected(Fixture.id(1))).outcomes == [.readFailed(leader: Fixture.id(1))])
  }

  @Test func `responds to ReadIndex after a commit in its term and a heartbeat round`() throws {
    var rig = try RaftHarness.leader()
    let early = rig.receive(.readIndex(context: 77), from: 2)
    #expect(early.round(to: 1) == nil)
    rig.sync()
    let established = rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 1)
    let round = try #require(established.round(to: 1))
    let response = rig.receive(.heartbeatResponse(round: round, isBehind: false), from: 1)
    #expect(response.bodies(to: 2) == [.readIndexResponse(context: 77, index: 1)])
  }

  @Test(
    arguments: [(100, 60...70), (400, 18...22), (1_000, 12...15)] as [(UInt64, ClosedRange<Int>)])
  func `sends fewer heartbeats over a long round trip`(
    milliseconds: UInt64, expected: ClosedRange<Int>
  ) throws {
    var rig = try RaftHarness.establishedLeader { $0.electionBase = .seconds(100) }
    rig.step(.measured(roundTrip: .milliseconds(milliseconds)))
    let count = rig.advance(1_000).sends.count { $0.to == Fixture.id(1) && $0.isLeaderTraffic }
    #expect(expected.contains(count))
  }

  @Test func `sends heartbeats often under load and less often when idle`() throws {
    var rig = try RaftHarness.establishedLeader { $0.electionBase = .seconds(100) }
    func heartbeatCount(_ milliseconds: UInt64) -> Int {
      rig.advance(milliseconds).sends.count { $0.to == Fixture.id(1) && $0.isLeaderTraffic }
    }
    #expect((60...70).contains(heartbeatCount(1_000)))
    #expect((12...15).contains(heartbeatCount(1_000)))
    rig.step(.propose([1], requestID: 1))
    #expect((19...22).contains(heartbeatCount(300)))
  }

  @Test func `probes a silent leader, which responds immediately with a heartbeat`() throws {
    var rig = try RaftHarness.follower()
    #expect(rig.advance(55).bodies(to: 1).isEmpty)
    #expect(rig.advance(45).bodies(to: 1) == [.probe, .probe, .probe])
    var leader = try RaftHarness.establishedLeader()
    #expect(leader.receive(.probe, from: 2).round(to: 2) != nil)
  }

  @Test func `staggers election timeouts by rank and randomizes them after a failed round`() throws
  {
    for (ranks, wait) in [([0, 2], 150...160), ([2, 0], 180...190)] {
      var rig = try RaftHarness.follower()
      rig.receiveHeartbeat(ranks: ranks)
      let start = rig.now
      rig.campaign()
      let waited = Int(rig.now.since(start).nanoseconds / 1_000_000)
      #expect((wait as ClosedRange<Int>).contains(waited))
    }
    var rig = try RaftHarness.follower()
    rig.campaign()
    var waits: Set<UInt64> = []
    for _ in 0..<12 {
      let start = rig.now
      let due = try #require(rig.raft.nextDeadline)
      rig.advance(due.since(start).nanoseconds / 1_000_000 + 1)
      waits.insert(due.since(start).nanoseconds / 1_000_000)
    }
    #expect(waits.count > 8 && waits.allSatisfy { (149...311).contains($0) })
  }

  @Test func `acts on at most one crash hint per 100 ms`() throws {
    var rig = try RaftHarness.follower()
    #expect(rig.step(.suspectLeader(Fixture.node(2))).sends.isEmpty)
    let first = rig.step(.suspectLeader(Fixture.node(1)))
    #expect(first.notices.contains(.leaderForgotten(Fixture.id(1))))
    #expect(
      first.sends.map(\.body) == Array(repeating: .preVote(lastIndex: 0, lastTerm: 0), count: 2))
    rig.receiveHeartbeat()
    #expect(rig.step(.suspectLeader(Fixture.node(1))).notices.isEmpty)
    rig.advance(60)
    rig.receiveHeartbeat()
    rig.advance(45)
    #expect(!rig.step(.suspectLeader(Fixture.node(1))).notices.isEmpty)
  }

  @Test func `does not suspect the leader because of its own stall`() throws {
    var rig = try RaftHarness.follower()
    let effects = rig.stall(400)
    #expect(rig.raft.role == .follower && rig.raft.leader == Fixture.id(1))
    #expect(effects.notices.contains { if case .stalled = $0 { true } else { false } })
    // The heartbeat queued during the stall is handled now.
    rig.receiveHeartbeat()
    #expect(rig.raft.leader == Fixture.id(1))
    // A process that stalls repeatedly must still time out eventually.
    for _ in 0..<4 { rig.stall(200) }
    #expect(rig.raft.role == .preCandidate)
  }
}

extension RaftHarness {
  fileprivate func outcomesAfter(_ event: RaftEvent) -> [RaftOutcome] {
    var copy = self
    return copy.step(event).outcomes
  }
}
