internal import Database
internal import Glibc
internal import Platform
package import Primitives

/// The background work of a `MemoryStore`: rewriting old files, vacuuming and scrubbing.
///
/// The store's thread calls `step` between requests. A step reads or moves about 1 MiB at most.
package struct MemoryMaintenance {
  /// An event for the store's owner to log, count or act on.
  package enum Event: Hashable, Sendable {
    /// A database has to be repaired; the store accepts no more changes to it.
    case corrupt(MemoryFile, finding: String)
    /// This many texts were corrupt. They count as missing.
    case corruptRows(Int)
    /// A scrub has read both databases, of this many bytes.
    case scrubbed(bytes: UInt64)
    /// A step failed for a reason other than corruption, and is retried later.
    case failed(String)
  }

  /// The free pages that trigger a vacuum, and the most that one step releases.
  private static let vacuumPages: (min: Int64, max: Int64) = (64, 256)
  /// Durations in nanoseconds.
  private static let firstScrubDelay: UInt64 = 10_000_000_000
  private static let idleDelay: UInt64 = 1_000_000_000
  private static let retryDelay: UInt64 = 60_000_000_000
  private static let stepDelay: UInt64 = 5_000_000
  private static let scrubDelay: UInt64 = 10_000_000

  /// A scrub in progress. It has its own connections, since the store's cache could hide
  /// corruption.
  private struct Scrub {
    var files = MemoryFile.allCases[...]
    var cursor: (database: MemoryDatabase, scan: MemoryScan)?
    var byteCount: UInt64 = 0
  }

  private let store: MemoryStore
  private let scrubInterval: UInt64
  private var scrub: Scrub?
  private var scrubDue: UInt64
  private var compactionDue: UInt64
  private var reportedCorruption: Set<MemoryFile> = []
  /// The time at which `step` is next due, on the clock of `now`.
  package private(set) var nextStep: UInt64
  package private(set) var statistics = MemoryStoreStatistics()

  /// `now` is in nanoseconds of a monotonic clock.
  package init(_ store: MemoryStore, scrubSeconds: Int, at now: UInt64) {
    self.store = store
    scrubInterval = UInt64(scrubSeconds) * 1_000_000_000
    scrubDue = now + min(scrubInterval, MemoryMaintenance.firstScrubDelay)
    compactionDue = now
    nextStep = now
  }

  /// Returns the time at which `step` is next due if the store stays idle.
  package func nextIdleStep(at now: UInt64) -> UInt64 {
    let wasJustIdle = nextStep > now + MemoryMaintenance.idleDelay * 9 / 10
    return wasJustIdle
      ? max(nextStep, min(scrubDue, now + 10 * MemoryMaintenance.idleDelay)) : nextStep
  }

  /// Begins a scrub at the next step, in place of one that is in progress.
  package mutating func scrubNow() {
    scrub = nil
    (scrubDue, nextStep) = (0, 0)
  }

  /// Runs one step if it is due, and returns the events since the last call.
  package mutating func step(at now: UInt64) -> [Event] {
    var events: [Event] = []
    if now >= nextStep {
      nextStep = now + MemoryMaintenance.idleDelay
      if store.isUsable { work(at: now, &events) }
      statistics.bytes = store.texts.byteCount + store.keys.byteCount
    }
    let corruptCount = store.corruptCount - Int(statistics.corruptRows)
    if corruptCount > 0 { events.append(.corruptRows(corruptCount)) }
    statistics.corruptRows = UInt64(store.corruptCount)
    for database in [store.texts, store.keys] {
      guard let corruption = database.corruption, reportedCorruption.insert(database.file).inserted
      else {
        continue
      }
      events.append(.corrupt(database.file, finding: "\(corruption)"))
    }
    return events
  }

  private mutating func work(at now: UInt64, _ events: inout [Event]) {
    do {
      if now >= compactionDue, try compact(at: now) {
        nextStep = now + MemoryMaintenance.stepDelay
        return
      }
    } catch {
      compactionDue = now + MemoryMaintenance.retryDelay
      if store.isUsable { events.append(.failed("disk space was not reclaimed: \(error)")) }
    }
    guard now >= scrubDue, store.isUsable else { return }
    do throws(SQLiteError) {
      guard let byteCount = try continueScrub() else {
        nextStep = now + MemoryMaintenance.scrubDelay
        return
      }
      statistics.scrubRounds += 1
      scrubDue = now + scrubInterval
      events.append(.scrubbed(bytes: byteCount))
    } catch {
      scrubDue = now + min(scrubInterval, MemoryMaintenance.retryDelay)
      if store.isUsable { events.append(.failed("the scrub was interrupted: \(error)")) }
    }
    scrub = nil
  }

  /// Does a step of rewriting or vacuuming; false when there is none to do.
  private mutating func compact(at now: UInt64) throws -> Bool {
    try store.endBatch()
    for database in [store.keys, store.texts] {
      if try database.needsRewrite() {
        let oldSize = database.byteCount
        guard try database.continueRewrite() else {
          throw IOError(code: ENOSPC, operation: "rewrite \(database.path)")
        }
        // The scrub's connection would outlive the file.
        scrub = nil
        statistics.reclaimedBytes += oldSize - min(oldSize, database.byteCount)
        return true
      }
      let (pagesMin, pagesMax) = MemoryMaintenance.vacuumPages
      let byteCount = try database.vacuum(pagesMin: pagesMin, pagesMax: pagesMax)
      statistics.reclaimedBytes += UInt64(byteCount)
      if byteCount > 0 { return true }
    }
    return false
  }

  /// Checks one batch; after the last one, returns the bytes of the whole round.
  private mutating func continueScrub() throws(SQLiteError) -> UInt64? {
    var round = scrub ?? Scrub()
    defer { scrub = round }
    guard let file = round.files.first else { return round.byteCount }
    let live = file == .texts ? store.texts : store.keys
    do throws(SQLiteError) {
      var cursor =
        if let cursor = round.cursor { cursor } else {
          (
            database: try MemoryDatabase(reading: file, in: live.directory),
            scan: MemoryScan(file, version: live.version)
          )
        }
      guard let batch = try cursor.scan.next(from: cursor.database.connection) else {
        round.files.removeFirst()
        round.cursor = nil
        return nil
      }
      round.cursor = cursor
      round.byteCount += UInt64(batch.byteCount)
      statistics.scrubBytes += UInt64(batch.byteCount)
      if batch.table.name == file.content.name { try check(batch, of: cursor.database) }
      return nil
    } catch {
      if error.isCorruptOrMismatched { live.record(corruption: error) }
      throw error
    }
  }

  private func check(_ batch: MemoryScan.Batch, of database: MemoryDatabase) throws(SQLiteError) {
    let connection = database.connection
    let corruptRows = batch.rows.filter { !batch.table.isIntact($0) }
    guard database.file == .texts else {
      guard !corruptRows.isEmpty else { return }
      throw connection.corruption("\(corruptRows.count) keys fail their checksum")
    }
    // A text that an index has lost cannot be read, or erased.
    for row in batch.rows {
      let isIndexed = try connection.integer(
        """
        SELECT ?1 = (SELECT id FROM text WHERE memory = ?2)
          AND EXISTS (SELECT 1 FROM text INDEXED BY text_space WHERE space = ?3 AND id = ?1)
        """, Array(row.prefix(3)))
      guard isIndexed == 1 else {
        throw connection.corruption("a memory is missing from an index")
      }
    }
    try store.discard(corruptRows)
  }
}

/// The counters of a `MemoryMaintenance`, since its store was opened.
package struct MemoryStoreStatistics: Hashable, Sendable {
  package internal(set) var bytes: UInt64 = 0
  package internal(set) var reclaimedBytes: UInt64 = 0
  package internal(set) var scrubRounds: UInt64 = 0
  package internal(set) var scrubBytes: UInt64 = 0
  package internal(set) var corruptRows: UInt64 = 0

  package init() {}
}

extension MemoryStoreStatistics: MetricSource {
  package static let metrics: Metrics<MemoryStoreStatistics> = [
    "swarmoracle_memory_database_bytes": Metric(
      "Size of texts.db and keys.db, including their write-ahead logs.", \.bytes),
    "swarmoracle_memory_reclaimed_bytes_total": Metric(
      "Bytes that the memory databases returned to the file system.", \.reclaimedBytes),
    "swarmoracle_memory_scrub_rounds_total": Metric(
      "Completed scrubs of the memory databases.", \.scrubRounds),
    "swarmoracle_memory_scrub_bytes_total": Metric(
      "Bytes of the memory databases checked by scrubs.", \.scrubBytes),
    "swarmoracle_memory_corrupt_rows_total": Metric(
      "Corrupt memory rows found. Their content is fetched again from a replica.", \.corruptRows),
  ]
}
