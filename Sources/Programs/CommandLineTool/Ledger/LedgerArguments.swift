internal import Platform
internal import Configuration
internal import ProgramKit
internal import Records

/// The options shared by the ledger commands.
enum LedgerArguments {
  static let genesis = Option.value(
    "genesis", "FILE", "the cluster's genesis.json, the only trusted input")
  static let directory = Option.value(
    "dir", "DIR", "read the database of the node in DIR instead of using the API")

  /// Returns the trust anchor that the arguments specify.
  static func trust(_ arguments: ArgumentList) throws -> LedgerTrust {
    try trust(genesis(arguments))
  }

  /// Returns the trust anchor of a genesis.
  static func trust(_ genesis: Genesis) throws -> LedgerTrust {
    guard let trust = genesis.ledgerTrust else {
      throw UsageError("the genesis has no validator set")
    }
    return trust
  }

  /// Returns the genesis that `--genesis` names, or else the genesis of the node in `--dir`.
  static func genesis(_ arguments: ArgumentList) throws -> Genesis {
    if let path = arguments.value("genesis") { return try Genesis(contentsOf: path) }
    guard let directory = arguments.value("dir") else {
      if arguments.swarm == nil, let saved = arguments.context?.directory {
        let path = Files.resolve(Genesis.fileName, in: saved)
        if Files.exists(path) { return try Genesis(contentsOf: path) }
      }
      throw UsageError("no trusted genesis: pass --genesis FILE")
    }
    if let swarm = arguments.swarm {
      return try NodeConfiguration(loading: directory).hosting(named: swarm).genesis
    }
    let path = Files.resolve(NodeSettings.fileName, in: directory)
    guard Files.exists(path) else {
      throw UsageError("\(directory) is not a node directory: pass --genesis FILE")
    }
    let settings = try NodeSettings(contentsOf: path)
    return try Genesis(contentsOf: Files.resolve(settings.genesisFile, in: directory))
  }

  /// The ledger that the arguments name: a database, or a node.
  static func source(_ arguments: ArgumentList) throws -> any LedgerSource {
    guard let directory = arguments.value("dir") else {
      return try NodeLedger(
        APIOptions.credentials(arguments)
          .client(APIOptions.endpoints(arguments), positions: PositionFiles()))
    }
    return try StoredLedger(
      try StoredLedger.ledgerDirectory(in: directory, swarm: arguments.swarm),
      chain: try trust(arguments).chain)
  }
}
