import Primitives
import RaftCore
import Records
import Testing

/// The timing of commit index notifications to followers.
@Suite struct CommitNoticeTests {
  private var rig: RaftHarness

  init() throws {
    rig = try RaftHarness.establishedLeader { $0.commitNoticeDelay = .milliseconds(1) }
    rig.advance(1)
  }

  /// Appends a command, commits it with member 1 and returns the effects of the commit.
  private mutating func commit(before: [RaftEvent] = []) -> RaftEffects {
    rig.step(.propose([7], requestID: 1))
    for event in before { rig.step(event) }
    rig.sync()
    return rig.receive(
      .appendAccepted(index: rig.raft.lastIndex, entryTerm: rig.raft.term), from: 1)
  }

  @Test mutating func `the commit index piggybacks on the next append`() {
    #expect(commit().sends.isEmpty)
    let committed = rig.raft.commit
    let next = rig.step(.propose([8], requestID: 2))
    #expect(next.appends(to: 1).map(\.commit) == [committed])
    #expect(rig.advance(1).sends.isEmpty)
  }

  @Test mutating func `without another append, all followers are notified after the delay`() {
    _ = commit()
    let later = rig.advance(1)
    for other in [1, 2] { #expect(later.appends(to: other).map(\.commit) == [rig.raft.commit]) }
    #expect(rig.advance(1).sends.isEmpty)
  }

  @Test mutating func `the follower that forwarded the command is notified immediately`() {
    let effects = commit(before: [.awaited(by: Fixture.id(2))])
    #expect(effects.appends(to: 2).map(\.commit) == [rig.raft.commit])
    #expect(effects.appends(to: 1).isEmpty)
  }
}
