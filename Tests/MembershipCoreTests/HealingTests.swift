import MembershipCore
import Primitives
import Records
import Testing

@Suite struct HealingTests {
  private static func isSplit(_ cluster: TestCluster, at half: Int) -> Bool {
    cluster.nodes.indices.allSatisfy { left in
      cluster.nodes.indices.allSatisfy { right in
        left == right
          || (cluster.state(of: left, at: right) == .down) == ((left < half) != (right < half))
      }
    }
  }

  @Test(arguments: [(5, 2), (10, 5), (20, 10)]) func `a ten-minute partition heals in ten seconds`(
    size: Int, half: Int
  ) throws {
    for seed in Seeds.few.prefix(size > 5 ? 1 : 2) {
      for connectionsBreak in [true, false] {
        var cluster = TestCluster(size, seed: seed)
        cluster.isChecking = seed == 1 && size < 20
        cluster.boot()
        for index in 0..<half { cluster.nodes[index].partition = 1 }
        let partitioned = cluster.now
        try #require(
          cluster.run(until: partitioned + .seconds(30)) { Self.isSplit($0, at: half) } != nil)
        #expect(cluster.nodes[0].core.viewHash == cluster.nodes[half - 1].core.viewHash)
        #expect(cluster.nodes[0].core.viewHash != cluster.nodes[half].core.viewHash)
        cluster.run(for: .seconds(15))
        let pairs = (0..<half).flatMap { left in (half..<size).map { (left, $0) } }
        if connectionsBreak { for (left, right) in pairs { cluster.disconnect(left, right) } }
        let isLong = size == 5 && seed == 1
        cluster.run(for: .seconds(isLong ? 600 : 20))
        #expect(Self.isSplit(cluster, at: half))
        for index in 0..<half { cluster.nodes[index].partition = 0 }
        let healed = cluster.now
        if connectionsBreak { for (left, right) in pairs { cluster.connect(left, right) } }
        let converged = try #require(cluster.run(until: healed + .seconds(60)) { $0.isConverged })
        #expect(converged.since(healed) < .seconds(10))
        #expect(Set(cluster.nodes.map(\.core.viewHash)).count == 1)
        #expect(cluster.violations == [])
      }
    }
  }

  @Test(arguments: Seeds.few) func `views converge within two seconds of a full restart`(
    seed: UInt64
  ) throws {
    var cluster = TestCluster(10, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let before = cluster.nodes.map(\.core.localMember.incarnation)
    for index in cluster.nodes.indices { cluster.kill(index) }
    cluster.run(for: .seconds(5))
    for index in cluster.nodes.indices { cluster.restart(index) }
    let start = cluster.now
    let converged = try #require(cluster.run(until: start + .seconds(10)) { $0.isConverged })
    #expect(converged.since(start) < .seconds(2))
    cluster.run(for: .seconds(10))
    #expect(cluster.isConverged)
    for (index, node) in cluster.nodes.enumerated() {
      #expect(node.core.localMember.incarnation > before[index])
    }
    #expect(cluster.violations == [])
  }

  @Test(arguments: Seeds.few) func `all nodes promptly see a restarted node as alive`(seed: UInt64)
  {
    var cluster = TestCluster(10, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    cluster.kill(6)
    cluster.run(for: .seconds(5))
    #expect(cluster.allSee(.down, of: 6))
    cluster.restart(6)
    cluster.run(for: .seconds(1))
    #expect(cluster.isConverged)
  }

  @Test(arguments: Seeds.few) func `Byzantine claims are refuted and lower no incarnation`(
    seed: UInt64
  ) {
    var cluster = TestCluster(6, seed: seed)
    cluster.isChecking = seed == 1
    cluster.boot()
    let victim = cluster.nodes[2].id
    let byzantine = cluster.nodes[5].id
    for round in 0..<6 {
      let known = cluster.nodes[0].core.member(victim)?.incarnation ?? 0
      let claims: [MembershipUpdate] = [
        MembershipUpdate(node: victim, incarnation: known, claim: .left),
        MembershipUpdate(node: victim, incarnation: known, claim: .down),
        MembershipUpdate(node: victim, incarnation: known + 1_000, claim: .suspect(by: byzantine)),
        MembershipUpdate(
          node: victim, incarnation: known + 5,
          claim: .alive(TestNodes.attributes(victim, zone: "lie"))),
        MembershipUpdate(node: victim, incarnation: 1, claim: .down),
        MembershipUpdate(
          node: victim, incarnation: MembershipUpdate.incarnationMax, claim: .down),
      ]
      let falseClaim = MembershipMessage(
        incarnation: cluster.nodes[5].core.localMember.incarnation, load: 0, body: .gossip,
        updates: [claims[round]])
      let sentAt = cluster.now
      cluster.step(0, .received(falseClaim, from: byzantine, over: .datagram))
      cluster.run(for: .seconds(4))
      #expect(cluster.downReports(since: sentAt) == [], "after lie \(round)")
      #expect(cluster.isConverged, "after lie \(round)")
      for node in cluster.nodes {
        #expect((node.core.member(victim)?.incarnation ?? 0) >= known)
        #expect(node.core.member(victim)?.attributes.zone == "a")
      }
    }
    #expect(cluster.nodes[2].core.counters.refutations > 0)
    #expect(cluster.nodes[0].core.counters.implausible > 0)
    #expect(cluster.violations == [])
  }

  @Test func `a node whose disk was rolled back exceeds its previous incarnation`() {
    var cluster = TestCluster(4, seed: 2)
    cluster.isChecking = true
    cluster.boot()
    for _ in 0..<3 {
      cluster.step(1, .setAttributes(TestNodes.attributes(cluster.nodes[1].id, zone: "b")))
      cluster.step(1, .setAttributes(TestNodes.attributes(cluster.nodes[1].id, zone: "a")))
    }
    cluster.run(for: .seconds(1))
    let before = cluster.nodes[1].core.localMember.incarnation
    cluster.kill(1)
    cluster.nodes[1].persisted = 0
    cluster.restart(1)
    cluster.run(for: .seconds(3))
    #expect(cluster.nodes[1].core.localMember.incarnation > before)
    #expect(cluster.isConverged)
  }

  @Test func `new attributes and loads reach every node`() {
    var cluster = TestCluster(8, seed: 4)
    cluster.isChecking = true
    cluster.boot()
    cluster.step(3, .setAttributes(TestNodes.attributes(cluster.nodes[3].id, zone: "z")))
    cluster.step(3, .setLoad(77))
    cluster.run(for: .seconds(1))
    for node in cluster.nodes {
      #expect(node.core.member(cluster.nodes[3].id)?.attributes.zone == "z")
    }
    cluster.run(for: .seconds(4))
    for node in cluster.nodes { #expect(node.core.member(cluster.nodes[3].id)?.load == 77) }
  }
}
