internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// A validator's part in the ledger's watermark: once a deadline has passed it writes a bundle, if
/// only with a `Tick`. The methods are `mutating` so that they do not copy the machine.
extension SwarmMachine {
  /// Whether the ledger is waiting for a bundle of this node.
  mutating func isTickDue(at now: Moment) -> Bool {
    guard let time = tickTime(), time <= now.wallMilliseconds else { return false }
    guard let validators = finality?.engine.validators else { return false }
    // In a minority it is of no use, and the others may know that this lane was rolled back.
    return 2 * (1 + gossip.handshakenPeers.count { validators.index(of: $0) != nil })
      > validators.count
  }

  /// The instant of the next tick, unless that only waits for an event.
  mutating func tickDeadline(at now: Moment) -> Instant? {
    guard let time = tickTime(), time > now.wallMilliseconds else { return nil }
    return now.instant + .milliseconds(min(time - now.wallMilliseconds, 60_000))
  }

  private mutating func tickTime() -> UInt64? {
    guard let awaited = finality?.awaitedWatermark, finality?.engine.isValidator == true,
      gossip.lastOwnTime.milliseconds <= awaited
    else { return nil }
    return awaited + 1
  }
}
