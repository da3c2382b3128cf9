internal import ControlService
internal import LaneStorage
internal import NodeCore
internal import Platform
package import Primitives
internal import Reactor
package import Records
package import ServiceKit
internal import SwarmState

/// Requests of agents that wait. Whatever they wait for, they stand in `waits`, and other threads
/// and the machine know them by their numbers.
extension SwarmHost {
  /// The time limit of what ends by itself: longer than a client may wish to wait for it.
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

  /// Begins a wait for what ends by itself; `late` stands in for what never does.
  package func begin<Value>(
    _ reason: WaitReason, late: Value, completion: @escaping (Value) -> Void
  ) -> WaitID<Value> {
    waits.begin(reason, until: now + SwarmHost.waitTimeout, onTimeout: late, completion: completion)
  }

  // MARK: Other threads

  /// The reads that are running or queued.
  package var pendingReads: Int { stores?.storage.pendingReads ?? 0 }

  /// Has a reading thread do something, and ends the wait with the result.
  func read<Value: Sendable>(
    _ completion: @escaping (Result<Value, ReadFault>) -> Void,
    _ work: @escaping @Sendable (Reader) throws -> Value
  ) {
    let wait = begin(
      .reading, late: .failure(.busy(retryAfterSeconds: 1)), completion: completion)
    read(work) { $0.waits.end(wait, with: $1) }
  }

  /// Has a reading thread do something; `end` takes the result on the loop, later.
  func read<Value: Sendable>(
    as kind: ReadKind = .short, _ work: @escaping @Sendable (Reader) throws -> Value,
    end: @escaping @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void
  ) {
    let take = returning(end)
    if stores?.storage.read(as: kind, work, completion: take) != .accepted { refuse(end) }
  }

  /// What another thread calls with its result, for `end` to take it on the loop.
  func returning<Value: Sendable>(
    _ end: @escaping @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void
  ) -> @Sendable (Result<Value, any Error>) -> Void {
    let inbox = stores?.inbox
    return { outcome in
      let damage = outcome.ledgerDamage
      let moved: AnswersChanged? =
        if case .failure(let error as AnswersChanged) = outcome { error } else { nil }
      let result = outcome.mapError { error -> ReadFault in
        switch error {
        case is TextMissing: .busy(retryAfterSeconds: 1)
        case is HistoryNotHeld: .notHeld("\(error)")
        // open set: errors of everything that is read
        default: .failed("\(error)")
        }
      }
      inbox?.call { host in
        if let damage { host.repairLedger(damage) }
        end(host, moved.map { .failure(host.fault(of: $0)) } ?? result)
      }
    }
  }

  /// Says in the next turn that a thread has too much to do.
  func refuse<Value>(_ end: @escaping (SwarmHost, Result<Value, ReadFault>) -> Void) {
    loop.schedule(at: loop.now()) { [weak self] in
      if let self { end(self, .failure(.busy(retryAfterSeconds: 1))) }
    }
  }

  // MARK: Positions

  package func covers(_ position: SwarmPosition) -> Bool {
    for entry in position.lanes where !isDurable(entry.lane, to: entry.number) { return false }
    // Without a final ledger nobody reads here what is final; an edge without the log answers
    // nothing about the control state from its own.
    return (finality.executed.height >= position.height || !ask { $0.hasFinality })
      && (node.controlRevision >= position.revision || node.ask { $0.control.isEdgeWithoutLog })
  }

  /// Whether every lane whose name begins so is on this disk up to a bundle, and there is one.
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
