internal import BFTCore
internal import CausalClocks
internal import GossipCore
internal import Records
internal import SwarmState

/// Handling of changes to the cluster view and the protocol version.
extension SwarmMachine {
  /// The latest timestamp in storage, in Unix milliseconds.
  var latestStored: UInt64 {
    max(clock.latest.milliseconds, finality?.engine.finalizedTimestamp ?? 0)
  }

  mutating func adopt(_ view: ClusterView, into effects: inout SwarmEffects) {
    if view.members != cluster.members { gossip.setMembers(view.members) }
    gossip.departed = view.departed
    let haveVotersChanged = view.changes != cluster.changes || view.voters != cluster.voters
    cluster = view
    finality?.engine.networkRoundTrip = view.roundTrip
    finality?.engine.peerRoundTrips = view.peerRoundTrips
    protocolVersion = min(view.protocolVersion, finalVersion ?? .max)
    tables.recentWrites.limit(to: view.writesPerMinute)
    if haveVotersChanged { updateVoters(into: &effects) }
  }

  /// Updates waiters and the protocol version after blocks were executed.
  mutating func handleExecution() {
    waitersDue = true
    if let version = finality?.protocolVersion { adopt(version) }
    protocolVersion = min(cluster.protocolVersion, finalVersion ?? .max)
  }

  /// Adopts the protocol version of the final state.
  mutating func adopt(_ version: ActiveVersions) {
    finalVersion = version.current
    // Local operations must be stamped later than the activation of their version.
    if let upgrade = version.activations.last { clock.observe(upgrade.time) }
    tables.activate(version)
  }

  /// Recounts quorums with the current voters, and announces them to peers.
  private mutating func updateVoters(into effects: inout SwarmEffects) {
    gossip.setVoters(cluster.voters)
    waitersDue = true
    effects.notices.append(.membersChanged)
  }
}
