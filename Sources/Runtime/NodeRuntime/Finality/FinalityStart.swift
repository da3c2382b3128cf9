internal import BFTCore
internal import Configuration
internal import Crypto
internal import ExecutionCore
internal import FinalityStorage
internal import LaneStorage
internal import NodeCore
internal import OperationCore
internal import Platform
internal import Primitives
internal import Records
internal import Telemetry

/// Brings what is final from its files to where agreement goes on.
enum FinalityStart {
  /// Heights of an epoch: part of the protocol, every node of a chain must have the same.
  static let epochLength: UInt64 = 10_000

  /// What a node's files lead to.
  struct Opened {
    let configuration: FinalityPlaneConfiguration
    let recovery: FinalityRecovery
    let journal: VoteJournal
    let gate: FinalityVerifierWorker
    /// The last executed height and its root.
    let executed: (height: UInt64, root: Digest)
    /// What answers readers beside the thread that executes.
    let reader: LedgerReader
    let snapshots: SnapshotService
    let scrubber: LedgerScrubber
    /// Whether this key has voted and does not know for what.
    let isAmnesiac: Bool
    let worker: ExecutionWorker
  }

  /// The directory of the ledger.
  static func ledgerDirectory(_ configuration: NodeConfiguration) -> String {
    "\(configuration.dataDirectory)/finality/ledger"
  }

  /// The chain of the swarm that a configuration's node hosts.
  static func chain(of configuration: NodeConfiguration) -> ChainID {
    let swarm = SwarmID(named: NodeProgram.swarmName, in: configuration.cluster)
    return ChainID(cluster: configuration.cluster, swarm: swarm)
  }

  /// The validators of the first epoch: founders.
  static func founders(of configuration: NodeConfiguration) throws -> ValidatorSet {
    guard let set = ValidatorSet(configuration.genesis.validators) else {
      throw StartError("\(Genesis.fileName) has no valid validator set")
    }
    return set
  }

  /// Opens the vote journal and the ledger, and makes the threads' parts ready to run. Throws
  /// `LedgerDamage` when the ledger is damaged: the next start repairs it.
  static func open(
    _ configuration: NodeConfiguration, _ logger: Logger, _ opening: sending LedgerOpening,
    lanes storage: SwarmStorage, reports: NodeStart.Reports
  ) throws -> Opened {
    do {
      return try read(configuration, logger, opening, lanes: storage, reports: reports)
    } catch {
      // Opening a ledger does not read all of it.
      guard let damage = LedgerDamage(error) else { throw error }
      try LedgerRepair(configuration, logger).note(damage)
      throw damage
    }
  }

  private static func read(
    _ configuration: NodeConfiguration, _ logger: Logger, _ opening: sending LedgerOpening,
    lanes storage: SwarmStorage, reports: NodeStart.Reports
  ) throws -> Opened {
    let chain = chain(of: configuration)
    let founders = try founders(of: configuration)
    let directory = "\(configuration.dataDirectory)/finality"
    var options = VoteJournalOptions()
    options.reserve = reports.reserve
    let (journal, votes) = try VoteJournal.open(
      directory: "\(directory)/votes",
      marker: Files.resolve(NodeConfiguration.votedFileName, in: configuration.directory),
      key: configuration.node, chain: chain, options: options, logger: logger,
      onDurable: reports.onVotesDurable,
      onFailure: { reports.onFailure("the vote journal failed: \($0)") })
    if votes.isAmnesiac {
      logger.log(
        .warning,
        "the vote journal is missing; voting resumes once other validators report their views")
    }
    let snapshots = SnapshotService(
      SnapshotPaths(data: configuration.dataDirectory), ledgerDirectory: "\(directory)/ledger",
      chain: chain, interval: UInt64(configuration.settings.limits.snapshotBlocks),
      isFirstWanted: try configuration.genesis.base != nil || storage.makeReader().hasBases, logger)
    var state = try execution(
      chain, founders, opening, base: configuration.genesis.base, lanes: storage.makeReader(),
      snapshots: snapshots)
    try state.resume()
    try snapshots.findCuts(in: state.database.reads)
    var engine = BFTConfiguration(
      chain: chain, genesis: founders, key: configuration.nodeKey.signingKey)
    engine.epochLength = epochLength
    let recovery = try recovery(state, votes)
    let gate = FinalityVerifierWorker(chain: chain)
    gate.learn(founders, epoch: 1)
    for epoch in try state.database.reads.epochs() {
      gate.learn(epoch.validators, epoch: epoch.epoch)
    }
    if let end = recovery.engine.unconfirmed { gate.lack(end.validators, epoch: end.epoch) }
    let reader = try LedgerReader(
      directory: "\(directory)/ledger", chain: chain, tables: Ledger.schemas)
    return Opened(
      configuration: FinalityPlaneConfiguration(engine: engine), recovery: recovery,
      journal: journal, gate: gate, executed: (state.ledger.height, state.ledger.root),
      reader: reader, snapshots: snapshots,
      scrubber: LedgerScrubber(
        directory: "\(directory)/ledger", chain: chain, tree: state.committedTree,
        isUnchecked: state.database.isUnchecked,
        roundNanoseconds: UInt64(configuration.settings.scrubSeconds) * 1_000_000_000,
        logger: logger), isAmnesiac: votes.isAmnesiac,
      worker: ExecutionWorker(state, onDamage: reports.onDamage))
  }

  // MARK: The ledger

  /// Begins opening the ledger of a node; `known` is what was executed, when that is at hand.
  static func beginOpening(
    _ configuration: NodeConfiguration, _ logger: Logger, _ known: Ledger?,
    _ reserve: DiskReserve
  ) throws -> LedgerOpening {
    try Files.makeDirectory("\(configuration.dataDirectory)/finality")
    return try LedgerOpening(
      chain(of: configuration), ledgerDirectory(configuration),
      repair: LedgerRepair(configuration, logger), known: known, reserve: reserve)
  }

  /// Begins a ledger, or goes on with a restored one; a chain with a `base` never begins here.
  static func execution(
    _ chain: ChainID, _ founders: ValidatorSet, _ opening: LedgerOpening, base: GenesisBase? = nil,
    lanes: Reader, snapshots: SnapshotService? = nil
  ) throws -> ExecutionState {
    let (database, ledger) = try opening.finish()
    if let base, let start = try database.reads.executed(at: 0), start.root != base.root {
      try database.close()
      throw StartError(
        "this node's data does not start from the state in \(Genesis.fileName); copy the "
          + "data that was created with that file, or start without data")
    }
    guard let ledger else {
      if try base != nil || lanes.hasBases {
        try database.close()
        throw RejoinNeeded(
          description: "the ledger is missing, and the start of the lanes has been pruned",
          scope: .ledger)
      }
      return try executing(
        from: begun(chain, founders, in: database), database, lanes, snapshots)
    }
    return try executing(from: ledger, database, lanes, snapshots)
  }

  private static func executing(
    from ledger: Ledger, _ database: LedgerDatabase, _ lanes: Reader, _ snapshots: SnapshotService?
  ) throws -> ExecutionState {
    var state = try ExecutionState(
      ledger: ledger, database: database, lanes: lanes, snapshots: snapshots)
    try state.executeStored(through: database.reads.tip()?.height ?? 0)
    return state
  }

  /// The ledger with which a chain begins that has no base, once it is stored.
  static func begun(
    _ chain: ChainID, _ founders: ValidatorSet, in database: LedgerDatabase
  ) throws -> Ledger {
    var changes = LedgerChanges()
    // What genesis mints is a function of its validators alone; every block is later than it.
    let ledger = Ledger(
      chain: chain, epoch: 1, validators: founders, timestamp: 0, into: &changes)
    var transaction = LedgerTransaction()
    transaction.rows = changes.rows
    transaction.epochs = [LedgerEpoch(first: founders, of: chain)]
    try database.commit(transaction, durable: true)
    return ledger
  }

  // MARK: Agreement

  private static func recovery(
    _ state: ExecutionState, _ votes: VoteRecovery
  ) throws -> FinalityRecovery {
    let reads = state.database.reads
    let height = state.ledger.height
    var chain = StoredChain()
    chain.epochs = try reads.epochs().map {
      StoredChain.Epoch(
        number: $0.epoch, parent: $0.parent, validators: $0.validators, handover: $0.handover)
    }
    // Height 0 has one where the chain began with a state.
    for earlier in (height - min(height, StoredChain.rootsMax - 1))...height {
      if let executed = try reads.executed(at: earlier) {
        chain.roots.append((earlier, executed.root))
      }
    }
    if height == 0 {
      chain.startTimestamp = state.ledger.timestamp
    } else {
      let first = height - min(height, StoredChain.recentMax) + 1
      chain.recent = try reads.blocks(from: first, count: StoredChain.recentMax).map {
        FinalizedBlock(block: $0.block, certificate: $0.certificate)
      }
    }
    chain.cut = try reads.cut().map { LanePosition(lane: $0.lane, number: $0.number) }
    chain.nextDue = state.ledger.nextDue
    chain.change = state.ledger.change.map { ($0.epoch, $0.height) }
    chain.forkedLanes = state.ledger.forkedLanes
    chain.jailed = state.ledger.jailed
    chain.rules = state.ledger.rules
    return chain.recovery(votes: votes.records, isAmnesiac: votes.isAmnesiac)
  }
}

extension LedgerEpoch {
  /// The epoch with which a chain begins.
  init(first validators: ValidatorSet, of chain: ChainID) {
    let epoch = LedgerTrust.firstEpoch
    self.init(
      epoch: epoch, parent: BlockReference(epoch: epoch, view: 0, height: 0, hash: chain.digest),
      validators: validators, handover: nil)
  }
}
