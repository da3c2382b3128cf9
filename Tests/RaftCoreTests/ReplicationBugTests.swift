import Primitives
import RaftCore
import Records
import Testing

/// Regression tests for replication and recovery bugs found in other Raft implementations.
@Suite struct ReplicationBugTests {
  @Test func `B9: the term is durable with or before its entries`() throws {
    var rig = try RaftHarness.follower()
    let effects = rig.append([Fixture.entry(1, term: 4)], after: 0, term: 0, inTerm: 4)
    #expect(effects.write?.hardState?.term == 4)
    #expect(effects.write?.entries.map(\.term) == [4])
    #expect(effects.bodies(to: 1).isEmpty)
    #expect(rig.sync().bodies(to: 1) == [.appendAccepted(index: 1, entryTerm: 4)])
  }

  @Test func `B9: a stale fsync of entries that were replaced and re-appended is ignored`() throws {
    var rig = try RaftHarness.follower()
    let first = [Fixture.entry(1, term: 1, "a"), Fixture.entry(2, term: 1, "b")]
    rig.append(first, after: 0, term: 0)
    let before = rig.disk.pendingCount
    rig.append([Fixture.entry(1, term: 2, "c")], after: 0, term: 0, from: 2, inTerm: 2)
    rig.append(first, after: 0, term: 0, inTerm: 3)
    #expect(rig.disk.pendingCount == before + 2)
    // Only the first write is durable: the log holds identical entries again, but they are not
    // synced.
    let early = rig.sync(through: 2)
    #expect(rig.raft.persistedIndex == 0)
    #expect(early.bodies(to: 1).isEmpty)
    rig.sync(through: 3)
    #expect(rig.raft.persistedIndex == 0)
    #expect(rig.sync().bodies(to: 1) == [.appendAccepted(index: 2, entryTerm: 1)])
  }

  @Test func `B9: an acknowledgement with a mismatched entry term is ignored`() throws {
    var rig = try RaftHarness.leader()
    rig.sync()
    rig.receive(.appendAccepted(index: 1, entryTerm: 0), from: 1)
    #expect(rig.raft.commit == 0)
    rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 1)
    #expect(rig.raft.commit == 1)
  }

  @Test func `B9: a vote is sent only once it is durable`() throws {
    var rig = try RaftHarness()
    let effects = rig.receive(
      .vote(lastIndex: 0, lastTerm: 0, isTransfer: false), from: 1, term: 3)
    #expect(effects.bodies(to: 1).isEmpty)
    #expect(effects.write?.hardState == RaftHardState(term: 3, vote: Fixture.id(1)))
    #expect(rig.sync().bodies(to: 1) == [.voteResponse(isGranted: true)])
    // It has already voted, so it rejects a second candidate.
    let other = rig.receive(.vote(lastIndex: 9, lastTerm: 2, isTransfer: true), from: 2, term: 3)
    #expect(other.bodies(to: 2) == [.voteResponse(isGranted: false)])
  }

  @Test func `B9: a vote waits for its own fsync even if its term is already durable`() throws {
    var rig = try RaftHarness.follower()
    rig.append([Fixture.entry(1, term: 1)], after: 0, term: 0)
    rig.advance(1_000)
    rig.receive(.vote(lastIndex: 0, lastTerm: 0, isTransfer: false), from: 1, term: 5)
    rig.sync()
    #expect(rig.disk.recovery.hardState == RaftHardState(term: 5, vote: nil))
    let effects = rig.receive(.vote(lastIndex: 1, lastTerm: 1, isTransfer: false), from: 2)
    #expect(effects.write?.hardState?.vote == Fixture.id(2))
    #expect(effects.bodies(to: 2).isEmpty)
    #expect(rig.sync().bodies(to: 2) == [.voteResponse(isGranted: true)])
  }

  @Test func `B9: durable entries are acknowledged only once the term is durable too`() throws {
    var rig = try RaftHarness.follower()
    rig.append([Fixture.entry(1, term: 1)], after: 0, term: 0)
    rig.sync()
    let early = rig.append([], after: 1, term: 1, from: 2, inTerm: 5)
    #expect(rig.raft.persistedIndex == 1 && early.bodies(to: 2).isEmpty)
    #expect(rig.sync().bodies(to: 2) == [.appendAccepted(index: 1, entryTerm: 1)])
  }

  @Test func `B9: a candidate whose own vote is not durable does not lead`() throws {
    var rig = try RaftHarness()
    rig.campaign()
    for other in [1, 2] {
      rig.receive(.preVoteResponse(isGranted: true), from: other, term: 1)
    }
    for other in [1, 2] { rig.receive(.voteResponse(isGranted: true), from: other) }
    #expect(rig.raft.role == .candidate)
    rig.sync()
    #expect(rig.raft.role == .leader)
  }

  @Test func `B9: a candidate advertises only its durable log`() throws {
    var rig = try RaftHarness.follower()
    rig.append([Fixture.entry(1, term: 1)], after: 0, term: 0)
    rig.sync()
    rig.append([Fixture.entry(2, term: 1)], after: 1, term: 1)
    // Otherwise a vote could arrive after a crash that lost the second entry.
    #expect(rig.campaign().bodies(to: 1) == [.preVote(lastIndex: 1, lastTerm: 1)])
    let effects = rig.receive(.preVoteResponse(isGranted: true), from: 2, term: 2)
    #expect(effects.bodies(to: 2) == [.vote(lastIndex: 1, lastTerm: 1, isTransfer: false)])
  }

  @Test func `B10: recovery rejects a log that ends before its commit index`() throws {
    var recovery = ControlRecovery(raftIncarnation: 0)
    recovery.hardState = RaftHardState(term: 2, commit: 2)
    recovery.entries = [Fixture.entry(1, term: 1)]
    let expected = #expect(throws: RaftRecoveryFault.self) {
      _ = try RaftHarness(recovery: recovery)
    }
    #expect(expected?.reason == .short)
  }

  @Test func `B10: the persisted commit index covers only entries that are already durable`() throws
  {
    var rig = try RaftHarness.follower()
    let entries = (1...3).map { Fixture.entry(UInt64($0), term: 1) }
    let effects = rig.append(entries, after: 0, term: 0, commit: 3)
    #expect(rig.raft.commit == 3)
    #expect(effects.write?.hardState?.commit == 0)
    rig.sync()
    let later = rig.append([Fixture.entry(4, term: 1)], after: 3, term: 1, commit: 3)
    #expect(later.write?.hardState?.commit == 3)
  }

  @Test func `B11: a node that lost its disk has a new member ID and does not campaign`() throws {
    #expect(Fixture.member(0, incarnation: 5).id != Fixture.id(0))
    var raft = try Raft(
      node: Fixture.node(0), settings: RaftSettings(seed: 1),
      recovery: ControlRecovery(raftIncarnation: 5),
      bootstrap: Fixture.configuration(voters: [0, 1, 2]))
    var effects = RaftEffects()
    for second in 1..<20 {
      raft.handle(.deadline, at: Fixture.moment(UInt64(second) * 1_000), into: &effects)
      raft.handle(.turnEnded, at: Fixture.moment(UInt64(second) * 1_000), into: &effects)
    }
    #expect(effects.sends.isEmpty && raft.term == 0 && raft.nextDeadline == nil)
  }

  @Test func `B12: a restart applies each committed entry exactly once`() throws {
    var recovery = ControlRecovery(raftIncarnation: 0)
    recovery.hardState = RaftHardState(term: 2, commit: 8)
    recovery.snapshot = RaftSnapshot(
      index: 5, term: 1, configuration: Fixture.configuration(voters: [0, 1, 2]), bytes: [1, 2])
    recovery.entries = (3...9).map { Fixture.entry(UInt64($0), term: $0 > 5 ? 2 : 1) }
    var raft = try Raft(
      node: Fixture.node(0), settings: RaftSettings(seed: 1), recovery: recovery, bootstrap: nil)
    var effects = RaftEffects()
    raft.handle(.turnEnded, at: Fixture.moment(1), into: &effects)
    #expect(effects.restored == recovery.snapshot)
    #expect(effects.committed.map(\.index) == [6, 7, 8])
    effects.removeAll()
    raft.handle(.turnEnded, at: Fixture.moment(2), into: &effects)
    #expect(effects.restored == nil && effects.committed.isEmpty)
    #expect(raft.firstIndex == 4 && raft.lastIndex == 9)
  }

  @Test func `B13: a read waits for a heartbeat round that began after it`() throws {
    var rig = try RaftHarness.establishedLeader()
    let earlier = try #require(rig.advance(20).round(to: 1))
    let later = try #require(rig.step(.read(requestID: 4)).round(to: 1))
    #expect(later > earlier)
    let early = rig.receive(.heartbeatResponse(round: earlier, isBehind: false), from: 1)
    #expect(early.responses.isEmpty)
    let confirmed = rig.receive(.heartbeatResponse(round: later, isBehind: false), from: 1)
    #expect(confirmed.outcomes == [.readable(index: 1)])
  }

  @Test func `B14: read contexts are unique across restarts`() throws {
    var contexts: Set<UInt64> = []
    for seed in 0..<20 {
      var rig = try RaftHarness.follower { $0.seed = UInt64(seed) }
      for ticket in 0..<5 {
        for case .readIndex(let context) in rig.step(.read(requestID: UInt64(ticket))).bodies(to: 1)
        {
          #expect(contexts.insert(context).inserted)
        }
      }
    }
    #expect(contexts.count == 100)
  }

  @Test func `B15: stale responses never decrease a follower's match index`() throws {
    var rig = try RaftHarness.establishedLeader()
    for number in 0..<10 { rig.step(.propose([UInt8(number)], requestID: UInt64(number))) }
    rig.sync()
    rig.receive(.appendAccepted(index: 9, entryTerm: 1), from: 1)
    rig.receive(.appendAccepted(index: 4, entryTerm: 1), from: 1)
    rig.receive(.appendRejected(previousIndex: 3, hintIndex: 0, hintTerm: 0), from: 1)
    rig.receive(.appendRejected(previousIndex: 10, hintIndex: 0, hintTerm: 0), from: 1)
    let peer = try #require(rig.raft.peers.first { $0.id == Fixture.id(1) })
    #expect(peer.match == 9 && peer.next >= 10)
    #expect(rig.raft.commit == 9)
  }
}

extension RaftEffects {
  /// Returns the round of the first heartbeat sent to a member.
  func round(to other: Int) -> UInt64? {
    for case .heartbeat(let heartbeat) in bodies(to: other) { return heartbeat.round }
    return nil
  }
}
