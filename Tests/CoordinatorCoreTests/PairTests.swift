import CoordinatorCore
import CoreKit
import Primitives
import Records
import Testing

@Suite struct PairTests {
  @Test(arguments: 1...41) func `every pair meets once in the fewest rounds`(count: Int) {
    let rounds = PairSchedule.roundCount(count)
    #expect(rounds == max(1, count - 1 + count % 2))
    var met: Set<[Int]> = []
    for round in 0..<rounds {
      var busy: Set<Int> = []
      for index in 0..<count {
        guard let other = PairSchedule.partner(of: index, in: UInt64(round), of: count) else {
          continue
        }
        #expect(other != index)
        #expect(PairSchedule.partner(of: other, in: UInt64(round), of: count) == index)
        busy.insert(index)
        if index < other { #expect(met.insert([index, other]).inserted, "pair met twice") }
      }
      #expect(busy.count == count - count % 2)
    }
    #expect(met.count == count * (count - 1) / 2)
  }

  @Test func `the schedule repeats indefinitely`() {
    #expect(PairSchedule.partner(of: 0, in: .max, of: 6) != nil)
    #expect(
      PairSchedule.partner(of: 2, in: 3, of: 8) == PairSchedule.partner(of: 2, in: 10, of: 8))
  }

  @Test func `a coordinator assigns each member a partner every round`() throws {
    let members = makeMembers(6, seed: 11)
    var harnesses = members.map { Harness($0.node) }
    for index in harnesses.indices {
      harnesses[index].setMembers(members, at: 0)
      harnesses[index].setLeader(members[2].node, hasQuorum: true, at: 10)
    }
    var met: Set<[Int]> = []
    var now: UInt64 = 10
    for round in 1...5 as ClosedRange<UInt64> {
      if round > 1 {
        now += 1_000
        #expect(harnesses[2].core.nextDeadline == instant(now))
        harnesses[2].handle(.deadline, at: now)
      }
      let assignments = harnesses[2].assignments
      #expect(assignments.count == 5)
      for index in harnesses.indices where index != 2 {
        let assignment = try #require(assignments[members[index].node])
        #expect(assignment.round == round)
        harnesses[index].handle(
          .received(.assignment(assignment), from: members[2].node), at: now + 5)
      }
      for index in harnesses.indices {
        guard case .node(let peer) = harnesses[index].core.comparePeer else {
          Issue.record("member \(index) compares with nobody")
          continue
        }
        let other = try #require(members.firstIndex { $0.node == peer })
        #expect(harnesses[other].core.comparePeer == .node(members[index].node))
        met.insert([min(index, other), max(index, other)])
        #expect(harnesses[index].core.brokenInvariant == nil)
      }
    }
    #expect(met.count == 15)
  }

  @Test func `a member picks its own partner once its assignment expires`() throws {
    let members = makeMembers(2, seed: 12)
    var leader = Harness(members[0].node)
    leader.setMembers(members, at: 0)
    leader.setLeader(members[0].node, hasQuorum: true, at: 10)
    let assignment = try #require(leader.assignments[members[1].node])
    var harness = Harness(members[1].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[0].node, hasQuorum: true, at: 10)
    harness.handle(.received(.assignment(assignment), from: members[0].node), at: 20)
    #expect(harness.effects.comparePeer == .node(members[0].node))
    #expect(harness.core.nextDeadline == instant(3_020))
    harness.handle(.deadline, at: 3_020)
    #expect(harness.effects.comparePeer == .random)
    #expect(harness.core.nextDeadline == nil)
  }

  @Test func `a partner that is no longer alive is dropped`() throws {
    let members = makeMembers(4, seed: 13)
    var harness = Harness(members[0].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[0].node, hasQuorum: true, at: 10)
    guard case .node(let partner) = harness.core.comparePeer else {
      Issue.record("the leader has no partner of its own")
      return
    }
    harness.setMembers(members.filter { $0.node != partner }, at: 20)
    #expect(harness.effects.comparePeer == .random)
    #expect(harness.core.brokenInvariant == nil)
  }

  @Test func `an assignment must come from the coordinator and name another live member`() {
    let members = makeMembers(4, seed: 14)
    let nonMember = makeNodes(1, seed: 99)[0]
    var harness = Harness(members[0].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[1].node, hasQuorum: true, at: 10)
    func assignment(by node: NodeID, _ partner: NodeID?) -> CoordinatorMessage {
      .assignment(
        .init(
          identity: .init(
            viewHash: 0, baseTerm: 0, baseCommitIndex: 0, sequence: 1, node: node),
          priority: .max, round: 3, partner: partner))
    }
    let cases: [(CoordinatorMessage, NodeID)] = [
      (assignment(by: members[2].node, members[3].node), members[2].node),
      (assignment(by: members[1].node, members[3].node), members[2].node),
      (assignment(by: members[1].node, members[0].node), members[1].node),
      (assignment(by: members[1].node, nonMember), members[1].node),
      (assignment(by: members[0].node, members[3].node), members[0].node),
    ]
    for (message, sender) in cases {
      harness.handle(.received(message, from: sender), at: 20)
      #expect(harness.core.comparePeer == .random)
      #expect(harness.effects.comparePeer == nil)
    }
    #expect(harness.core.counters.assignmentsIgnored == 5)
    harness.handle(
      .received(assignment(by: members[1].node, members[3].node), from: members[1].node), at: 30)
    #expect(harness.core.comparePeer == .node(members[3].node))
    #expect(harness.core.counters.assignmentsFollowed == 1)
  }

  @Test func `the round number wraps around without trapping`() throws {
    let members = makeMembers(3, seed: 15)
    var harness = Harness(members[2].node)
    harness.setMembers(members, at: 0)
    harness.setLeader(members[1].node, hasQuorum: true, at: 10)
    let last = CoordinatorMessage.Assignment(
      identity: .init(
        viewHash: 0, baseTerm: 0, baseCommitIndex: 0, sequence: 1, node: members[1].node),
      priority: 0, round: .max, partner: members[0].node)
    harness.handle(.received(.assignment(last), from: members[1].node), at: 20)
    harness.setLeader(members[2].node, hasQuorum: true, at: 30)
    #expect(harness.assignments[members[0].node]?.round == 0)
  }
}
