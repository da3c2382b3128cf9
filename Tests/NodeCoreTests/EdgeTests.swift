import ControlCore
import CoreKit
import NodeCore
import Primitives
import RaftCore
import Records
import Testing

@Suite struct EdgeTests {
  private enum Role { case voter, learner, absent }

  private func role(of node: Int, in cluster: inout Cluster) throws -> Role {
    cluster.advance(milliseconds: 2_000)
    let leader = try cluster.elect()
    let configuration = cluster.machines[leader].control.raft.configuration
    guard let member = configuration.members(of: cluster.ids[node]).first else { return .absent }
    return configuration.isVoter(member.id) ? .voter : .learner
  }

  /// Checks that an edge receives other nodes' writes, knows the leader, and accepts commands.
  private func expectServing(_ edge: Int, in cluster: inout Cluster) throws {
    cluster.submit(90, .setSetting(.writesPerMinute, value: 1), at: 0)
    cluster.submit(91, try Cluster.put("a", "1"), at: edge)
    cluster.advance(milliseconds: 500)
    cluster.read(92, .get(key: try #require(ControlName("a"))), .local, at: edge)
    #expect(cluster.value(92) == "1")
    let control = cluster.machines[edge].control
    #expect(control.leaderNode != nil)
    #expect(control.state.settings.writesPerMinute == 1)
  }

  @Test func `a voter that becomes an edge keeps the log, and can vote again`() throws {
    var cluster = try Cluster(4)
    _ = try cluster.elect()
    cluster.advance(milliseconds: 1_000)
    cluster.submit(1, .setMember(cluster.ids[3], role: .edge), at: 0)
    #expect(try role(of: 3, in: &cluster) == .learner)
    try expectServing(3, in: &cluster)
    cluster.submit(2, .setMember(cluster.ids[3], role: .voter), at: 3)
    #expect(try role(of: 3, in: &cluster) == .voter)
  }

  @Test func `a node started as an edge gets that role and is not promoted to fill a vacancy`()
    throws
  {
    var cluster = try Cluster(4, incarnations: [0, 0, 0, 9], edgeCount: 1)
    #expect(try role(of: 3, in: &cluster) == .learner)
    #expect(cluster.machines[3].control.desiredRole(of: cluster.ids[3]) == .edge)
    try expectServing(3, in: &cluster)
    cluster.submit(1, .removeMember(cluster.ids[2]), at: 0)
    cluster.advance(milliseconds: 2_000)
    cluster.isolated = [2]
    #expect(try role(of: 3, in: &cluster) == .learner)
    // The operator's choice overrides the node's own configuration.
    cluster.submit(2, .setMember(cluster.ids[3], role: .voter), at: 0)
    #expect(try role(of: 3, in: &cluster) == .voter)
  }
}
