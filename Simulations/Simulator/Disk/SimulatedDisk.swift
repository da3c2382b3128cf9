internal import Crypto
internal import ExecutionCore
internal import Merkle
internal import Primitives
internal import Records
internal import SwarmState
internal import Wire

/// The disk of one node: a log that is synced per group, and rows that may lag behind it.
///
/// Like the node's two databases: lanes, heads and proofs of a group are durable when its commit
/// ends; its rows follow, and a crash may take the last of them.
///
/// What the node has let go of stays here for those who judge the run: the node itself is given
/// only what it still holds.
struct SimulatedDisk {
  /// A lane as it is stored.
  struct Lane {
    var head: LaneHead
    var bundles: [SignedBundle] = []
  }

  /// The rows of one step, which may still be lost.
  private struct RowStep {
    let rows: [Row]
    let heads: [LanePosition]
    let rowSet: [UInt8]
  }

  private struct RowKey: Hashable {
    let table: UInt16
    let values: [ColumnValue]
  }

  /// Steps whose rows are not yet safe.
  private static let unsafeStepsMax = 48
  /// Safe steps that are kept apart: most runs seldom read rows.
  private static let safeStepsMax = 1_024

  // Durable.
  private(set) var lanes = SortedMap<LaneID, Lane>()
  /// Where lanes begin that are not held from their beginning.
  private(set) var bases = SortedMap<LaneID, LaneHead>()
  /// Every stored bundle in the order in which it was stored.
  private var order: [LanePosition] = []
  private(set) var proofs: [EquivocationProof] = []
  /// Operations that the node keeps to itself.
  private(set) var withheld: [WithheldOperation] = []
  /// By table.
  private var rows: [UInt16: [Row]] = [:]
  private var rowPlaces: [RowKey: Int] = [:]
  private var applied = Frontier()
  private var rowSet: [UInt8] = []
  /// Steps that are not yet in `rows`, oldest first, and how many of them are safe.
  private var steps: [RowStep] = []
  private var safeCount = 0

  // Lost in a crash.
  private(set) var queued: [StorageBatch] = []
  private(set) var inFlight: [StorageBatch] = []
  private(set) var questions: SimulatedQuestionStore?

  /// Takes a step; true when the disk was idle and a group is to be started.
  mutating func submit(_ batch: StorageBatch) -> Bool {
    queued.append(batch)
    return inFlight.isEmpty
  }

  /// Starts a commit of everything queued; false when there is nothing.
  mutating func startGroup() -> Bool {
    precondition(inFlight.isEmpty, "a group is started while one is under way")
    guard !queued.isEmpty else { return false }
    swap(&queued, &inFlight)
    return true
  }

  /// Ends the commit: the group is durable. Returns the number of its last step.
  mutating func finishGroup() -> UInt64 {
    guard let last = inFlight.last else { preconditionFailure("no group is under way") }
    for batch in inFlight {
      store(batch)
      questions?.add(batch.rows, through: batch.sequence)
    }
    inFlight.removeAll(keepingCapacity: true)
    return last.sequence
  }

  /// How far `lane` is durable.
  func durable(_ lane: LaneID) -> UInt64 { UInt64(lanes[lane]?.bundles.count ?? 0) }

  /// The number after which the node holds a lane.
  func base(_ lane: LaneID) -> UInt64 { bases[lane]?.number ?? 0 }

  /// The bundle at a place, if the node still holds it.
  func held(_ position: LanePosition) -> SignedBundle? {
    position.number > base(position.lane) ? bundle(position) : nil
  }

  /// The durable bundle at a place, held or let go of.
  func bundle(_ position: LanePosition) -> SignedBundle? {
    guard let lane = lanes[position.lane], position.number > 0,
      position.number <= UInt64(lane.bundles.count)
    else { return nil }
    return lane.bundles[Int(position.number - 1)]
  }

  /// Bundles that a position lacks, in the order in which they were stored; `nil` when the node has
  /// let go of what comes next.
  func bundles(after seen: SwarmPosition, countMax: Int) -> [SignedBundle]? {
    if bases.entries.contains(where: { $0.value.number > seen[$0.key] }) { return nil }
    return order.lazy.filter { $0.number > seen[$0.lane] }.prefix(countMax).compactMap(bundle)
  }

  /// The wire forms of a range, as many as fit and one at least.
  func frames(_ lane: LaneID, _ range: ClosedRange<UInt64>, bytesMax: Int) -> [[UInt8]] {
    guard let stored = lanes[lane] else { return [] }
    var result: [[UInt8]] = []
    var byteCount = 0
    var number = range.lowerBound
    while number <= range.upperBound, number <= UInt64(stored.bundles.count) {
      let frame = stored.bundles[Int(number - 1)].encoded
      byteCount += frame.count
      if byteCount > bytesMax && !result.isEmpty { break }
      result.append(frame)
      number += 1
    }
    return result
  }

  /// Lets go of lanes up to the positions given, or of a part of them, as `random` has it; returns
  /// the ends of what is gone. The rows that follow are safe from then on.
  mutating func prune(to positions: [LanePosition], _ random: inout Xoshiro256) -> [LaneHead] {
    safeCount = steps.count
    var heads: [LaneHead] = []
    for position in positions {
      let base = base(position.lane)
      precondition(
        position.number > base && position.number <= durable(position.lane),
        "a lane of \(durable(position.lane)) bundles is to begin after \(position.number)")
      let number = base + random.next(in: 0...(position.number - base))
      guard number > base, let bundles = lanes[position.lane]?.bundles[Int(base)..<Int(number)],
        let head = SimulatedDisk.head(of: bundles, after: bases[position.lane])
      else { continue }
      bases[position.lane] = head
      heads.append(head)
    }
    return heads
  }

  private mutating func store(_ batch: StorageBatch) {
    for bundle in batch.bundles {
      let header = bundle.header
      let position = LanePosition(lane: header.lane, number: header.number)
      precondition(
        durable(header.lane) + 1 == header.number,
        "bundle \(header.number) stored after \(durable(header.lane))")
      guard let head = batch.heads.first(where: { $0.lane == header.lane }) else {
        preconditionFailure("a step stores bundles of a lane without its head")
      }
      lanes[header.lane, default: Lane(head: head)].bundles.append(bundle)
      order.append(position)
    }
    for head in batch.heads { lanes[head.lane, default: Lane(head: head)].head = head }
    proofs.append(contentsOf: batch.proofs)
    withheld.append(contentsOf: batch.withheld)
    if !batch.released.isEmpty {
      let released = Set(batch.released)
      withheld.removeAll { released.contains($0.digest) }
    }
    addRows(
      batch.rows,
      heads: batch.heads.map { LanePosition(lane: $0.lane, number: $0.number) },
      rowSet: batch.rowSet)
  }

  private mutating func addRows(_ rows: [Row], heads: [LanePosition], rowSet: [UInt8]) {
    steps.append(RowStep(rows: rows, heads: heads, rowSet: rowSet))
    if steps.count - safeCount > SimulatedDisk.unsafeStepsMax { safeCount += 1 }
    if safeCount > SimulatedDisk.safeStepsMax { settleRows() }
  }

  /// Puts the rows of safe steps in their places, so that reads scan few steps.
  mutating func settleRows() {
    for step in steps.prefix(safeCount) {
      for row in step.rows { put(row) }
      for head in step.heads { applied.advance(head.lane, to: head.number) }
      if !step.rowSet.isEmpty { rowSet = step.rowSet }
    }
    steps.removeFirst(safeCount)
    safeCount = 0
  }

  private func keyColumnCount(of table: UInt16) -> Int {
    guard let schema = LiveTables.storedSchemas.first(where: { $0.number == table }) else {
      preconditionFailure("a row of table \(table), which does not exist")
    }
    return schema.keyColumnCount
  }

  private mutating func put(_ row: Row) {
    let key = RowKey(
      table: row.table, values: (0..<keyColumnCount(of: row.table)).map { row[$0] })
    if row.isRemoval {
      guard let place = rowPlaces.removeValue(forKey: key) else { return }
      guard let last = rows[row.table]?.popLast(), place < rows[row.table]?.count ?? 0 else {
        return
      }
      rows[row.table]?[place] = last
      rowPlaces[
        RowKey(
          table: last.table,
          values: Array(last.values.prefix(keyColumnCount(of: last.table))))] = place
    } else if let place = rowPlaces[key] {
      rows[row.table]?[place] = row
    } else {
      rowPlaces[key] = rows[row.table]?.count ?? 0
      rows[row.table, default: []].append(row)
    }
  }
}

// MARK: - Crash and recovery

extension SimulatedDisk {
  /// What a crash took.
  struct Loss {
    /// Steps of the group under way that survived, and that did not.
    var stepsKept = 0
    var stepsLost = 0
    /// Steps whose rows were lost although their bundles were not.
    var rowStepsLost = 0
  }

  /// Loses what was not synced: of the group under way a prefix may survive, of the rows too.
  mutating func crash(_ random: inout Xoshiro256) -> Loss {
    var loss = Loss()
    loss.stepsKept = random.next(below: inFlight.count + 1)
    loss.stepsLost = inFlight.count - loss.stepsKept + queued.count
    for batch in inFlight.prefix(loss.stepsKept) { store(batch) }
    inFlight.removeAll()
    queued.removeAll()
    let unsafeCount = steps.count - safeCount
    // Rows are written behind, so that most crashes take all that are not safe.
    let rowStepsKept = max(0, random.next(below: 4 * unsafeCount + 1) - 3 * unsafeCount)
    loss.rowStepsLost = unsafeCount - rowStepsKept
    safeCount += rowStepsKept
    steps.removeSubrange(safeCount...)
    return loss
  }

  /// Takes out of a lane what comes after a place, and the rows, which are made again.
  mutating func withdraw(after place: LanePosition) {
    precondition(queued.isEmpty && inFlight.isEmpty, "a withdrawal from a disk in use")
    guard let lane = lanes[place.lane], place.number < durable(place.lane) else { return }
    let kept = lane.bundles.prefix(Int(place.number))
    lanes[place.lane] = SimulatedDisk.lane(of: kept)
    order.removeAll { $0.lane == place.lane && $0.number > place.number }
    rows = [:]
    rowPlaces = [:]
    applied = Frontier()
    rowSet = []
    steps = []
    safeCount = 0
  }

  private static func lane(of bundles: ArraySlice<SignedBundle>) -> Lane? {
    head(of: bundles, after: nil).map { Lane(head: $0, bundles: Array(bundles)) }
  }

  /// The head that a lane has after the last of these bundles, which follow `base`.
  private static func head(
    of bundles: ArraySlice<SignedBundle>, after base: LaneHead?
  ) -> LaneHead? {
    guard let last = bundles.last else { return nil }
    var range = base?.range ?? MountainRange()
    for bundle in bundles { range.append(bundle.digest) { _, _ in } }
    let header = last.header
    return LaneHead(
      lane: header.lane, node: header.node, epoch: header.epoch, number: header.number,
      lastSequence: header.lastSequence, lastTime: header.lastTime, digest: last.digest,
      range: range)
  }

  /// A disk as a node makes it that joins by a snapshot: lanes begin at the snapshot's cut, and the
  /// rows are those at the cut. `archive` has what lies below, for those who judge the run.
  init(joiningAt snapshot: SimulatedChain, _ archive: SimulatedDisk) throws(RestoreError) {
    var restoring = StateRestorer(chain: snapshot.chain, withLiveTables: true)
    for row in snapshot.rows {
      try restoring.add(row)
      if Ledger.isLive(row.table) { put(row) }
    }
    var changes: [Row] = []
    rowSet = try restoring.finish(into: &changes).tables.rowSet.bytes
    for row in changes { put(row) }
    let cut = snapshot.cut
    applied = cut
    order = archive.order.filter { $0.number <= cut[$0.lane] }
    for head in snapshot.ledger.laneHeads {
      let bundles = archive.lanes[head.lane]?.bundles.prefix(Int(head.number)) ?? []
      lanes[head.lane] = Lane(head: head, bundles: Array(bundles))
      bases[head.lane] = head
    }
  }

  /// What recovery found.
  struct Found {
    var lanes: [RestoredLane] = []
    var proofs: [EquivocationProof] = []
    var tables = LiveTables()
    var replayed = 0
  }

  /// Recovers as a node does: folds the log, loads the rows, replays what they do not reflect.
  /// Throws what `LiveTables` finds wrong with the rows; `nil` when a bundle is missing.
  mutating func recover(unloading: Bool = false) throws -> Found? {
    precondition(queued.isEmpty && inFlight.isEmpty, "recovery of a disk that was not crashed")
    settleRows()
    var found = Found()
    for entry in lanes.entries {
      let held = entry.value.bundles.dropFirst(Int(base(entry.key)))
      found.lanes.append(
        RestoredLane(
          head: entry.value.head, base: bases[entry.key],
          outline: LaneOutline(base: base(entry.key), of: held)))
    }
    found.proofs = proofs
    found.tables = try LiveTables(restoring: self, rowSet: rowSet, cachedMax: unloading ? 0 : nil)
    questions = unloading ? SimulatedQuestionStore(self) : nil
    if let questions { found.tables.attach(questions, cachedMax: 0) }
    var batch = StorageBatch(sequence: 1)
    for position in order where position.number > applied[position.lane] {
      guard let bundle = held(position) else { return nil }
      try found.tables.apply(bundle, into: &batch.rows, reading: self)
      found.replayed += 1
    }
    found.tables.complete(&batch)
    for row in batch.rows { put(row) }
    questions?.add(batch.rows, through: 0)
    for entry in lanes.entries { applied.advance(entry.key, to: entry.value.head.number) }
    if !batch.rows.isEmpty { rowSet = batch.rowSet }
    return found
  }
}

// MARK: - Reading

extension SimulatedDisk: RowSource {
  /// The newest rows of a table that have a value in a column of their key, if one is given.
  func newest(
    of table: TableSchema, where condition: (column: Int, value: ColumnValue)? = nil
  ) -> [Row] {
    var places: [[ColumnValue]: Int] = [:]
    var found: [Row?] = []
    func take(_ row: Row) {
      let key = (0..<table.keyColumnCount).map { row[$0] }
      let place = places[key] ?? found.count
      if place == found.count { found.append(nil) }
      places[key] = place
      found[place] = row.isRemoval ? nil : row
    }
    // By index: most rows do not match, and are then not copied.
    func scan(_ rows: [Row]) {
      for index in rows.indices where rows[index].table == table.number {
        // A removal has key columns only.
        if let condition, !rows[index].isRemoval, rows[index][condition.column] != condition.value {
          continue
        }
        take(rows[index])
      }
    }
    scan(rows[table.number] ?? [])
    for index in steps.indices { scan(steps[index].rows) }
    return found.compactMap(\.self)
  }

  func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    for row in newest(of: table) { try body(row) }
  }

  func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    for row in newest(of: table, where: (0, first)) { try body(row) }
  }

  func firstColumns(of table: TableSchema, where second: ColumnValue) throws -> [ColumnValue] {
    newest(of: table, where: (1, second)).map { $0[0] }
  }
}
