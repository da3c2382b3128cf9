package import Primitives
package import ServiceKit

/// Limits a swarm's writes while a swarm with a higher priority is being written to.
///
/// It acts at admission, since every host pays for a write once it is in a lane. A swarm may have
/// four times its weight in small writes in flight. Bulk writes start when the host lets them.
package final class WriteThrottle {
  /// The size above which a write counts as bulk.
  package static let bulkBytes = 4_096
  /// The time after which a write is assumed to be waiting for other nodes rather than using this
  /// machine.
  private static let permitLifetime = TimeSpan.milliseconds(100)
  private static let pollInterval = TimeSpan.milliseconds(4)

  private final class Permit {
    let bytes: Int
    var until = Instant.origin
    var isAbandoned = false

    init(bytes: Int) { self.bytes = bytes }
  }

  /// The swarm's weight, and the greatest weight among the swarms that are being written to.
  package var weights: () -> (own: Int, busy: Int) = { (1, 1) }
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
    let ((own, busy), kind) = (weights(), bytes > WriteThrottle.bulkBytes ? 1 : 0)
    guard busy > own || !queues[kind].isEmpty else { return try write() }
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
            permit.until = .origin
            done(result)
          }, write)
      }
      queues[kind].append((permit, wait))
      pump(after: .zero)
    }
  }

  private func pump(after delay: TimeSpan) {
    guard !isPolling, !queues.allSatisfy(\.isEmpty) else { return }
    isPolling = true
    _ = clock.requestWaits.begin(.request, until: clock.now + delay, onTimeout: ()) { [self] in
      let (own, busy) = weights()
      permits.removeAll { $0.until <= clock.now }
      release(0) { _ in busy <= own || permits.count < 4 * own }
      release(1) { busy <= own || startBulk($0.bytes) }
      isPolling = false
      pump(after: WriteThrottle.pollInterval)
    }
  }

  private func release(_ kind: Int, while mayStart: (Permit) -> Bool) {
    while let (permit, wait) = queues[kind].first, permit.isAbandoned || mayStart(permit) {
      queues[kind].removeFirst()
      if permit.isAbandoned { continue }
      permit.until = clock.now + WriteThrottle.permitLifetime
      permits.append(permit)
      clock.requestWaits.end(wait, with: true)
    }
  }
}
