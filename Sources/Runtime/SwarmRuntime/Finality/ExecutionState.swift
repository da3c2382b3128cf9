internal import Configuration
internal import BFTCore
internal import Database
internal import ExecutionCore
internal import SwarmState
internal import LaneStorage
internal import LedgerStorage
internal import Merkle
internal import NodeCore
internal import Platform
internal import Primitives
internal import Records
internal import Telemetry
internal import Wire

/// Why final blocks could not be executed.
struct ExecutionFailure: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// A bundle below a final block that the log does not hold.
private struct BundleNotHeld: Error, CustomStringConvertible {
  let position: LanePosition

  var description: String {
    "bundle \(position.number) of lane \(position.lane.digest.short) is missing"
  }
}

/// A final block that names another version of a bundle than the log holds.
struct Contradiction: Error, Hashable {
  /// The bundle.
  let position: LanePosition
  /// How far its lane is executed.
  let after: UInt64
}

/// Who has the bundles that blocks take.
protocol BundleSource {
  /// One bundle, its operations checked against its header; `nil` when it is not held.
  func bundle(at position: LanePosition) throws -> SignedBundle?
  /// A stored row with all its texts.
  func complete(_ row: Row) throws -> Row
}

extension Reader: BundleSource {}

/// The executed ledger, in memory and on disk, with the lanes that it reads.
///
/// A block is executed in memory, and is durable with its result codes before anybody hears of it.
/// At a running node its rows follow later (`UnflushedRows`).
struct ExecutionState {
  /// Blocks of one transaction.
  static let blocksPerCommit = 64
  /// Bytes of bundles after which no more blocks join a transaction.
  private static let bytesPerCommit = 32 << 20
  /// Bytes that a row of an earlier height takes beside its own, with its way in the tree.
  private static let rowWeight = 1_024
  /// Bytes of earlier heights that are freed at once, at least.
  private static let sweptWeightMin = 256 << 10
  /// The tree's caches are freed when it gets fewer edits than these in this time.
  private static let quiet = (edits: 4_096, nanoseconds: UInt64(10_000_000_000))

  private(set) var ledger: Ledger
  /// The heights before the ledger's, for proofs.
  private(set) var history: LedgerHistory
  /// Heights that have left it, until they are worth waking the thread that frees them.
  private var forgotten: LedgerHistory.Discarded?
  private let sweeper = BackgroundDeallocator(weightMax: LedgerHistory.bytesMax)
  /// How the validators followed each other.
  private(set) var handovers = HandoverHistory()
  /// An epoch up to which there is a certificate of every end.
  private var confirmed = LedgerTrust.firstEpoch
  let database: LedgerDatabase
  let lanes: any BundleSource
  let prepared = PreparedBundles()
  private(set) var unflushed = UnflushedRows()
  /// Whether rows are committed with their blocks, because readers want them anyway.
  var writesThrough = false
  /// The settled questions that stay in memory.
  var cachedQuestions = NodeLimits().cachedQuestions
  private var isShortOfRoom: Bool
  /// The commits of rows so far.
  private(set) var flushCount: UInt64 = 0
  /// The height whose root the last block certifies.
  private var certifiedHeight: UInt64 = 0
  /// Why nothing more is executed in this life, if that is so.
  private(set) var contradiction: Contradiction?
  /// Whether a row that was replaced could not be read: earlier heights are not known then.
  private var isHistoryTorn = false
  /// The version of the ledger's summary that was asked for last.
  private var toldSummary = 0
  private var tree: TreeCheckpointer
  private var eviction: (edits: Int, dueNanoseconds: UInt64?) = (0, nil)
  /// The tree after the last commit, for who compares rows with it.
  let committedTree: CommittedTree
  /// Makes snapshots, and what may become the next one; a look from outside has none.
  private let snapshots: SnapshotService?
  private(set) var candidates = SnapshotService.Candidates()
  /// What the blocks of the last transaction have led to.
  private(set) var news = LedgerEventBuffer()

  init(
    ledger: Ledger, database: LedgerDatabase, lanes: any BundleSource,
    snapshots: SnapshotService? = nil
  ) throws(LedgerError) {
    let written = (ledger.trie.file as? TreeFile)?.height ?? ledger.height
    tree = TreeCheckpointer(
      directory: database.directory,
      changeCount: try database.reads.treeChangeCount(after: written), options: .ofNode,
      logger: snapshots?.logger ?? .silent)
    committedTree = CommittedTree(ledger)
    self.snapshots = snapshots
    self.ledger = ledger
    history = LedgerHistory(at: ledger)
    self.database = database
    self.lanes = lanes
    isShortOfRoom = WriteBehind.isLowOnSpace(database.directory)
  }

  /// What readers ask for most, if that changed since it was asked for.
  mutating func takeNewSummary() -> FinalSummary? {
    guard toldSummary != ledger.summary.version else { return nil }
    toldSummary = ledger.summary.version
    return ledger.summary
  }

  // MARK: Executing

  /// Executes blocks and makes them durable with what they led to; fewer than given when they hold
  /// much, and none once one contradicts the log.
  mutating func execute(_ blocks: ArraySlice<FinalizedBlock>) throws -> [ExecutionReport] {
    var transaction = LedgerTransaction()
    news = LedgerEventBuffer()
    var reports: [ExecutionReport] = []
    var byteCount = 0
    for final in blocks
    where contradiction == nil && byteCount < ExecutionState.bytesPerCommit && !unflushed.isFull {
      do {
        reports.append(
          try execute(
            final.block, endsEpoch: final.endsEpoch, into: &transaction, &byteCount))
      } catch let found as Contradiction {
        contradiction = found
        break
      }
      // What names another block than this one is kept beside it.
      let certificate = final.descendants.isEmpty ? final.certificate : nil
      transaction.blocks.append(FinalBlock(block: final.block, certificate: certificate))
      if let value = ExecutionState.boundaryValue(final) { transaction.values.append(value) }
    }
    guard !reports.isEmpty else { return [] }
    try commit(&transaction)
    snapshots?.committed(
      blocks.prefix(reports.count).map(\.block), ledger, database.reads, handovers, &candidates)
    return reports
  }

  /// How many of the next blocks may be committed at once.
  func batch(_ count: Int) -> Int {
    let most = min(count, ExecutionState.blocksPerCommit)
    return snapshots?.batch(after: ledger.height, count: most) ?? most
  }

  /// Closes the database once nothing else works on the ledger.
  mutating func close() throws {
    candidates = SnapshotService.Candidates()
    snapshots?.stop()
    tree.stop()
    try database.close()
  }

  /// Executes again what an earlier program had executed in another way.
  mutating func executeStored(through height: UInt64) throws {
    let boundaries = try database.reads.epochs().map(\.parent.height)
    while ledger.height < height {
      var transaction = LedgerTransaction()
      news = LedgerEventBuffer()
      var byteCount = 0
      for final in try database.reads.blocks(
        from: ledger.height + 1, count: UInt64(ExecutionState.blocksPerCommit))
      where byteCount < ExecutionState.bytesPerCommit && !unflushed.isFull {
        do {
          _ = try execute(
            final.block, endsEpoch: boundaries.contains(final.height), into: &transaction,
            &byteCount)
        } catch let lacking as BundleNotHeld {
          // A repair of the log gave it up. From peers the blocks come again, and it before them.
          throw LedgerDamage(finding: "\(lacking), and block \(final.height) depends on it")
        }
      }
      guard !news.events.isEmpty else {
        throw ExecutionFailure("block \(ledger.height + 1) is not stored")
      }
      // The epochs are known, with the certificates of their handovers.
      transaction.epochs = []
      try commit(&transaction)
      snapshots?.logger.report(.advanced)
    }
    try flush()
  }

  private mutating func execute(
    _ block: Block, endsEpoch: Bool, into transaction: inout LedgerTransaction,
    _ byteCount: inout Int
  ) throws -> ExecutionReport {
    let header = block.header
    let loaded = try load(block, endsEpoch: endsEpoch)
    let bundles = loaded.bundles
    byteCount += bundles.reduce(0) { $0 + $1.header.bodyByteCount }
    var changes = LedgerChanges()
    let executed: ExecutedBlock
    do throws(ExecutionError) {
      executed = try ledger.execute(
        loaded, into: &changes)
    } catch {
      throw try failure(error, at: header.height)
    }
    remember(executed, changes)
    news.add(executed)
    unflushed.add(executed, changes)
    eviction.edits += changes.edits.count
    if eviction.edits >= Self.quiet.edits {
      eviction = (0, SystemClock.nanoseconds + Self.quiet.nanoseconds)
    }
    certifiedHeight = header.executedHeight
    transaction.outcomes += ExecutionState.outcomes(executed, bundles)
    if let next = executed.nextValidators {
      let number = header.epoch + 1
      transaction.epochs.append(
        LedgerEpoch(
          epoch: number, parent: block.nextEpochParent, validators: next,
          handover: try ending(before: number)))
      transaction.values.append((ExecutionState.endingName(number), nil))
    }
    return ExecutionReport(
      height: executed.height, root: executed.root, nextDue: executed.nextDue,
      awaitedWatermark: executed.awaitedWatermark,
      nextValidators: executed.nextValidators, protocolVersion: ledger.activeVersions)
  }

  /// Returns the bundles of a block, and loads the rows that executing them needs.
  private mutating func load(_ block: Block, endsEpoch: Bool) throws -> BlockToExecute {
    let bundles = try ledger.bundles(below: block.body).map { position in
      guard
        let found = try prepared.remove(at: position)
          ?? lanes.bundle(at: position).map({ PreparedBundle($0) })
      else { throw BundleNotHeld(position: position) }
      return found
    }
    let (header, reads) = (block.header, database.reads)
    let loaded = BlockToExecute(
      epoch: header.epoch, height: header.height, timestamp: header.timestamp, endsEpoch: endsEpoch,
      body: block.body, prepared: bundles)
    // Only expiry reads or changes rows of questions that are not at rest in the database.
    let overlay =
      hasUnflushedExpiry || !loaded.proposedExpiries.isEmpty ? unflushed.overlay(on: reads) : nil
    let count = try reads.inTransaction {
      try ledger.load(for: loaded) {
        try overlay?($0, $1) ?? reads.rows(table: $0, beginningWith: .bytes($1.bytes))
      }
    }
    unflushed.loadedCount += count
    return loaded
  }

  /// Whether the buffer has tombstones, which readers look for in the database.
  private var hasUnflushedExpiry: Bool {
    unflushed.executed.first?.height ?? .max <= ledger.summary.retention.lastExpiryHeight
  }

  /// What is wrong, and what to do about it.
  private func failure(_ error: ExecutionError, at height: UInt64) throws -> any Error {
    if case .unreadable(let fault) = error { return fault }
    if case .unknownRules(let rules) = error {
      return ExecutionFailure(
        "block \(height) uses protocol version \(rules), but this binary supports up to "
          + "\(ProtocolVersion.latest): install the release that the other nodes run")
    }
    guard case .mismatch(let position) = error else {
      return ExecutionFailure("block \(height) cannot be executed: \(error)")
    }
    let head = ledger.head(of: position.lane)
    let after = head?.number ?? 0
    let last = try lanes.bundle(at: LanePosition(lane: position.lane, number: after))
    if position.number > after, last.map({ $0.digest == head?.digest }) ?? true {
      return Contradiction(position: position, after: after)
    }
    return ExecutionFailure(
      "block \(height) does not follow this node's copy of bundle \(after) of lane "
        + "\(position.lane.digest.short), although earlier blocks did; remove this node's data "
        + "directory so that it fetches the final state")
  }

  /// The codes of each bundle's operations, bundle by bundle.
  private static func outcomes(
    _ executed: ExecutedBlock, _ bundles: [SignedBundle]
  ) -> [BundleOutcome] {
    var codes: [LanePosition: [UInt32]] = [:]
    for bundle in bundles {
      codes[LanePosition(lane: bundle.header.lane, number: bundle.header.number)] = Array(
        repeating: 0, count: bundle.operations.count)
    }
    for result in executed.results where result.code != .accepted {
      codes[result.operation.bundle]?[result.operation.index] = UInt32(result.code.rawValue)
    }
    return bundles.map { bundle in
      BundleOutcome(
        lane: bundle.header.lane, number: bundle.header.number, height: executed.height,
        codes: codes[LanePosition(lane: bundle.header.lane, number: bundle.header.number)] ?? [])
    }
  }

  // MARK: Looking back

  /// Finds what a restart has lost: how the epochs followed, and the heights over which nothing but
  /// time has passed.
  mutating func resume() throws {
    try handovers.update(from: database.reads)
    var height = history.first
    while height > 1, let executed = try database.reads.executed(at: height - 1),
      let block = try database.reads.block(at: height - 1)
    {
      let roots = LedgerHistory.Roots(
        height: height - 1, rows: executed.rowsRoot, lanes: executed.lanesRoot)
      guard
        try history.extendBackward(roots, timestamp: block.block.header.timestamp, in: ledger)
      else { return }
      height -= 1
    }
  }

  private mutating func remember(_ executed: ExecutedBlock, _ changes: LedgerChanges) {
    guard !isHistoryTorn else { return }
    do {
      try database.reads.inTransaction {
        try history.record(executed, changes, of: ledger) { [database, unflushed] table, key in
          try unflushed.row(table: table, key: key, over: database.reads)
        }
      }
    } catch {
      // Proofs of earlier heights are given up, execution is not: it needs no stored row.
      isHistoryTorn = true
    }
  }

  /// Makes blocks durable, and with them the buffered rows if these are due.
  private mutating func commit(_ transaction: inout LedgerTransaction) throws {
    let events = try news.complete(with: unflushed, database.reads)
    unflushed.events += events
    let isDue =
      writesThrough || isAlone || hasUnflushedExpiry || isShortOfRoom || unflushed.isFull
      || !transaction.epochs.isEmpty
      || unflushed.dueNanoseconds ?? 0 <= SystemClock.nanoseconds
      || snapshots?.isCandidate(ledger.height, candidates) ?? true
    if isDue { return try flush(with: &transaction) }
    try database.commit(transaction, durable: true)
    try noteStored(transaction)
  }

  /// Whether there is one validator. Its ledger must not depend on the log, which no peer can
  /// repair.
  private var isAlone: Bool { ledger.validatorStatuses.count { $0.status == .active } < 2 }

  /// Does what is due by the monotonic clock, and returns the next such time.
  mutating func runTimers() throws -> UInt64? {
    if unflushed.dueNanoseconds ?? .max <= SystemClock.nanoseconds { try flush() }
    if eviction.dueNanoseconds ?? .max <= SystemClock.nanoseconds {
      eviction.dueNanoseconds = nil
      ledger.trie.evictCaches()
    }
    return [unflushed.dueNanoseconds, eviction.dueNanoseconds, try database.syncMarkIfDue()]
      .compactMap(\.self).min()
  }

  /// Commits the buffered rows, if there are any.
  mutating func flush() throws {
    var transaction = LedgerTransaction()
    if unflushed.dueNanoseconds != nil { try flush(with: &transaction) }
  }

  /// Makes durable what blocks led to, with what a start needs to know of the rows.
  private mutating func flush(with transaction: inout LedgerTransaction) throws {
    let (buffer, rules) = (unflushed, ledger.activeVersions)
    unflushed = UnflushedRows(expecting: buffer.rows.count)
    let abridges = snapshots != nil && !isAlone
    transaction.rows =
      abridges ? buffer.rows.map { LiveTables.abridged($0, under: rules) ?? $0 } : buffer.rows
    (transaction.executed, transaction.events) = (buffer.executed, buffer.events)
    transaction.rowHeights = buffer.heights
    tree.complete(&transaction, buffer.edits, of: ledger.trie)
    transaction.values.append(LedgerReads.rowsWanted(ledger.restoreRowCount, at: ledger.height))
    try database.commit(transaction, durable: true)
    try noteStored(transaction)
    let moved = try tree.committed(
      transaction, ledger.trie, rows: ledger.rowCount, height: ledger.height)
    if let moved { replaceTree(moved) }
    ledger.evictAnswers()
    ledger.unload(keeping: cachedQuestions)
    flushCount += 1
    isShortOfRoom = WriteBehind.isLowOnSpace(database.directory)
    committedTree.update(ledger)
  }

  /// Takes up a file of the tree that was written, and hears of the next ones.
  mutating func takeUpTree(_ onWritten: @escaping @Sendable () -> Void) throws {
    tree.onWritten = onWritten
    // The checkpointer knows only of committed edits.
    try flush()
    guard let moved = try tree.finishCheckpoint(ledger.trie) else { return }
    replaceTree(moved)
    committedTree.update(ledger)
  }

  private mutating func replaceTree(_ tree: SparseMerkleTrie) {
    ledger.replaceTree(tree)
    history.rebase(ledger)
  }

  /// Takes note that a transaction is on the disk.
  private mutating func noteStored(_ transaction: LedgerTransaction) throws {
    if isHistoryTorn { history.reset(at: ledger) }
    isHistoryTorn = false
    trimHistory()
    if !transaction.epochs.isEmpty { try handovers.update(from: database.reads) }
  }

  /// Lets go of earlier heights. Freeing those of large blocks here would hold up the small ones
  /// that follow them by 64.
  private mutating func trimHistory() {
    var gathered = forgotten.take() ?? LedgerHistory.Discarded()
    history.trim(certified: certifiedHeight, into: &gathered)
    // Every block writes a row, so that this bounds the heights, too.
    let weight = gathered.byteCount + gathered.rowCount * ExecutionState.rowWeight
    forgotten = consume gathered
    if weight >= ExecutionState.sweptWeightMin { sweeper.take(&forgotten, weight: weight) }
  }

  // MARK: The end of an epoch

  /// Keeps the certificate by which an epoch was handed over.
  mutating func store(handover certificate: Certificate) throws {
    let next = certificate.statement.epoch + 1
    var transaction = LedgerTransaction()
    guard let epoch = try database.reads.epoch(next) else {
      // The others were there sooner: it is kept until execution is.
      transaction.values = [(ExecutionState.endingName(next), certificate.encoded)]
      return try database.commit(transaction, durable: false)
    }
    guard epoch.handover == nil else { return }
    transaction.epochs = [
      LedgerEpoch(
        epoch: next, parent: epoch.parent, validators: epoch.validators, handover: certificate)
    ]
    try database.commit(transaction, durable: false)
    try noteStored(transaction)
  }

  /// The earliest epoch whose end no certificate shows, if there is one.
  mutating func unconfirmed() throws -> EpochEnd? {
    guard let begun = try database.reads.unconfirmedEpoch(after: confirmed),
      let ended = try database.reads.epoch(begun.epoch - 1)
    else { return nil }
    confirmed = ended.epoch
    let boundary = BlockReference(
      epoch: ended.epoch, view: 0, height: begun.parent.height, hash: begun.parent.hash)
    return EpochEnd(
      chain: database.reads.chain, boundary: boundary, validators: ended.validators,
      next: begun.validators)
  }

  private static func endingName(_ epoch: UInt64) -> String { "ending.\(epoch)" }

  /// A quorum's word on the end of the epoch before, if it came before execution was there.
  private func ending(before epoch: UInt64) throws -> Certificate? {
    guard let bytes = try database.reads.value(ExecutionState.endingName(epoch)) else { return nil }
    return try? Certificate(decoding: bytes)
  }

  /// What finalizes an epoch's last block when a descendant does: a segment as peers exchange it,
  /// without the block itself.
  private static func boundaryValue(
    _ final: FinalizedBlock
  ) -> (name: String, bytes: [UInt8]?)? {
    guard !final.descendants.isEmpty, let certificate = final.certificate else { return nil }
    return (
      StoredSegments.boundaryName(final.block.header.height),
      FinalityMessage.segment(final.descendants, certificate).encoded
    )
  }
}
