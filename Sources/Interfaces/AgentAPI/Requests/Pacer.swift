internal import AgentService
internal import Primitives
internal import ServiceKit

/// Spreads expensive work over turns of the event loop, so that heartbeats and health checks run in
/// between. Costs are estimates in microseconds: the loop's clock stands still during a turn.
final class Pacer {
  /// The cost from which on further work waits for a later turn.
  private static let slice = 8_000

  private unowned let backend: any ClockBackend
  /// Bounded by the requests that may be under way.
  private var waiting: [(cost: Int, work: () -> Void)] = []
  private var turn = Instant.origin
  private var spent = 0

  init(_ backend: any ClockBackend) { self.backend = backend }

  /// The cost of parsing and validating a GraphQL request.
  static func cost(ofRequestBytes count: Int) -> Int { 200 + min(count, 64 << 10) }

  /// The cost of serializing a result.
  static func cost(ofResultBytes count: Int) -> Int { count / 128 }

  /// Counts work that the caller does at once, unless this turn has had some slices already.
  func take(_ cost: Int, slices: Int = 1) -> Bool {
    if turn != backend.now { (turn, spent) = (backend.now, 0) }
    guard spent < slices * Pacer.slice else { return false }
    spent += cost
    return true
  }

  /// Does some work now, or in a later turn after all that waits.
  func run(cost: Int, _ work: @escaping () -> Void) {
    if waiting.isEmpty, take(cost) { return work() }
    postpone(cost: cost, work)
  }

  /// Goes on now, or in a later turn.
  func permit(cost: Int) -> Deferred<Void> {
    if waiting.isEmpty, take(cost) { return .now(()) }
    return .later { [self] done in postpone(cost: cost) { done(.success(())) } }
  }

  private func postpone(cost: Int, _ work: @escaping () -> Void) {
    waiting.append((cost, work))
    if waiting.count == 1 { backend.later { [weak self] in self?.resume() } }
  }

  private func resume() {
    (turn, spent) = (backend.now, 0)
    var due = 0
    while due < waiting.count, take(waiting[due].cost) { due += 1 }
    let works = waiting.prefix(due).map(\.work)
    waiting.removeFirst(due)
    if !waiting.isEmpty { backend.later { [weak self] in self?.resume() } }
    for work in works { work() }
  }
}
