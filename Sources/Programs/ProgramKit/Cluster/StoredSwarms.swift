internal import Platform
internal import Configuration
internal import Database
package import LaneStorage
internal import SwarmState

/// The databases of swarms on this host, which are looked at without a node.
package enum StoredSwarms {
  /// The file by which the directory of a swarm is recognised.
  private static let marker = "log.db"

  /// Checks the databases of one swarm.
  package static func verify(_ place: String, threads: Int = 2) throws -> VerificationReport {
    try Verification.run(directory: place, tables: LiveTables.storedSchemas, threadCount: threads)
  }

  /// The directories of swarms that `directory` means, in a fixed order: its own, that of a node,
  /// or those of a cluster.
  package static func places(in directory: String) throws -> [String] {
    try NodeEncryption.unlock(around: directory)
    if Files.exists(Files.resolve(marker, in: directory)) { return [directory] }
    if LocalCluster.exists(in: directory) {
      return try ClusterFile(in: directory).nodes.flatMap { try places(in: $0.dir) }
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
    // What was set aside counts no more.
    return ([data] + folders + others).filter { place in
      DatabaseFile.allCases.contains { $0.file(in: place).exists }
        && !place.contains(Quarantine.infix)
    }
  }
}
