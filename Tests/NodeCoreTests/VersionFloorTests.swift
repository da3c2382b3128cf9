import ControlCore
import CoreKit
import MembershipCore
import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

private let floor = ProtocolVersion.floor
private let latest = ProtocolVersion.latest

extension Cluster {
  /// The versions under which some nodes write.
  fileprivate func versions(at nodes: some Sequence<Int>) -> Set<UInt16> {
    Set(nodes.map { machines[$0].swarms[0].protocolVersion })
  }

  /// Submits an operation to the first node; returns whether that made a bundle of it.
  fileprivate mutating func writes(_ operation: SwarmOperation) -> Bool {
    let before = bundleCounts[0]
    let write = SwarmEvent.submit(
      WriteID(1), operations: [operation.encoded], level: .local, deadline: now + .seconds(1))
    handle(.swarm(.main, write), at: 0)
    pump()
    return bundleCounts[0] > before
  }
}

@Suite struct VersionFloorTests {
  private let definition = SwarmOperation.define(
    CollectionDefinition(name: "counters", policy: .counter, agent: AgentID(high: 1, low: 1)))

  @Test(arguments: [1, 6, 7, 8] as [UInt16])
  func `an old chain reaches the floor without an absent member, and the latest version with it`(
    version: UInt16
  ) throws {
    var cluster = try Cluster(4, protocolVersion: version, chainVersion: version, absent: [3])
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.versions(at: 0..<3) == [floor])
    cluster.reconnect(3)
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.versions(at: 0..<3) == [latest])
    #expect(cluster.machines[3].control.protocolVersion == latest)
  }

  @Test func `an edge that has never had the Raft log reaches the floor`() throws {
    var cluster = try Cluster(
      5, incarnations: [0, 0, 0, 0, 9], protocolVersion: 6, edgeCount: 1, chainVersion: 6,
      absent: [3])
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.versions(at: [0, 1, 2, 4]) == [floor])
    #expect(cluster.machines[4].control.desiredRole(of: cluster.ids[4]) == .edge)
  }

  @Test(arguments: [8, floor])
  func `a chain reaches the control state's version without an absent member`(version: UInt16)
    throws
  {
    var cluster = try Cluster(4, protocolVersion: latest, chainVersion: version, absent: [3])
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.versions(at: 0..<3) == [latest])
  }

  @Test func `below the floor, the target does not depend on which members were heard`() {
    var view = ClusterView()
    view.protocolVersion = 8
    for commonVersion in [0, 8, floor, latest] {
      view.commonVersion = commonVersion
      #expect(view.targetVersion(after: 8) == floor)
    }
    #expect(view.targetVersion(after: floor) == latest)
  }

  @Test func `a validator never consents to a version that it does not know`() {
    var view = ClusterView()
    view.protocolVersion = latest + 1
    #expect(view.targetVersion(after: floor) == latest)
  }

  @Test func `the floor stays active while a member supports nothing later`() throws {
    var cluster = try Cluster(
      4, protocolVersion: floor, chainVersion: floor,
      supportedVersions: [latest, latest, latest, floor])
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.machines.allSatisfy { $0.control.commonVersion == floor })
    #expect(cluster.versions(at: 0..<4) == [floor] && cluster.refusedVersions.isEmpty)
  }

  @Test(arguments: [(1, floor - 1), (floor, floor - 1), (latest, floor)] as [(UInt16, UInt16)])
  func `a peer below the floor or the active version is refused, and is never alive`(
    active: UInt16, supported: UInt16
  ) throws {
    var cluster = try Cluster(
      3, protocolVersion: active, supportedVersions: [latest, latest, supported])
    for _ in 0..<2 {
      cluster.refusedVersions = []
      cluster.reconnect(2)
      cluster.advance(milliseconds: 1_000)
      #expect(cluster.refusedVersions == [supported, supported])
      let member = try #require(cluster.machines[0].control.membership.member(cluster.ids[2]))
      #expect(!member.state.isPresent && member.attributes.protocolVersion == supported)
    }
  }

  @Test func `a new chain is at the latest version from its first write`() throws {
    var cluster = try Cluster(4, chainVersion: latest, absent: [1, 2, 3])
    #expect(cluster.versions(at: [0]) == [latest])
    #expect(cluster.writes(definition) == true)
  }

  @Test func `below the floor, only members are announced`() throws {
    var cluster = try Cluster(4, protocolVersion: 8, chainVersion: 8, absent: [1, 2, 3])
    #expect(cluster.writes(definition) == false)
    let announcement = MemberAnnouncement(
      node: cluster.ids[0], role: .voter, transportAddress: "192.0.2.1:1",
      apiAddress: "http://192.0.2.1:2")
    #expect(cluster.writes(.announce(announcement)) == true)
  }

  @Test func `a lease expires only once the floor is reached`() throws {
    var cluster = try Cluster(3, protocolVersion: 8)
    let leader = try cluster.elect()
    cluster.submit(1, .grantLease(ttlMilliseconds: 1_000), at: leader)
    cluster.advance(milliseconds: 3_000)
    #expect(cluster.machines[leader].control.state.leases.count == 1)
    cluster.submit(2, .setSetting(.rules, value: UInt64(floor)), at: leader)
    cluster.advance(milliseconds: 10_000)
    #expect(cluster.machines[leader].control.state.leases.isEmpty)
  }
}
