package import Primitives

/// What requests wait for.
package enum WaitReason: String, CaseIterable, Sendable {
  /// That the node is as far as the request says.
  case position
  /// That the agent with its token is known.
  case token
  /// That another request has written the same object.
  case request
  /// That what was written has its level.
  case level
  /// That the control log has taken a command, or says how new an answer is.
  case control
  /// That a lease gets its lock.
  case lock
  /// That a receipt is signed.
  case receipt
  /// What another thread reads or computes.
  case reading
  /// What the answers to questions amount to.
  case outcome
  /// That something happens that is followed.
  case event
  /// Room in the byte budget.
  case memory
  /// The response, beside one of the other reasons; see `DiskDeadline`.
  case response
}

/// The name of a wait, by which it is ended with a value of one type. Other threads may carry it.
package struct WaitID<Value>: Sendable {
  /// A number that no other wait has.
  package let number: UInt64

  /// Names a wait by its number, where something else has kept that.
  package init(_ number: UInt64) {
    self.number = number
  }
}

/// Every request of an agent that waits, whatever for, from the moment at which nothing more can
/// be done for it until that has come.
///
/// There are no more of them than requests may wait at the APIs, which refuse what goes beyond.
///
/// Invariants:
/// - **W1** A wait ends once: whoever ends it takes it out, and what comes later finds nothing.
/// - **W2** A wait has a deadline, and a value that it ends with when nothing has come by then.
///
/// Confined to the loop thread.
package final class PendingRequests {
  private var waits: [UInt64: Wait] = [:]
  /// Those that are over when something is the case, which is looked at, the oldest first.
  private var watched: [UInt64] = []
  private var last: UInt64 = 0
  private var counts = WaitReason.allCases.map { _ in (now: 0, met: UInt64(0), late: UInt64(0)) }
  /// No deadline is earlier.
  package private(set) var due: Instant?

  package init() {}

  /// How many requests wait for something.
  package func count(_ reason: WaitReason) -> Int { counts[reason.place].now }

  /// Begins a wait; `completion` is called once, with `late` when the deadline passes first.
  package func begin<Value>(
    _ reason: WaitReason, until deadline: Instant, late: Value,
    completion: @escaping (Value) -> Void
  ) -> WaitID<Value> {
    let wait = add(TypedWait(reason, deadline, late, completion))
    return WaitID(wait)
  }

  /// Begins a wait that ends with what `found` gives. That is asked by every `look`.
  package func begin<Value>(
    _ reason: WaitReason, until deadline: Instant, found: @escaping () -> Value?,
    completion: @escaping (Value?) -> Void
  ) {
    let wait = TypedWait<Value?>(reason, deadline, nil, completion)
    wait.found = { found().map { .some($0) } }
    watched.append(add(wait))
  }

  /// Ends a wait, unless it has ended.
  package func end<Value>(_ name: WaitID<Value>, with value: Value) {
    guard let wait = take(name.number, isMet: true) else { return }
    guard let wait = wait as? TypedWait<Value> else {
      preconditionFailure("a wait for \(wait.reason) ends with a \(Value.self)")
    }
    wait.completion(value)
  }

  /// Looks whether what is waited for is the case; to be called whenever something may have come.
  package func look() {
    guard !watched.isEmpty else { return }
    var endings: [() -> Void] = []
    watched.removeAll { name in
      guard let wait = waits[name] else { return true }
      guard let ending = wait.ending else { return false }
      take(name, isMet: true)
      endings.append(ending)
      return true
    }
    for end in endings { end() }
  }

  /// Ends the waits whose time is over, the oldest first.
  package func pass(to now: Instant) {
    guard let due, due <= now else { return }
    let late = waits.filter { $0.value.deadline <= now }.map(\.key).sorted()
    self.due = waits.values.lazy.map(\.deadline).filter { $0 > now }.min()
    for name in late { take(name, isMet: false)?.giveUp() }
  }

  /// Ends the waits for some reasons as if their deadlines had passed, the oldest first.
  package func expire(_ reasons: [WaitReason]) {
    let late = waits.filter { reasons.contains($0.value.reason) }.map(\.key).sorted()
    for name in late { take(name, isMet: false)?.giveUp() }
  }

  private func add(_ wait: Wait) -> UInt64 {
    last += 1
    waits[last] = wait
    counts[wait.reason.place].now += 1
    due = min(due ?? wait.deadline, wait.deadline)
    return last
  }

  @discardableResult
  private func take(_ name: UInt64, isMet: Bool) -> Wait? {
    guard let wait = waits.removeValue(forKey: name) else { return nil }
    let place = wait.reason.place
    counts[place].now -= 1
    if isMet { counts[place].met += 1 } else { counts[place].late += 1 }
    return wait
  }

  /// Adds how many wait and how waits ended.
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
  fileprivate var place: Int {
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
    case .memory: 10
    case .response: 11
    case .event: 9
    }
  }
}

/// A wait whose value's type is forgotten.
private class Wait {
  let reason: WaitReason
  let deadline: Instant

  init(_ reason: WaitReason, _ deadline: Instant) {
    self.reason = reason
    self.deadline = deadline
  }

  /// What ends the wait when what it waits for is the case.
  var ending: (() -> Void)? { nil }

  func giveUp() {}
}

private final class TypedWait<Value>: Wait {
  let completion: (Value) -> Void
  let late: Value
  var found: (() -> Value?)?

  init(
    _ reason: WaitReason, _ deadline: Instant, _ late: Value,
    _ completion: @escaping (Value) -> Void
  ) {
    self.completion = completion
    self.late = late
    super.init(reason, deadline)
  }

  override var ending: (() -> Void)? {
    guard let value = found?() else { return nil }
    return { [completion] in completion(value) }
  }

  override func giveUp() { completion(late) }
}
