internal import Primitives

/// The adaptive group commit delay for local writes.
///
/// A bundle costs every node a signature check and a sync, regardless of its size. Clients that
/// were acknowledged together send their next writes one by one, so the first write waits for the
/// others. The delay is proportional to the last commit's duration, as in Linux's jbd2. Waits that
/// gain no write trigger exponential backoff.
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
  private var hasNewWrite = false
  /// The backoff, in bundles committed without waiting: `next` is the length of the next backoff,
  /// and `left` is the remainder of the current one.
  private var backoff = (next: 0, left: 0)

  /// Resets the concurrency estimate and the backoff after a second without a commit; returns
  /// whether it did.
  mutating func resetIfIdle(at now: Instant) -> Bool {
    guard deadline == nil, commitStart + .seconds(1) < now else { return false }
    (concurrency, backoff) = (0, (0, 0))
    return true
  }

  /// Records a new write.
  mutating func observe(pending count: Int) {
    concurrency = max(concurrency, count)
    hasNewWrite = true
  }

  /// Begins, continues or ends a delay for more writes. The commit waits while there is a
  /// `deadline`.
  mutating func update(pending count: Int, at now: Instant) {
    guard let end = deadline else {
      if count < concurrency, backoff.left == 0, delay > .zero {
        deadline = now + delay
        hasNewWrite = false
      } else {
        concurrency = count
        backoff.left = max(backoff.left - 1, 0)
      }
      return
    }
    if count < concurrency, now < end { return }
    concurrency = hasNewWrite ? (count + concurrency + 1) / 2 : count
    backoff = hasNewWrite ? (0, 0) : (min(2 * backoff.next + 1, Self.backoffMax), backoff.next)
    deadline = nil
  }

  mutating func beginCommit(at now: Instant) {
    commitStart = now
    deadline = nil
  }

  mutating func endCommit(at now: Instant) {
    delay = min(TimeSpan(nanoseconds: 2 * now.since(commitStart).nanoseconds), Self.delayMax)
  }
}

/// The state of lazy syncs: peers' bundles that no client waits for share a sync with later ones.
struct LazySync: Sendable {
  /// The minimum interval between a batch and the next lazy one; an idle node therefore syncs at
  /// once.
  static let interval = TimeSpan.milliseconds(20)
  /// The time for which lazy syncs are suspended after a read had to wait for the disk.
  static let suspension = TimeSpan.milliseconds(250)
  /// The `score` at which peers are asked to sync lazily; they continue until it returns to 0.
  static let scoreMax = 64
  /// The row count at which a batch is synced without delay.
  static let rowsMax = 1_024

  /// A saturating counter for hysteresis: it rises with each local bundle from concurrent `local`
  /// writers, and falls with each bundle from a single writer.
  var score = 0
  /// The time until which a lazy batch waits.
  var due = Instant.origin
  var suspendedUntil = Instant.origin
  var isHolding = false

  mutating func suspend(at now: Instant) { suspendedUntil = now + Self.suspension }
}
