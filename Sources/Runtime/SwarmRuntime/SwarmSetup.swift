package import Configuration
package import ControlCore
package import CoreKit
internal import Database
internal import LaneStorage
package import NodeCore
package import Operations
package import Platform
internal import Primitives
package import Records
package import Telemetry

/// The identity and environment of one swarm at one node.
package struct SwarmSetup: Sendable {
  package var name: String { configuration.genesis.swarm?.name ?? Genesis.swarmName }
  /// The maximum size of the largest page cache.
  package var cacheBytesMax = Int.max
  /// The nice value of the swarm's threads.
  package var niceness: Int32 = 0
  let configuration: NodeConfiguration
  let logger: Logger
  /// The reserved disk space, on which writes wait when the disk is full.
  let reserve: DiskReserve?
  let volume: Volume

  package init(
    _ configuration: NodeConfiguration, logger: Logger = .silent,
    reserve: DiskReserve? = nil
  ) {
    id = configuration.genesis.swarmID
    authority = SigningAuthority(configuration.genesis.swarm)
    envelopes = authority.map(EnvelopeVerifier.init)
    self.configuration = configuration
    self.logger = logger
    self.reserve = reserve
    volume = Volume.containing(configuration.dataDirectory)
  }

  var isMain: Bool { configuration.genesis.swarm == nil }
  var paths: SwarmPaths { SwarmPaths(data: configuration.swarmDirectory) }
  var repairLog: RepairLog { RepairLog(directory: paths.swarm.installed) }

  /// The swarm's identifier in the cluster.
  package let id: SwarmID
  /// `nil` unless the swarm is signed.
  package let authority: SigningAuthority?
  let envelopes: EnvelopeVerifier?
  package var chain: ChainID { ChainID(cluster: configuration.cluster, swarm: id) }

  /// The state of another cluster that the chain began with.
  var base: GenesisBase? { configuration.genesis.chainBase }

  /// The file that records that the node's key has voted on this chain. It is beside the key, so
  /// that it survives the loss of the data.
  package var signingMarker: String {
    Files.resolve(
      NodeConfiguration.votedFileName
        + (configuration.genesis.swarm.map { ".\($0.directoryName)" } ?? ""),
      in: configuration.directory)
  }

  /// The size of the swarm's files, and of its memory stores among them; blocks. Databases do not
  /// shrink, so their free pages are subtracted once the size nears a limit.
  package func fileBytes(limit: UInt64) -> (all: UInt64, memories: UInt64) {
    var size = SwarmSetup.size(of: paths.root)
    if limit > 0, size > limit / 2 {
      for name in ["main/log.db", "main/state.db", "finality/ledger/ledger.db"] {
        // A file that is being repaired counts in full.
        let free = try? SQLiteFile(path: "\(paths.root)/\(name)").open(.reader).integer(
          "SELECT freelist_count * page_size FROM pragma_freelist_count, pragma_page_size")
        size -= min(size, UInt64(clamping: free ?? 0))
      }
    }
    return (size, SwarmSetup.size(of: paths.memories))
  }

  private static func size(of path: String) -> UInt64 {
    // A file may be gone by now.
    guard Files.isDirectory(path) else {
      return UInt64((try? Files.status(of: path))?.byteCount ?? 0)
    }
    return Files.namesIfReadable(in: path).reduce(0) { $0 + size(of: "\(path)/\($1)") }
  }

  /// Whether the node is an initial member on its first start, so that no peer can have more.
  var isFounding: Bool {
    let (genesis, node) = (configuration.genesis, configuration.node)
    if let swarm = genesis.swarm {
      return swarm.validators.contains(node) && !Files.exists(signingMarker)
    }
    return genesis.voter(node) != nil
      && !Files.exists(
        Files.resolve(NodeConfiguration.foundedFileName, in: configuration.directory))
  }

  /// Whether this node has never had the swarm's files; blocks.
  package var wasNeverInstalled: Bool { paths.isFresh && !Files.exists(signingMarker) }

  /// Creates the core that stands in for the swarm while its files are closed.
  package func placeholderMachine(at now: Moment) throws -> SwarmMachine {
    try .placeholder(SwarmStart.configuration(self, Identifier(high: 0, low: 0)), at: now)
  }

  /// The validators of the first epoch.
  func genesisValidators() throws -> ValidatorSet {
    guard let set = configuration.genesis.ledgerTrust?.validators else {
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

extension NodeConfiguration {
  /// Throws if this node would store an encrypted swarm in plaintext.
  package func checkMasterKey(for settings: SwarmSettings) throws {
    guard settings.isEncrypted, masterKey == nil else { return }
    throw StartError(
      "the swarm is encrypted, and this node has no master key; see 'swarmoracle keys init --help'")
  }
}
