import ControlCore
import CoreKit
import NodeCore
import Primitives
import RaftCore
import Records
import Testing

@Suite struct VoterTests {
  private func voters(_ cluster: Cluster, at node: Int) -> [Int] {
    let configuration = cluster.machines[node].control.raft.configuration
    #expect(!configuration.isJoint)
    return cluster.ids.indices.filter { index in
      configuration.members(of: cluster.ids[index]).contains { configuration.isVoter($0.id) }
    }
  }

  @Test(arguments: [false, true])
  func `a voter that the live majority needs cannot be demoted or removed`(isForwarded: Bool) throws
  {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let (needed, unreachable) = ((leader + 1) % 3, (leader + 2) % 3)
    cluster.advance(milliseconds: 1_000)
    cluster.isolated = [unreachable]
    cluster.advance(milliseconds: 5_000)
    let origin = isForwarded ? needed : leader
    cluster.submit(1, .setMember(cluster.ids[needed], role: .learner), at: origin)
    cluster.submit(2, .removeMember(cluster.ids[needed]), at: origin)
    #expect(cluster.replies[1] == .votersMissing([cluster.ids[unreachable]]))
    #expect(cluster.replies[2] == .votersMissing([cluster.ids[unreachable]]))
    cluster.submit(3, .removeMember(cluster.ids[unreachable]), at: origin)
    cluster.advance(milliseconds: 1_000)
    #expect(voters(cluster, at: leader) == [leader, needed].sorted())
    cluster.submit(4, .setMember(cluster.ids[needed], role: .learner), at: origin)
    cluster.advance(milliseconds: 1_000)
    #expect(voters(cluster, at: leader) == [leader])
    cluster.submit(5, try Cluster.put("a", "1"), at: needed)
    cluster.advance(milliseconds: 200)
    guard case .result = cluster.replies[5] else {
      Issue.record("the log stands still: \(String(describing: cluster.replies[5]))")
      return
    }
  }

  @Test func `a demotion committed before a voter's loss is detected waits for that voter`() throws
  {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let (leaving, unreachable) = ((leader + 1) % 3, (leader + 2) % 3)
    cluster.advance(milliseconds: 1_000)
    cluster.isolated = [unreachable]
    // The failure has not been detected yet.
    cluster.submit(1, .setMember(cluster.ids[leaving], role: .learner), at: leaving)
    cluster.advance(milliseconds: 3_000)
    guard case .result = cluster.replies[1] else {
      Issue.record("\(String(describing: cluster.replies[1]))")
      return
    }
    #expect(cluster.machines[leader].control.raft.isTermEstablished)
    cluster.isolated = []
    cluster.advance(milliseconds: 3_000)
    #expect(voters(cluster, at: try cluster.elect()) == [leader, unreachable].sorted())
  }

  @Test func `unreachable voters are demoted first when there are too many`() throws {
    var cluster = try Cluster(5)
    let leader = try cluster.elect()
    let order = cluster.ids.indices.filter { $0 != leader }.sorted {
      RaftMember(node: cluster.ids[$0], incarnation: 0).id
        < RaftMember(node: cluster.ids[$1], incarnation: 0).id
    }
    cluster.advance(milliseconds: 1_000)
    cluster.isolated = Set(order.prefix(2))
    cluster.advance(milliseconds: 2_000)
    cluster.submit(1, .setSetting(.votersMax, value: 3), at: leader)
    cluster.advance(milliseconds: 2_000)
    #expect(voters(cluster, at: leader) == ([leader] + order.suffix(2)).sorted())
    #expect(cluster.machines[leader].control.raft.isTermEstablished)
  }

  @Test func `after quorum loss one node can become the sole voter, and the others rejoin`()
    throws
  {
    var before = try Cluster(5)
    let leader = try before.elect()
    before.advance(milliseconds: 500)
    before.submit(1, try Cluster.put("a", "kept"), at: leader)
    before.submit(2, .setMember(before.ids[0], role: .learner), at: leader)
    before.advance(milliseconds: 2_000)
    // The others have an entry that this node never saw.
    before.isolated = [0]
    before.advance(milliseconds: 200)
    before.submit(3, try Cluster.put("b", "lost"), at: try before.elect())
    var recoveries = before.ids.indices.map(before.recovery(of:))
    let step = try SoleVoter.step(
      for: before.ids[0], founders: before.ids, initialVersion: ProtocolVersion.latest,
      replacing: recoveries[0])
    recoveries[0].hardState = try #require(step.hardState)
    recoveries[0].snapshot = step.installedSnapshot
    recoveries[0].entries = []

    var after = try Cluster(5, recoveries: recoveries)
    after.isolated = [2, 3, 4]
    #expect(try after.elect() == 0)
    after.advance(milliseconds: 2_000)
    after.read(1, .get(key: try #require(ControlName("a"))), .linearizable, at: 1)
    #expect(after.value(1) == "kept")
    #expect(voters(after, at: 1) == [0, 1])
    // One at a time: together they would be a majority of the old configuration.
    for returned in [2, 3, 4] {
      after.isolated.remove(returned)
      after.advance(milliseconds: 4_000)
    }
    #expect(voters(after, at: 4) == [0, 1, 2, 3, 4])
    after.read(2, .get(key: try #require(ControlName("b"))), .linearizable, at: 4)
    #expect(after.value(2) == nil)
    let states = Set(after.machines.map(\.control.state.digest))
    #expect(states.count == 1)
  }
  @Test func `a new cluster inherits a lost cluster's state, even on a member without a log`()
    throws
  {
    var old = try Cluster(4)
    let leader = try old.elect()
    old.submit(1, try Cluster.put("a", "kept"), at: leader)
    old.submit(2, .removeMember(old.ids[3]), at: leader)
    old.advance(milliseconds: 500)
    let state = old.machines[leader].control.state
    let step = try ControlSuccession.step(
      for: old.ids.reversed(), after: state.snapshotBytes, webhookCursor: "0",
      protocolVersion: ProtocolVersion.latest)
    var recovery = ControlRecovery(raftIncarnation: 0)
    recovery.hardState = try #require(step.hardState)
    recovery.snapshot = step.installedSnapshot

    var next = try Cluster(
      4, recoveries: [recovery, recovery, recovery, ControlRecovery(raftIncarnation: 5)])
    let first = try next.elect()
    next.advance(milliseconds: 4_000)
    next.submit(1, try Cluster.put("b", "new"), at: first)
    next.advance(milliseconds: 500)
    for node in next.ids.indices {
      next.read(
        UInt64(10 + node), .get(key: try #require(ControlName("a"))), .linearizable, at: node)
      #expect(next.value(UInt64(10 + node)) == "kept")
    }
    #expect(voters(next, at: first) == [0, 1, 2, 3])
    #expect(Set(next.machines.map(\.control.state.digest)).count == 1)
    #expect(
      next.machines[first].control.state.revision > state.revision + ControlSuccession.indexGap)
  }
}
