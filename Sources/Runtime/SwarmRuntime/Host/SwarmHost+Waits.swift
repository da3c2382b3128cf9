internal import SwarmBackend
internal import LaneStorage
internal import NodeCore
internal import Platform
package import Primitives
internal import Reactor
package import Records
package import ServiceKit
internal import SwarmState

/// Pending agent requests. All are stored in `waits`; other threads and the core refer to them by
/// ID.
extension SwarmHost {
  /// The fallback timeout for work that completes on its own; longer than any client's deadline.
  private static let waitTimeout = TimeSpan.seconds(35)

  package var requestWaits: PendingRequests { waits }

  package func later(_ work: @escaping () -> Void) { loop.schedule(at: loop.now() + 1, work) }

  package func wait<Value>(
    for reason: WaitReason, until deadline: Instant, found: @escaping () -> Value?,
    completion: @escaping (Value?) -> Void
  ) {
    if reason == .position { step(.syncAwaited) }
    waits.begin(reason, until: deadline, check: found, completion: completion)
  }

  /// Registers a wait for work that completes on its own. If it never does, the result is
  /// `onTimeout`.
  package func begin<Value>(
    _ reason: WaitReason, onTimeout: Value, completion: @escaping (Value) -> Void
  ) -> WaitID<Value> {
    waits.begin(
      reason, until: now + SwarmHost.waitTimeout, onTimeout: onTimeout, completion: completion)
  }

  // MARK: Other threads

  /// The reads that are running or queued.
  package var pendingReads: Int { stores?.storage.pendingReads ?? 0 }

  /// Runs `work` on a reader thread, and completes with its result or a timeout.
  func read<Value: Sendable>(
    _ completion: @escaping (Result<Value, ReadFault>) -> Void,
    _ work: @escaping @Sendable (Reader) throws -> Value
  ) {
    let wait = begin(
      .reading, onTimeout: .failure(.busy(retryAfterSeconds: 1)), completion: completion)
    read(work) { $0.waits.end(wait, with: $1) }
  }

  /// Runs `work` on a reader thread, and later calls `end` on the event loop.
  func read<Value: Sendable>(
    as kind: ReadKind = .short, _ work: @escaping @Sendable (Reader) throws -> Value,
    end: @escaping @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void
  ) {
    let deliver = deliverOnLoop(end)
    if stores?.storage.read(as: kind, work, completion: deliver) != .accepted { rejectAsBusy(end) }
  }

  /// Returns a callback for another thread that passes its result to `end` on the event loop.
  func deliverOnLoop<Value: Sendable>(
    _ end: @escaping @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void
  ) -> @Sendable (Result<Value, any Error>) -> Void {
    let inbox = stores?.inbox
    return { outcome in
      let corruption = outcome.ledgerCorruption
      let mismatch: AnswersChanged? =
        if case .failure(let error as AnswersChanged) = outcome { error } else { nil }
      let result = outcome.mapError { error -> ReadFault in
        switch error {
        case is TextMissing: .busy(retryAfterSeconds: 1)
        case is HistoryNotHeld: .notHeld("\(error)")
        // open set: errors of any read
        default: .failed("\(error)")
        }
      }
      inbox?.call { host in
        if let corruption { host.repairLedger(corruption) }
        end(host, mismatch.map { .failure(host.fault(of: $0)) } ?? result)
      }
    }
  }

  /// Calls `end` with a busy error in the next loop iteration.
  func rejectAsBusy<Value>(_ end: @escaping (SwarmHost, Result<Value, ReadFault>) -> Void) {
    loop.schedule(at: loop.now()) { [weak self] in
      if let self { end(self, .failure(.busy(retryAfterSeconds: 1))) }
    }
  }

  // MARK: Positions

  package func covers(_ position: SwarmPosition) -> Bool {
    for entry in position.lanes where !isDurable(entry.lane, to: entry.number) { return false }
    // A node without a ledger serves no final reads.
    return (finality.executed.height >= position.height || !withMachine { $0.hasFinality })
      && node.controlRevision >= position.revision
  }

  /// Whether at least one lane has this ID prefix, and all that do are durable through `number`.
  private func isDurable(_ start: SwarmPosition.LanePrefix, to number: UInt64) -> Bool {
    let heads = durableHeads.entries
    var index = durableHeads.position(of: start.lowerBound)
    guard index < heads.count, SwarmPosition.LanePrefix(heads[index].key) == start else {
      return false
    }
    while index < heads.count, SwarmPosition.LanePrefix(heads[index].key) == start {
      if heads[index].value.number < number { return false }
      index += 1
    }
    return true
  }
}
