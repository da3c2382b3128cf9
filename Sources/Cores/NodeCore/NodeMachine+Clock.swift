internal import CausalClocks
internal import CoreKit
internal import MembershipCore

/// What a node knows of the cluster's time.
extension NodeMachine {
  /// Turns the host's time into the cluster's, which everything here goes by.
  mutating func readClock(_ host: Moment, into effects: inout NodeEffects) -> Moment {
    guard time.isReviewDue(at: host.instant) else {
      let now = time.read(host)
      if time.untrustedUntil != cluster.doubtEnds { tellSwarms(at: now, into: &effects) }
      return now
    }
    let wasOff = time.isHostSkewed
    time.review(
      cluster.voterSets, alive: control.membership.present, node: configuration.node, at: host)
    if time.isHostSkewed != wasOff { effects.isClockOff = !wasOff }
    let now = time.read(host)
    if time.untrustedUntil != cluster.doubtEnds { tellSwarms(at: now, into: &effects) }
    if time.hasMajority {
      for place in swarms.indices {
        swarms[place].judgeLane(at: now, into: &effects.swarms[place])
      }
    }
    return now
  }

  /// The cluster's time for a swarm besides `main`: its events leave the clock as it is (N1).
  func look(at host: Moment) -> Moment {
    Moment(instant: host.instant, wallMilliseconds: time.time(at: host))
  }

  /// Takes note of what an event tells of a member's clock.
  mutating func hear(_ event: ControlPlaneEvent, at host: Moment) {
    if case .received(.membership(let message), let peer, _) = event,
      let milliseconds = message.clockMilliseconds, Int(peer.value) < control.peers.count
    {
      time.record(milliseconds, from: control.peers[Int(peer.value)].node, at: host)
    }
  }
}
