internal import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import Operations
internal import Platform
internal import Primitives
internal import Records
internal import SwarmQueries
internal import SwarmState

/// A cache of lookups of unloaded questions, which are on disk but no longer in memory. It is valid
/// until the next commit to their database.
private struct LookupCache<Key: Hashable & Sendable, Value: Sendable>: ~Copyable, Sendable {
  private let state = Lock<(commit: UInt64, values: [Key: Value?])>((0, [:]))

  func value(of key: Key, at commit: UInt64, read: () throws -> Value?) rethrows
    -> Value?
  {
    if let cached = state.withLock({ $0.commit == commit ? $0.values[key] : nil }) {
      return cached
    }
    let value = try read()
    state.withLock { state in
      if state.commit != commit || state.values.count == 2_048 { state = (commit, [:]) }
      state.values[key] = .some(value)
    }
    return value
  }
}

/// The live rows of unloaded questions. The event loop reads them synchronously, by key. Requests
/// first call `prefetch` on a reader thread, so that the loop's read hits this cache or the page
/// cache.
final class UnloadedQuestions: QuestionStore {
  private let storage: SwarmStorage
  private let cache = LookupCache<QuestionID, StoredQuestion>()
  private let rows = LookupCache<Row, Row>()

  init(_ storage: SwarmStorage) { self.storage = storage }

  var committedSequence: UInt64 { storage.committedSequence }

  func question(_ question: QuestionID) -> StoredQuestion? {
    cache.value(of: question, at: committedSequence) {
      storage.readCommitted { try $0.question(question) }
    }
  }

  func row(_ key: Row, of table: TableSchema) -> Row? {
    rows.value(of: key, at: committedSequence) {
      storage.readCommitted { reader in
        guard let row = try reader.row(key, of: table) else { return nil }
        try LiveTables.validate(row)
        return row
      }
    }
  }

  /// `reader` must not have begun its snapshot.
  func prefetch(_ questions: [QuestionID], from reader: Reader) throws {
    let commit = committedSequence
    // A question is unloaded only once its rows are committed.
    try reader.beginSnapshot(currentIn: [])
    for question in questions {
      _ = try cache.value(of: question, at: commit) { try reader.question(question) }
    }
  }
}

/// The ledger rows of unloaded questions, read like `UnloadedQuestions`.
final class UnloadedSettlements: SettlementStore {
  /// The loop's own connection; `nil` once the swarm is closed.
  private let source: Lock<(reader: LedgerReader, worker: ExecutionWorker, inbox: SwarmInbox)?>
  private let cache = LookupCache<QuestionID, QuestionSettlement>()

  init(_ reader: LedgerReader, _ worker: ExecutionWorker, _ inbox: SwarmInbox) {
    source = Lock((reader, worker, inbox))
  }

  func close() { source.withLock { $0 = nil } }

  func settlement(of question: QuestionID) -> QuestionSettlement? {
    settlement(of: question, from: nil)
  }

  func prefetch(_ questions: [QuestionID], from reader: LedgerReader) {
    for question in questions { _ = settlement(of: question, from: reader) }
  }

  private func settlement(of question: QuestionID, from preferredReader: LedgerReader?)
    -> QuestionSettlement?
  {
    guard let (reader, worker, inbox) = source.withLock({ $0 }) else { return nil }
    do {
      return try cache.value(of: question, at: worker.flushCount) {
        let rows = try (preferredReader ?? reader).snapshot { reads throws(LedgerError) in
          try reads.rows(
            for: Ledger.settlementSchemas.map {
              .row(table: $0.number, key: [.bytes(question.bytes)])
            })
        }
        return try Ledger.settlement(rows.flatMap(\.self))
      }
    } catch {
      inbox.post(.execution(LedgerCorruption(error).map { .corrupt($0) } ?? .failed("\(error)")))
      return nil
    }
  }
}
