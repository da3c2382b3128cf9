internal import AgentService
internal import HTTPServer
internal import Primitives
internal import ServiceKit

/// Lets reads with large results start once the node's byte budget has room for them.
///
/// Requests wait in arrival order, and one that fits overtakes larger ones that do not.
final class Admission {
  /// Requests that wait; more get 503.
  private static let waitingMax = 1_024
  /// How long one waits before it gets 503.
  private static let patience = TimeSpan.seconds(5)
  /// Requests that start in one turn of the loop.
  private static let startedAtOnceMax = 4

  let budget: ByteBudget
  /// Paces the serialization of what it has admitted.
  let pacer: Pacer
  private unowned let backend: any ClockBackend
  private var waiting: [(number: UInt64, count: Int, wait: WaitID<Bool>)] = []
  private var lastNumber: UInt64 = 0
  private var isLookDue = false
  private var refusedCount: UInt64 = 0

  init(_ budget: ByteBudget, at backend: any ClockBackend) {
    self.budget = budget
    self.backend = backend
    pacer = Pacer(backend)
    budget.onReleased[ObjectIdentifier(self)] = { [weak self] in self?.lookSoon() }
  }

  deinit { budget.onReleased[ObjectIdentifier(self)] = nil }

  /// Runs some work with bytes reserved until it has its result.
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

  /// Reserves bytes, in a later turn of the loop. `granted` hears `false` if they did not come.
  func reserve(_ count: Int, granted: @escaping (Bool) -> Void) {
    guard waiting.count < Admission.waitingMax else {
      refusedCount += 1
      return backend.later { granted(false) }
    }
    lastNumber += 1
    let number = lastNumber
    let wait = backend.requestWaits.begin(
      .memory, until: backend.now + Admission.patience, late: false
    ) { [weak self] isGranted in
      if !isGranted {
        self?.waiting.removeAll { $0.number == number }
        self?.refusedCount += 1
      }
      granted(isGranted)
    }
    waiting.append((number, count, wait))
    lookSoon()
  }

  /// The answer to a request that found no room in time.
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
          // The response is charged before its reservation makes room for others.
          done(result)
          budget.release(count)
        }
      }, work)
  }

  /// A quarter of the budget is kept from reservations beyond one page, so that a flood of GraphQL
  /// queries leaves room for plain lists and request bodies.
  private func headroom(for count: Int) -> Int {
    count > PageLimits.bytesMax ? budget.limit / 4 : 0
  }

  private func fits(_ count: Int) -> Bool {
    budget.used + count + headroom(for: count) <= budget.limit
  }

  private func lookSoon() {
    guard !waiting.isEmpty, !isLookDue else { return }
    isLookDue = true
    backend.later { [weak self] in self?.look() }
  }

  private func look() {
    isLookDue = false
    for _ in 0..<Admission.startedAtOnceMax {
      guard let index = waiting.firstIndex(where: { fits($0.count) }) else { return }
      let next = waiting.remove(at: index)
      budget.charge(next.count)
      backend.requestWaits.end(next.wait, with: true)
    }
    lookSoon()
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
