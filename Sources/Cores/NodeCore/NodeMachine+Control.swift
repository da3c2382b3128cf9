internal import CausalClocks
internal import ControlCore
internal import CoordinatorCore
internal import CoreKit
internal import Crypto
internal import GossipCore
internal import MembershipCore
internal import Operations
internal import Primitives
internal import RaftCore
internal import Records
internal import SwarmState
internal import Wire

/// Where swarms and control plane meet: members, voters, rules, and the ways that bundles take.
extension NodeMachine {
  /// What a node has done in this run.
  struct Work: Sendable {
    /// Bytes of own bundles.
    var bytes: UInt64 = 0
    /// Operations and commands taken.
    var count: UInt64 = 0
  }

  /// Everybody whose lanes are accepted: founders and announced members; removed ones keep what
  /// they wrote.
  mutating func updateMembers(at now: Moment, into effects: inout ControlPlaneEffects) {
    let own = configuration.node
    var known = SortedMap<NodeID, KnownMember>()
    for founder in configuration.founders {
      known[founder] = KnownMember(node: founder, attributes: .unknown)
    }
    for member in swarms[0].tables.members {
      let attributes = MemberAttributes(
        address: member.transportAddress, apiAddress: member.apiAddress, region: "", zone: "",
        role: member.role == .voter ? .voter : .learner, protocolVersion: 0)
      known[member.node] = KnownMember(node: member.node, attributes: attributes ?? .unknown)
    }
    known[own] = KnownMember(node: own, attributes: configuration.attributes)
    cluster.members = known.entries.map(\.key)
    control.setKnown(known.entries.map(\.value), at: now, into: &effects)
  }

  /// Takes note of who votes in the control log.
  mutating func updateVoters() {
    let current = control.raft.configuration
    let halves = [current.voters, current.outgoing].filter { !$0.isEmpty }
    cluster.voterSets = halves.map { half in half.compactMap { control.node(of: $0) } }
    if cluster.voterSets.isEmpty { cluster.voterSets = [configuration.founders] }
    cluster.voters = VotersVersion(
      index: control.raft.configurationIndex,
      contentHash: Blake2b.hash(current.encoded, .controlVoters).words.0)
    cluster.changes += 1
  }

  /// Returns the cluster as one swarm is to see it.
  func view(of place: Int) -> ClusterView {
    guard let number = numbers[place] else { return cluster }
    var view = cluster
    let swarm = control.state.swarm(number)
    view.members = swarm?.authors ?? []
    view.writesPerMinute = control.state.scope(number).settings.writesPerMinute
    // After a restart the node may have forgotten a change of hosts that it has confirmed. Until it
    // knows, it counts no quorum, and its mark counts toward nobody else's.
    let current = control.hasBeenCurrent ? swarm : nil
    view.voterSets = current?.voterSets ?? []
    view.changes = current?.version ?? .max
    view.voters = VotersVersion(index: view.changes, contentHash: view.changes)
    return view
  }

  /// Tells every swarm what is known of the cluster.
  mutating func tellSwarms(at now: Moment, into effects: inout NodeEffects) {
    cluster.rules = control.usableRules
    cluster.commonRules = control.commonRules
    cluster.writesPerMinute = control.state.settings.writesPerMinute
    cluster.doubtEnds = time.untrustedUntil
    cluster.roundTrip = control.roundTrip
    swarmsTold = (control.state.swarmsChanged, control.hasBeenCurrent)
    effects.makeRoom(forSwarms: swarms.count)
    for place in swarms.indices {
      swarms[place].handle(.cluster(view(of: place)), at: now, into: &effects.swarms[place])
    }
  }

  /// Tells the coordinator about once a second how much this node has to say, from which follows
  /// whether relays are needed, and the other members how many writes it takes.
  mutating func tellWork(at now: Moment) {
    guard let (since, before) = workTold else {
      workTold = (now.instant, Work())
      return
    }
    let span = now.instant.since(since)
    guard span >= .seconds(1) else { return }
    let milliseconds = span.nanoseconds / 1_000_000
    var work = Work(count: control.counters.submitted)
    for place in swarms.indices {
      work.bytes += swarms[place].bytesWritten
      work.count += swarms[place].operationsWritten
    }
    // A swarm that began anew counts from nothing.
    let bytes = work.bytes - min(work.bytes, before.bytes)
    let count = work.count - min(work.count, before.count)
    control.noteDemand(bytesPerSecond: bytes * 1_000 / milliseconds, at: now)
    control.noteLoad(count * 1_000 / milliseconds, at: now)
    workTold = (now.instant, work)
  }

  /// Takes what `main` says that concerns the control plane.
  mutating func followMain(at now: Moment, into effects: inout NodeEffects) {
    if let rules = swarms[0].finalRules { control.noteFinalRules(rules, at: now) }
    guard swarms[0].hasMembersChanged else { return }
    swarms[0].hasMembersChanged = false
    updateMembers(at: now, into: &effects.control)
    tellSwarms(at: now, into: &effects)
  }

  /// Takes what the control plane says that concerns swarms.
  mutating func followControl(at now: Moment, into effects: inout NodeEffects) {
    if control.hasMembersChanged {
      control.hasMembersChanged = false
      updateVoters()
      tellSwarms(at: now, into: &effects)
    } else if control.usableRules != cluster.rules || control.commonRules != cluster.commonRules
      || control.state.settings.writesPerMinute != cluster.writesPerMinute
      || control.roundTrip != cluster.roundTrip
      || !numbers.isEmpty && swarmsTold != (control.state.swarmsChanged, control.hasBeenCurrent)
    {
      tellSwarms(at: now, into: &effects)
    }
    guard effects.control.comparePeer != nil || effects.control.routes != nil else { return }
    // Relays and partners are planned among all members, who need not host a placed swarm.
    for place in swarms.indices where numbers[place] == nil {
      swarms[place].hasNews = true
      switch effects.control.comparePeer {
      case .node(let node): swarms[place].gossip.setAntiEntropyPeer(node)
      case .random: swarms[place].gossip.setAntiEntropyPeer(nil)
      case nil: break
      }
      if let routes = effects.control.routes { swarms[place].gossip.setRoutes(routes) }
    }
    effects.control.comparePeer = nil
    effects.control.routes = nil
  }
}

extension MemberAttributes {
  /// What is known of a member that has not spoken for itself.
  static var unknown: MemberAttributes {
    guard
      let attributes = MemberAttributes(
        address: "", apiAddress: "", region: "", zone: "", role: .learner, protocolVersion: 0)
    else { preconditionFailure("empty texts exceed a limit") }
    return attributes
  }
}
