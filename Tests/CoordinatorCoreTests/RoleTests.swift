import CoordinatorCore
import CoreKit
import Primitives
import Records
import Testing

@Suite struct RoleTests {
  @Test func `a single node becomes coordinator after three periods`() {
    let node = makeNodes(1, seed: 1)[0]
    var harness = Harness(node)
    #expect(harness.core.status == .settling)
    #expect(harness.core.nextDeadline == instant(1_500))
    harness.handle(.deadline, at: 1_499)
    #expect(harness.core.status == .settling)
    harness.handle(.deadline, at: 1_500)
    #expect(harness.core.status == .partitioned(coordinator: node))
    #expect(harness.core.status.isPartitioned)
    #expect(harness.core.tenure?.node == node)
    #expect(harness.effects.sends.isEmpty)
    #expect(harness.core.comparePeer == .random)
  }

  @Test func `a leader with a quorum coordinates immediately, regardless of rank`() {
    let members = makeMembers(5, seed: 2)
    for index in members.indices {
      var harness = Harness(members[index].node)
      harness.setMembers(members, at: 10)
      harness.setLeader(members[1].node, hasQuorum: true, at: 20)
      #expect(harness.core.status == .led(by: members[1].node))
      #expect((harness.core.tenure != nil) == (index == 1))
      #expect(harness.core.brokenInvariant == nil)
    }
  }

  @Test(arguments: [false, true]) func `a leader that is down or has no quorum is ignored`(
    isAlive: Bool
  ) {
    let members = makeMembers(5, seed: 3)
    let seen = isAlive ? members : Array(members.dropLast())
    var harness = Harness(members[0].node)
    harness.setMembers(seen, at: 10)
    harness.setLeader(members[4].node, hasQuorum: !isAlive, at: 20)
    #expect(harness.core.status == .settling)
    harness.handle(.deadline, at: 2_000)
    #expect(harness.core.status == .partitioned(coordinator: seen[seen.count - 1].node))
  }

  @Test func `candidates rank by priority, then node id, with edges last`() {
    let nodes = makeNodes(4, seed: 4)
    let members = [
      CoordinatorMember(node: nodes[0], priority: 2),
      CoordinatorMember(node: nodes[1], priority: 2),
      CoordinatorMember(node: nodes[2], priority: 1),
      CoordinatorMember(node: nodes[3], role: .edge, priority: 9),
    ]
    var harness = Harness(nodes[2])
    harness.setMembers(members, at: 0)
    harness.handle(.deadline, at: 1_500)
    #expect(harness.core.status.coordinator == nodes[1])
    var edges = Harness(nodes[3])
    edges.handle(.deadline, at: 1_500)
    #expect(edges.core.status.coordinator == nodes[3], "among edges an edge must do")
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `nodes with the same membership agree on the coordinator, in any event order`(seed: UInt64) {
    let members = makeMembers(7, seed: seed)
    var random = Xoshiro256(seed: seed, purpose: "order")
    var statuses: Set<CoordinatorStatus> = []
    for member in members {
      var harness = Harness(member.node)
      var shuffled = members
      random.shuffle(&shuffled)
      harness.setMembers(shuffled, at: random.next(below: 100 as UInt64))
      harness.handle(.deadline, at: 3_000)
      statuses.insert(harness.core.status)
      #expect((harness.core.tenure != nil) == (harness.core.status.coordinator == member.node))
    }
    #expect(statuses.count == 1)
  }

  @Test func `a membership change restarts the settling period`() {
    let members = makeMembers(3, seed: 5)
    var harness = Harness(members[2].node)
    harness.setMembers(members, at: 0)
    harness.handle(.deadline, at: 1_500)
    let first = harness.core.tenure
    #expect(first?.sequence == 1)
    harness.setMembers(Array(members.dropFirst()), at: 2_000)
    #expect(harness.core.status == .settling)
    #expect(harness.core.tenure == nil)
    #expect(harness.core.nextDeadline == instant(3_500))
    harness.handle(.deadline, at: 3_500)
    #expect(harness.core.tenure?.sequence == 2)
    #expect(harness.core.tenure?.viewHash != first?.viewHash)
  }

  @Test func `losing the leader leaves three periods without a coordinator`() {
    let members = makeMembers(5, seed: 6)
    var harness = Harness(members[4].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[0].node, hasQuorum: true, at: 100)
    harness.setLeader(nil, hasQuorum: true, at: 60_000)
    #expect(harness.core.status == .settling)
    harness.handle(.deadline, at: 61_499)
    #expect(harness.core.status == .settling)
    harness.handle(.deadline, at: 61_500)
    #expect(harness.core.status == .partitioned(coordinator: members[4].node))
    #expect(harness.core.tenure?.baseTerm == 7)
    #expect(harness.core.tenure?.baseCommitIndex == 70)
    harness.setLeader(members[0].node, hasQuorum: true, at: 70_000)
    #expect(harness.core.status == .led(by: members[0].node))
    #expect(harness.core.tenure == nil)
  }

  @Test func `a leader that drops out of the live members counts as lost`() {
    let members = makeMembers(5, seed: 7)
    var harness = Harness(members[4].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[0].node, hasQuorum: true, at: 100)
    harness.handle(.members(Array(members.dropFirst()), stableSince: instant(0)), at: 60_000)
    #expect(harness.core.status == .settling)
    #expect(harness.core.nextDeadline == instant(61_500))
  }

  @Test func `a partition coordinator yields to a higher-ranked one`() throws {
    let members = makeMembers(4, seed: 8)
    var low = Harness(members[1].node)
    low.setMembers(Array(members[0...1]), at: 0)
    low.handle(.deadline, at: 1_500)
    #expect(low.core.tenure != nil)
    var high = Harness(members[3].node)
    high.setMembers(Array(members[2...3]), at: 0)
    high.handle(.deadline, at: 1_500)
    let assignment = try #require(high.assignments[members[2].node])
    low.handle(.received(.assignment(assignment), from: members[3].node), at: 1_600)
    #expect(low.core.status == .settling)
    #expect(low.core.counters.yields == 1)
    let deadline = try #require(low.core.nextDeadline)
    #expect(deadline == instant(3_100))

    let lowerRanked = CoordinatorMessage.Assignment(
      identity: CoordinatorIdentity(
        viewHash: 1, baseTerm: .max, baseCommitIndex: .max, sequence: .max, node: members[1].node),
      priority: 0, round: 1, partner: nil)
    high.handle(.received(.assignment(lowerRanked), from: members[1].node), at: 1_700)
    #expect(high.core.tenure != nil, "terms and indices decide nothing")
    #expect(high.core.counters.yields == 0)
  }

  @Test func `one coordinator remains after a partition heals`() {
    let members = makeMembers(6, seed: 9)
    var harnesses = members.map { Harness($0.node) }
    for index in 0..<3 { harnesses[index].setMembers(Array(members[0..<3]), at: 0) }
    for index in 3..<6 { harnesses[index].setMembers(Array(members[3..<6]), at: 0) }
    for index in 0..<6 { harnesses[index].handle(.deadline, at: 1_500) }
    #expect(harnesses.filter { $0.core.tenure != nil }.count == 2)
    for index in 0..<6 { harnesses[index].setMembers(members, at: 5_000 + UInt64(index) * 50) }
    #expect(harnesses.allSatisfy { $0.core.tenure == nil })
    for index in 0..<6 { harnesses[index].handle(.deadline, at: 7_000) }
    #expect(harnesses.map { $0.core.tenure != nil } == [false, false, false, false, false, true])
    #expect(harnesses.allSatisfy { $0.core.status == .partitioned(coordinator: members[5].node) })
  }
}
