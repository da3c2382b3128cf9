internal import BFTCore
internal import Configuration
internal import ControlCore
internal import ExecutionCore
internal import GossipCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// A node's state for retention beyond questions: it proposes due rows, removes the requests from
/// its live tables that the ledger has removed, and prunes its own blocks.
struct PurgeDriver {
  /// A position in a table of `PurgePlan.schemas`, and the time to rescan it for skipped rows.
  fileprivate typealias Scan = (cursor: ChangeCursor?, restart: Instant)

  /// A pass over the live requests that are old enough to have been purged.
  fileprivate struct RequestPass {
    let purge: (height: UInt64, milliseconds: UInt64, spaceHeight: UInt64)
    /// Whether it covers spaces, which takes a scan.
    let hasSpaces: Bool
    /// The last request of each table.
    var cursors = MirroredRow.schemas.map { _ in OperationStamp.none }
    var isDone = false
  }

  fileprivate static let pageRows = 1_024
  /// The time for which a node asks in vain for blocks before it concludes that they are pruned.
  fileprivate static let blockTimeout = TimeSpan.seconds(30)

  /// Alternates, so that requests and tombstones both progress.
  var prefersRequests = false
  fileprivate var scans: [Scan] = PurgePlan.schemas.map { _ in (nil, .origin) }
  fileprivate var pass: RequestPass?
  fileprivate var startedAt: Instant?
  /// An instant up to which this node has the writes of every member.
  fileprivate var completeAsOf: Instant?
  /// The time by which a peer that was silent has reported its frontier again.
  fileprivate var resyncedAt = Instant.origin
  fileprivate var pruneAt = Instant.origin
  fileprivate var stall: (height: UInt64, since: Instant)?
}

extension SwarmHost {
  /// Returns the period and the time to apply it to; `nil` if purging is off. That time stops
  /// while a member is away, for up to `absenceSeconds`, since it may have a retry of a request.
  private func purgeTerms() -> (seconds: UInt64, milliseconds: UInt64)? {
    let start = retention.purge.startedAt ?? now
    retention.purge.startedAt = start
    guard settings.isOn(.retentionScope), retentionSeconds > 0, !isExpiryPaused,
      let validators = withMachine({ $0.finality?.engine.validators }),
      case let seconds = finality.summary.retention.purgeSeconds(among: validators), seconds > 0
    else { return nil }
    // A connection outlives the start of a partition by its idle timeout.
    let silences = MemoryReplicator.replicaCandidates(of: self)
      .filter { !$0.isRemoved && $0.node != configuration.node }.map { links.silence(of: $0.node) }
    if !silences.contains(nil), let caughtUp = node.catchUp.completeAsOf {
      let silence = silences.compactMap(\.self).max() ?? .zero
      if silence > .seconds(1) { retention.purge.resyncedAt = now + silence + .seconds(5) }
      if caughtUp >= retention.purge.resyncedAt, now >= .origin + silence {
        retention.purge.completeAsOf = min(caughtUp, .origin + now.since(.origin + silence))
      }
    }
    let (complete, clock) = (retention.purge.completeAsOf, expiryMilliseconds)
    let lag = now.since(min(complete ?? start, now))
    guard complete != nil || lag >= absence else { return nil }
    let time = clock - min(min(lag, absence).nanoseconds / 1_000_000, clock)
    return (max(seconds, retentionSeconds), time / 1_000 * 1_000)
  }

  // MARK: Proposals

  /// Proposes the rows that are due, together with other operations.
  func proposePurge(with others: [RetentionOperation]) {
    guard let (seconds, time) = purgeTerms(), let ledger = stores?.reader else {
      return propose(others)
    }
    let (state, heldHeight) = (finality.summary.retention, heldHeight)
    let cursors = retention.purge.scans.map { $0.cursor ?? ChangeCursor(on: setup.chain) }
    retention.isProposing = true
    read { _ in
      try ledger.read { reads in
        try zip(PurgePlan.schemas, cursors).map { table, cursor in
          try reads.proposals(
            in: table, after: cursor, below: table == PanelTables.index ? heldHeight : .max,
            by: PurgePlan(state, seconds: seconds, at: time))
        }
      }
    } end: { host, result in
      host.retention.isProposing = false
      guard case .success(let batches) = result else { return host.propose(others) }
      for (index, batch) in batches.enumerated() {
        host.retention.purge.scans[index].cursor = batch.next
        guard batch.isAtEnd, host.retention.purge.scans[index].restart <= host.now else { continue }
        host.retention.purge.scans[index] = (nil, host.now + .seconds(min(seconds / 4, 86_400)))
      }
      host.propose(others + batches.flatMap(\.operations))
    }
  }

  // MARK: Requests in the live tables

  var areRequestsBehind: Bool {
    let pass = retention.purge.pass
    return pass?.isDone == false
      || pass?.purge.height != finality.summary.retention.lastPurge?.height
  }

  func reconcileRequests() {
    guard canApplyExpiry, let ledger = stores?.reader else { return }
    if areRequestsBehind, retention.purge.pass?.isDone != false {
      let covered = retention.purge.pass?.purge.spaceHeight ?? 0
      retention.purge.pass = finality.summary.retention.lastPurge.map {
        .init(purge: $0, hasSpaces: $0.spaceHeight > covered)
      }
    }
    let duplicated = withMachine { machine in
      machine.tables.duplicatedRequests(limit: 256) { $0.number <= machine.executed($0.lane) }
    }
    guard areRequestsBehind || !duplicated.isEmpty else { return }
    retention.isApplyingExpiry = true
    read { [pass = retention.purge.pass] reader in
      var pass = pass
      let requests = try duplicated + (pass?.nextPage(from: reader) ?? [])
      return (pass, try ledger.read { try Ledger.reconcile(requests, $0.read) })
    } end: { host, result in
      host.retention.isApplyingExpiry = false
      guard case .success(let (pass, updates)) = result else { return }
      host.retention.purge.pass = pass
      if !updates.isEmpty { host.step(.expired(ExpiryPage(updates))) }
    }
  }

  // MARK: Blocks

  /// Prunes old blocks whose bundles are pruned. Peers need those after the oldest snapshot.
  func pruneBlocks() {
    guard retention.purge.pruneAt <= now, let (seconds, time) = purgeTerms(),
      let snapshot = stores?.snapshots.oldestHeight
    else { return }
    retention.purge.pruneAt = now + .seconds(1)
    let bases = withMachine { machine in
      machine.gossip.frontier.entries.reduce(into: Frontier()) {
        $0[$1.lane] = machine.gossip.base(of: $1.lane)
      }
    }
    readLedger { [limit = min(snapshot, heldHeight)] reads throws(LedgerError) in
      try BlockPruning.nextHeight(upTo: limit, in: reads) { block in
        block.header.timestamp + 1_000 * seconds <= time
          && block.body.advances.allSatisfy { $0.number <= bases[$0.lane] }
      }
    } end: { host, result in
      if case .success(let height?) = result {
        _ = host.stores?.worker.submit(.prune(below: height))
      }
    }
  }

  /// Gossip finds no gap if a node has all bundles and lacks only their blocks, as after a repair.
  func rejoinIfBlocksArePruned() {
    guard
      withMachine({
        $0.finality?.unexecutedCount == 0
          && $0.finality?.engine.trailsMajority(by: BlockPruning.keptCount) == true
      })
    else { return retention.purge.stall = nil }
    guard let (height, since) = retention.purge.stall, height == finality.executed.height else {
      return retention.purge.stall = (finality.executed.height, now)
    }
    // With another scope, only an earlier setting can have pruned them.
    let timeout = settings.isOn(.retentionScope) ? PurgeDriver.blockTimeout : .seconds(600)
    guard since + timeout <= now else { return }
    close(
      because: RejoinNeeded(
        description: "the other nodes have pruned block \(height + 1)", scope: .all,
        heightMin: rejoinHeightMin))
  }
}

extension PurgeDriver.RequestPass {
  /// Excludes the requests that expire with their question, and the last operation of each kind.
  private static let conditions = [
    LiveTables.requestRecordSchema.number: "AND subject = request",
    LiveTables.spaceFactSchema.number: """
    AND EXISTS (SELECT 1 FROM space_fact WHERE space = old.space AND time >= old.time
      AND rowid <> old.rowid AND substr(operation, 1, 1) = substr(old.operation, 1, 1))
    """,
  ]

  fileprivate mutating func nextPage(from reader: Reader) throws -> [MirroredRow] {
    guard !isDone else { return [] }
    var requests: [MirroredRow] = []
    for (index, table) in MirroredRow.schemas.enumerated()
    where hasSpaces || table != LiveTables.spaceFactSchema {
      let condition = Self.conditions[table.number] ?? ""
      let sql = """
        SELECT * FROM \(table.name) AS old
        WHERE time >= ?1 AND time < ?2 AND (time, lane) > (?1, ?3)
        \(condition) ORDER BY time, lane LIMIT \(PurgeDriver.pageRows)
        """
      let times = [
        cursors[index].time, HybridTime(milliseconds: purge.milliseconds + 1, counter: 0),
      ]
      let values = times.map { ColumnValue.integer(Int64(clamping: $0.raw)) }
      try reader.forEachRow(of: table, sql, values + [.bytes(cursors[index].lane.digest.bytes)]) {
        requests.append(try MirroredRow($0))
        cursors[index] = requests[requests.count - 1].stamp
      }
    }
    isDone = requests.count < PurgeDriver.pageRows
    return requests
  }
}

extension LedgerReader {
  fileprivate func read<Value: Sendable>(_ body: @Sendable (LedgerReads) throws -> Value) throws
    -> Value
  {
    try snapshot { reads throws(LedgerError) in Result { try body(reads) } }.get()
  }
}

extension LedgerReads {
  /// Scans a page of rows in the order of their last change, up to the first that is not yet due.
  /// The next scan starts at the first proposed row, in case the block has no room for it.
  fileprivate func proposals(
    in table: TableSchema, after cursor: ChangeCursor, below heldHeight: UInt64,
    by plan: consuming PurgePlan
  ) throws
    -> (operations: [RetentionOperation], next: ChangeCursor, isAtEnd: Bool)
  {
    var (keys, next, last, isAtEnd) = ([[UInt8]](), cursor, cursor, false)
    for limit in [8, PurgeDriver.pageRows - 8] where !isAtEnd {
      let page = try changes(after: last, in: [table.number], limit: limit).changes
      for (position, row) in page where !isAtEnd && !plan.isFull {
        let height = try max(position.height, position.floor, outcomeHeight(of: row))
        let verdict = height < heldHeight ? try plan.add(row, changedAt: height, read) : .tooRecent
        // At the floor, changes are in key order.
        isAtEnd = verdict == .tooRecent && position.height > position.floor
        if verdict == .purged { keys.append(Row(removing: row, from: table).encoded) }
        if keys.isEmpty, !isAtEnd { next = position }
        last = position
      }
      if page.count < limit { isAtEnd = true }
    }
    let height = max(plan.retentionHeight, 1) - 1
    let operations = stride(from: 0, to: keys.count, by: RetentionOperation.keysMax).map {
      RetentionOperation.purge(
        Array(keys[$0...].prefix(RetentionOperation.keysMax)), height: height)
    }
    return (operations, next, isAtEnd)
  }

  /// The height at which the consultation of an index entry was last exported; 0 for other rows.
  private func outcomeHeight(of row: Row) throws(LedgerError) -> UInt64 {
    row.table == PanelTables.index.number
      ? try changeHeight(table: PanelTables.outcome.number, key: [row[3]]) : 0
  }
}
