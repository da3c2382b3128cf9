internal import Crypto
internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import Primitives
internal import Records
internal import SwarmState

/// Makes databases of the rows of a final state, each on a thread of its own, and on the way what a
/// start would read from them.
///
/// ```
/// add ... ─► close: the state and its roots ─► finish: files in `joining`, whole and durable
/// ```
///
/// A class, because the code to copy a whole state is large.
final class StateImport {
  /// What a ledger begins with beside the rows and what follows from them.
  struct Beginning {
    let chain: ChainID
    /// The last block that led to the state; `nil` when the chain begins with it.
    let block: Block?
    let epochs: [LedgerEpoch]
    var values: [(name: String, bytes: [UInt8]?)] = []
  }

  private let paths: SwarmPaths
  private let ledger: DatabaseLoader<LedgerImport>?
  private let swarm: DatabaseLoader<StorageImport>?
  private var restoring: StateRestorer?
  private let hasLiveTables: Bool
  /// Rows that wait to be handed over.
  private var pending: [Row] = []
  private static let pendingMax = 4_096
  /// Live rows that the final state has not, or others in their places.
  private var changes: [Row] = []
  /// What the rows led to.
  private(set) var state = SnapshotState()

  /// Begins with the directories that are missing; without a swarm there are no live tables.
  init(_ paths: SwarmPaths, of chain: ChainID, withSwarm hasLiveTables: Bool = true) throws {
    self.paths = paths
    self.hasLiveTables = hasLiveTables
    try Files.makeDirectory(paths.joining)
    // A node that joins again may keep one of them.
    ledger =
      Files.exists(paths.ledger.own)
      ? nil
      : DatabaseLoader { try LedgerImport(directory: paths.ledger.made, tables: Ledger.schemas) }
    swarm =
      paths.hasLanesAndRows || !hasLiveTables
      ? nil
      : DatabaseLoader {
        try StorageImport(directory: paths.swarm.made, tables: LiveTables.storedSchemas)
      }
    restoring = StateRestorer(chain: chain, withLiveTables: hasLiveTables)
  }

  /// Ends the threads when something else has failed.
  func abandon() {
    ledger?.cancel()
    swarm?.cancel()
  }

  /// Takes a row, and its place in the tree over rows when that is known.
  func add(_ row: Row, at key: Digest? = nil) throws {
    try restoring?.add(row, at: key)
    pending.append(row)
    if pending.count == StateImport.pendingMax { try handOver() }
  }

  private func handOver() throws {
    let rows = pending
    pending = []
    try ledger?.submit { try $0.add(rows) }
    try swarm?.submit { database in
      try database.add(rows.filter { Ledger.isLive($0.table) })
    }
  }

  /// Takes no more rows; gives the roots of the state that they make.
  func close() throws -> ExecutedState {
    try handOver()
    guard let restoring = restoring.take() else { preconditionFailure("a state was closed twice") }
    if hasLiveTables {
      let whole = try restoring.finish(into: &changes)
      state = SnapshotState(ledger: whole.ledger, tables: whole.tables)
    } else {
      state.ledger = try restoring.finish()
    }
    guard let ledger = state.ledger else { preconditionFailure("no state was made") }
    return ExecutedState(
      height: ledger.height, root: ledger.root, rowsRoot: ledger.rowsRoot,
      lanesRoot: ledger.lanesRoot)
  }

  /// Makes the files whole; `values` are named ones of the lanes' storage.
  func finish(
    _ state: ExecutedState, _ beginning: Beginning, values: [(key: String, bytes: [UInt8])]
  ) throws {
    guard var made = self.state.ledger.take() else {
      preconditionFailure("a state is finished that was not closed")
    }
    let heads = made.laneHeads
    if let rowSet = self.state.tables?.rowSet.bytes {
      try swarm?.submit { [changes] database in
        try database.add(changes)
        try database.finish(lanes: heads, rowSet: rowSet, proofs: [], values: values)
      }
    }
    try ledger?.submit { database in
      try database.finish(
        chain: beginning.chain, block: beginning.block, state: state,
        cut: heads.map { CutAdvance(lane: $0.lane, number: $0.number, digest: $0.digest) },
        epochs: beginning.epochs, values: beginning.values)
    }
    try swarm?.finish()
    try ledger?.finish()
    if ledger != nil { LedgerOpening.moveTree(of: &made, to: paths.ledger.made) }
    self.state.ledger = made
  }
}
