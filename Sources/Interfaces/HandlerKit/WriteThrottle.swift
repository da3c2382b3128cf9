package import Primitives
package import ServiceKit

/// Priority-based admission control: limits a swarm's writes while a higher-priority swarm is being
/// written to.
///
/// Throttling happens at admission, because every host must process a write once it is in a lane. A
/// throttled swarm may have up to 4 × weight small writes in flight. Bulk writes start only when
/// `startBulk` allows.
package final class WriteThrottle {
  /// The size above which a write counts as bulk.
  package static let bulkBytes = 4_096
  /// The time after which a write is assumed to be waiting for other nodes rather than using this
  /// machine.
  private static let permitLifetime = TimeSpan.milliseconds(100)
  private static let pollInterval = TimeSpan.milliseconds(4)

  private final class Permit {
    let bytes: Int
    var expiry = Instant.origin
    var isAbandoned = false

    init(bytes: Int) { self.bytes = bytes }
  }

  /// The swarm's weight, and the greatest weight among the swarms that are being written to.
  package var weights: () -> (own: Int, activeWeight: Int) = { (1, 1) }
  /// Accounts for a bulk write of the given size, if it may start now.
  package var startBulk: (Int) -> Bool = { _ in true }
  private unowned let clock: any ClockBackend
  private var permits: [Permit] = []
  /// Small writes, then bulk writes. Bounded by the requests that may wait at the API.
  private var queues: [ArraySlice<(permit: Permit, wait: WaitID<Bool>)>] = [[], []]
  private var isPolling = false

  package init(_ clock: any ClockBackend) { self.clock = clock }

  /// Runs a write once it is admitted. A write that spends half of its timeout queued gets 503.
  package func run<Value>(
    bytes: Int, by deadline: Instant, _ write: @escaping () throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    let (weight, activeWeight) = weights()
    let queueIndex = bytes > WriteThrottle.bulkBytes ? 1 : 0
    guard activeWeight > weight || !queues[queueIndex].isEmpty else { return try write() }
    let permit = Permit(bytes: bytes)
    let waitMax = TimeSpan(nanoseconds: max(deadline, clock.now).since(clock.now).nanoseconds / 2)
    return .later { [self] done in
      let wait = clock.requestWaits.begin(.request, until: clock.now + waitMax, onTimeout: false) {
        isAdmitted in
        permit.isAbandoned = !isAdmitted
        guard isAdmitted else {
          return done(.failure(.overloaded(1, "swarms with a higher priority are using this node")))
        }
        Deferred.run(
          { result in
            permit.expiry = .origin
            done(result)
          }, write)
      }
      queues[queueIndex].append((permit, wait))
      pump(after: .zero)
    }
  }

  private func pump(after delay: TimeSpan) {
    guard !isPolling, !queues.allSatisfy(\.isEmpty) else { return }
    isPolling = true
    _ = clock.requestWaits.begin(.request, until: clock.now + delay, onTimeout: ()) { [self] in
      let (weight, activeWeight) = weights()
      permits.removeAll { $0.expiry <= clock.now }
      release(0) { _ in activeWeight <= weight || permits.count < 4 * weight }
      release(1) { activeWeight <= weight || startBulk($0.bytes) }
      isPolling = false
      pump(after: WriteThrottle.pollInterval)
    }
  }

  private func release(_ queueIndex: Int, while mayStart: (Permit) -> Bool) {
    while let (permit, wait) = queues[queueIndex].first, permit.isAbandoned || mayStart(permit) {
      queues[queueIndex].removeFirst()
      if permit.isAbandoned { continue }
      permit.expiry = clock.now + WriteThrottle.permitLifetime
      permits.append(permit)
      clock.requestWaits.end(wait, with: true)
    }
  }
}
