import ExecutionCore
import Records
import SwarmState
import Testing

/// Pins the groups that derive from the tables' declarations. They decide which rows a block
/// removes and a restart loads, so a released table must stay in its groups.
@Suite struct TableGroupTests {
  @Test func `the ledger lists its tables in their released order`() {
    let live: [UInt16] = [
      1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 14, 18, 64, 65, 66, 67, 68, 69, 70, 71, 88, 97, 120,
      121, 143, 156, 157, 158, 164, 165,
    ]
    let own: [UInt16] = [
      32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 44, 45, 46, 47, 48, 56, 57, 58, 59, 61, 62, 63,
      136, 137, 138, 139, 140, 141, 142, 144, 145, 146, 147, 148, 149, 153, 154, 155, 159, 160,
      170, 171,
    ]
    #expect(Ledger.schemas.map(\.number) == live + own)
  }

  @Test func `a question is loaded from its tables in their released order`() {
    #expect(
      StoredQuestion.schemas.map(\.number) == [2, 64, 69, 156, 157, 164, 4, 70, 158, 165, 121])
    #expect(
      StoredQuestion.schemas.filter { $0.parent != nil }.map(\.number) == [
        64, 69, 156, 157, 164, 70, 158, 165,
      ])
    #expect(
      Ledger.unloadedSchemas.map(\.number) == [
        2, 64, 69, 156, 157, 164, 4, 70, 158, 165, 121, 33, 44, 56,
      ])
    #expect(Ledger.settlementSchemas.map(\.number) == [33, 44, 56, 121])
    #expect(Ledger.evictableTables == [3, 68, 34, 58])
  }

  @Test func `rows are proposed for purging in their released order`() {
    #expect(MirroredRow.schemas.map(\.number) == [11, 18, 12])
    #expect(PurgePlan.schemas.map(\.number) == [11, 18, 12, 39, 139, 14])
  }

  @Test func `expiry reads each table of a question once`() {
    #expect(Ledger.ageSchemas.map(\.number) == [33, 47, 56, 61])
    #expect(
      Ledger.expiringSchemas.map(\.number) == [
        2, 64, 69, 156, 157, 164, 4, 70, 158, 165, 121, 3, 18, 68, 34, 44, 57, 58, 62, 144, 159,
        170, 171,
      ])
  }

  @Test func `the ledger's startup skips the tables that grow with history`() {
    #expect(
      StateRestorer.historyTables.sorted() == [
        2, 3, 4, 11, 12, 14, 18, 33, 34, 39, 44, 56, 57, 58, 61, 62, 64, 68, 69, 70, 121, 138, 139,
        140, 143, 144, 145, 146, 149, 156, 157, 158, 159, 160, 164, 165, 170, 171,
      ])
  }

  @Test(
    arguments: [
      (false, [3, 12, 14, 18, 68, 135]),
      (
        true, [2, 3, 4, 11, 12, 14, 18, 25, 64, 68, 69, 70, 121, 135, 143, 156, 157, 158, 164, 165]
      ),
    ] as [(Bool, [UInt16])])
  func `the live tables' startup skips what stays in storage`(skipsHistory: Bool, numbers: [UInt16])
  {
    let skipped = LiveTables.storedSchemas.filter {
      !$0.isScannedAtStartup(skippingHistory: skipsHistory)
    }
    #expect(skipped.map(\.number).sorted() == numbers)
  }

  @Test(
    arguments: [
      (
        .question,
        [
          2, 3, 4, 33, 34, 39, 44, 47, 56, 57, 58, 59, 61, 62, 64, 68, 69, 70, 144, 156, 157, 158,
          159, 164, 165, 170, 171,
        ]
      ),
      (.period, [11, 18, 138, 139, 140, 160]), (.memory, [14]),
      (.tombstone, [121, 143, 145, 146, 147, 149]), (.epoch, [36, 40, 42, 46]),
    ] as [(TableLifetime, [UInt16])])
  func `released tables keep their lifetime`(lifetime: TableLifetime, numbers: [UInt16]) {
    #expect(Ledger.schemas.filter { $0.lifetime == lifetime }.map(\.number).sorted() == numbers)
  }

  @Test func `a table that is read by question starts with the question`() {
    for schema in Ledger.schemas {
      let isReadByQuestion =
        [.evictable, .unloadable].contains(schema.residency) || schema.removal.contains(.expiry)
      guard isReadByQuestion else { continue }
      // A request's subject is its question, if it has one.
      #expect(["question", "subject"].contains(schema.columns[0].name), "\(schema.name)")
    }
  }
}
