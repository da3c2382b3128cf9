internal import Configuration
internal import ProgramKit

/// The shutdown of a drill's nodes, and the offline check of their directories.
struct DrillShutdown {
  /// The nodes that exited on their own or did not exit after SIGTERM.
  private(set) var uncleanExits: [Int] = []
  /// The number of nodes whose directory was verified.
  private(set) var verifiedCount = 0
  /// The problems found in those directories.
  private(set) var findings: [String] = []

  /// Stops the running nodes, and runs `verify` on every node that has data.
  init(stopping cluster: LocalCluster) throws {
    let running = cluster.running
    uncleanExits = cluster.indices.filter { !running.contains($0) }
    uncleanExits += try cluster.stop(running)
    for node in cluster.file.nodes where try !StoredSwarms.directories(in: node.dir).isEmpty {
      verifiedCount += 1
      if let report = try Self.verify(node.dir, of: cluster) {
        findings.append("node \(node.index): \(report)")
      }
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

  /// Returns the report of `verify` on one line; `nil` if the directory is valid.
  private static func verify(_ directory: String, of cluster: LocalCluster) throws -> String? {
    let silence = Console(output: ResultStream { _ in 0 }) { _ in }
    let context = DrillContext(
      directory: cluster.directory, launcher: cluster.launcher, console: silence,
      signals: SignalWaiter())
    let result = try context.execute(["verify", directory])
    guard !result.isSuccess else { return nil }
    return "\(result.output) \(result.errors)".split(whereSeparator: \.isWhitespace)
      .joined(separator: " ")
  }
}
