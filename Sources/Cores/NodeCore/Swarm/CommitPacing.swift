internal import Primitives

/// The commit delay of own writes.
///
/// A bundle costs every node a signature check and a sync, whatever it holds. Clients that were
/// acknowledged together return one by one, so the first waits for the others, for a time that
/// follows the last commit's, as in Linux's jbd2. Futile waits back off.
struct CommitDelay: Sendable {
  private static let delayMax = TimeSpan.milliseconds(10)
  private static let backoffMax = 31

  /// The end of the current wait.
  private(set) var deadline: Instant?
  /// The number of concurrent writers, estimated by the writes that were pending at once.
  private(set) var concurrency = 0
  private var commitStart = Instant.origin
  private var delay = TimeSpan.zero
  /// Whether a write has arrived during the current wait.
  private var isJoined = false
  /// The bundles that skip the wait after the next futile one, and those that still do.
  private var backoff = (next: 0, left: 0)

  /// Forgets the writers if no bundle was made for a second, and returns whether that is so.
  mutating func resetIfIdle(at now: Instant) -> Bool {
    guard deadline == nil, commitStart + .seconds(1) < now else { return false }
    (concurrency, backoff) = (0, (0, 0))
    return true
  }

  /// Records a new write.
  mutating func observe(pending count: Int) {
    concurrency = max(concurrency, count)
    isJoined = true
  }

  /// Whether the queued writes wait for more.
  mutating func waits(pending count: Int, at now: Instant) -> Bool {
    guard let end = deadline else {
      if count < concurrency, backoff.left == 0, delay > .zero {
        (deadline, isJoined) = (now + delay, false)
      } else {
        (concurrency, backoff.left) = (count, max(backoff.left - 1, 0))
      }
      return deadline != nil
    }
    if count < concurrency, now < end { return true }
    concurrency = isJoined ? (count + concurrency + 1) / 2 : count
    backoff = isJoined ? (0, 0) : (min(2 * backoff.next + 1, Self.backoffMax), backoff.next)
    deadline = nil
    return false
  }

  mutating func beginCommit(at now: Instant) { (commitStart, deadline) = (now, nil) }

  mutating func endCommit(at now: Instant) {
    delay = min(TimeSpan(nanoseconds: 2 * now.since(commitStart).nanoseconds), Self.delayMax)
  }
}

/// The state of lazy syncs: peers' bundles that no client waits for share a sync with later ones.
struct LazySync: Sendable {
  /// The protocol version from which peers understand `GossipMessage.lazy`.
  static let protocolVersion: UInt16 = 7
  /// The least time from one batch to a lazy one, so that an idle node delays nothing.
  static let interval = TimeSpan.milliseconds(20)
  /// The time after a read had to wait for the disk in which no batch is lazy.
  static let suspension = TimeSpan.milliseconds(250)
  /// The `streak` at which peers are asked to sync lazily, until it is 0 again.
  static let streakMax = 64
  /// The rows that are worth a sync of their own.
  static let rowsMax = 1_024

  /// Rises with each own bundle of concurrent `local` writers, and falls with a lone writer's.
  var streak = 0
  /// The time until which a lazy batch waits.
  var due = Instant.origin
  var suspendedUntil = Instant.origin
  var isHolding = false

  mutating func suspend(at now: Instant) { suspendedUntil = now + Self.suspension }
}
