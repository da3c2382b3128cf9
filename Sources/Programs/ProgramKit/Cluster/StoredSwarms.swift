internal import Platform
internal import Configuration
internal import Database
package import LaneStorage
internal import SwarmState

/// Offline access to the swarm databases on this host.
package enum StoredSwarms {
  /// The file that identifies a swarm's directory.
  private static let marker = "log.db"

  /// Checks the databases of one swarm.
  package static func verify(_ swarmDirectory: String, threads: Int = 2) throws
    -> VerificationReport
  {
    try Verification.run(
      directory: swarmDirectory, tables: LiveTables.storedSchemas, threadCount: threads)
  }

  /// Returns the swarm directories under a swarm, node or cluster directory, in a fixed order.
  package static func directories(in directory: String) throws -> [String] {
    try NodeEncryption.unlock(around: directory)
    if Files.exists(Files.resolve(marker, in: directory)) { return [directory] }
    if LocalCluster.exists(in: directory) {
      return try ClusterFile(in: directory).nodes.flatMap { try directories(in: $0.dir) }
    }
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    guard Files.exists(path) else { return [] }
    let settings = try NodeSettings(contentsOf: path)
    let data = Files.resolve(settings.dataDirectory, in: directory)
    // A node that has not started yet has no data.
    let names = (try? Files.names(in: data)) ?? []
    let folders = names.filter { !$0.hasPrefix(".") }.map { Files.resolve($0, in: data) }
    let others = Files.namesIfReadable(in: "\(data)/swarms").sorted().map {
      "\(data)/swarms/\($0)/\(Genesis.swarmName)"
    }
    // Skip quarantined directories.
    return ([data] + folders + others).filter { swarmDirectory in
      DatabaseFile.allCases.contains { $0.file(in: swarmDirectory).exists }
        && !swarmDirectory.contains(Quarantine.infix)
    }
  }
}
