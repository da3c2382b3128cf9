import ExecutionCore
import Merkle
import Primitives
import Records
import Testing

/// Tests of the retained recent heights against a ledger snapshot at each height.
@Suite struct LedgerHistoryTests {
  /// A ledger as it was after a block, with its rows.
  private struct Snapshot {
    let ledger: Ledger
    let stored: SortedMap<Digest, Row>
  }

  /// A random chain with its `LedgerHistory`, and a snapshot at genesis and after each block.
  private struct Harness {
    var random: Xoshiro256
    var history: History
    var recent: LedgerHistory
    var snapshots: [Snapshot]
    var lookups = 0
    private var time: UInt64 = 2_000

    init(seed: UInt64) throws {
      random = Xoshiro256(seed: seed)
      history = try History()
      recent = LedgerHistory(at: history.ledger)
      snapshots = [Snapshot(ledger: history.ledger, stored: history.stored)]
    }

    mutating func step(isEmpty: Bool = false) throws {
      time += 1 + random.next() % 20
      var bundles: [SignedBundle] = []
      for lane in 0..<4 where !isEmpty && random.next() % 3 != 0 {
        let operations = (0..<(1 + Int(random.next() % 4))).map { _ in
          ReplayTests.operation(&random, time)
        }
        bundles.append(history.bundle(lane: lane, at: time, operations))
      }
      let before = history.stored
      let executed = try history.run(history.block(at: time, bundles))
      recent.record(executed, history.lastChanges, of: history.ledger) { table, key in
        lookups += 1
        let row = before[Row.trieKey(table: table, key)]
        #expect(row != nil, "a row that did not exist is asked for")
        return row
      }
      snapshots.append(Snapshot(ledger: history.ledger, stored: history.stored))
    }

    /// Returns the key of a random stored row, or occasionally an absent key.
    mutating func key() -> (table: UInt16, columns: [ColumnValue]) {
      let rows = history.stored.entries
      if random.next() % 8 == 0 {
        return (Ledger.accountSchema.number, [.bytes(Make.agent(random.next()).bytes)])
      }
      let row = rows[Int(random.next() % UInt64(rows.count))].value
      let count = Ledger.schemas.first { $0.number == row.table }?.keyColumnCount ?? 0
      return (row.table, Array(row.values.prefix(count)))
    }

    func prove(
      _ key: (table: UInt16, columns: [ColumnValue]), at height: UInt64
    ) throws -> FinalRowPath? {
      try recent.prove(
        table: key.table, key: key.columns, atHeight: height, in: history.ledger
      ) { history.stored[Row.trieKey(table: key.table, key.columns)] }
    }

    /// Compares a historical proof with the proof from the snapshot at `height`.
    mutating func check(height: UInt64) throws {
      let key = key()
      let snapshot = snapshots[Int(height)]
      let trieKey = Row.trieKey(table: key.table, key.columns)
      let path = try #require(try prove(key, at: height))
      #expect(path.values == snapshot.stored[trieKey]?.values)
      #expect(try path.path == snapshot.ledger.trie.proof(of: trieKey))
      try path.check(under: snapshot.ledger.rowsRoot, tables: Ledger.schemas)
    }
  }

  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func `proofs at every retained height match the snapshot at that height`(
    seed: UInt64
  ) throws {
    var harness = try Harness(seed: seed)
    for _ in 0..<30 {
      try harness.step()
      for _ in 0..<6 {
        try harness.check(height: harness.random.next() % (harness.history.ledger.height + 1))
      }
    }
    for (height, snapshot) in harness.snapshots.enumerated() {
      let height = UInt64(height)
      let heads = harness.recent.laneHeads(atHeight: height, in: harness.history.ledger)
      #expect(heads == snapshot.ledger.laneHeads)
      #expect(harness.recent.roots(at: height)?.rows == snapshot.ledger.rowsRoot)
      #expect(harness.recent.roots(at: height)?.lanes == snapshot.ledger.lanesRoot)
    }
  }

  @Test func `the oldest heights are trimmed, and heights out of range return nil`() throws {
    var harness = try Harness(seed: 99)
    let extra = 9
    var trimmed = LedgerHistory.Discarded()
    for _ in 0..<(LedgerHistory.heightsMax + extra) {
      try harness.step(isEmpty: harness.random.next() % 2 == 0)
      harness.recent.trim(into: &trimmed)
    }
    #expect(harness.recent.firstHeight == UInt64(extra))
    let last = harness.history.ledger.height
    for _ in 0..<100 {
      try harness.check(height: UInt64(extra) + harness.random.next() % (last - UInt64(extra) + 1))
    }
    for height in [0, UInt64(extra) - 1, last + 1, .max] {
      #expect(try harness.prove(harness.key(), at: height) == nil)
      #expect(harness.recent.laneHeads(atHeight: height, in: harness.history.ledger) == nil)
      #expect(harness.recent.roots(at: height) == nil)
    }
    harness.recent.reset(at: harness.history.ledger)
    #expect(harness.recent.rowCount == 0)
    #expect(harness.recent.firstHeight == last)
    try harness.check(height: last)
  }

  @Test func `heights are also trimmed at the byte limit`() throws {
    var harness = try Harness(seed: 17)
    for _ in 0..<30 { try harness.step() }
    let bytes = harness.recent.byteCount
    let rows = harness.recent.rowCount
    var trimmed = LedgerHistory.Discarded()
    harness.recent.trim(toBytes: bytes, into: &trimmed)
    #expect(harness.recent.firstHeight == 0)
    harness.recent.trim(toBytes: bytes / 2, into: &trimmed)
    #expect(trimmed.rowCount > 0 && trimmed.rowCount + harness.recent.rowCount == rows)
    #expect(harness.recent.byteCount <= bytes / 2)
    let last = harness.history.ledger.height
    #expect(harness.recent.firstHeight > 0 && harness.recent.firstHeight < last - 1)
    for height in harness.recent.firstHeight...last { try harness.check(height: height) }
    harness.recent.trim(toBytes: 0, into: &trimmed)
    #expect(harness.recent.firstHeight == last - 1)
    harness.recent.reset(at: harness.history.ledger)
    #expect(harness.recent.byteCount == 0)
  }

  @Test func `rows that a retained block wrote are not looked up again`() throws {
    var harness = try Harness(seed: 5)
    for _ in 0..<20 { try harness.step() }
    let rows = harness.history.stored.count
    #expect(harness.lookups < rows, "\(harness.lookups) look-ups")
    let lookups = harness.lookups
    try harness.step(isEmpty: true)
    #expect(harness.lookups == lookups)
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `an idle ledger rebuilds its history back over empty blocks only`(
    seed: UInt64
  ) throws {
    var harness = try Harness(seed: seed)
    for _ in 0..<10 { try harness.step() }
    // Deadlines also change rows, so let them all pass first.
    for _ in 0..<200 where harness.history.ledger.nextDue != nil { try harness.step(isEmpty: true) }
    let idleHeight = harness.history.ledger.height
    for _ in 0..<5 { try harness.step(isEmpty: true) }
    let last = harness.history.ledger.height
    harness.recent.reset(at: harness.history.ledger)
    var height = last
    while height > 0 {
      let ledger = harness.snapshots[Int(height) - 1].ledger
      let roots = LedgerHistory.Roots(
        height: ledger.height, rows: ledger.rowsRoot, lanes: ledger.lanesRoot)
      guard
        try harness.recent.extendBackward(
          roots, timestamp: ledger.timestamp, in: harness.history.ledger)
      else { break }
      height -= 1
    }
    #expect(harness.recent.firstHeight <= idleHeight)
    #expect(harness.recent.firstHeight > 0)
    for _ in 0..<50 {
      try harness.check(
        height: harness.recent.firstHeight + harness.random.next()
          % (last - harness.recent.firstHeight + 1))
    }
  }

  @Test func `proving fails if the stored row does not match the ledger`() throws {
    var harness = try Harness(seed: 3)
    try harness.step()
    harness.recent.reset(at: harness.history.ledger)
    let row = try #require(
      harness.history.stored.entries.map(\.value).first {
        $0.table == Ledger.validatorSchema.number
      })
    var values = row.values
    values[2] = .integer(7)
    let forged = Row(Ledger.validatorSchema, values)
    #expect(throws: HistoryError.self) {
      try harness.recent.prove(
        table: row.table, key: Array(values.prefix(1)), atHeight: harness.history.ledger.height,
        in: harness.history.ledger
      ) { forged }
    }
    #expect(throws: HistoryError.self) {
      try harness.recent.prove(
        table: row.table, key: Array(values.prefix(1)), atHeight: harness.history.ledger.height,
        in: harness.history.ledger
      ) { nil }
    }
  }
}
