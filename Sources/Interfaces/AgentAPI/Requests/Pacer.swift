internal import AgentService
internal import Primitives
internal import ServiceKit

/// A scheduler that spreads expensive work over event loop iterations, so that heartbeats and
/// health checks run in between. Costs are estimates in microseconds, because the loop's clock does
/// not advance within an iteration.
final class Pacer {
  /// The cost budget of one iteration.
  private static let slice = 8_000

  private unowned let backend: any ClockBackend
  /// Bounded by the limit on requests in flight.
  private var queue: [(cost: Int, work: () -> Void)] = []
  private var turn = Instant.origin
  private var spentCost = 0

  init(_ backend: any ClockBackend) { self.backend = backend }

  /// The cost of parsing and validating a GraphQL request.
  static func cost(ofRequestBytes count: Int) -> Int { 200 + min(count, 64 << 10) }

  /// The cost of serializing a result.
  static func cost(ofResultBytes count: Int) -> Int { count / 128 }

  /// Charges work that the caller runs immediately; returns false if this iteration has already
  /// spent `slices` slices.
  func tryCharge(_ cost: Int, slices: Int = 1) -> Bool {
    if turn != backend.now {
      turn = backend.now
      spentCost = 0
    }
    guard spentCost < slices * Pacer.slice else { return false }
    spentCost += cost
    return true
  }

  /// Runs `work` now, or queues it for a later iteration.
  func run(cost: Int, _ work: @escaping () -> Void) {
    if queue.isEmpty, tryCharge(cost) { return work() }
    postpone(cost: cost, work)
  }

  /// Completes now, or in a later iteration if the budget is spent.
  func permit(cost: Int) -> Deferred<Void> {
    if queue.isEmpty, tryCharge(cost) { return .now(()) }
    return .later { [self] done in postpone(cost: cost) { done(.success(())) } }
  }

  private func postpone(cost: Int, _ work: @escaping () -> Void) {
    queue.append((cost, work))
    if queue.count == 1 { backend.later { [weak self] in self?.resume() } }
  }

  private func resume() {
    turn = backend.now
    spentCost = 0
    var dueCount = 0
    while dueCount < queue.count, tryCharge(queue[dueCount].cost) { dueCount += 1 }
    let jobs = queue.prefix(dueCount).map(\.work)
    queue.removeFirst(dueCount)
    if !queue.isEmpty { backend.later { [weak self] in self?.resume() } }
    for work in jobs { work() }
  }
}
