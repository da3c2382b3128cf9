internal import CausalClocks
internal import CoreKit
internal import MembershipCore

/// The node's estimate of cluster time.
extension NodeMachine {
  /// Sets `ClusterClock.isAnchored`.
  package mutating func anchorClock(_ isAnchored: Bool) { time.isAnchored = isAnchored }

  /// Converts host time to cluster time, which all cores use.
  mutating func readClock(_ host: Moment, into effects: inout NodeEffects) -> Moment {
    guard time.isReviewDue(at: host.instant) else {
      let now = time.read(host)
      if time.untrustedUntil != cluster.clockUncertainUntil {
        notifySwarms(at: now, into: &effects)
      }
      return now
    }
    let wasSkewed = time.isHostSkewed
    time.review(
      cluster.voterSets, alive: control.membership.liveNodes, node: configuration.node, at: host)
    if time.isHostSkewed != wasSkewed { effects.isClockSkewed = !wasSkewed }
    let now = time.read(host)
    if time.untrustedUntil != cluster.clockUncertainUntil { notifySwarms(at: now, into: &effects) }
    if time.hasMajority {
      for index in swarms.indices {
        swarms[index].checkLaneSkew(at: now, into: &effects.swarms[index])
      }
    }
    return now
  }

  /// Returns cluster time without updating the clock, for swarms other than `main` (N1).
  func peekClock(at host: Moment) -> Moment {
    Moment(instant: host.instant, wallMilliseconds: time.time(at: host))
  }

  /// Records the member's clock reading that an event carries, if any.
  mutating func sampleClock(_ event: ControlPlaneEvent, at host: Moment) {
    if case .received(.membership(let message), let peer, let isDatagram) = event,
      let milliseconds = message.clockMilliseconds(over: isDatagram ? .datagram : .reliable),
      Int(peer.value) < control.peers.count
    {
      time.record(milliseconds, from: control.peers[Int(peer.value)].node, at: host)
    }
  }
}
