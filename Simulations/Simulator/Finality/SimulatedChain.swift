internal import SwarmState
internal import BFTCore
internal import ExecutionCore
internal import Merkle
internal import NodeCore
internal import Primitives
internal import Records

/// The disk of one node's votes, and its executed ledger.
///
/// Like the vote journal, of the group that a crash interrupts a prefix of whole steps survives;
/// like `ledger.db`, blocks are durable at once and their rows at a later flush.
struct SimulatedChain {
  private static let unflushedBlocksMax = 48

  // Durable.
  private(set) var records: [[UInt8]] = []
  /// Whether the key has signed; kept apart from the votes.
  private(set) var hasSigned = false
  /// Whether the votes since then are lost.
  private(set) var isAmnesiac = false
  private(set) var ledger: Ledger
  private(set) var blocks: [FinalizedBlock] = []
  private(set) var stored = StoredChain()
  /// The newest row of every key of the ledger, by its place in the tree over rows.
  private var rowsByKey: [Digest: Row] = [:]
  /// The heights of tombstones and bases, by the same places.
  private var expiryHeights: [Digest: UInt64] = [:]

  /// What quorums said on the ends of epochs, by epoch.
  private var endings = SortedMap<UInt64, Certificate>()

  /// What the node serves to others that join, oldest first: the chain as it was at some blocks.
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
  /// The rules of the first epoch.
  private let rules: UInt16
  /// The protocol version in force when the process last ended; it is lost with the ledger.
  var rulesBeforeCrash: UInt16?

  init(chain: ChainID, founders: ValidatorSet, rules: UInt16) {
    self.chain = chain
    self.founders = founders
    self.rules = rules
    var changes = LedgerChanges()
    ledger = Ledger(
      chain: chain, epoch: 1, validators: founders, timestamp: 0, protocolVersion: rules, into: &changes)
    keep(changes)
    stored.protocolVersion = ledger.activeVersions
    stored.epochs = [
      LedgerEpoch(
        epoch: 1, parent: BlockReference(epoch: 1, view: 0, height: 0, hash: chain.digest),
        validators: founders)
    ]
  }

  /// Begins a chain with the state of another one, as a restore does.
  init(chain: ChainID, founders: ValidatorSet, after old: SimulatedChain) throws {
    self.init(chain: chain, founders: founders, rules: old.rules)
    let rows =
      old.rows.compactMap(LedgerSuccession.row)
      + LedgerSuccession(after: old.ledger, to: founders).genesisRows
    var restoring = StateRestorer(chain: chain)
    rowsByKey = [:]
    for row in rows {
      let schema = Ledger.schemas.first { $0.number == row.table }
      rowsByKey[row.trieKey(columnCount: schema?.keyColumnCount ?? 0)] = row
      try restoring.add(row)
    }
    ledger = try restoring.finish()
    stored.roots = [(0, ledger.root)]
    stored.startTimestamp = ledger.timestamp
    storeLedger()
  }

  /// The rows of the ledger.
  var rows: [Row] { rowsByKey.sorted { $0.key < $1.key }.map(\.value) }

  /// The rows of one table, in the order of their places in the tree.
  func rows(of table: TableSchema) -> [Row] {
    rowsByKey.filter { $0.value.table == table.number }.sorted { $0.key < $1.key }.map(\.value)
  }

  /// The row with a key.
  func row(of table: TableSchema, key: [ColumnValue]) -> Row? {
    rowsByKey[Row(removing: key, from: table).trieKey(columnCount: key.count)]
  }

  private mutating func keep(_ changes: LedgerChanges) {
    for (edit, row) in zip(changes.edits, changes.rows) {
      rowsByKey[edit.key] = row.isRemoval ? nil : row
      if ExpiryPage.tables.contains(row.table) { expiryHeights[edit.key] = ledger.height }
    }
  }

  /// The tombstones and bases that were written from a height on.
  func expiry(from height: UInt64) throws -> ExpiryPage {
    try ExpiryPage(
      expiryHeights.filter { $0.value >= height }.keys.sorted().compactMap { rowsByKey[$0] },
      nextHeight: ledger.height + 1)
  }

  /// Gives a ledger the stored rows that a block needs.
  private static func prepare(
    _ ledger: inout Ledger, for block: BlockToExecute, from rows: [Digest: Row]
  ) {
    lazy var groups = Dictionary(grouping: rows.sorted { $0.key < $1.key }.map(\.value)) { $0[0] }
    do {
      _ = try ledger.load(for: block) { table, question in
        groups[.bytes(question.bytes)]?.filter { $0.table == table } ?? []
      }
    } catch {
      preconditionFailure("the rows for block \(block.height) are not the ledger's: \(error)")
    }
  }

  /// Takes from the ledger what agreement starts with.
  private mutating func storeLedger() {
    stored.cut = ledger.laneHeads.map { LanePosition(lane: $0.lane, number: $0.number) }
    stored.nextDue = ledger.nextDue
    stored.awaitedWatermark = ledger.awaitedWatermark
    stored.change = ledger.change.map { ($0.epoch, $0.height) }
    stored.forkedLanes = ledger.forkedLanes
    stored.jailed = ledger.jailed
    stored.protocolVersion = ledger.activeVersions
  }

  // MARK: Snapshots

  /// Keeps the chain as it is now for others to take, and the one before.
  mutating func keepSnapshot() {
    flush()
    var snapshot = self
    snapshot.snapshots = []
    if snapshots.count == 2 { snapshots.removeFirst() }
    snapshots.append(snapshot)
  }

  /// Takes another node's blocks and what they led to; the votes stay this node's own.
  mutating func join(_ snapshot: SimulatedChain) {
    flush()
    ledger = snapshot.ledger
    rowsByKey = snapshot.rowsByKey
    expiryHeights = snapshot.expiryHeights
    blocks = snapshot.blocks
    stored = snapshot.stored
    endings = snapshot.endings
    snapshots = []
  }

  /// How far every lane is below the last executed block's cut.
  var cut: Frontier {
    var cut = Frontier()
    for head in ledger.laneHeads { cut[head.lane] = head.number }
    return cut
  }

  // MARK: Votes

  /// Takes a step; true when the disk was idle and a group is to be started.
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

  /// Ends the commit; the number of its last step.
  mutating func finishVotes() -> UInt64 {
    guard let last = stepsInFlight.last else { preconditionFailure("no votes are under way") }
    for step in stepsInFlight { store(step) }
    stepsInFlight = []
    return last.sequence
  }

  private mutating func store(_ step: VoteStep) {
    if step.isCheckpoint {
      records.removeAll()
      if step.endsAmnesia { isAmnesiac = false }
    }
    records += step.records
  }

  // MARK: Blocks

  /// Takes blocks to be executed; true when nothing was under way.
  mutating func submit(_ final: [FinalizedBlock]) -> Bool {
    unexecuted += final
    defer { isExecuting = true }
    return !isExecuting
  }

  /// Executes what waits, up to `count` blocks, with the bundles that `read` finds.
  mutating func execute(
    _ count: Int, _ read: (LanePosition) -> SignedBundle?
  ) throws(ExecutionError) -> [(final: FinalizedBlock, report: ExecutionReport)] {
    var executed: [(final: FinalizedBlock, report: ExecutionReport)] = []
    for final in unexecuted.prefix(count) {
      do throws(ExecutionError) {
        executed.append((final, try execute(final, read)))
      } catch {
        // What came before it counts; it is met again.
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
    keep(changes)
    storeLedger()
    if let next = outcome.nextValidators {
      stored.epochs.append(
        LedgerEpoch(
          epoch: header.epoch + 1, parent: final.block.nextEpochParent, validators: next,
          handover: endings[header.epoch]))
    }
    return ExecutionReport(
      height: outcome.height, root: outcome.root, nextDue: outcome.nextDue,
      awaitedWatermark: outcome.awaitedWatermark,
      nextValidators: outcome.nextValidators, protocolVersion: ledger.activeVersions)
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
    var restoring = StateRestorer(chain: chain)
    for (_, row) in rows.sorted(by: { $0.key < $1.key }) { try restoring.add(row) }
    var ledger = try restoring.finish()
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

  /// Keeps a quorum's word on the end of an epoch.
  mutating func store(_ ending: Certificate) {
    let epoch = ending.statement.epoch
    endings[epoch] = ending
    if let place = stored.epochs.firstIndex(where: { $0.epoch == epoch + 1 }) {
      stored.epochs[place].handover = ending
    }
  }

  /// Final blocks for a peer, all of one epoch, up to one that has a certificate.
  func range(_ wanted: BlockLoadRequest) -> BlockRange {
    if let hash = wanted.hash {
      let found = blocks.last { $0.block.hash == hash }?.block
      return BlockRange(
        first: found?.header.height ?? 0, blocks: found.map { [$0] } ?? [], certificate: nil)
    }
    let first = wanted.first
    guard let lowest = blocks.first?.block.header.height, first >= lowest else {
      return BlockRange(first: first, blocks: [], certificate: nil)
    }
    let found = blocks.dropFirst(Int(first - lowest))
    let segment = FinalSegment(found, count: wanted.count)
    return BlockRange(
      first: first, blocks: segment?.blocks ?? [], certificate: segment?.certificate,
      ending: found.first.flatMap { final in
        let header = final.block.header
        return header.parentView == 0 ? endings[header.epoch - 1] : nil
      })
  }

  /// The first final block of a statement's epoch that is of its view or a later one.
  func block(covering statement: Statement) -> Block? {
    blocks.first { $0.block.header.reaches(statement) }?.block
  }

  // MARK: Crashes

  /// Loses what is not durable: of the votes under way a prefix of whole steps survives.
  mutating func crash(_ random: inout Xoshiro256) {
    for step in stepsInFlight.prefix(random.next(below: stepsInFlight.count + 1)) { store(step) }
    queuedSteps = []
    stepsInFlight = []
    unexecuted = []
    isExecuting = false
  }

  /// Keeps what a snapshot leads to: the state and the last block, and none before.
  mutating func forgetPast() {
    guard let last = blocks.last else { return }
    blocks = [FinalizedBlock(block: last.block, certificate: nil, endsEpoch: last.endsEpoch)]
    stored.recent = blocks
    stored.roots = stored.roots.suffix(1)
  }

  /// Whether the validators change when this epoch ends, and no block that is held says so.
  var hasUnseenChange: Bool {
    guard let change = stored.change, let first = blocks.first?.block.header,
      let epoch = stored.epochs.last
    else { return false }
    return change.epoch == epoch.epoch && change.height < first.height
  }

  /// Loses everything but the mark beside the key.
  mutating func lose() {
    let signed = hasSigned
    self = SimulatedChain(chain: chain, founders: founders, rules: rules)
    hasSigned = signed
    isAmnesiac = signed
  }

  /// Where agreement goes on.
  var recovery: FinalityRecovery { stored.recovery(votes: records, isAmnesiac: isAmnesiac) }
}
