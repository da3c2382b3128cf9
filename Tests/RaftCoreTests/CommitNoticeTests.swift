import Primitives
import RaftCore
import Records
import Testing

/// When members hear what is committed.
@Suite struct CommitNoticeTests {
  private var rig: Rig

  init() throws {
    rig = try Rig.establishedLeader { $0.commitNoticeDelay = .milliseconds(1) }
    rig.pass(1)
  }

  /// Appends a command and commits it with member 1; returns all that is sent for the commit.
  private mutating func commit(before: [RaftEvent] = []) -> RaftEffects {
    rig.step(.propose([7], ticket: 1))
    for event in before { rig.step(event) }
    rig.sync()
    return rig.receive(
      .appendAccepted(index: rig.raft.lastIndex, entryTerm: rig.raft.term), from: 1)
  }

  @Test mutating func `the next command takes the news along`() {
    #expect(commit().sends.isEmpty)
    let committed = rig.raft.commit
    let next = rig.step(.propose([8], ticket: 2))
    #expect(next.appends(to: 1).map(\.commit) == [committed])
    #expect(rig.pass(1).sends.isEmpty)
  }

  @Test mutating func `without one all are told after the delay`() {
    _ = commit()
    let later = rig.pass(1)
    for other in [1, 2] { #expect(later.appends(to: other).map(\.commit) == [rig.raft.commit]) }
    #expect(rig.pass(1).sends.isEmpty)
  }

  @Test mutating func `who has handed over the command is told at once`() {
    let effects = commit(before: [.awaited(by: Name.id(2))])
    #expect(effects.appends(to: 2).map(\.commit) == [rig.raft.commit])
    #expect(effects.appends(to: 1).isEmpty)
  }
}
