package import Configuration
package import Telemetry
package import Platform
package import Records
internal import LaneStorage

/// The identity and environment of one swarm at one node.
package struct SwarmSetup: Sendable {
  /// The swarm's name.
  package let name: String
  let configuration: NodeConfiguration
  let logger: Logger
  /// Where writes wait when the disk is full.
  let reserve: DiskReserve?

  package init(
    _ configuration: NodeConfiguration, name: String = Genesis.swarmName, logger: Logger = .silent,
    reserve: DiskReserve? = nil
  ) {
    precondition(Name.isValid(name), "a swarm named \(name)")
    self.name = name
    self.configuration = configuration
    self.logger = logger
    self.reserve = reserve
  }

  var isMain: Bool { name == Genesis.swarmName }
  var paths: SwarmPaths { SwarmPaths(data: configuration.dataDirectory, swarm: name) }
  var repairLog: RepairLog { RepairLog(directory: paths.swarm.own) }

  /// The swarm's identifier in the cluster.
  package var id: SwarmID { SwarmID(named: name, in: configuration.cluster) }
  var chain: ChainID { ChainID(cluster: configuration.cluster, swarm: id) }

  /// The state of another cluster that the chain began with.
  var base: GenesisBase? { isMain ? configuration.genesis.base : nil }

  /// The file that records that the node's key has voted on this chain. It is beside the key, so
  /// that it survives the loss of the data.
  var signingMarker: String {
    Files.resolve(
      NodeConfiguration.votedFileName + (isMain ? "" : ".\(name)"), in: configuration.directory)
  }

  /// The validators of the first epoch.
  func founders() throws -> ValidatorSet {
    guard let set = ValidatorSet(configuration.genesis.validators) else {
      throw StartError("\(Genesis.fileName) has no valid validator set")
    }
    return set
  }
}

/// A reason why a node or a swarm cannot run; the text says what to do.
package struct StartError: Error, CustomStringConvertible {
  package let description: String

  package init(_ description: String) {
    self.description = description
  }
}
