import ControlCore
import CoreKit
import NodeCore
import Primitives
import RaftCore
import Records
import Testing

@Suite struct `Edge nodes in the control log` {
  private enum Part { case voter, learner, absent }

  private func part(of node: Int, in cluster: inout Cluster) throws -> Part {
    cluster.advance(milliseconds: 2_000)
    let leader = try cluster.elect()
    let configuration = cluster.machines[leader].control.raft.configuration
    guard let member = configuration.members(of: cluster.ids[node]).first else { return .absent }
    return configuration.isVoter(member.id) ? .voter : .learner
  }

  /// Checks that a node learns what others write, knows the leader, and takes commands.
  private func expectServing(_ edge: Int, in cluster: inout Cluster) throws {
    cluster.submit(90, .setSetting(.writesPerMinute, value: 1), at: 0)
    cluster.submit(91, try Cluster.put("a", "1"), at: edge)
    cluster.advance(milliseconds: 500)
    cluster.read(92, .get(key: try #require(ControlName("a"))), .local, at: edge)
    #expect(cluster.value(92) == "1")
    let control = cluster.machines[edge].control
    #expect(control.leaderNode != nil && !control.isEdgeWithoutLog)
    #expect(control.state.settings.writesPerMinute == 1)
  }

  @Test func `a voter that becomes an edge keeps the log, and can vote again`() throws {
    var cluster = try Cluster(4, rules: 7)
    _ = try cluster.elect()
    cluster.advance(milliseconds: 1_000)
    cluster.submit(1, .setMember(cluster.ids[3], role: .edge), at: 0)
    #expect(try part(of: 3, in: &cluster) == .learner)
    try expectServing(3, in: &cluster)
    cluster.submit(2, .setMember(cluster.ids[3], role: .voter), at: 3)
    #expect(try part(of: 3, in: &cluster) == .voter)
  }

  @Test func `a node that is started as an edge gets the role, and no vacant vote`() throws {
    var cluster = try Cluster(4, lives: [0, 0, 0, 9], rules: 7, edgeCount: 1)
    #expect(try part(of: 3, in: &cluster) == .learner)
    #expect(cluster.machines[3].control.desiredRole(of: cluster.ids[3]) == .edge)
    try expectServing(3, in: &cluster)
    cluster.submit(1, .removeMember(cluster.ids[2]), at: 0)
    cluster.advance(milliseconds: 2_000)
    cluster.isolated = [2]
    #expect(try part(of: 3, in: &cluster) == .learner)
    // What the operator says counts, whatever the node's own settings are.
    cluster.submit(2, .setMember(cluster.ids[3], role: .voter), at: 0)
    #expect(try part(of: 3, in: &cluster) == .voter)
  }

  @Test func `an edge stays out under version 6, and catches up under 7`() throws {
    var cluster = try Cluster(4, rules: 6)
    _ = try cluster.elect()
    cluster.advance(milliseconds: 1_000)
    cluster.submit(1, .setMember(cluster.ids[3], role: .edge), at: 0)
    #expect(try part(of: 3, in: &cluster) == .absent)
    #expect(cluster.machines[3].control.isEdgeWithoutLog)
    let leader = try cluster.elect()
    cluster.submit(2, .setSetting(.rules, value: 7), at: leader)
    #expect(try part(of: 3, in: &cluster) == .learner)
    #expect(cluster.machines[3].control.rules == 7)
    try expectServing(3, in: &cluster)
  }
}
