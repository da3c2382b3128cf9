import ControlCore
import CoreKit
import MembershipCore
import NodeCore
import Primitives
import RaftCore
import Records
import Testing
import Wire

@Suite struct ControlPlaneTests {
  @Test(arguments: 0..<3)
  func `a command is applied through any node, and read from any other`(origin: Int) throws {
    var cluster = try Cluster(3)
    _ = try cluster.elect()
    cluster.submit(1, try Cluster.put("a", "1"), at: origin)
    guard case .result(let result) = cluster.replies[1] else {
      Issue.record("answered with \(String(describing: cluster.replies[1]))")
      return
    }
    #expect(result.revision == 1)
    let key = try #require(ControlName("a"))
    for (index, node) in [0, 1, 2].enumerated() {
      cluster.read(UInt64(10 + index), .get(key: key), .linearizable, at: node)
      cluster.advance(milliseconds: 100)
      #expect(cluster.value(UInt64(10 + index)) == "1")
    }
  }

  @Test func `without a leader a command fails definitely, as unavailable`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let partitioned = (leader + 1) % 3
    cluster.isolated = [partitioned]
    cluster.handle(
      .disconnected(cluster.peer(partitioned, leader)), at: partitioned)
    cluster.advance(milliseconds: 1_000)
    cluster.submit(1, try Cluster.put("a", "1"), at: partitioned, timeout: 300)
    #expect(cluster.replies[1] == nil)
    cluster.advance(milliseconds: 400)
    #expect(cluster.replies[1] == .unavailable(leader: nil))
  }

  @Test func `a command that may be in a log is reported as unknown, never as failed`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let others = [0, 1, 2].filter { $0 != leader }
    for other in others { cluster.stalled.insert(other) }
    cluster.submit(1, try Cluster.put("a", "1"), at: leader, timeout: 100)
    cluster.submit(2, try Cluster.put("b", "1"), at: others[0], timeout: 100)
    cluster.advance(milliseconds: 150)
    #expect(cluster.replies[1] == .unknown)
    #expect(cluster.replies[2] == .unknown)
  }

  @Test func `a command is resent to the new leader after a failover, and applied once`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let origin = (leader + 1) % 3
    // The leader accepts the forwarded command but cannot replicate it.
    cluster.isLost = { from, _, message in
      if from == leader, case .raft = message { true } else { false }
    }
    cluster.submit(1, try Cluster.put("a", "1"), at: origin, timeout: 5_000)
    #expect(cluster.replies[1] == nil)
    cluster.isLost = { _, _, _ in false }
    cluster.isolated = [leader]
    cluster.handle(.control(.refused(cluster.peer(origin, leader))), at: origin)
    cluster.advance(milliseconds: 2_000)
    guard case .result(let result) = cluster.replies[1] else {
      Issue.record("answered with \(String(describing: cluster.replies[1]))")
      return
    }
    cluster.isolated = []
    cluster.advance(milliseconds: 2_000)
    #expect(cluster.machines.allSatisfy { $0.control.state.revision == result.revision })
  }

  @Test func `a leader at capacity rejects a command as overloaded without writing it`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    for node in 0..<3 { cluster.stalled.insert(node) }
    for request in 1...9 {
      cluster.submit(UInt64(request), try Cluster.put("k", "v"), at: leader)
    }
    #expect(cluster.replies[9] == .overloaded)
    #expect(cluster.replies.count == 1)
  }

  @Test func `a local read reports its staleness bound`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    cluster.submit(1, try Cluster.put("a", "1"), at: leader)
    cluster.advance(milliseconds: 200)
    let partitioned = (leader + 1) % 3
    let key = try #require(ControlName("a"))
    cluster.read(2, .get(key: key), .local, at: partitioned)
    cluster.isolated = [partitioned]
    cluster.advance(milliseconds: 1_000)
    cluster.read(3, .get(key: key), .local, at: partitioned)
    func staleness(_ request: UInt64) -> UInt64? {
      guard case .answer(_, let freshness) = cluster.replies[request] else { return nil }
      return freshness.staleMilliseconds
    }
    #expect(try #require(staleness(2)) <= 100)
    #expect(try #require(staleness(3)) >= 900)
    cluster.read(4, .get(key: key), .linearizable, at: partitioned, timeout: 200)
    cluster.advance(milliseconds: 300)
    guard case .unavailable = cluster.replies[4] else {
      Issue.record("a node that is cut off answered \(String(describing: cluster.replies[4]))")
      return
    }
  }

  @Test func `a read after a revision waits for it`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let follower = (leader + 1) % 3
    let key = try #require(ControlName("a"))
    cluster.read(1, .get(key: key), .after(revision: 1), at: follower)
    #expect(cluster.replies[1] == nil)
    cluster.submit(2, try Cluster.put("a", "1"), at: leader)
    cluster.advance(milliseconds: 100)
    #expect(cluster.value(1) == "1")
  }

  @Test func `a lease expires by the leader's clock, and a renewal extends it`()
    throws
  {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    cluster.submit(1, .grantLease(ttlMilliseconds: 1_000), at: leader)
    guard case .result(let result) = cluster.replies[1],
      case .leaseGranted(let lease, _) = result.outcome
    else {
      Issue.record("no lease was granted")
      return
    }
    cluster.advance(milliseconds: 800)
    cluster.submit(2, .renewLease(lease), at: (leader + 1) % 3)
    cluster.advance(milliseconds: 800)
    #expect(cluster.machines[leader].control.state.leases.count == 1)
    cluster.advance(milliseconds: 400)
    #expect(cluster.machines[leader].control.state.leases.isEmpty)
  }

  @Test func `a new incarnation joins as a learner and replaces the old one as a voter`() throws {
    var cluster = try Cluster(3, incarnations: [0, 0, 99])
    _ = try cluster.elect()
    cluster.advance(milliseconds: 3_000)
    let configuration = cluster.machines[0].control.raft.configuration
    #expect(configuration.voters.count == 3 && !configuration.isJoint)
    #expect(configuration.isVoter(RaftMember(node: cluster.ids[2], incarnation: 99).id))
    #expect(configuration.member(RaftMember(node: cluster.ids[2], incarnation: 0).id) == nil)
  }

  @Test func `a removed node leaves the configuration, and a lower voter limit demotes voters`()
    throws
  {
    var cluster = try Cluster(5)
    let leader = try cluster.elect()
    let removed = (leader + 1) % 5
    cluster.submit(1, .removeMember(cluster.ids[removed]), at: leader)
    cluster.advance(milliseconds: 3_000)
    let configuration = cluster.machines[leader].control.raft.configuration
    #expect(configuration.voters.count == 4)
    #expect(configuration.members(of: cluster.ids[removed]).isEmpty)
    #expect(cluster.machines[leader].control.isRemoved(cluster.ids[removed]))
    cluster.submit(2, .setSetting(.votersMax, value: 3), at: leader)
    cluster.advance(milliseconds: 3_000)
    #expect(cluster.machines[leader].control.raft.configuration.voters.count == 3)
  }
}

@Suite struct ControlMessageValidationTests {
  @Test
  func
    `a hello with a wrong version, cluster or incarnation disconnects; a repeat is OK`()
    throws
  {
    let cluster = try Cluster(2)
    let own = ClusterID(digest: Digest(words: 1, 2, 3, 4))
    let other = ClusterID(digest: Digest(words: 9, 9, 9, 9))
    for (hello, expectedDisconnects) in [
      (ControlHello(version: 2, cluster: own, incarnation: 0), [0]),
      (ControlHello(cluster: other, incarnation: 0), [0]),
      (ControlHello(cluster: own, incarnation: 1), [0]),
      (ControlHello(cluster: own, incarnation: 0), []),
    ] {
      var copy = cluster
      copy.handle(
        .control(.received(.hello(hello), from: copy.peer(0, 1), isDatagram: false)), at: 0)
      copy.pump()
      #expect(copy.disconnects.map(\.node) == expectedDisconnects)
    }
  }

  @Test func `a Raft message with a forged sender is dropped and counted`() throws {
    var cluster = try Cluster(3)
    _ = try cluster.elect()
    let before = cluster.machines[0].control.counters.misdirected
    let raft = cluster.machines[0].control.raft
    let forged = RaftMessage(
      from: RaftMember(node: cluster.ids[2], incarnation: 0).id, to: raft.id, term: raft.term + 5,
      body: .heartbeat(.init(commit: 0, lag: 0, round: 1, intervalMilliseconds: 50, ranks: [])))
    cluster.handle(
      .control(.received(.raft(forged), from: cluster.peer(0, 1), isDatagram: true)), at: 0)
    let stale = RaftMessage(
      from: RaftMember(node: cluster.ids[1], incarnation: 5).id, to: raft.id, term: raft.term + 5,
      body: .probe)
    cluster.handle(
      .control(.received(.raft(stale), from: cluster.peer(0, 1), isDatagram: true)), at: 0)
    #expect(cluster.machines[0].control.counters.misdirected == before + 2)
    #expect(cluster.machines[0].control.raft.term == raft.term)
  }

  @Test func `a malformed forwarded command closes the connection`() throws {
    var cluster = try Cluster(3)
    let leader = try cluster.elect()
    let other = (leader + 1) % 3
    let forward = ForwardedCommand(command: [1, 2, 3], remainingMilliseconds: 10)
    cluster.handle(
      .control(
        .received(.forward(forward), from: cluster.peer(leader, other), isDatagram: false)),
      at: leader)
    cluster.pump()
    #expect(cluster.disconnects.map(\.node) == [leader])
  }

  static var samples: [ControlMessage] {
    let node = NodeID(key: Digest(words: 1, 2, 3, 4))
    let cluster = ClusterID(digest: Digest(words: 5, 6, 7, 8))
    let member = RaftMember(node: node, incarnation: 3)
    return [
      .hello(ControlHello(cluster: cluster, incarnation: 17)),
      .raft(
        RaftMessage(
          from: member.id, to: RaftMember(node: node, incarnation: 4).id, term: 9,
          body: .appendAccepted(index: 7, entryTerm: 8))),
      .forward(ForwardedCommand(command: [1, 2, 3, 4], remainingMilliseconds: 900)),
      .forwardRefused(ForwardRefusal(sequence: 12, reason: .overloaded)),
    ]
  }

  @Test(arguments: samples)
  func `a message round-trips, and truncated ones are rejected`(message: ControlMessage)
    throws
  {
    let bytes = message.encoded
    #expect(try ControlMessage(decoding: bytes) == message)
    for length in bytes.indices {
      #expect(throws: (any Error).self) {
        try ControlMessage(decoding: Array(bytes[..<length]))
      }
    }
    #expect(throws: (any Error).self) { try ControlMessage(decoding: bytes + [0]) }
    #expect(throws: (any Error).self) {
      try ControlMessage(decoding: [200] + bytes.dropFirst())
    }
  }
}
