internal import AgentService
internal import HTTPServer
internal import Platform
internal import Primitives
internal import ServiceKit

/// Admission control: reads with large results start once they fit in the node's byte budget.
///
/// Requests wait in arrival order, and one that fits overtakes larger ones that do not.
final class Admission {
  /// The maximum number of waiting requests; more get 503.
  private static let waitingMax = 1_024
  /// The maximum wait before a request gets 503.
  private static let timeout = TimeSpan.seconds(5)
  /// The maximum number of requests started per loop iteration.
  private static let startsPerTurnMax = 4

  let budget: ByteBudget
  /// Paces the serialization of admitted results.
  let pacer: Pacer
  private unowned let backend: any ClockBackend
  private var queue: [(number: UInt64, count: Int, wait: WaitID<Bool>)] = []
  private var lastNumber: UInt64 = 0
  private var isAdmitScheduled = false
  private var refusedCount: UInt64 = 0

  init(_ budget: ByteBudget, at backend: any ClockBackend) {
    self.budget = budget
    self.backend = backend
    pacer = Pacer(backend)
    budget.onReleased[ObjectIdentifier(self)] = { [weak self] in self?.scheduleAdmit() }
  }

  deinit { budget.onReleased[ObjectIdentifier(self)] = nil }

  /// Runs `work`, holding a reservation of `count` bytes until it completes.
  func run<Value>(
    reserving count: Int, _ work: @escaping () throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    // Nothing is reserved before the work begins: a wait may be dropped without ever beginning.
    guard fits(count) else {
      return .later { [self] done in
        reserve(count) { [self] isGranted in
          guard isGranted else { return done(.failure(Admission.refusal)) }
          finish(releasing: count, work, done)
        }
      }
    }
    switch try work() {
    case .now(let value): return .now(value)
    case .later(let begin):
      return .later { [self] done in
        budget.charge(count)
        finish(releasing: count, { .later(begin) }, done)
      }
    }
  }

  /// Reserves bytes in a later loop iteration. `completion` receives `false` on timeout or a full
  /// queue.
  func reserve(_ count: Int, completion: @escaping (Bool) -> Void) {
    guard queue.count < Admission.waitingMax else {
      refusedCount += 1
      return backend.later { completion(false) }
    }
    lastNumber += 1
    let number = lastNumber
    let wait = backend.requestWaits.begin(
      .memory, until: backend.now + Admission.timeout, onTimeout: false
    ) { [weak self] isGranted in
      if !isGranted {
        self?.queue.removeAll { $0.number == number }
        self?.refusedCount += 1
      }
      completion(isGranted)
    }
    queue.append((number, count, wait))
    scheduleAdmit()
  }

  /// The problem for a request that got no reservation.
  static var refusal: APIProblem {
    .overloaded(1, "this node's memory budget for large requests and responses is exhausted")
  }

  private func finish<Value>(
    releasing count: Int, _ work: () throws(APIProblem) -> Deferred<Value>,
    _ done: @escaping (Result<Value, APIProblem>) -> Void
  ) {
    Deferred<Value>.run(
      { [budget, pacer] result in
        // A page of the default size is usually far smaller than its reservation.
        let isLarge = count > PageLimits.bytesMax / 2
        pacer.run(cost: isLarge ? Pacer.cost(ofResultBytes: count) : 100) {
          // The response is charged before its reservation is released to others.
          done(result)
          budget.release(count)
        }
      }, work)
  }

  /// Reservations larger than one page cannot use the last quarter of the budget, so that a flood
  /// of GraphQL queries does not starve plain lists and request bodies.
  private func headroom(for count: Int) -> Int {
    count > PageLimits.bytesMax ? budget.limit / 4 : 0
  }

  private func fits(_ count: Int) -> Bool {
    budget.used + count + headroom(for: count) <= budget.limit
  }

  private func scheduleAdmit() {
    guard !queue.isEmpty, !isAdmitScheduled else { return }
    isAdmitScheduled = true
    backend.later { [weak self] in self?.admitWaiting() }
  }

  private func admitWaiting() {
    isAdmitScheduled = false
    for _ in 0..<Admission.startsPerTurnMax {
      guard let index = queue.firstIndex(where: { fits($0.count) }) else { return }
      let next = queue.remove(at: index)
      budget.charge(next.count)
      backend.requestWaits.end(next.wait, with: true)
    }
    scheduleAdmit()
  }
}

extension Admission: MetricSource {
  static var metrics: Metrics<Admission> {
    [
      "swarmoracle_request_memory_bytes": Metric(
        "Bytes reserved or used by large requests and responses."
      ) { $0.budget.used },
      "swarmoracle_request_memory_refusals_total": Metric(
        "Reads rejected with 503 because the memory budget was exhausted."
      ) { $0.refusedCount },
    ]
  }
}
