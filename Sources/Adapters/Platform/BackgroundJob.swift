/// A kind of background work, with the longest time that it has held a thread or a lock that
/// writes need.
package enum BackgroundJob: String, CaseIterable, Sendable {
  case logFlush = "log-flush"
  case rowFlush = "row-flush"
  case ledgerFlush = "ledger-flush"
  case tree, checkpoint, snapshot, expiry, backup, memories

  private static let longestHolds = ProcessGlobal<[BackgroundJob: UInt64]>([:])

  /// The longest hold since the process started.
  package var longestHoldNanoseconds: UInt64 { Self.longestHolds.withLock { $0[self] ?? 0 } }

  /// Runs a step of the job that can delay a write.
  package func hold<Value, Failure>(_ step: () throws(Failure) -> Value) throws(Failure) -> Value {
    let start = SystemClock.nanoseconds
    defer {
      let duration = SystemClock.nanoseconds - start
      Self.longestHolds.withLock { $0[self] = max($0[self] ?? 0, duration) }
    }
    return try step()
  }
}
