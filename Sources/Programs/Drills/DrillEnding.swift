internal import LaneStorage
internal import ProgramKit

/// The shutdown of a drill's nodes, and the offline check of their directories.
struct DrillEnding {
  /// Nodes that ended by themselves or did not end when they were told to.
  private(set) var endedBadly: [Int] = []
  /// How many nodes had their directory checked.
  private(set) var verified = 0
  /// What is wrong with them.
  private(set) var findings: [String] = []

  /// Stops the nodes that still run, and checks what all of them have stored.
  init(stopping cluster: LocalCluster) throws {
    let running = cluster.running
    endedBadly = cluster.indices.filter { !running.contains($0) }
    endedBadly += try cluster.stop(running)
    for place in try StoredSwarms.places(in: cluster.directory) {
      let report = try StoredSwarms.verify(place)
      if !place.contains("/data/swarms/") { verified += 1 }
      findings += report.findings.map { "\(place): \($0)" }
    }
  }

  /// What is not as it should be with so many nodes.
  func failures(nodes: Int) -> [String] {
    var failures: [String] = []
    if !endedBadly.isEmpty {
      failures.append("nodes that did not shut down cleanly: \(endedBadly)")
    }
    if verified != nodes {
      failures.append("only \(verified) of \(nodes) directories could be verified")
    }
    return failures + findings.map { "verify: \($0)" }
  }
}
