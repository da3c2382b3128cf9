package import SwarmState
package import Records
package import Primitives
internal import Operations
internal import AnswerCore

/// The ledger's retention state, which decides when old questions expire
/// (docs/decisions/0043-retention.md).
package struct Retention: Sendable {
  /// A registered consumer of the change feed.
  package struct Exporter: Hashable, Sendable {
    /// The exporter has every change below this height.
    package let height: UInt64
    /// The time up to which the export is complete.
    package let completeMilliseconds: UInt64
    /// The time of its last report.
    package let reportMilliseconds: UInt64
  }

  /// The maximum number of registered exporters.
  package static let exportersMax = 16

  /// The period that each node has voted for, in seconds.
  package fileprivate(set) var votes = SortedMap<NodeID, UInt64>()
  /// The votes that also cover history besides questions.
  package fileprivate(set) var purgeVotes = SortedMap<NodeID, UInt64>()
  /// The exporters by name.
  package fileprivate(set) var exporters = SortedMap<String, Exporter>()
  /// The retention height: no change at or above it was removed.
  package internal(set) var height: UInt64 = 0
  /// The last block that wrote a row of `ExpiryPage.tables`; 0 for none.
  package internal(set) var lastExpiryHeight: UInt64 = 0
  /// The last block of the protocol versions that record no time of settlement.
  var legacy: (height: UInt64, milliseconds: UInt64)?
  /// Whether this chain, or one that it was restored from, has tombstones.
  fileprivate(set) var hasRemoved = false
  /// The last block that purged rows, the time up to which any block has, and the last block that
  /// purged operations on spaces.
  package fileprivate(set) var lastPurge:
    (height: UInt64, milliseconds: UInt64, spaceHeight: UInt64)?
  /// The retention height of the chain that this one was restored from, if it is known.
  package fileprivate(set) var restoredHeight: UInt64?
  /// The last block that changed more than lanes and retention. Kept while there are exporters.
  fileprivate var lastChangeHeight: UInt64?

  /// The last block that removed anything.
  package var lastRemovalHeight: UInt64 { max(lastExpiryHeight, lastPurge?.height ?? 0) }

  /// Returns the shortest period that a quorum of validators accepts; 0 if there is none.
  package func seconds(among validators: ValidatorSet) -> UInt64 {
    Self.seconds(of: votes, among: validators)
  }

  /// Returns the period for history besides questions; 0 if there is none.
  package func purgeSeconds(among validators: ValidatorSet) -> UInt64 {
    Self.seconds(of: purgeVotes, among: validators)
  }

  private static func seconds(of votes: SortedMap<NodeID, UInt64>, among validators: ValidatorSet)
    -> UInt64
  {
    validators.members.compactMap { votes[$0] }.sorted().dropFirst(validators.quorum - 1).first ?? 0
  }

  /// Whether an exporter lacks only blocks without changes, and so has nothing to report.
  package func isCaughtUp(_ exporter: Exporter) -> Bool {
    guard let lastChangeHeight else { return false }
    return exporter.height > lastChangeHeight
  }

  /// Whether every active exporter has the changes up to a time.
  func isExported(before time: UInt64, after seconds: UInt64, at milliseconds: UInt64) -> Bool {
    exporters.entries.map(\.value).allSatisfy {
      isCaughtUp($0) || $0.completeMilliseconds > time
        || $0.reportMilliseconds + 1_000 * seconds <= milliseconds
    }
  }

  /// Returns the block in which a question last changed, given its rows in `Ledger.ageSchemas`;
  /// `nil` while it is open or has a locked reward.
  package func lastChange(_ rows: [Row]) throws(RestoreError) -> (
    height: UInt64, milliseconds: UInt64
  )? {
    guard let state = rows.first(where: { $0.table == Ledger.questionStateSchema.number }) else {
      return nil
    }
    let lifecycle = try Ledger.lifecycle(state)
    guard lifecycle.isOver, !rows.contains(where: { $0.table == Ledger.rewardSchema.number })
    else { return nil }
    guard
      let last = rows.first(where: { $0.table == Ledger.verificationSchema.number })
        ?? rows.first(where: { $0.table == Ledger.decisionSchema.number })
    else {
      // Its ground truth may have come at any time before the upgrade.
      let (height, upgrade) = legacy ?? (0, lifecycle.ends)
      return (height, lifecycle.phase == .verified ? upgrade : min(lifecycle.ends, upgrade))
    }
    let columns = FinalColumns(row: last)
    return try (columns.bitPattern(last.columnCount - 2), columns.bitPattern(last.columnCount - 1))
  }

  /// Returns whether a change is older than the retention period and every active exporter has
  /// exported it.
  package func isDue(
    _ change: (height: UInt64, milliseconds: UInt64), after seconds: UInt64, at milliseconds: UInt64
  ) -> Bool {
    seconds > 0 && change.milliseconds + 1_000 * seconds <= milliseconds
      && exporters.entries.allSatisfy {
        $0.value.height > change.height
          || $0.value.reportMilliseconds + 1_000 * seconds <= milliseconds
      }
  }
}

/// The rows and operations of `Retention`.
extension Ledger {
  /// The table of votes, exporters and heights. Each row stores its values in the order in which
  /// `Retention` declares them.
  package static let retentionSchema = TableSchema(
    number: 63, name: "retention",
    columns: [
      .init("kind", .integer), .init("name", .bytes), .init("first", .integer),
      .init("second", .integer), .init("third", .integer),
    ], keyColumnCount: 2, residency: .resident, lifetime: .state)

  enum RetentionEntry: Int64 { case vote, exporter, heights, legacy, purge, restored, change }

  mutating func execute(
    _ operation: RetentionOperation, _ prepared: PreparedOperation, of node: NodeID
  ) -> ResultCode {
    switch operation {
    case .vote(let seconds, let coversAll):
      guard validators[node] != nil else { return .notAllowed }
      let scope: UInt64 = coversAll ? 1 : 0
      record(.vote, node.key.bytes, seconds == 0 ? nil : [seconds, scope, 0])
    case .report(let name, let next, let complete):
      // Non-ASCII names can be equal with different bytes, giving one entry two rows.
      guard name.utf8.allSatisfy({ $0 < 128 }) else { return .notAllowed }
      guard
        summary.retention.exporters[name] != nil
          || summary.retention.exporters.count < Retention.exportersMax
      else { return .limitReached }
      record(.exporter, Array(name.utf8), [min(next, height), min(complete, timestamp), timestamp])
    case .unregister(let name):
      guard name.utf8.allSatisfy({ $0 < 128 }) else { return .notAllowed }
      record(.exporter, Array(name.utf8), nil)
    // Expiry already ran at the start of the block.
    case .expire, .purge: break
    case .erase(let question): return erase(question)
    case .redact: return redact(.retention(operation), prepared)
    case .eraseLostAgent(let agent): return eraseLost(agent)
    case .reinstate(let question):
      guard questionIndexes[question] != nil else { return .unknownQuestion }
      listAsDisplaced(question)
    }
    return .accepted
  }

  /// Tracks the last change that exporters need, so that those of an idle swarm need not report.
  mutating func recordChanges() {
    let state = summary.retention
    guard supportsPurging, !state.exporters.isEmpty else {
      if state.lastChangeHeight != nil { record(.change, [], nil) }
      return
    }
    let silent = [Ledger.supplySchema, Ledger.laneSchema, Ledger.retentionSchema].map(\.number)
    guard
      state.lastChangeHeight == nil || writtenRows.contains(where: { !silent.contains($0.table) })
    else { return }
    for (name, exporter) in state.exporters.entries where state.isCaughtUp(exporter) {
      record(
        .exporter, Array(name.utf8), [exporter.height, timestamp, exporter.reportMilliseconds])
    }
    record(.change, [], [height, 0, 0])
  }

  /// Sets or removes an entry, and writes its row.
  mutating func record(_ kind: RetentionEntry, _ name: [UInt8] = [], _ numbers: [UInt64]?) {
    let key: [ColumnValue] = [.integer(kind.rawValue), .bytes(name)]
    put(
      numbers.map { Row(Ledger.retentionSchema, key + $0.map { .integer(Int64($0)) }) }
        ?? Row(removing: key, from: Ledger.retentionSchema))
    set(kind, name, numbers)
  }

  mutating func restoreRetention(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.retentionSchema)
    guard let kind = RetentionEntry(rawValue: try columns.count(0)) else {
      throw columns.badValue(0)
    }
    try set(
      kind, columns.bytes(1), [columns.bitPattern(2), columns.bitPattern(3), columns.bitPattern(4)])
  }

  private mutating func set(_ kind: RetentionEntry, _ name: [UInt8], _ numbers: [UInt64]?) {
    switch kind {
    case .vote:
      let node = NodeID(key: Digest(name) ?? .zero)
      summary.retention.votes[node] = numbers?[0]
      summary.retention.purgeVotes[node] = numbers?[1] == 1 ? numbers?[0] : nil
    case .purge: summary.retention.lastPurge = numbers.map { ($0[0], $0[1], $0[2]) }
    case .restored: summary.retention.restoredHeight = numbers?[0]
    case .change: summary.retention.lastChangeHeight = numbers?[0]
    case .exporter:
      summary.retention.exporters[String(decoding: name, as: UTF8.self)] = numbers.map {
        Retention.Exporter(height: $0[0], completeMilliseconds: $0[1], reportMilliseconds: $0[2])
      }
    case .heights:
      summary.retention.hasRemoved = true
      (summary.retention.height, summary.retention.lastExpiryHeight) = (
        numbers?[0] ?? 0, numbers?[1] ?? 0
      )
    case .legacy: summary.retention.legacy = numbers.map { ($0[0], $0[1]) }
    }
    summary.markChanged()
  }

  /// The key of the row whose third column is the retention height.
  package static let retentionHeightKey: [ColumnValue] = [
    .integer(RetentionEntry.heights.rawValue), .bytes([]),
  ]
}
