internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// Ticks: empty operations by which an idle validator advances the ledger's watermark once a
/// deadline has passed. The methods are `mutating` so that they do not copy the machine.
extension SwarmMachine {
  /// Whether the ledger is waiting for a bundle of this node.
  mutating func isTickDue(at now: Moment) -> Bool {
    guard let time = tickTime(), time <= now.wallMilliseconds else { return false }
    guard let validators = finality?.engine.validators else { return false }
    // A tick is useless in a minority partition, and the unreachable validators may know that this
    // lane was rolled back.
    return 2 * (1 + gossip.handshakenPeers.count { validators.index(of: $0) != nil })
      > validators.count
  }

  /// Returns the time of the next tick; `nil` if none is needed or it is already due.
  mutating func tickDeadline(at now: Moment) -> Instant? {
    guard let time = tickTime(), time > now.wallMilliseconds else { return nil }
    return now.instant + .milliseconds(min(time - now.wallMilliseconds, 60_000))
  }

  private mutating func tickTime() -> UInt64? {
    let isValidator = finality?.engine.isValidator ?? false
    guard isValidator, isChainAtFloor, let deadline = finality?.awaitedWatermark,
      gossip.lastOwnTime.milliseconds <= deadline
    else { return nil }
    return deadline + 1
  }
}
