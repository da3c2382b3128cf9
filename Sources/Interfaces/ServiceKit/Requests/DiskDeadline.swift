package import Primitives

/// The timeout of a request whose work is stuck on a thread that waits for the disk.
package struct DiskDeadline {
  /// The age of a file operation from which the disk counts as stalled.
  package static let stallMax = TimeSpan.seconds(10)
  /// The extra delay that lets a request's other waits time out first, since their errors are more
  /// specific.
  private static let grace = TimeSpan.milliseconds(100)

  private unowned let backend: any ClockBackend
  private let deadline: Instant
  /// The shortest stall to which a timeout is attributed; below it, the request may be a long poll.
  private let stallMin: TimeSpan
  private let isWrite: Bool

  package init(_ call: RequestContext, isWrite: Bool, on backend: any ClockBackend) {
    self.backend = backend
    deadline = call.deadline
    self.isWrite = isWrite
    stallMin = .milliseconds(UInt64(max(call.options.timeoutMilliseconds / 2, 500)))
  }

  /// Runs a request. On a stalled disk a write is rejected at once, so that its client fails over.
  package func run<Value>(_ body: () throws(APIProblem) -> Deferred<Value>) throws(APIProblem)
    -> Deferred<Value>
  {
    guard let stall = backend.diskStall else { return try body() }
    if isWrite, stall >= Self.stallMax { throw refusal }
    let result = try body()
    guard case .later(let begin) = result else { return result }
    return .later { done in
      let race = Race(done)
      armTimeout(race, at: deadline + Self.grace)
      begin { [waits = backend.requestWaits] result in
        if let wait = race.wait { waits.end(wait, with: false) }
        race.done.take()?(result)
      }
    }
  }

  private final class Race<Value> {
    var done: ((Result<Value, APIProblem>) -> Void)?
    var wait: WaitID<Bool>?

    init(_ done: @escaping (Result<Value, APIProblem>) -> Void) { self.done = done }
  }

  private var refusal: APIProblem {
    let now = backend.wallMilliseconds
    let since = now - min(now, (backend.diskStall?.nanoseconds ?? 0) / 1_000_000)
    return APIProblem(
      notReady: [ConditionReport(.diskStalled, nil, sinceMilliseconds: since)], atMilliseconds: now)
  }

  private func armTimeout<Value>(_ race: Race<Value>, at instant: Instant) {
    race.wait = backend.requestWaits.begin(.response, until: instant, onTimeout: true) {
      hasTimedOut in
      guard hasTimedOut, let stall = backend.diskStall, isWrite || stall >= Self.grace else {
        return
      }
      guard stall >= stallMin else {
        return armTimeout(race, at: backend.now + (stall >= Self.grace ? Self.grace : stallMin))
      }
      let unknownOutcome = APIProblem(
        .outcomeUnknown, "\(HealthCondition.diskStalled.meaning), and the write may still complete")
      race.done.take()?(.failure(isWrite ? unknownOutcome : refusal))
    }
  }
}
