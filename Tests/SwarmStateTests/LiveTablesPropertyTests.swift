import AnswerCore
import Crypto
import Primitives
import Records
import SwarmState
import Testing

/// The tables after some operations, with every row as storage would hold it.
struct Run {
  var tables = LiveTables()
  var stored: [[ColumnValue]: Row] = [:]

  init(_ operations: [Placed]) {
    for placed in operations { apply(placed) }
  }

  mutating func apply(_ placed: Placed) {
    var rows: [Row] = []
    tables.apply(placed.bytes, at: placed.stamp, into: &rows)
    store(rows)
  }

  mutating func store(_ rows: [Row]) {
    for row in rows {
      let columns = Samples.schema(row.table).keyColumnCount
      let key = [.integer(Int64(row.table))] + row.values.prefix(columns)
      stored[key] = row.isRemoval ? nil : row
    }
  }

  /// Goes by other rules, step by step.
  mutating func adopt(rules: UInt16) {
    tables.adopt(rules: rules)
    while tables.hasExcessWrites {
      var rows: [Row] = []
      var effort = 10
      tables.thinOut(within: &effort, into: &rows)
      store(rows)
    }
  }

  /// The hash of the stored rows, built anew.
  var storedHash: LatticeHash {
    var hash = LatticeHash()
    for row in stored.values { hash.insert(row.digest) }
    return hash
  }
}

@Suite struct LiveTablesPropertyTests {
  @Test(arguments: Workload.seeds)
  func `every interleaving of the lanes gives the same state`(seed: UInt64) throws {
    let workload = Workload(seed: seed)
    let first = Run(workload.interleaved(seed: 0))
    let reading = Reading(of: first.tables)
    for order in UInt64(1)...3 {
      let other = Run(workload.interleaved(seed: order))
      #expect(Reading(of: other.tables) == reading)
      #expect(other.stored == first.stored)
      #expect(other.tables.rowSet == first.tables.rowSet)
      #expect(other.tables.counts == first.tables.counts)
    }
    #expect(first.storedHash == first.tables.rowSet)
  }

  @Test(arguments: UInt64(0)..<60)
  func `even lanes that are torn apart give the same state`(seed: UInt64) {
    let workload = Workload(seed: seed)
    let first = Run(workload.all)
    var shuffled = workload.all
    var generator = Xoshiro256(seed: seed, purpose: "shuffle")
    generator.shuffle(&shuffled)
    // What is opened must have been sealed.
    let openings = workload.all.filter(\.isOpening)
    shuffled = shuffled.filter { !$0.isOpening } + openings
    let second = Run(shuffled)
    #expect(Reading(of: second.tables) == Reading(of: first.tables))
    #expect(second.tables.rowsDigest == first.tables.rowsDigest)
    #expect(second.stored == first.stored)
  }

  @Test(arguments: Workload.seeds)
  func `the tables say what the rules say of the whole set`(seed: UInt64) {
    let workload = Workload(seed: seed)
    var run = Run([])
    let operations = workload.interleaved(seed: 1)
    for (count, placed) in operations.enumerated() {
      run.apply(placed)
      // Halfway too: what counts so far is a function of what was applied so far.
      guard count == operations.count / 2 || count == operations.count - 1 else { continue }
      let oracle = Oracle(Array(operations[...count]))
      #expect(Reading(of: run.tables) == oracle.reading)
    }
  }

  @Test func `a thousand orders of delivery give the same outcomes`() {
    let workload = Workload(seed: 12)
    func reading(_ order: UInt64) -> Reading {
      var tables = LiveTables(hashesRows: false)
      var rows: [Row] = []
      for placed in workload.interleaved(seed: order) {
        tables.apply(placed.bytes, at: placed.stamp, into: &rows)
      }
      return Reading(of: tables)
    }
    let first = reading(0)
    #expect(first.records.contains { $0.answers > 0 })
    #expect((1...1_000).allSatisfy { reading($0) == first })
  }

  @Test(arguments: UInt64(0)..<60)
  func `applying everything twice changes nothing`(seed: UInt64) {
    let workload = Workload(seed: seed)
    var run = Run(workload.interleaved(seed: 0))
    let before = (Reading(of: run.tables), run.tables.rowsDigest)
    for placed in workload.interleaved(seed: 1) {
      var rows: [Row] = []
      run.tables.apply(placed.bytes, at: placed.stamp, into: &rows)
      #expect(rows.isEmpty)
    }
    #expect(Reading(of: run.tables) == before.0)
    #expect(run.tables.rowsDigest == before.1)
  }

  @Test(arguments: UInt64(0)..<60)
  func `tables restored from their rows go on as if never stopped`(seed: UInt64) throws {
    let operations = Workload(seed: seed).interleaved(seed: 2)
    var run = Run(Array(operations.prefix(operations.count * 2 / 3)))
    var rows = run.stored.values.sorted { $0.digest < $1.digest }
    var generator = Xoshiro256(seed: seed, purpose: "rows")
    generator.shuffle(&rows)
    var restored = LiveTables()
    for row in rows { try restored.restore(row) }
    try restored.finishRestore()
    #expect(Reading(of: restored) == Reading(of: run.tables))
    #expect(restored.rowSet == run.tables.rowSet)
    for placed in operations.suffix(operations.count - operations.count * 2 / 3) {
      run.apply(placed)
      var rows: [Row] = []
      restored.apply(placed.bytes, at: placed.stamp, into: &rows)
    }
    #expect(Reading(of: restored) == Reading(of: run.tables))
    #expect(restored.rowSet == run.tables.rowSet)
  }

  @Test func `the workload reaches every rule`() {
    var rightAnswers = 0
    var wrongAnswers = 0
    var uncountedAnswers = 0
    var ignored = 0
    var decided = 0
    var taught = 0
    var tables = 0
    for seed in UInt64(0)..<300 {
      let run = Run(Workload(seed: seed).interleaved(seed: 0))
      let reading = Reading(of: run.tables)
      rightAnswers += reading.answers.count { $0?.isCorrect == true }
      wrongAnswers += reading.answers.count { $0?.isCorrect == false }
      uncountedAnswers += reading.answers.count { $0?.isCounted == false }
      ignored += run.tables.counts.ignored
      decided += reading.outcomes.count { $0?.outcome.winner != nil }
      taught += reading.records.count { $0.answers > 0 }
      tables += run.stored.values.count { $0.table == LiveTables.choiceTableSchema.number }
    }
    #expect(rightAnswers > 100)
    #expect(wrongAnswers > 100)
    #expect(uncountedAnswers > 100)
    #expect(ignored > 100)
    #expect(decided > 100)
    #expect(taught > 100)
    #expect(tables > 100)
  }
}
