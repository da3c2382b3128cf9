import ExecutionCore
import Merkle
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Tests of the CRDT write history that the final state retains under each protocol version.
@Suite struct RecordHistoryTests {
  private static let name = RecordName(collection: "notes", key: "status")

  private static func packed(_ trie: SparseMerkleTrie) throws -> SparseMerkleTrie {
    SparseMerkleTrie(try trie.leaves(under: 0, depth: 0), isPacked: true)
  }

  private static func put(_ number: Int, over last: RecordDot?) -> SwarmOperation {
    .change(
      RecordChange(
        name: name, agent: Make.agent(1), request: nil,
        action: .put(value: "\(number)", priority: 0, observed: last.map { [$0] } ?? [])))
  }

  private static func writes(of history: History) -> [Row] {
    history.stored.entries.map(\.value).filter {
      $0.table == LiveTables.recordWriteSchema.number
    }
  }

  @Test(arguments: [(rules: UInt16(1), kept: 40), (rules: 2, kept: 17)])
  func `the protocol version determines how many writes are retained`(version: UInt16, kept: Int)
    throws
  {
    var history = try History(version: version)
    _ = try history.run(at: 2_000, [Make.register(1)])
    history.ledger.replaceTree(try Self.packed(history.ledger.trie))
    weak let previousFile = history.ledger.trie.file
    var recent = LedgerHistory(at: history.ledger)
    var last: RecordDot?
    var first: Row?
    for number in 1...40 {
      let time = 2_000 + UInt64(number) * 10
      let bundle = history.bundle(lane: 0, at: time, [RecordHistoryTests.put(number, over: last)])
      last = RecordDot(lane: bundle.header.lane, time: bundle.header.firstTime)
      let before = history.stored
      let executed = try history.run(history.block(at: time, [bundle]))
      recent.record(executed, history.lastChanges, of: history.ledger) { table, key in
        before[Row.trieKey(table: table, key)]
      }
      first = first ?? RecordHistoryTests.writes(of: history).first
    }
    #expect(RecordHistoryTests.writes(of: history).count == kept)
    #expect(history.ledger.rowCount == history.stored.count)
    #expect(try history.restored().rowsRoot == history.ledger.rowsRoot)

    history.ledger.replaceTree(try Self.packed(history.ledger.trie))
    #expect(previousFile != nil)
    recent.rebase(history.ledger)
    #expect(previousFile == nil)

    // A pruned write can still be proved at an earlier height.
    let key = Array(try #require(first).values.prefix(5))
    for (height, isPresent) in [(history.ledger.height, version == 1), (2, true), (1, false)] {
      let path = try recent.prove(
        table: LiveTables.recordWriteSchema.number, key: key, atHeight: height, in: history.ledger
      ) { history.stored[Row.trieKey(table: LiveTables.recordWriteSchema.number, key)] }
      #expect(try #require(path).values == (isPresent ? first?.values : nil), "height \(height)")
    }
  }
}
