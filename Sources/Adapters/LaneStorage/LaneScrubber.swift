internal import Database
internal import Platform
package import Primitives
internal import Records
internal import Telemetry

/// The scrubber's counters since storage was opened.
package struct ScrubStatistics: Hashable, Sendable {
  package internal(set) var rounds: UInt64 = 0
  package internal(set) var interruptions: UInt64 = 0
  package internal(set) var bytes: UInt64 = 0
  package internal(set) var findings: UInt64 = 0
  package internal(set) var lastNanoseconds: UInt64 = 0
}

extension ScrubStatistics: MetricSource {
  package static let metrics: Metrics<ScrubStatistics> = [
    "swarmoracle_scrub_rounds_total": Metric("Completed scrubs of log.db and state.db.", \.rounds),
    "swarmoracle_scrub_interruptions_total": Metric(
      "Scrubs that were interrupted for a reason other than corruption.", \.interruptions),
    "swarmoracle_scrub_bytes_total": Metric("Database bytes checked by scrubs.", \.bytes),
    "swarmoracle_scrub_findings_total": Metric("Corruptions found by scrubs.", \.findings),
    "swarmoracle_scrub_round_nanoseconds": Metric(
      "Duration of the last completed scrub.", \.lastNanoseconds),
  ]
}

/// The result of a requested scrub round.
package enum ScrubOutcome: Hashable, Sendable {
  /// The round read `bytes` bytes and found no corruption.
  case intact(bytes: UInt64)
  /// The round found corruption and notified the owner.
  case corrupt(StorageCorruption)
  /// The round did not finish.
  case interrupted(String)
}

/// The background scrub of `log.db` and `state.db`, which reports corruption to the owner.
///
/// The first round starts soon after an unclean shutdown, since opening reads only what it needs. A
/// round spends at most half of its time reading while it holds a snapshot, and spreads the lanes
/// over half of the interval.
final class LaneScrubber: Sendable {
  static let closing = ScrubOutcome.interrupted("storage is closing")
  /// The delay after startup that keeps scrubbing off the disk and CPU.
  private static let startupDelayNanoseconds: UInt64 = 10_000_000_000

  let schedule: Scrubber<ScrubOutcome>
  let statistics = Lock(ScrubStatistics())
  let onCorruption: @Sendable (StorageCorruption) -> Void
  private let directory: String
  private let tables: [TableSchema]
  private let logger: Logger

  /// Schedules a round at an interval of `seconds`; 0 means only on request.
  init(
    directory: String, tables: [TableSchema], seconds: Int, wasClosed: Bool, logger: Logger,
    onCorruption: @escaping @Sendable (StorageCorruption) -> Void
  ) {
    let interval = seconds > 0 ? UInt64(seconds) * 1_000_000_000 : .max
    schedule = Scrubber(
      firstNanoseconds: wasClosed ? interval : LaneScrubber.startupDelayNanoseconds,
      intervalNanoseconds: interval)
    self.directory = directory
    self.tables = tables
    self.logger = logger
    self.onCorruption = onCorruption
  }

  /// Scrubs until the schedule is stopped.
  func run() { schedule.run(whenStopped: LaneScrubber.closing, scrub) }

  private func scrub(_ round: Scrubber<ScrubOutcome>.Round) -> ScrubOutcome {
    var last = round.start
    let outcome = ScrubRound(directory: directory, tables: tables) { progress, holdsSnapshot in
      let now = SystemClock.nanoseconds
      let due =
        holdsSnapshot ? 0 : round.start + UInt64(progress * Double(round.intervalNanoseconds / 2))
      defer { last = SystemClock.nanoseconds }
      return round.pause(nanoseconds: max(now - last, due > now ? due - now : 0))
    }.run()
    if let corruption = outcome.corruption {
      statistics.withLock { $0.findings += UInt64(corruption.findings.count) }
      onCorruption(corruption)
      return .corrupt(corruption)
    }
    guard outcome.isComplete else {
      let reason = outcome.interruption ?? "storage is closing"
      statistics.withLock { $0.interruptions += 1 }
      logger.log(.warning, "the database scrub could not finish", ["reason": reason])
      return .interrupted(reason)
    }
    statistics.withLock { statistics in
      statistics.rounds += 1
      statistics.bytes += outcome.bytes
      statistics.lastNanoseconds = SystemClock.nanoseconds - round.start
    }
    return .intact(bytes: outcome.bytes)
  }
}
