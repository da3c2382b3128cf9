package import Primitives

/// The reasons for which a request waits.
package enum WaitReason: String, CaseIterable, Sendable {
  /// The node must catch up to the request's position.
  case position
  /// The agent that owns the token must become known to this node.
  case token
  /// Another request must finish writing the same object.
  case request
  /// The write must reach its consistency level.
  case level
  /// Raft must commit a command, or confirm that a read is current.
  case control
  /// A lease must acquire its lock.
  case lock
  /// A receipt must be signed.
  case receipt
  /// Another thread must finish a read or computation.
  case reading
  /// The outcomes of questions must be computed.
  case outcome
  /// A subscribed event must occur.
  case event
  /// A question must end, or an agent must get work.
  case question
  /// Capacity in the byte budget must become available.
  case memory
  /// The response must be ready before a disk stall times it out. This wait accompanies another;
  /// see `DiskDeadline`.
  case response
}

/// The ID of a wait, typed by the value that completes it. It may be passed to other threads.
package struct WaitID<Value>: Sendable {
  package let number: UInt64

  /// Recreates an ID from a number that was stored elsewhere.
  package init(_ number: UInt64) {
    self.number = number
  }
}

/// The registry of all suspended client requests, whatever they wait for.
///
/// Its size is bounded by the APIs, which reject requests beyond their limit on pending requests.
///
/// Invariants:
/// - **W1** A wait ends once: ending it removes it, and later attempts are no-ops.
/// - **W2** A wait has a deadline, and a value that it ends with on timeout.
///
/// Confined to the loop thread.
package final class PendingRequests {
  private var waits: [UInt64: Wait] = [:]
  /// The waits whose conditions are polled, oldest first.
  private var polledIDs: [UInt64] = []
  private var lastID: UInt64 = 0
  private var counts = WaitReason.allCases.map { _ in (now: 0, met: UInt64(0), late: UInt64(0)) }
  /// A lower bound on all deadlines.
  package private(set) var nextDeadline: Instant?

  package init() {}

  /// Returns the number of requests waiting for `reason`.
  package func count(_ reason: WaitReason) -> Int { counts[reason.index].now }

  /// Begins a wait; `completion` is called once, with `onTimeout` if the deadline passes first.
  package func begin<Value>(
    _ reason: WaitReason, until deadline: Instant, onTimeout: Value,
    completion: @escaping (Value) -> Void
  ) -> WaitID<Value> {
    let wait = add(TypedWait(reason, deadline, onTimeout, completion))
    return WaitID(wait)
  }

  /// Begins a wait that ends when `check` returns a value. Every `poll` calls it.
  package func begin<Value>(
    _ reason: WaitReason, until deadline: Instant, check: @escaping () -> Value?,
    completion: @escaping (Value?) -> Void
  ) {
    let wait = TypedWait<Value?>(reason, deadline, nil, completion)
    wait.check = { check().map { .some($0) } }
    polledIDs.append(add(wait))
  }

  /// Ends a wait, unless it has already ended.
  package func end<Value>(_ id: WaitID<Value>, with value: Value) {
    guard let wait = remove(id.number, isMet: true) else { return }
    guard let wait = wait as? TypedWait<Value> else {
      preconditionFailure("a wait for \(wait.reason) ends with a \(Value.self)")
    }
    wait.completion(value)
  }

  /// Ends the polled waits whose conditions hold. Call it whenever a condition may have changed.
  package func poll() {
    guard !polledIDs.isEmpty else { return }
    var completions: [() -> Void] = []
    polledIDs.removeAll { id in
      guard let wait = waits[id] else { return true }
      guard let readyCompletion = wait.readyCompletion else { return false }
      remove(id, isMet: true)
      completions.append(readyCompletion)
      return true
    }
    for end in completions { end() }
  }

  /// Ends the waits whose deadlines have passed, oldest first.
  package func advance(to now: Instant) {
    guard let nextDeadline, nextDeadline <= now else { return }
    let expired = waits.filter { $0.value.deadline <= now }.map(\.key).sorted()
    self.nextDeadline = waits.values.lazy.map(\.deadline).filter { $0 > now }.min()
    for id in expired { remove(id, isMet: false)?.timeOut() }
  }

  /// Ends the waits with the given reasons as if they had timed out, oldest first.
  package func expire(_ reasons: [WaitReason]) {
    let expired = waits.filter { reasons.contains($0.value.reason) }.map(\.key).sorted()
    for id in expired { remove(id, isMet: false)?.timeOut() }
  }

  private func add(_ wait: Wait) -> UInt64 {
    lastID += 1
    waits[lastID] = wait
    counts[wait.reason.index].now += 1
    nextDeadline = min(nextDeadline ?? wait.deadline, wait.deadline)
    return lastID
  }

  @discardableResult
  private func remove(_ id: UInt64, isMet: Bool) -> Wait? {
    guard let wait = waits.removeValue(forKey: id) else { return nil }
    let index = wait.reason.index
    counts[index].now -= 1
    if isMet { counts[index].met += 1 } else { counts[index].late += 1 }
    return wait
  }

  /// Writes the counts of pending and completed waits.
  package func writeMetrics(into text: inout MetricsText) {
    text.family(
      "swarmoracle_http_waiting", .gauge, "Requests currently waiting, by reason.")
    for (reason, count) in zip(WaitReason.allCases, counts) where reason != .response {
      text.sample(UInt64(count.now), [("for", reason.rawValue)])
    }
    text.family(
      "swarmoracle_http_waits_total", .counter,
      "Completed request waits, by reason and whether they timed out.")
    for (reason, count) in zip(WaitReason.allCases, counts) where reason != .response {
      text.sample(count.met, [("for", reason.rawValue), ("outcome", "met")])
      text.sample(count.late, [("for", reason.rawValue), ("outcome", "late")])
    }
    text.family("swarmoracle_lock_waits", .gauge, "Requests waiting for a lock.")
    text.sample(UInt64(count(.lock)))
  }
}

extension WaitReason {
  fileprivate var index: Int {
    switch self {
    case .position: 0
    case .token: 1
    case .request: 2
    case .level: 3
    case .control: 4
    case .lock: 5
    case .receipt: 6
    case .reading: 7
    case .outcome: 8
    case .event: 9
    case .question: 10
    case .memory: 11
    case .response: 12
    }
  }
}

/// A type-erased wait.
private class Wait {
  let reason: WaitReason
  let deadline: Instant

  init(_ reason: WaitReason, _ deadline: Instant) {
    self.reason = reason
    self.deadline = deadline
  }

  /// A closure that completes the wait; `nil` while its condition does not hold.
  var readyCompletion: (() -> Void)? { nil }

  func timeOut() {}
}

private final class TypedWait<Value>: Wait {
  let completion: (Value) -> Void
  let timeoutValue: Value
  var check: (() -> Value?)?

  init(
    _ reason: WaitReason, _ deadline: Instant, _ timeoutValue: Value,
    _ completion: @escaping (Value) -> Void
  ) {
    self.completion = completion
    self.timeoutValue = timeoutValue
    super.init(reason, deadline)
  }

  override var readyCompletion: (() -> Void)? {
    guard let value = check?() else { return nil }
    return { [completion] in completion(value) }
  }

  override func timeOut() { completion(timeoutValue) }
}
