internal import Platform
internal import BFTCore
internal import Configuration
internal import Crypto
internal import ExecutionCore
internal import LedgerStorage
internal import Primitives
internal import Records
internal import SnapshotCore

/// Why an archive leads to no state.
struct ArchiveUnusable: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// Bundles that came with blocks, until these are executed.
private final class ArchivedBundles: BundleSource {
  var bundles: [LanePosition: SignedBundle] = [:]

  func bundle(at position: LanePosition) -> SignedBundle? { bundles[position] }

  func complete(_ row: Row) -> Row { row }
}

/// Executes what is final of a chain: a snapshot, or the first validators, and the blocks that
/// follow with the bundles that they take.
///
/// Nothing is believed but the genesis. The snapshot is checked like one of a peer. Blocks name the
/// hash of the one before and the bundles that they take, so a quorum's word on one of them covers
/// all before; it is looked at for the last one of each epoch, whose validators execution knows by
/// then. What follows the last block with a certificate is left out. Later headers vouch for what
/// execution led to.
///
/// A class, because the code to copy a whole state is large.
final class ArchivedChain {
  /// Blocks that may wait for a certificate: more than agreement leaves without one.
  private static let waitingMax = 4 * BFT.blocksMax
  /// Bytes of bundles after which blocks are executed.
  private static let bytesMax = 32 << 20

  let chain: ChainID
  private let validators: ValidatorSet
  private let paths: SwarmPaths
  private let isBased: Bool
  private let rules: UInt16
  private let bundles = ArchivedBundles()
  private var manifest: SnapshotManifest?
  private var making: StateImport?
  private var state: ExecutionState?
  /// Blocks that are not executed, and how many of them a certificate covers.
  private var waiting: [FinalBlock] = []
  private var certifiedCount = 0
  private var byteCount = 0
  /// The last block that came.
  private var last: BlockReference
  /// The last certificate of an epoch that was not checked yet.
  private var seal: Certificate?

  /// Begins with nothing in an empty directory.
  init(_ genesis: Genesis, in directory: String) throws {
    guard let trust = genesis.ledgerTrust else {
      throw ArchiveUnusable("its genesis has no valid validator set")
    }
    chain = trust.chain
    validators = trust.validators
    isBased = genesis.chainBase != nil
    rules = genesis.chainProtocolVersion
    paths = SwarmPaths(data: directory)
    last = BlockReference(
      epoch: LedgerTrust.firstEpoch, view: 0, height: 0, hash: trust.chain.digest)
  }

  /// Ends the threads of a snapshot that is not whole.
  func abandon() { making?.abandon() }

  // MARK: The snapshot

  /// Begins with a snapshot, whose parts follow.
  func take(_ manifest: SnapshotManifest) throws {
    guard state == nil, self.manifest == nil else { throw ArchiveUnusable("it has two snapshots") }
    if let fault = manifest.check(chain: chain, genesis: validators) {
      throw ArchiveUnusable("its snapshot is not certified: \(fault)")
    }
    self.manifest = manifest
    making = try StateImport(paths, of: chain, withSwarm: false)
    last = manifest.block.header.reference
  }

  /// Takes a part of the snapshot.
  func take(part bytes: [UInt8], at index: Int) throws {
    guard let manifest, making != nil, manifest.parts.indices.contains(index) else {
      throw ArchiveUnusable("it has a snapshot part without a snapshot")
    }
    for entry in try SnapshotInstall.rows(bytes, of: index, manifest) {
      try making?.add(entry.row, at: entry.key)
    }
  }

  /// Makes the ledger with which the first block is executed.
  private func begin() throws {
    guard state == nil else { return }
    try Files.makeDirectory(paths.joining)
    var known: Ledger?
    if let manifest, let making = making.take() {
      defer { making.abandon() }
      let executed = try making.close()
      try SnapshotInstall.check(executed, against: manifest)
      try making.finish(
        executed, SnapshotInstall.beginning(manifest, chain, validators), values: [])
      known = making.state.ledger
    } else if isBased {
      throw ArchiveUnusable("its chain started from another chain's state, and it has no snapshot")
    }
    let (database, ledger) = try LedgerOpening(chain, paths.ledger.made, known: known).finish()
    state = try ExecutionState(
      ledger: ledger ?? FinalityStart.begun(chain, validators, rules: rules, in: database),
      database: database,
      lanes: bundles)
  }

  // MARK: Blocks

  /// Takes the next block with the bundles that it takes.
  func take(_ final: FinalBlock, _ taken: [SignedBundle]) throws {
    let header = final.block.header
    guard header.chain == chain, header.height == last.height + 1, header.parentHash == last.hash,
      final.block.isConsistent, taken.allSatisfy(\.isConsistent)
    else { throw ArchiveUnusable("block \(header.height) does not follow \(last.height)") }
    try begin()
    last = header.reference
    for bundle in taken {
      bundles.bundles[LanePosition(lane: bundle.header.lane, number: bundle.header.number)] = bundle
      byteCount += Int(bundle.header.bodyByteCount)
    }
    waiting.append(final)
    if final.certificate != nil { certifiedCount = waiting.count }
    guard waiting.count - certifiedCount <= ArchivedChain.waitingMax else {
      throw ArchiveUnusable("no certificate covers block \(header.height)")
    }
    // The last one waits: the next says whether it ends its epoch.
    if certifiedCount > ExecutionState.blocksPerCommit || byteCount > ArchivedChain.bytesMax {
      try execute(certifiedCount - 1)
    }
  }

  private func execute(_ count: Int) throws {
    guard count > 0 else { return }
    var place = 0
    while place < count {
      let epoch = waiting[place].block.header.epoch
      let end = waiting[place..<count].firstIndex { $0.block.header.epoch != epoch } ?? count
      try execute(waiting[place..<end], before: end < waiting.count ? waiting[end] : nil)
      place = end
    }
    waiting.removeFirst(count)
    certifiedCount -= count
    byteCount = bundles.bundles.values.reduce(0) { $0 + Int($1.header.bodyByteCount) }
  }

  /// Executes blocks of one epoch.
  private func execute(
    _ blocks: ArraySlice<FinalBlock>, before next: FinalBlock?
  ) throws {
    let finalized = blocks.map { final in
      let follower = final.height == blocks.last?.height ? next : nil
      return FinalizedBlock(
        block: final.block, certificate: final.certificate,
        endsEpoch: follower.map { $0.block.header.epoch != final.block.header.epoch } ?? false)
    }
    var rest = finalized[...]
    while let first = rest.first {
      let reports = try state?.execute(rest) ?? []
      guard !reports.isEmpty else {
        throw ArchiveUnusable(
          "block \(first.block.header.height) does not match the bundles stored with it")
      }
      rest = rest.dropFirst(reports.count)
    }
    for final in blocks {
      try compareOutcome(final.block.header)
      for position in final.block.body.advances { forget(position) }
      seal = final.certificate ?? seal
    }
    if let last = finalized.last, last.endsEpoch { try checkSeal() }
  }

  /// Lets go of the bundles of a lane that were executed.
  private func forget(_ end: CutAdvance) {
    var number = end.number
    while number > 0,
      bundles.bundles.removeValue(forKey: LanePosition(lane: end.lane, number: number)) != nil
    {
      number -= 1
    }
  }

  /// Compares what a header vouches for with what execution led to.
  private func compareOutcome(_ header: BlockHeader) throws {
    let own = try state?.database.reads.executed(at: header.executedHeight)
    if let own, own.root != header.executedRoot {
      throw ArchiveUnusable(
        "executing it yields a different state at height \(header.executedHeight) than "
          + "block \(header.height) certifies")
    }
  }

  /// Checks the last certificate of an epoch that is executed.
  private func checkSeal() throws {
    guard let certificate = seal.take() else { return }
    var memo = SignatureCache()
    let epoch = try state?.database.reads.epoch(certificate.statement.epoch)
    guard let epoch, Verified(checking: certificate, in: epoch.validators, cache: &memo) != nil
    else {
      throw ArchiveUnusable(
        "its last certificate is not signed by a quorum of epoch \(certificate.statement.epoch)")
    }
  }

  // MARK: The end

  /// Executes what is left, lets go of the ledger, and gives what was executed.
  func finish() throws -> Ledger {
    try begin()
    try execute(certifiedCount)
    try checkSeal()
    guard var state = state.take() else { preconditionFailure("a chain without a state") }
    let ledger = state.ledger
    try state.close()
    return ledger
  }

  /// The rows of the state, once it is finished.
  func forEachRow(_ body: (Row) throws -> Void) throws {
    let reader = try LedgerReadView(
      directory: paths.ledger.made, chain: chain, tables: Ledger.schemas)
    guard let reads = reader?.reads else { throw ArchiveUnusable("it contains no blocks") }
    try reads.forEachPage { for row in $0 { try body(row) } }
  }

  /// Removes the files.
  func remove() throws { try SnapshotInstall.discard(paths) }
}
