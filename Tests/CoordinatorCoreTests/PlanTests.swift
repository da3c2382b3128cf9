import CoordinatorCore
import CoreKit
import Primitives
import Records
import Testing

/// An independent model of a bundle's dissemination through relay duties: hops, copies received and
/// copies sent per node.
private struct DisseminationModel {
  var hops: [NodeID: Int] = [:]
  var copies: [NodeID: Int] = [:]
  var sent: [NodeID: Int] = [:]

  /// `isUp` reports whether a node is reachable.
  init(_ plan: DisseminationPlan, isUp: (NodeID) -> Bool) {
    var wave: [(from: NodeID, to: NodeID)] = DisseminationModel.targets(plan.branches, isUp).map {
      (plan.origin, $0)
    }
    var depth = 1
    while !wave.isEmpty, depth < 10 {
      var next: [(from: NodeID, to: NodeID)] = []
      for (from, to) in wave {
        sent[from, default: 0] += 1
        copies[to, default: 0] += 1
        guard hops[to] == nil else { continue }
        hops[to] = depth
        guard let duty = plan.duty(of: to), from == plan.origin || duty.parents.contains(from)
        else { continue }
        next += DisseminationModel.targets(duty.children, isUp).map { (to, $0) }
      }
      wave = next
      depth += 1
    }
  }

  static func targets(_ branches: [RelayBranch], _ isUp: (NodeID) -> Bool) -> [NodeID] {
    branches.flatMap { branch -> [NodeID] in
      if isUp(branch.node) { return [branch.node] }
      if let backup = branch.backup, isUp(backup) { return [backup] }
      return targets(branch.children, isUp)
    }
  }
}

@Suite struct PlanTests {
  /// Returns random members, including some edges, in one to four regions of two zones each.
  static func members(seed: UInt64) -> [CoordinatorMember] {
    var random = Xoshiro256(seed: seed, purpose: "members")
    let count = 1 + random.next(below: 60)
    let regions = 1 + random.next(below: 4)
    return makeNodes(count, seed: seed).map { node in
      CoordinatorMember(
        node: node, region: "region \(random.next(below: regions))",
        zone: "zone \(random.next(below: 2))",
        role: random.chance(Ratio(1, in: 8)) ? .edge : .voter)
    }
  }

  @Test(arguments: DisseminationMode.allCases, 1...40 as ClosedRange<UInt64>)
  func `every member is reached exactly once, within three hops`(
    mode: DisseminationMode, seed: UInt64
  ) {
    let members = Self.members(seed: seed)
    for origin in members.prefix(5) {
      let plan = DisseminationPlan.make(origin: origin.node, members: members, mode: mode)
      let model = DisseminationModel(plan) { _ in true }
      let others = members.map(\.node).filter { $0 != origin.node }
      #expect(Set(model.hops.keys) == Set(others))
      #expect(model.copies.values.allSatisfy { $0 == 1 })
      #expect(model.hops.values.allSatisfy { $0 <= DisseminationPlan.hopsMax })
      if mode == .direct { #expect(model.hops.values.allSatisfy { $0 == 1 }) }
    }
  }

  @Test(arguments: [DisseminationMode.gateways, .relays], 1...20 as ClosedRange<UInt64>)
  func `every reachable member receives a bundle when others are down`(
    mode: DisseminationMode, seed: UInt64
  ) {
    let members = Self.members(seed: seed)
    var random = Xoshiro256(seed: seed, purpose: "down")
    let down = Set(members.map(\.node).filter { _ in random.chance(Ratio(1, in: 4)) })
    for origin in members.prefix(5) where !down.contains(origin.node) {
      let plan = DisseminationPlan.make(origin: origin.node, members: members, mode: mode)
      let model = DisseminationModel(plan) { !down.contains($0) }
      let others = members.map(\.node).filter { $0 != origin.node && !down.contains($0) }
      #expect(Set(model.hops.keys) == Set(others))
      #expect(model.copies.values.allSatisfy { $0 == 1 })
    }
  }

  @Test(arguments: [5, 30, 100]) func `an origin's fan-out is the square root of its peer count`(
    count: Int
  ) {
    let members = makeMembers(count, seed: 21)
    let root = (1...count).last { $0 * $0 <= count - 1 } ?? 1
    for origin in members.prefix(10) {
      let plan = DisseminationPlan.make(origin: origin.node, members: members, mode: .relays)
      #expect(plan.branches.count == root)
      let share = (count - 1 - root) / root
      #expect(plan.branches.allSatisfy { $0.children.count <= share * 5 / 4 + 2 })
    }
  }

  @Test(arguments: [10, 30, 100]) func `relay load is balanced across members`(count: Int) {
    let members = makeMembers(count, seed: 22)
    var load: [NodeID: Int] = [:]
    for origin in members {
      let plan = DisseminationPlan.make(origin: origin.node, members: members, mode: .relays)
      let model = DisseminationModel(plan) { _ in true }
      for (node, sent) in model.sent where node != origin.node { load[node, default: 0] += sent }
    }
    let total = load.values.reduce(0, +)
    #expect(load.values.allSatisfy { $0 * count <= total * 4 }, "nobody carries four shares")
    #expect(load.count * 10 >= count * 8, "four in five carry something")
  }

  @Test(arguments: 1...10 as ClosedRange<UInt64>)
  func `a member's departure reassigns few others`(seed: UInt64) throws {
    let members = makeMembers(60, seed: seed)
    var moved = 0
    var others = 0
    for (index, departed) in members.enumerated() where index.isMultiple(of: 5) {
      let remaining = members.filter { $0 != departed }
      let origin = remaining[0].node
      let before = Self.parents(.make(origin: origin, members: members, mode: .relays))
      let after = Self.parents(.make(origin: origin, members: remaining, mode: .relays))
      for member in remaining where member.node != origin {
        others += 1
        // Only members that lost their relay should move.
        let parent = try #require(before[member.node])
        if parent != departed.node && after[member.node] != parent { moved += 1 }
      }
    }
    #expect(moved * 10 <= others, "\(moved) of \(others) moved")
  }

  /// Returns each member's parent in the relay tree.
  private static func parents(_ plan: DisseminationPlan) -> [NodeID: NodeID] {
    var parents: [NodeID: NodeID] = [:]
    for branch in plan.branches {
      parents[branch.node] = plan.origin
      for child in branch.children { parents[child.node] = branch.node }
    }
    return parents
  }

  @Test func `a remote region is reached through one of two gateways in different zones`() throws {
    let nodes = makeNodes(9, seed: 23)
    let members = nodes.enumerated().map { index, node in
      CoordinatorMember(
        node: node, region: index < 4 ? "here" : "there", zone: index < 7 ? "a" : "b")
    }
    let plan = DisseminationPlan.make(origin: nodes[0], members: members, mode: .gateways)
    #expect(plan.branches.count == 4)
    let gateway = try #require(plan.branches.last)
    let backup = try #require(gateway.backup)
    #expect(gateway.children.count == 3)
    let zones = [gateway.node, backup].map { node in members.first { $0.node == node }?.zone }
    #expect(zones[0] != zones[1])
    #expect(plan.duty(of: gateway.node)?.children.count == 4)
    #expect(plan.duty(of: backup)?.children.map(\.node).contains(gateway.node) == true)
    #expect(plan.duty(of: gateway.children[0].node) == nil)
  }

  @Test func `edges relay only when no other member can`() {
    let members = makeNodes(20, seed: 24).enumerated().map { index, node in
      CoordinatorMember(node: node, role: index < 15 ? .edge : .learner)
    }
    let plan = DisseminationPlan.make(
      origin: members[19].node, members: members, mode: .relays)
    for member in members where member.role == .edge {
      #expect(plan.duty(of: member.node) == nil)
    }
    let edges = Array(members.prefix(15))
    let edgePlan = DisseminationPlan.make(origin: edges[0].node, members: edges, mode: .relays)
    #expect(edgePlan.branches.count == 3)
  }

  @Test func `a plan matches its golden example`() {
    let members = makeMembers(8, seed: 25)
    let plan = DisseminationPlan.make(origin: members[3].node, members: members, mode: .relays)
    let indices = plan.branches.map { branch in
      [branch.node] + branch.children.map(\.node)
    }.map { nodes in nodes.compactMap { node in members.firstIndex { $0.node == node } } }
    #expect(indices == [[2, 1, 7, 4], [6, 5, 0]])
  }
}
