internal import BFTCore
internal import CausalClocks
internal import GossipCore
internal import Records
internal import SwarmState

/// What a swarm does with what its node tells it of the cluster.
extension SwarmMachine {
  /// The latest time that anything stored was stamped with, in milliseconds since 1970.
  var latestStored: UInt64 {
    max(clock.latest.milliseconds, finality?.engine.finalizedTimestamp ?? 0)
  }

  mutating func follow(_ view: ClusterView, into effects: inout SwarmEffects) {
    if view.members != cluster.members { gossip.setMembers(view.members) }
    let haveVotersChanged = view.changes != cluster.changes
    cluster = view
    finality?.engine.networkRoundTrip = view.roundTrip
    rules = min(view.rules, finalRules ?? .max)
    tables.recentWrites.limit(to: view.writesPerMinute)
    if haveVotersChanged { tellVoters(into: &effects) }
  }

  /// Takes note that blocks were executed.
  mutating func noteExecution() {
    waitersDue = true
    if let rules = finality?.rules { follow(rules) }
    rules = min(cluster.rules, finalRules ?? .max)
  }

  /// Has operations count by the rules in the final state.
  mutating func follow(_ rules: RulesInForce) {
    finalRules = rules.number
    // Own ones must be stamped later than their rules came into force.
    if let rise = rules.rises.last { clock.observe(rise.time) }
    tables.follow(rules)
  }

  /// Counts quorums by the present voters; later rules have peers told who they are.
  mutating func tellVoters(into effects: inout SwarmEffects) {
    gossip.setVoters(rules >= 2 ? cluster.voters : nil)
    waitersDue = true
    effects.notices.append(.membersChanged)
  }
}
