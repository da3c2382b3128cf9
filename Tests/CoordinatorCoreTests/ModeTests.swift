import CoordinatorCore
import CoreKit
import Primitives
import Records
import Testing

@Suite struct ModeTests {
  private func harness(_ members: [CoordinatorMember]) -> Harness {
    var harness = Harness(members[0].node)
    harness.setMembers(members, at: 0)
    return harness
  }

  @Test func `bundles are sent directly within the egress budget, and by relays above it`() {
    let members = makeMembers(11, seed: 31)
    var harness = harness(members)
    harness.handle(.demand(bytesPerSecond: 4_000_000), at: 10)
    #expect(harness.core.mode == .direct)
    #expect(harness.core.routes == .direct)
    harness.handle(.demand(bytesPerSecond: 4_000_001), at: 20)
    #expect(harness.core.mode == .relays)
    #expect(harness.effects.routes?.firstHops?.count == 3)
    #expect(harness.announcements.count == 10)
    #expect(harness.announcements.values.allSatisfy { $0 == .relays })
    #expect(harness.core.brokenInvariant == nil)
  }

  @Test func `direct mode resumes only after a period of low demand`() {
    let members = makeMembers(11, seed: 32)
    var harness = harness(members)
    harness.handle(.demand(bytesPerSecond: 5_000_000), at: 0)
    harness.handle(.demand(bytesPerSecond: 3_500_000), at: 1_000)
    harness.handle(.demand(bytesPerSecond: 3_500_000), at: 20_000)
    #expect(harness.core.mode == .relays, "within the budget is not yet well within it")
    harness.handle(.demand(bytesPerSecond: 3_000_000), at: 30_000)
    harness.handle(.demand(bytesPerSecond: 3_000_001), at: 34_000)
    harness.handle(.demand(bytesPerSecond: 3_000_000), at: 35_000)
    harness.handle(.demand(bytesPerSecond: 3_000_000), at: 39_999)
    #expect(harness.core.mode == .relays)
    harness.handle(.deadline, at: 40_000)
    #expect(harness.core.mode == .direct)
    #expect(harness.announcements.values.allSatisfy { $0 == .direct })
    #expect(harness.announcements.count == 10)
    #expect(harness.effects.routes == .direct)
    #expect(harness.core.counters.modeChanges == 2)
  }

  @Test func `the maximum demand does not overflow`() {
    var harness = harness(makeMembers(3, seed: 33))
    harness.handle(.demand(bytesPerSecond: .max), at: 0)
    #expect(harness.core.mode == .relays)
    var settings = CoordinatorSettings()
    settings.egressBytesPerSecond = .max
    settings.relayCooldown = .zero
    harness.handle(.settings(settings), at: 1)
    #expect(harness.core.mode == .relays, "two times the largest number is more than it")
    harness.handle(.demand(bytesPerSecond: 0), at: 2)
    #expect(harness.core.mode == .direct)
  }

  @Test func `gateways are used when members span several regions`() {
    let nodes = makeNodes(8, seed: 34)
    let members = nodes.enumerated().map { index, node in
      CoordinatorMember(node: node, region: index < 4 ? "eu" : "us")
    }
    var harness = harness(members)
    #expect(harness.core.mode == .gateways)
    #expect(harness.core.routes.firstHops?.count == 4)
    harness.setMembers(Array(members.prefix(4)), at: 10)
    #expect(harness.core.mode == .direct)
  }

  @Test func `a relay duty lasts while its origin keeps announcing it`() throws {
    let members = makeMembers(30, seed: 35)
    let origin = members[7].node
    let plan = DisseminationPlan.make(origin: origin, members: members, mode: .relays)
    var harness = Harness(plan.branches[0].node)
    harness.setMembers(members, at: 0)
    harness.handle(.received(.dissemination(.relays), from: origin), at: 10)
    #expect(harness.core.routes.assignments[origin]?.children == plan.branches[0].children)
    #expect(harness.core.routes.firstHops == nil)
    #expect(harness.core.nextDeadline == instant(1_500))
    harness.handle(.received(.dissemination(.relays), from: origin), at: 5_000)
    #expect(harness.effects.routes == nil, "nothing changed")
    harness.handle(.deadline, at: 13_999)
    #expect(harness.core.routes.assignments[origin] != nil)
    harness.handle(.deadline, at: 14_000)
    #expect(harness.effects.routes == .direct)
    harness.handle(.received(.dissemination(.relays), from: origin), at: 15_000)
    harness.handle(.received(.dissemination(.direct), from: origin), at: 15_001)
    #expect(harness.core.routes == .direct)
  }

  @Test func `a relay duty ends when its origin leaves, and non-members cannot assign one`() {
    let members = makeMembers(30, seed: 36)
    let origin = members[7].node
    let plan = DisseminationPlan.make(origin: origin, members: members, mode: .relays)
    var harness = Harness(plan.branches[0].node)
    harness.setMembers(members, at: 0)
    harness.handle(.received(.dissemination(.relays), from: makeNodes(1, seed: 99)[0]), at: 10)
    #expect(harness.core.routes == .direct)
    harness.handle(.received(.dissemination(.relays), from: origin), at: 10)
    harness.setMembers(members.filter { $0.node != origin }, at: 20)
    #expect(harness.core.routes == .direct)
    #expect(harness.core.brokenInvariant == nil)
  }

  @Test func `the mode is announced to new members, and periodically to all`() {
    let members = makeMembers(12, seed: 37)
    var harness = harness(Array(members.dropLast()))
    harness.handle(.demand(bytesPerSecond: 50_000_000), at: 0)
    harness.setMembers(members, at: 100)
    #expect(harness.announcements == [members[11].node: .relays])
    harness.handle(.deadline, at: 2_999)
    #expect(harness.announcements.isEmpty)
    harness.handle(.deadline, at: 3_000)
    #expect(harness.announcements.count == 11)
  }
}
