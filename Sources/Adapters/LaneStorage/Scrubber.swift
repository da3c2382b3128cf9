internal import Platform
package import Primitives
internal import Records
internal import Telemetry

/// What the scrubber has done since storage was opened.
package struct ScrubStatistics: Hashable, Sendable {
  package internal(set) var rounds: UInt64 = 0
  package internal(set) var interruptions: UInt64 = 0
  package internal(set) var bytes: UInt64 = 0
  package internal(set) var findings: UInt64 = 0
  package internal(set) var lastNanoseconds: UInt64 = 0
}

extension ScrubStatistics: Measured {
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

/// How a round that somebody asked for ended.
package enum ScrubOutcome: Hashable, Sendable {
  /// Everything was read and is sound: so many bytes.
  case sound(bytes: UInt64)
  /// Something is damaged; the owner has been told.
  case damaged(StorageDamage)
  /// The round did not come to its end.
  case interrupted(String)
}

/// The thread that reads everything again and again, and tells the owner of damage.
///
/// Rounds begin evenly, the first soon when the files were not closed: opening has read only what
/// it needs. In a round at most half of the time is spent reading while a moment is held, and the
/// lanes are spread over half of a round's length. A round that somebody asks for does not pause.
struct Scrubber: Sendable {
  let directory: String
  let tables: [TableSchema]
  let roundNanoseconds: UInt64
  let isFirstSoon: Bool
  let queue: Monitor<ScrubQueue>
  let onDamage: @Sendable (StorageDamage) -> Void
  let logger: Logger

  /// How long a node that has just started has disk and processors for itself.
  private static let soonNanoseconds: UInt64 = 10_000_000_000

  /// Reads until it is told to stop.
  func run() {
    var length = isFirstSoon ? Scrubber.soonNanoseconds : roundNanoseconds
    while let waiters = nextRound(after: length) {
      let outcome = readAll(isUrgent: !waiters.isEmpty, within: length)
      length = roundNanoseconds
      if case .damaged(let damage) = outcome { onDamage(damage) }
      for waiter in waiters { waiter(outcome) }
    }
    for waiter in queue.update({ $0.takeWaiters() }) { waiter(.interrupted("storage is closing")) }
  }

  /// Waits for the next round; those who asked for it, or `nil` at the end.
  private func nextRound(after nanoseconds: UInt64) -> [ScrubQueue.Waiter]? {
    let asked = queue.wait(nanoseconds: nanoseconds) { queue -> [ScrubQueue.Waiter]?? in
      if queue.isStopping { return .some(nil) }
      return queue.waiters.isEmpty ? nil : .some(queue.takeWaiters())
    }
    return asked ?? []
  }

  private func readAll(isUrgent: Bool, within length: UInt64) -> ScrubOutcome {
    let start = MonotonicClock.nanoseconds
    var last = start
    let round = ScrubRound(directory: directory, tables: tables) { share, isHolding in
      let now = MonotonicClock.nanoseconds
      var pause = now - last
      if !isHolding {
        let due = start + UInt64(share * Double(length / 2))
        pause = max(pause, due > now ? due - now : 0)
      }
      let isEnding = rest(isUrgent ? 0 : pause)
      last = MonotonicClock.nanoseconds
      return !isEnding
    }
    return note(round.run(), start)
  }

  /// Waits for this long, or until somebody asks for a round or the end; true at the end.
  private func rest(_ nanoseconds: UInt64) -> Bool {
    let isStopping = queue.wait(nanoseconds: nanoseconds) { queue -> Bool? in
      if queue.isStopping { return true }
      return queue.waiters.isEmpty ? nil : false
    }
    return isStopping ?? false
  }

  private func note(_ outcome: ScrubRound.Outcome, _ start: UInt64) -> ScrubOutcome {
    if let damage = outcome.damage {
      queue.update { $0.statistics.findings += UInt64(damage.findings.count) }
      return .damaged(damage)
    }
    guard outcome.isComplete else {
      return interrupted(outcome.interruption ?? "storage is closing")
    }
    let elapsed = MonotonicClock.nanoseconds - start
    queue.update { queue in
      queue.statistics.rounds += 1
      queue.statistics.bytes += outcome.bytes
      queue.statistics.lastNanoseconds = elapsed
    }
    return .sound(bytes: outcome.bytes)
  }

  private func interrupted(_ reason: String) -> ScrubOutcome {
    queue.update { $0.statistics.interruptions += 1 }
    logger.log(.warning, "the database scrub could not finish", [LogField("reason", reason)])
    return .interrupted(reason)
  }
}

/// What the owner and the scrubber share.
struct ScrubQueue: Sendable {
  /// Somebody who waits for a round to end.
  typealias Waiter = @Sendable (ScrubOutcome) -> Void

  var waiters: [Waiter] = []
  var isStopping = false
  var statistics = ScrubStatistics()

  mutating func takeWaiters() -> [Waiter] {
    defer { waiters = [] }
    return waiters
  }
}
