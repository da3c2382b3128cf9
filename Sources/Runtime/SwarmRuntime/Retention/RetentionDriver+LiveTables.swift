internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// The live tables follow the ledger's removals, a page at a time: they apply its tombstones, and
/// drop the requests that it no longer has.
extension RetentionDriver {
  /// The removals that the live tables have applied.
  struct LiveTableProgress {
    /// Whether a page is being read.
    fileprivate var isReading = false
    /// Alternates, so that requests and tombstones both progress.
    fileprivate var prefersRequests = false
    /// The position of the last tombstone or track record base applied.
    fileprivate var cursor: ChangeCursor?
    fileprivate var pass: RequestPass?
    /// Whether pages were applied while the lanes lacked executed bundles.
    fileprivate var isAheadOfLanes = false
  }

  var areLiveTablesBehind: Bool { areTombstonesBehind || areRequestsBehind }

  /// Starts to read the next page, if there is one.
  func updateLiveTables() {
    startOverIfLanesHaveReturned()
    liveTables.prefersRequests.toggle()
    if liveTables.prefersRequests || !areTombstonesBehind { reconcileRequests() }
    applyTombstones()
  }

  /// After a repair, bundles return with requests that earlier pages would have removed.
  /// Pages cannot wait for them, since they may be lost for good.
  private func startOverIfLanesHaveReturned() {
    guard swarm.withMachine(\.hasExecutedBundles) else {
      liveTables.isAheadOfLanes = true
      return
    }
    guard liveTables.isAheadOfLanes, canApplyPage else { return }
    liveTables = LiveTableProgress()
    swarm.step(.expired(.rewind))
  }

  private var areTombstonesBehind: Bool {
    let last = finalState.lastExpiryHeight
    return last > 0 && last >= swarm.withMachine { $0.tables.nextExpiryHeight }
  }

  private var isPassRunning: Bool {
    guard let pass = liveTables.pass else { return false }
    return !pass.isDone
  }

  private var areRequestsBehind: Bool {
    isPassRunning || liveTables.pass?.purge.height != finalState.lastPurge?.height
  }

  /// Whether the live tables can take a page.
  var canApplyPage: Bool {
    guard !liveTables.isReading, !rulings.isBusy, !swarm.isStorageBacklogged else { return false }
    let isMachineBusy = swarm.withMachine { $0.isExpiring || $0.tables.hasDuePostponed }
    return !isMachineBusy
  }

  /// The greatest height whose removals a snapshot in progress allows.
  private var heightMax: UInt64 { swarm.stores?.snapshots.pinnedHeight ?? .max }

  private func apply(_ page: ExpiryPage) {
    var page = page
    page.isProvisional = liveTables.isAheadOfLanes
    swarm.step(.expired(page))
  }

  private func applyTombstones() {
    guard areTombstonesBehind, canApplyPage else { return }
    let cursor =
      liveTables.cursor
      ?? ChangeCursor(on: swarm.setup.chain, from: swarm.withMachine { $0.tables.nextExpiryHeight })
    liveTables.isReading = true
    swarm.readLedger { [heightMax] reads throws(LedgerError) in
      try reads.expiry(after: cursor, upTo: heightMax)
    } end: { swarm, result in
      let driver = swarm.retention
      driver.liveTables.isReading = false
      guard case .success(let batch) = result, batch.height <= driver.heightMax else { return }
      driver.liveTables.cursor = batch.next
      driver.apply(batch.page)
    }
  }

  private func reconcileRequests() {
    guard canApplyPage, let ledger = swarm.stores?.reader else { return }
    if areRequestsBehind, !isPassRunning {
      let coveredHeight = liveTables.pass?.purge.spaceHeight ?? 0
      liveTables.pass = finalState.lastPurge.map {
        RequestPass(purge: $0, hasSpaces: $0.spaceHeight > coveredHeight)
      }
    }
    let duplicated = swarm.withMachine { machine in
      machine.tables.duplicatedRequests(limit: 256) { $0.number <= machine.executed($0.lane) }
    }
    guard areRequestsBehind || !duplicated.isEmpty else { return }
    liveTables.isReading = true
    swarm.read { [pass = liveTables.pass] reader in
      var pass = pass
      let requests = try duplicated + (pass?.nextPage(from: reader) ?? [])
      return (pass, try ledger.read { try Ledger.reconcile(requests, $0.read) })
    } end: { swarm, result in
      swarm.retention.liveTables.isReading = false
      guard case .success(let (pass, updates)) = result else { return }
      swarm.retention.liveTables.pass = pass
      if !updates.isEmpty { swarm.retention.apply(ExpiryPage(updates)) }
    }
  }
}

/// A pass over the live requests that are old enough to have been purged.
private struct RequestPass {
  private static let pageRows = 1_024
  /// Excludes the requests that expire with their question, and the last operation of each kind.
  private static let conditions = [
    LiveTables.requestRecordSchema.number: "AND subject = request",
    LiveTables.spaceFactSchema.number: """
    AND EXISTS (SELECT 1 FROM space_fact WHERE space = old.space AND time >= old.time
      AND rowid <> old.rowid AND substr(operation, 1, 1) = substr(old.operation, 1, 1))
    """,
  ]

  let purge: (height: UInt64, milliseconds: UInt64, spaceHeight: UInt64)
  /// Whether it covers spaces, which takes a scan.
  let hasSpaces: Bool
  /// The last request of each table.
  var cursors = MirroredRow.schemas.map { _ in OperationStamp.none }
  var isDone = false

  mutating func nextPage(from reader: Reader) throws -> [MirroredRow] {
    guard !isDone else { return [] }
    var requests: [MirroredRow] = []
    for (index, table) in MirroredRow.schemas.enumerated()
    where hasSpaces || table != LiveTables.spaceFactSchema {
      let condition = Self.conditions[table.number] ?? ""
      let sql = """
        SELECT * FROM \(table.name) AS old
        WHERE time >= ?1 AND time < ?2 AND (time, lane) > (?1, ?3)
        \(condition) ORDER BY time, lane LIMIT \(Self.pageRows)
        """
      let times = [
        cursors[index].time, HybridTime(milliseconds: purge.milliseconds + 1, counter: 0),
      ]
      let values = times.map { ColumnValue.integer(Int64(clamping: $0.raw)) }
      try reader.forEachRow(of: table, sql, values + [.bytes(cursors[index].lane.digest.bytes)]) {
        let request = try MirroredRow($0)
        requests.append(request)
        cursors[index] = request.stamp
      }
    }
    isDone = requests.count < Self.pageRows
    return requests
  }
}
