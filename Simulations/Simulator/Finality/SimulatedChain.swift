internal import SwarmState
internal import BFTCore
internal import ExecutionCore
internal import Merkle
internal import NodeCore
internal import Primitives
internal import Records

/// A node's simulated vote journal and executed ledger.
///
/// As in the real journal, a crash keeps a prefix of the in-flight group's steps. As in
/// `ledger.db`, blocks are durable immediately and their rows at a later flush.
struct SimulatedChain {
  private static let unflushedBlocksMax = 48

  // The durable journal records.
  private(set) var records: [[UInt8]] = []
  /// Whether the key has ever signed; stored outside the journal.
  private(set) var hasSigned = false
  /// Whether signed votes were lost.
  private(set) var hasLostVotes = false
  private(set) var ledger: Ledger
  private(set) var blocks: [FinalizedBlock] = []
  private(set) var stored = StoredChain()
  /// The latest version of each ledger row, by trie key.
  private var rowsByKey: [Digest: Row] = [:]
  /// The heights of tombstones and bases, by trie key.
  private var expiryHeights: [Digest: UInt64] = [:]
  /// The heights of refused operations, by trie key.
  private var refusalHeights: [Digest: UInt64] = [:]

  /// The handover certificate of each epoch.
  private var handovers = SortedMap<UInt64, Certificate>()

  /// The snapshots served to joining nodes, oldest first.
  private(set) var snapshots: [SimulatedChain] = []

  // Lost in a crash.
  /// The blocks since the last flush, and the rows as they were before them.
  private var unflushed: (blockCount: Int, replaced: [Digest: Row?]) = (0, [:])
  private var queuedSteps: [VoteStep] = []
  private var stepsInFlight: [VoteStep] = []
  private var unexecuted: [FinalizedBlock] = []
  private(set) var isExecuting = false

  let chain: ChainID
  private let founders: ValidatorSet
  /// The protocol version of the first epoch.
  private let initialVersion: UInt16
  /// The protocol version in force when the process last ended; it is lost with the ledger.
  var versionBeforeCrash: UInt16?
  /// The versions that the node is told of. It would upgrade a mutant's ledger below the floor.
  private var reportedVersions: ActiveVersions {
    initialVersion < ProtocolVersion.floor ? .all : ledger.activeVersions
  }

  init(chain: ChainID, founders: ValidatorSet, initialVersion: UInt16) {
    self.chain = chain
    self.founders = founders
    self.initialVersion = initialVersion
    var changes = LedgerChanges()
    ledger = Ledger(
      chain: chain, epoch: 1, validators: founders, timestamp: 0, protocolVersion: initialVersion,
      into: &changes)
    apply(changes)
    stored.protocolVersion = reportedVersions
    stored.epochs = [
      LedgerEpoch(
        epoch: 1, parent: BlockReference(epoch: 1, view: 0, height: 0, hash: chain.digest),
        validators: founders)
    ]
  }

  /// Creates a chain from another's state, as a restore does.
  init(chain: ChainID, founders: ValidatorSet, after old: SimulatedChain) throws {
    self.init(chain: chain, founders: founders, initialVersion: old.initialVersion)
    let rows =
      old.rows.compactMap(LedgerSuccession.row)
      + LedgerSuccession(after: old.ledger, to: founders).genesisRows
    var restorer = StateRestorer(chain: chain)
    rowsByKey = [:]
    for row in rows {
      let schema = Ledger.schemas.first { $0.number == row.table }
      rowsByKey[row.trieKey(columnCount: schema?.keyColumnCount ?? 0)] = row
      if row.table == Ledger.refusedSchema.number { refusalHeights[Ledger.trieKey(of: row)] = 0 }
      try restorer.add(row)
    }
    ledger = try restorer.finish()
    stored.roots = [(0, ledger.root)]
    stored.startTimestamp = ledger.timestamp
    storeLedger()
  }

  /// Executes the bundles of a disk that are beyond the final cut, as a restore does.
  mutating func recover(from disk: SimulatedDisk) throws {
    var recovery = RecoveryCut(after: ledger.laneHeads)
    let finalCut = cut
    let bundles = disk.order.filter { $0.number > finalCut[$0.lane] }.compactMap(disk.bundle)
    // One block each, so that a deadline has every chance to come between two bundles.
    for bundle in bundles.sorted(by: { $0.header.firstTime < $1.header.firstTime })
    where recovery.add(bundle) {
      let block = RecoveryCut.block(of: recovery.takeBundles(), after: ledger)
      var changes = LedgerChanges()
      Self.prepare(&ledger, for: block, from: rowsByKey)
      _ = try ledger.execute(block, into: &changes)
      apply(changes)
    }
  }

  var rows: [Row] { rowsByKey.sorted { $0.key < $1.key }.map(\.value) }

  /// Returns the rows of a table in trie key order.
  func rows(of table: TableSchema) -> [Row] {
    rowsByKey.filter { $0.value.table == table.number }.sorted { $0.key < $1.key }.map(\.value)
  }

  func row(of table: TableSchema, key: [ColumnValue]) -> Row? {
    rowsByKey[Row(removing: key, from: table).trieKey(columnCount: key.count)]
  }

  private mutating func apply(_ changes: LedgerChanges) {
    for (edit, row) in zip(changes.edits, changes.rows) {
      rowsByKey[edit.key] = row.isRemoval ? nil : row
      if ExpiryPage.tables.contains(row.table) { expiryHeights[edit.key] = ledger.height }
      if row.table == Ledger.refusedSchema.number {
        refusalHeights[edit.key] = row.isRemoval ? nil : ledger.height
      }
    }
  }

  /// Returns the tombstones and bases written at or above a height.
  func expiry(from height: UInt64) throws -> ExpiryPage {
    try ExpiryPage(
      expiryHeights.filter { $0.value >= height }.keys.sorted().compactMap { rowsByKey[$0] },
      nextHeight: ledger.height + 1)
  }

  /// Returns the rulings on some rivals and on the refusals at or above a height. `live` has the
  /// newest live rows.
  func rulings(from height: UInt64, _ rivals: [Rival], live: [Row]) throws -> ExpiryPage {
    let refusals = refusalHeights.filter { $0.value >= height }.keys.sorted()
    let readLive = RowLookup.reader(of: live)
    let reader = RulingReader(
      ledger: RowLookup.reader(of: rows), live: { readLive(RowLookup($1, keyOf: $0)).first })
    return try reader.page(
      refusals: refusals.compactMap { rowsByKey[$0] }, rivals: rivals, nextHeight: ledger.height + 1
    )
  }

  /// Whether a block at or above a height has refused an operation.
  func hasRefusals(from height: UInt64) -> Bool {
    // order: only existence is tested.
    refusalHeights.contains { $0.value >= height }
  }

  /// Loads the stored rows that a block needs into a ledger.
  private static func prepare(
    _ ledger: inout Ledger, for block: BlockToExecute, from rows: [Digest: Row]
  ) {
    lazy var read = RowLookup.reader(of: rows.sorted { $0.key < $1.key }.map(\.value))
    do {
      _ = try ledger.load(for: block) { read($0) }
    } catch {
      preconditionFailure("the rows for block \(block.height) are not the ledger's: \(error)")
    }
  }

  /// Copies the ledger state that consensus needs at startup into `stored`.
  private mutating func storeLedger() {
    stored.cut = ledger.laneHeads.map { LanePosition(lane: $0.lane, number: $0.number) }
    stored.nextDue = ledger.nextDue
    stored.awaitedWatermark = ledger.awaitedWatermark
    stored.change = ledger.change.map { ($0.epoch, $0.height) }
    stored.forkedLanes = ledger.forkedLanes
    stored.jailed = ledger.jailed
    stored.protocolVersion = reportedVersions
  }

  // MARK: Snapshots

  /// Snapshots the chain, retaining the last two snapshots.
  mutating func saveSnapshot() {
    flush()
    var snapshot = self
    snapshot.snapshots = []
    if snapshots.count == 2 { snapshots.removeFirst() }
    snapshots.append(snapshot)
  }

  /// Adopts a snapshot's blocks and state, keeping this node's votes.
  mutating func join(_ snapshot: SimulatedChain) {
    flush()
    ledger = snapshot.ledger
    rowsByKey = snapshot.rowsByKey
    expiryHeights = snapshot.expiryHeights
    refusalHeights = snapshot.refusalHeights
    blocks = snapshot.blocks
    stored = snapshot.stored
    handovers = snapshot.handovers
    snapshots = []
  }

  /// The cut of the last executed block.
  var cut: Frontier {
    var cut = Frontier()
    for head in ledger.laneHeads { cut[head.lane] = head.number }
    return cut
  }

  // MARK: Votes

  /// Queues a step. Returns true if the disk is idle, so the caller must start a group.
  mutating func submit(_ step: VoteStep) -> Bool {
    hasSigned = true
    queuedSteps.append(step)
    return stepsInFlight.isEmpty
  }

  /// Starts a commit of everything queued; false when there is nothing.
  mutating func startVotes() -> Bool {
    guard !queuedSteps.isEmpty else { return false }
    swap(&queuedSteps, &stepsInFlight)
    return true
  }

  /// Completes the commit and returns its last sequence number.
  mutating func finishVotes() -> UInt64 {
    guard let last = stepsInFlight.last else { preconditionFailure("no votes are under way") }
    for step in stepsInFlight { store(step) }
    stepsInFlight = []
    return last.sequence
  }

  private mutating func store(_ step: VoteStep) {
    if step.isCheckpoint {
      records.removeAll()
      if step.endsRecovery { hasLostVotes = false }
    }
    records += step.records
  }

  // MARK: Blocks

  /// Queues blocks for execution. Returns true if execution was idle.
  mutating func submit(_ final: [FinalizedBlock]) -> Bool {
    unexecuted += final
    defer { isExecuting = true }
    return !isExecuting
  }

  /// Executes up to `count` queued blocks, loading bundles with `read`.
  mutating func execute(
    _ count: Int, _ read: (LanePosition) -> SignedBundle?
  ) throws(ExecutionError) -> [(final: FinalizedBlock, report: ExecutionReport)] {
    var executed: [(final: FinalizedBlock, report: ExecutionReport)] = []
    for final in unexecuted.prefix(count) {
      do throws(ExecutionError) {
        executed.append((final, try execute(final, read)))
      } catch {
        // Return the blocks executed so far; the next call hits the error again.
        guard !executed.isEmpty else { throw error }
        break
      }
    }
    unexecuted.removeFirst(executed.count)
    isExecuting = !unexecuted.isEmpty
    return executed
  }

  private mutating func execute(
    _ final: FinalizedBlock, _ read: (LanePosition) -> SignedBundle?
  ) throws(ExecutionError) -> ExecutionReport {
    let header = final.block.header
    var changes = LedgerChanges()
    let block = try SimulatedChain.load(final, for: ledger, read)
    SimulatedChain.prepare(&ledger, for: block, from: rowsByKey)
    let outcome = try ledger.execute(block, into: &changes)
    blocks.append(final)
    stored.recent = Array(blocks.suffix(Int(StoredChain.recentMax)))
    stored.roots.append((header.height, outcome.root))
    if stored.roots.count > Int(StoredChain.rootsMax) { stored.roots.removeFirst() }
    for edit in changes.edits where unflushed.replaced[edit.key] == nil {
      unflushed.replaced[edit.key] = .some(rowsByKey[edit.key])
    }
    unflushed.blockCount += 1
    if final.endsEpoch || unflushed.blockCount == SimulatedChain.unflushedBlocksMax { flush() }
    apply(changes)
    storeLedger()
    if let next = outcome.nextValidators {
      stored.epochs.append(
        LedgerEpoch(
          epoch: header.epoch + 1, parent: final.block.nextEpochParent, validators: next,
          handover: handovers[header.epoch]))
    }
    return ExecutionReport(
      height: outcome.height, root: outcome.root, nextDue: outcome.nextDue,
      awaitedWatermark: outcome.awaitedWatermark,
      nextValidators: outcome.nextValidators, protocolVersion: reportedVersions)
  }

  private static func load(
    _ final: FinalizedBlock, for ledger: Ledger, _ read: (LanePosition) -> SignedBundle?
  ) throws(ExecutionError) -> BlockToExecute {
    let header = final.block.header
    let bundles = try ledger.bundles(below: final.block.body).map {
      position throws(ExecutionError) in
      guard let bundle = read(position) else { throw .missing(position) }
      return bundle
    }
    return BlockToExecute(
      epoch: header.epoch, height: header.height, timestamp: header.timestamp,
      endsEpoch: final.endsEpoch, body: final.block.body, bundles: bundles)
  }

  private mutating func flush() { unflushed = (0, [:]) }

  /// Restores the flushed rows and executes the later blocks, as a start does. Returns the root;
  /// `nil` if nothing was unflushed.
  mutating func recoverRoot(_ read: (LanePosition) -> SignedBundle?) throws -> Digest? {
    guard unflushed.blockCount > 0 else { return nil }
    defer { flush() }
    var rows = rowsByKey.mapValues(Optional.some).merging(unflushed.replaced) { $1 }
      .compactMapValues(\.self)
    var restorer = StateRestorer(chain: chain)
    for (_, row) in rows.sorted(by: { $0.key < $1.key }) { try restorer.add(row) }
    var ledger = try restorer.finish()
    ledger.unload(keeping: 0)
    for final in blocks.suffix(unflushed.blockCount) {
      let block = try SimulatedChain.load(final, for: ledger, read)
      SimulatedChain.prepare(&ledger, for: block, from: rows)
      var changes = LedgerChanges()
      _ = try ledger.execute(block, into: &changes)
      for (edit, row) in zip(changes.edits, changes.rows) {
        rows[edit.key] = row.isRemoval ? nil : row
      }
    }
    return ledger.root
  }

  /// Stores an epoch's handover certificate.
  mutating func store(_ handover: Certificate) {
    let epoch = handover.statement.epoch
    handovers[epoch] = handover
    if let index = stored.epochs.firstIndex(where: { $0.epoch == epoch + 1 }) {
      stored.epochs[index].handover = handover
    }
  }

  /// Final blocks for a peer, all of one epoch, up to one that has a certificate.
  func range(_ request: BlockLoadRequest) -> BlockRange {
    if let hash = request.hash {
      let match = blocks.last { $0.block.hash == hash }?.block
      return BlockRange(
        first: match?.header.height ?? 0, blocks: match.map { [$0] } ?? [], certificate: nil)
    }
    let first = request.first
    guard let lowest = blocks.first?.block.header.height, first >= lowest else {
      return BlockRange(first: first, blocks: [], certificate: nil)
    }
    let match = blocks.dropFirst(Int(first - lowest))
    let segment = FinalSegment(match, count: request.count)
    return BlockRange(
      first: first, blocks: segment?.blocks ?? [], certificate: segment?.certificate,
      handover: match.first.flatMap { final in
        let header = final.block.header
        return header.parentView == 0 ? handovers[header.epoch - 1] : nil
      })
  }

  /// Returns the first final block of the statement's epoch at or after its view.
  func block(covering statement: Statement) -> Block? {
    blocks.first { $0.block.header.reaches(statement) }?.block
  }

  // MARK: Crashes

  /// Drops volatile state. A prefix of the in-flight vote steps survives.
  mutating func crash(_ random: inout Xoshiro256) {
    for step in stepsInFlight.prefix(random.next(below: stepsInFlight.count + 1)) { store(step) }
    queuedSteps = []
    stepsInFlight = []
    unexecuted = []
    isExecuting = false
  }

  /// Keeps only the state and the last block, as after joining from a snapshot.
  mutating func dropHistory() {
    guard let last = blocks.last else { return }
    blocks = [FinalizedBlock(block: last.block, certificate: nil, endsEpoch: last.endsEpoch)]
    stored.recent = blocks
    stored.roots = stored.roots.suffix(1)
  }

  /// Whether the validators change at the end of this epoch because of a block that the node does
  /// not have.
  var hasUnseenChange: Bool {
    guard let change = stored.change, let first = blocks.first?.block.header,
      let epoch = stored.epochs.last
    else { return false }
    return change.epoch == epoch.epoch && change.height < first.height
  }

  /// Erases everything except the signing marker.
  mutating func wipe() {
    let signed = hasSigned
    self = SimulatedChain(chain: chain, founders: founders, initialVersion: initialVersion)
    hasSigned = signed
    hasLostVotes = signed
  }

  /// The state from which consensus resumes.
  var recovery: FinalityRecovery { stored.recovery(votes: records, isAmnesiac: hasLostVotes) }
}
