import Primitives
import Records
import SwarmBackend
import Testing
import Wire

/// The failures that a swarm tolerates, from its members' reports.
struct ProtectionTests {
  private let nodes = (1...4).map { NodeID(key: Digest(words: UInt64($0), 0, 0, 0)) }

  /// Returns four voters, of which those in `indirect` reach each other only through a relay.
  private func cluster(indirect: [Int] = []) throws -> SwarmProtection.Cluster {
    var cluster = SwarmProtection.Cluster()
    cluster.members = nodes
    cluster.voters = nodes
    cluster.reachable = Set(nodes)
    for (index, node) in nodes.enumerated() {
      var report = ProtectionReport()
      if indirect.contains(index) {
        report.relayedPeers = indirect.filter { $0 != index }.map { nodes[$0] }
      }
      cluster.reports[node] = try ProtectionReport(decoding: report.encoded)
      cluster.names[node] = "n\(index)"
    }
    return cluster
  }

  private func tolerances(_ cluster: SwarmProtection.Cluster) -> [Int] {
    SwarmProtection(nil, in: cluster).tolerances.map(\.actual)
  }

  @Test func `the only relay is a single point of failure, and is named`() throws {
    let star = try cluster(indirect: [1, 2, 3])
    #expect(tolerances(star) == [3, 0, 0, 0])
    #expect(SwarmProtection(nil, in: star).warnings.contains { $0.contains("only through n0;") })
  }

  @Test func `a link with two relays costs no tolerance`() throws {
    #expect(tolerances(try cluster()) == [3, 1, 1, 1])
    let protection = SwarmProtection(nil, in: try cluster(indirect: [2, 3]))
    #expect(protection.tolerances.map(\.actual) == [3, 1, 1, 1] && protection.warnings.isEmpty)
  }

  @Test func `ordered counts neither a voter without its log nor a cluster without a leader`()
    throws
  {
    var cluster = try cluster()
    cluster.reports[nodes[0]]?.lacksRaftVote = true
    #expect(tolerances(cluster).last == 0)
    cluster.hasLeader = false
    #expect(tolerances(cluster).last == -1)
  }
}
