import ControlCore
import CoreKit
import MembershipCore
import NodeCore
import Primitives
import RaftCore
import Records
import Testing
import Wire

@Suite struct ControlPlaneRegressionTests {
  @Test func `two connections within one iteration send one hello`() throws {
    var cluster = try Cluster(2)
    var hellos = 0
    cluster.isLost = { _, _, message in
      if case .hello = message { hellos += 1 }
      return false
    }
    for (node, other) in [(0, 1), (1, 0)] {
      let peer = cluster.peer(node, other)
      for _ in 0..<2 {
        cluster.handle(.disconnected(peer), at: node)
        cluster.handle(.connected(peer, cluster.ids[other]), at: node)
      }
    }
    cluster.pump()
    #expect(hellos == 2)
    #expect(cluster.disconnects.isEmpty)
  }

  @Test func `every lost command is resent, not only the oldest`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let follower = (leader + 1) % 3
    cluster.advance(milliseconds: 200)
    cluster.isLost = { _, _, message in
      if case .forward = message { true } else { false }
    }
    cluster.submit(1, try Cluster.put("a", "1"), at: follower, timeout: 30_000)
    cluster.advance(milliseconds: 500)
    cluster.submit(2, try Cluster.put("b", "1"), at: follower, timeout: 30_000)
    cluster.isLost = { _, _, _ in false }
    cluster.advance(milliseconds: 1_100)
    for request in [UInt64(1), 2] {
      guard case .result = cluster.replies[request] else {
        Issue.record("\(request) is answered with \(String(describing: cluster.replies[request]))")
        continue
      }
    }
  }

  @Test func `a stuck command causes backpressure before the state machine rejects others`() throws
  {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let follower = (leader + 1) % 3
    cluster.advance(milliseconds: 200)
    cluster.isLost = { _, _, message in
      if case .forward = message { true } else { false }
    }
    cluster.submit(1, try Cluster.put("a", "1"), at: follower)
    cluster.isLost = { _, _, _ in false }
    for request in 2...9 {
      cluster.submit(UInt64(request), try Cluster.put("b", "1"), at: follower)
    }
    #expect(cluster.replies[9] == .overloaded)
  }

  @Test func `a demoted leader transfers leadership to a voter that is not being demoted`() throws {
    var cluster = try Cluster(5)
    _ = try cluster.elect()
    // The order in which a leader prefers successors.
    let order = cluster.ids.indices.sorted {
      RaftMember(node: cluster.ids[$0], incarnation: 0).id
        < RaftMember(node: cluster.ids[$1], incarnation: 0).id
    }
    cluster.handle(
      .control(.transferLeadership(cluster.ids[order[0]])), at: try cluster.elect())
    cluster.pump()
    cluster.advance(milliseconds: 1_000)
    let leader = try cluster.elect()
    cluster.handle(
      .control(
        .submit(
          ControlRequestID(1), .setMember(cluster.ids[order[0]], role: .learner),
          idempotencyKey: nil,
          deadline: cluster.now + .seconds(5))), at: leader)
    cluster.handle(
      .control(
        .submit(
          ControlRequestID(2), .setMember(cluster.ids[order[1]], role: .learner),
          idempotencyKey: nil,
          deadline: cluster.now + .seconds(5))), at: leader)
    cluster.pump()
    let term = cluster.machines[leader].control.raft.term
    cluster.advance(milliseconds: 6_000)
    let after = try cluster.elect()
    let raft = cluster.machines[after].control.raft
    #expect(raft.configuration.voters.count == 3 && !raft.configuration.isJoint)
    #expect(raft.term <= term + 2)
  }

  @Test func `a joined voter can be removed while initial members vote; the last voter cannot`()
    throws
  {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let joined = NodeID(key: Digest(words: 5, 5, 5, 5))
    cluster.submit(1, .setMember(joined, role: .voter), at: leader)
    cluster.submit(2, .removeMember(joined), at: leader)
    for (request, node) in cluster.ids.enumerated() {
      cluster.submit(UInt64(10 + request), .setMember(node, role: .learner), at: leader)
    }
    func outcome(_ request: UInt64) -> ControlOutcome? {
      if case .result(let result) = cluster.replies[request] { result.outcome } else { nil }
    }
    #expect(outcome(2) == .memberChanged)
    #expect(outcome(10) == .memberChanged)
    #expect(outcome(11) == .memberChanged)
    #expect(outcome(12) == .refused(.lastVoter))
  }

  @Test func `a command forged in another node's session is not reported as its result`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let victim = (leader + 1) % 3
    let byzantine = (leader + 2) % 3
    // The session is visible in the log, where a Byzantine node can read it.
    var seen: ControlCommand?
    cluster.isLost = { from, _, message in
      guard case .forward(let forward) = message, from == victim,
        let command = try? ControlCommand(decoding: forward.command)
      else { return false }
      CommandCapture.shared.command = command
      return false
    }
    cluster.submit(1, try Cluster.put("a", "1"), at: victim)
    seen = CommandCapture.shared.command
    cluster.isLost = { _, _, _ in false }
    let command = try #require(seen)
    let forged = ControlCommand(
      session: command.session, sequence: command.sequence + 1, acknowledgedBelow: 0,
      operation: .grantLease(ttlMilliseconds: 60_000))
    cluster.handle(
      .control(
        .received(
          .forward(ForwardedCommand(command: forged.encoded, remainingMilliseconds: 1_000)),
          from: cluster.peer(leader, byzantine), isDatagram: false)), at: leader)
    cluster.pump()
    cluster.submit(2, try Cluster.put("a", "2"), at: victim)
    cluster.advance(milliseconds: 3_000)
    #expect(cluster.replies[2] == .unknown)
  }

  @Test func `a removed node is disconnected, and a restored one rejoins`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    cluster.advance(milliseconds: 2_000)
    let removed = (leader + 1) % 3
    func state() -> MemberState? {
      cluster.machines[leader].control.membership.members
        .first { $0.node == cluster.ids[removed] }?.state
    }
    #expect(state() == .alive)
    cluster.submit(1, .removeMember(cluster.ids[removed]), at: leader)
    cluster.advance(milliseconds: 2_000)
    #expect(state() == .removed)
    #expect(cluster.disconnects.contains { $0.node == leader && $0.reason.contains("removed") })
    cluster.submit(2, .restoreMember(cluster.ids[removed], role: .voter), at: leader)
    cluster.advance(milliseconds: 5_000)
    #expect(state() == .alive)
    #expect(cluster.machines[leader].control.raft.configuration.voters.count == 3)
  }

  @Test func `a removed node may connect while the log counts its vote`() throws {
    var cluster = try Cluster(4)
    let leader = try cluster.elect()
    cluster.advance(milliseconds: 2_000)
    let removed = (leader + 1) % 4
    func removalState() -> [Bool] {
      let control = cluster.machines[leader].control
      return [control.isRemoved(cluster.ids[removed]), control.isBanned(cluster.ids[removed])]
    }
    cluster.submit(1, .removeMember(cluster.ids[removed]), at: leader)
    #expect(removalState() == [true, false])
    cluster.advance(milliseconds: 3_000)
    #expect(removalState() == [true, true])
  }

  @Test func `a leader with a stalled disk transfers leadership`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    cluster.stalled = [leader]
    cluster.submit(1, try Cluster.put("a", "1"), at: (leader + 1) % 3, timeout: 5_000)
    cluster.advance(milliseconds: 4_000)
    #expect(!cluster.machines[leader].control.raft.isLeader)
    let others = [0, 1, 2].filter { $0 != leader }
    #expect(others.contains { cluster.machines[$0].control.raft.isTermEstablished })
    #expect(cluster.machines[leader].control.counters.diskHandovers > 0)
  }

  @Test func `a refusal counts only from the node to which the command was forwarded`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let follower = (leader + 1) % 3
    let other = (leader + 2) % 3
    for node in 0..<3 { cluster.stalled.insert(node) }
    cluster.submit(1, try Cluster.put("a", "1"), at: follower)
    let forged = ForwardRefusal(sequence: 1, reason: .overloaded)
    cluster.handle(
      .control(
        .received(
          .forwardRefused(forged), from: cluster.peer(follower, other), isDatagram: false)),
      at: follower)
    cluster.pump()
    #expect(cluster.replies[1] == nil)
  }
}

/// A command captured in transit between two nodes.
private final class CommandCapture {
  // Safe: only one test reads and writes it, on one thread.
  nonisolated(unsafe) static let shared = CommandCapture()
  var command: ControlCommand?
}
