import Primitives
import RaftCore
import Records
import Testing

@Suite struct SnapshotTests {
  /// Returns a three-node cluster in which member 2 missed entries that the others have compacted.
  private static func lagging(seed: UInt64, padding: Int) throws -> SimulatedCluster {
    let world = SimulatedCluster(seed: seed, count: 3) { settings in
      settings.snapshotAfterEntries = 20
      settings.keepEntries = 2
      // Snapshot after a few entries, regardless of the state's size.
      settings.snapshotBytesPerEntry = .max
    }
    world.snapshotPadding = padding
    #expect(world.run(atMost: 1_000) { world.isConverged([0, 1, 2]) })
    world.crash(2)
    #expect(world.run(atMost: 1_000) { world.leader.map { $0 < 2 } ?? false })
    let leader = try #require(world.leader)
    for number in 0..<60 {
      world.propose(leader, "\(number)")
      if number % 10 == 9 { world.run(milliseconds: 20) }
    }
    #expect(world.run(atMost: 500) { world.isConverged([0, 1], beyond: 50) })
    return world
  }

  @Test(arguments: [0, 1_000, 700_000]) func `B17: a follower behind the log fetches a snapshot`(
    padding: Int
  ) throws {
    let world = try Self.lagging(seed: 3, padding: padding)
    world.start(2)
    #expect(world.run(atMost: 2_000) { world.isConverged([0, 1, 2], beyond: 50) })
    #expect(world.notices.contains { $0.machine == 2 && $0.notice.isInstalled })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `received chunks are not fetched again after a leadership transfer`() throws {
    let world = try Self.lagging(seed: 5, padding: 3_000_000)
    var pulled: [UInt32] = []
    world.tamper = { message in
      if case .snapshotPull(_, _, let chunk) = message.body {
        // Pulls after the fifth chunk are dropped until leadership is transferred.
        if chunk > 4, world.notices.last?.notice != nil, pulled.count < 8 { return nil }
        pulled.append(chunk)
      }
      return message
    }
    world.start(2)
    _ = world.run(atMost: 1_000) { world.machines[2].raft?.snapshotFetched?.chunks ?? 0 >= 4 }
    let before = world.machines[2].raft?.snapshotFetched?.chunks ?? 0
    #expect(before >= 4)
    let old = try #require(world.leader)
    world.tamper = { message in
      if case .snapshotPull(_, _, let chunk) = message.body { pulled.append(chunk) }
      return message
    }
    let again = pulled.count
    world.inject(old, .transferLeadership(Fixture.id(1 - old)))
    #expect(world.run(atMost: 4_000) { world.isConverged([0, 1, 2], beyond: 50) })
    #expect(world.leader == 1 - old)
    #expect(!pulled[again...].contains { $0 < UInt32(before) })
    #expect(world.checker.violations.isEmpty, "\(world.checker.violations)")
  }

  @Test func `B16: a follower in snapshot state resumes replication once it has caught up`() throws
  {
    var rig = try Self.compactedLeader()
    let peer = try #require(rig.raft.peers.first { $0.id == Fixture.id(2) })
    #expect(peer.state == .snapshot)
    // The follower caught up without the snapshot.
    rig.receive(.appendAccepted(index: 20, entryTerm: 1), from: 2)
    #expect(rig.raft.peers.first { $0.id == Fixture.id(2) }?.state == .replicate)
  }

  @Test func `a follower whose snapshot was superseded is offered the next immediately`() throws {
    var rig = try Self.compactedLeader()
    for number in 21...40 { rig.step(.propose([UInt8(number)], requestID: 1)) }
    rig.sync()
    let wanted = rig.receive(.appendAccepted(index: 40, entryTerm: 1), from: 1)
    let next = try #require(wanted.snapshotRequest).snapshot(of: [8])
    rig.step(.snapshotTaken(next))
    rig.sync()
    let effects = rig.receive(.appendAccepted(index: 20, entryTerm: 1), from: 2)
    #expect(effects.bodies(to: 2) == [.snapshotOffer(next.metadata)])
  }

  @Test func `B16: a follower that goes silent in snapshot state is probed again`() throws {
    var rig = try Self.compactedLeader()
    for _ in 0..<240 {
      rig.advance(10)
      rig.receive(.heartbeatResponse(round: 1, isBehind: false), from: 1)
    }
    #expect(rig.raft.isLeader)
    #expect(rig.raft.peers.first { $0.id == Fixture.id(2) }?.state == .probe)
    let response = rig.receive(.heartbeatResponse(round: 1, isBehind: false), from: 2)
    #expect(response.bodies(to: 2).contains { if case .snapshotOffer = $0 { true } else { false } })
  }

  @Test func `a snapshot that matches the log only advances the commit index`() throws {
    var rig = try RaftHarness.follower()
    rig.append((1...5).map { Fixture.entry($0, term: 1) }, after: 0, term: 0)
    rig.sync()
    let snapshot = RaftSnapshot(
      index: 4, term: 1, configuration: Fixture.configuration(voters: [0, 1, 2]), bytes: [1])
    let effects = rig.receive(.snapshotOffer(snapshot.metadata), from: 1)
    #expect(effects.restored == nil && effects.committed.map(\.index) == [1, 2, 3, 4])
    #expect(effects.bodies(to: 1) == [.appendAccepted(index: 5, entryTerm: 1)])
    #expect(rig.raft.lastIndex == 5)
  }

  @Test func `an offer older than the compacted log is acknowledged with the commit index`()
    throws
  {
    var rig = try RaftHarness.follower { settings in
      settings.snapshotAfterEntries = 20
      settings.snapshotJitterMax = 0
      settings.keepEntries = 0
    }
    rig.append((1...20).map { Fixture.entry($0, term: 1) }, after: 0, term: 0, commit: 20)
    let wanted = rig.sync()
    let due = try #require(wanted.snapshotRequest)
    #expect(due.index == 20)
    rig.step(.snapshotTaken(due.snapshot(of: [1])))
    rig.sync()
    #expect(rig.raft.firstIndex == 21)
    // A new leader does not know this follower's progress and has only an older snapshot.
    rig.receiveHeartbeat(from: 2, term: 2, ranks: [0, 1])
    rig.sync()
    let older = RaftSnapshot(
      index: 10, term: 1, configuration: Fixture.configuration(voters: [0, 1, 2]), bytes: [1])
    let effects = rig.receive(.snapshotOffer(older.metadata), from: 2)
    #expect(effects.bodies(to: 2) == [.appendAccepted(index: 20, entryTerm: 1)])
  }

  @Test func `a corrupt chunk is rejected and requested again`() throws {
    var rig = try RaftHarness.follower()
    let snapshot = RaftSnapshot(
      index: 9, term: 1, configuration: Fixture.configuration(voters: [0, 1, 2]), bytes: [1, 2, 3])
    let offered = rig.receive(.snapshotOffer(snapshot.metadata), from: 1)
    #expect(offered.bodies(to: 1).contains(.snapshotPull(index: 9, entryTerm: 1, chunk: 0)))
    let forged = rig.receive(
      .snapshotChunk(index: 9, entryTerm: 1, chunk: 0, bytes: [1, 2, 4]), from: 1)
    #expect(forged.notices.contains(.breach(.content, from: Fixture.id(1))))
    var again = RaftEffects()
    for _ in 0..<10 {
      again.sends += rig.advance(60).sends
      rig.receiveHeartbeat(term: 1)
    }
    #expect(again.bodies(to: 1).contains(.snapshotPull(index: 9, entryTerm: 1, chunk: 0)))
    let valid = rig.receive(
      .snapshotChunk(index: 9, entryTerm: 1, chunk: 0, bytes: [1, 2, 3]), from: 1)
    #expect(valid.restored == snapshot)
    // Acknowledged only once it is durable.
    #expect(!valid.bodies(to: 1).contains(.appendAccepted(index: 9, entryTerm: 1)))
    #expect(rig.sync().bodies(to: 1).contains(.appendAccepted(index: 9, entryTerm: 1)))
    #expect(rig.raft.commit == 9 && rig.raft.lastIndex == 9)
  }

  /// Returns a leader with a snapshot at index 20, and an empty log at member 2.
  private static func compactedLeader() throws -> RaftHarness {
    var rig = try RaftHarness.leader { settings in
      settings.snapshotAfterEntries = 20
      settings.snapshotJitterMax = 0
      settings.keepEntries = 0
      settings.electionBase = .seconds(100)
    }
    rig.sync()
    rig.receive(.appendAccepted(index: 1, entryTerm: 1), from: 1)
    for number in 2...20 { rig.step(.propose([UInt8(number)], requestID: 1)) }
    rig.sync()
    let wanted = rig.receive(.appendAccepted(index: 20, entryTerm: 1), from: 1)
    let due = try #require(wanted.snapshotRequest)
    #expect(due.index == 20)
    rig.step(.snapshotTaken(due.snapshot(of: [7])))
    rig.sync()
    #expect(rig.raft.firstIndex == 21)
    rig.receive(.appendRejected(previousIndex: 0, hintIndex: 0, hintTerm: 0), from: 2)
    rig.step(.connected(Fixture.id(2)))
    return rig
  }
}

extension RaftNotice {
  fileprivate var isInstalled: Bool {
    if case .snapshotInstalled = self { return true }
    return false
  }
}
