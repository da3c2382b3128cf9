package import Primitives
package import ServiceKit

/// Limits a swarm's writes while a swarm with a higher priority is being written to.
///
/// It acts at admission, since every host pays for a write once it is in a lane. A swarm may have
/// four times its weight in small writes under way. Bulk writes start when the host lets them.
package final class WriteThrottle {
  /// The size above which a write counts as bulk.
  package static let bulkBytes = 4_096
  /// The time after which a write is taken to wait for others rather than to use the machine.
  private static let holdMax = TimeSpan.milliseconds(100)
  private static let poll = TimeSpan.milliseconds(4)

  private final class Hold {
    let bytes: Int
    var until = Instant.origin
    var isAbandoned = false

    init(bytes: Int) { self.bytes = bytes }
  }

  /// The swarm's weight, and the greatest weight among the swarms that are being written to.
  package var weights: () -> (own: Int, busy: Int) = { (1, 1) }
  /// Accounts for a bulk write of so many bytes, if it may start now.
  package var startBulk: (Int) -> Bool = { _ in true }
  private unowned let clock: any ClockBackend
  private var holds: [Hold] = []
  /// Small writes, then bulk writes. Bounded by the requests that may wait at the API.
  private var queues: [ArraySlice<(hold: Hold, wait: WaitID<Bool>)>] = [[], []]
  private var isPolling = false

  package init(_ clock: any ClockBackend) { self.clock = clock }

  /// Runs a write in its turn; one that has spent half of its time waiting gets 503.
  package func run<Value>(
    bytes: Int, by deadline: Instant, _ write: @escaping () throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    let ((own, busy), kind) = (weights(), bytes > WriteThrottle.bulkBytes ? 1 : 0)
    guard busy > own || !queues[kind].isEmpty else { return try write() }
    let hold = Hold(bytes: bytes)
    let waitMax = TimeSpan(nanoseconds: max(deadline, clock.now).since(clock.now).nanoseconds / 2)
    return .later { [self] done in
      let wait = clock.requestWaits.begin(.request, until: clock.now + waitMax, late: false) {
        hasTurn in
        hold.isAbandoned = !hasTurn
        guard hasTurn else {
          return done(.failure(.overloaded(1, "swarms with a higher priority are using this node")))
        }
        Deferred.run(
          { result in
            hold.until = .origin
            done(result)
          }, write)
      }
      queues[kind].append((hold, wait))
      pump(after: .zero)
    }
  }

  private func pump(after delay: TimeSpan) {
    guard !isPolling, !queues.allSatisfy(\.isEmpty) else { return }
    isPolling = true
    _ = clock.requestWaits.begin(.request, until: clock.now + delay, late: ()) { [self] in
      let (own, busy) = weights()
      holds.removeAll { $0.until <= clock.now }
      release(0) { _ in busy <= own || holds.count < 4 * own }
      release(1) { busy <= own || startBulk($0.bytes) }
      isPolling = false
      pump(after: WriteThrottle.poll)
    }
  }

  private func release(_ kind: Int, while mayStart: (Hold) -> Bool) {
    while let (hold, wait) = queues[kind].first, hold.isAbandoned || mayStart(hold) {
      queues[kind].removeFirst()
      if hold.isAbandoned { continue }
      hold.until = clock.now + WriteThrottle.holdMax
      holds.append(hold)
      clock.requestWaits.end(wait, with: true)
    }
  }
}
