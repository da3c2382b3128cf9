internal import LaneStorage
internal import ProgramKit

/// The shutdown of a drill's nodes, and the offline check of their directories.
struct DrillShutdown {
  /// The nodes that exited on their own or did not exit after SIGTERM.
  private(set) var uncleanExits: [Int] = []
  /// The number of nodes whose directory was verified.
  private(set) var verifiedCount = 0
  /// The problems found in those directories.
  private(set) var findings: [String] = []

  /// Stops the running nodes, and verifies the stored data of all nodes.
  init(stopping cluster: LocalCluster) throws {
    let running = cluster.running
    uncleanExits = cluster.indices.filter { !running.contains($0) }
    uncleanExits += try cluster.stop(running)
    for directory in try StoredSwarms.directories(in: cluster.directory) {
      let report = try StoredSwarms.verify(directory)
      if !directory.contains("/data/swarms/") { verifiedCount += 1 }
      findings += report.findings.map { "\(directory): \($0)" }
    }
  }

  /// Returns the failure messages, given the expected number of nodes.
  func failures(nodes: Int) -> [String] {
    var failures: [String] = []
    if !uncleanExits.isEmpty {
      failures.append("nodes that did not shut down cleanly: \(uncleanExits)")
    }
    if verifiedCount != nodes {
      failures.append("only \(verifiedCount) of \(nodes) directories could be verified")
    }
    return failures + findings.map { "verify: \($0)" }
  }
}
