package import ControlCore
package import CausalClocks
package import CoreKit
package import Primitives
package import Records

/// The one machine that a node and the simulator drive: the control plane, the cluster's time, its
/// members, and the swarms that the node hosts.
///
/// ```
/// connections, control log, time ─► control plane ── voters, rules, ways of bundles ─► every swarm
///                                         ▲
///                                         └── announced members, final rules ── `main`
/// ```
///
/// Members are announced in `main`, which every node hosts; so it shares its turns with the control
/// plane.
///
/// Invariants:
/// - N1: what happens in a swarm changes nothing in another, nor, unless it is `main`, in the
///   control plane and its time, but for how much the node says that it has to do.
///
/// `SeveralSwarmsTests` checks N1.
package struct NodeMachine: ProtocolCore {
  let configuration: ControlPlaneConfiguration
  /// Who lives, who leads, and what the cluster has agreed on.
  package internal(set) var control: ControlPlane
  /// The time that the cluster goes by.
  package internal(set) var time: ClusterClock
  /// The hosted swarms by `SwarmIndex`.
  package internal(set) var swarms: [SwarmMachine]
  /// When to be called next, as of the end of the last turn. It is kept, since a question to the
  /// whole machine copies it.
  package private(set) var nextDeadline: Instant?

  /// What the swarms know of the cluster.
  var cluster = ClusterView()
  /// The numbers of the hosted swarms that the control state places, by `SwarmIndex`.
  var numbers = SortedMap<Int, SwarmNumber>()
  /// The control state revision last propagated to them.
  var swarmsTold = (revision: UInt64(0), isCurrent: false)
  /// When other members were last told how much this node has to do, and what it had done by then.
  var workTold: (at: Instant, work: Work)?

  /// Makes the core of a node that hosts `main` from what storage held; fails when the stored
  /// control state cannot be read.
  package init(
    _ configuration: ControlPlaneConfiguration, recovery: ControlRecovery,
    main: consuming SwarmMachine, at now: Moment
  ) throws {
    precondition(main.node == configuration.node, "a swarm of another node")
    self.configuration = configuration
    control = try ControlPlane(configuration, recovery: recovery, at: now)
    time = ClusterClock(latestStored: main.latestStored, at: now)
    swarms = [main]
    var effects = NodeEffects()
    followMain(at: now, into: &effects)
    control.rulesAtStart = control.finalRules
    updateMembers(at: now, into: &effects.control)
    updateVoters()
    tellSwarms(at: now, into: &effects)
  }

  /// Hosts another swarm, or one of them anew, from what storage held. It is to be told of its
  /// peers. With a `number` its hosts are those of the control state, otherwise all members.
  package mutating func host(
    _ swarm: SwarmMachine, as index: SwarmIndex, number: SwarmNumber? = nil, at now: Moment
  ) {
    var swarm = swarm
    let place = Int(index.value)
    precondition(place <= swarms.count, "swarm \(place) of \(swarms.count)")
    precondition(swarm.node == configuration.node, "a swarm of another node")
    if index == .main { swarm.hasMembersChanged = true }
    var effects = SwarmEffects()
    numbers[place] = number
    swarm.handle(.cluster(view(of: place)), at: look(at: now), into: &effects)
    if place == swarms.count { swarms.append(swarm) } else { swarms[place] = swarm }
  }

  /// Closes a hosted swarm until it is hosted anew. Returns the outcomes of the writes that waited.
  package mutating func close(_ index: SwarmIndex, at now: Moment) -> [SwarmNotice] {
    var effects = SwarmEffects()
    swarms[Int(index.value)].close(at: look(at: now), into: &effects)
    return effects.notices
  }

  /// Lends a hosted swarm to `body` without copying it: what an array's subscript gives to a
  /// function is a copy, and an element that may change is used in its place.
  package mutating func lend<Answer>(
    _ index: SwarmIndex, to body: (borrowing SwarmMachine) -> Answer
  ) -> Answer {
    NodeMachine.lend(&swarms[Int(index.value)], to: body)
  }

  private static func lend<Answer>(
    _ swarm: inout SwarmMachine, to body: (borrowing SwarmMachine) -> Answer
  ) -> Answer {
    body(swarm)
  }

  package mutating func handle(
    _ event: consuming NodeEvent, at host: Moment, into effects: inout NodeEffects
  ) {
    effects.makeRoom(forSwarms: swarms.count)
    let now = event.movesClock ? readClock(host, into: &effects) : look(at: host)
    switch event {
    case .swarm(let index, let event):
      let place = Int(index.value)
      swarms[place].handle(event, at: now, into: &effects.swarms[place])
      if index == .main { followMain(at: now, into: &effects) }
      return
    case .connected(let peer, let node):
      // Another process may speak for it now, with another clock.
      time.forget(node)
      swarms[0].handle(.connected(peer, node), at: now, into: &effects.swarms[0])
      control.connect(peer, node, at: now, into: &effects.control)
      control.settle(at: now, into: &effects.control)
    case .disconnected(let peer):
      effects.control.forget(peer)
      swarms[0].handle(.disconnected(peer), at: now, into: &effects.swarms[0])
      control.disconnect(peer, at: now)
      control.settle(at: now, into: &effects.control)
    case .control(let event):
      hear(event, at: host)
      control.handle(event, at: now, into: &effects.control)
    case .deadline:
      // Most deadlines are the control plane's.
      if swarms[0].isDue(at: now) {
        swarms[0].handle(.deadline, at: now, into: &effects.swarms[0])
        followMain(at: now, into: &effects)
      }
      control.handleDeadline(at: now, into: &effects.control)
    case .turnEnded:
      if swarms[0].isDue(at: now) {
        swarms[0].handle(.turnEnded, at: now, into: &effects.swarms[0])
        followMain(at: now, into: &effects)
      }
      tellWork(at: now)
      control.endTurn(at: now, into: &effects.control)
      followControl(at: now, into: &effects)
      planDeadline()
      return
    }
    followControl(at: now, into: &effects)
  }

  /// Finds out when to be called next.
  private mutating func planDeadline() {
    nextDeadline = swarms[0].nextDeadline
    if let due = control.nextDeadline { nextDeadline = min(due, nextDeadline ?? due) }
  }

  /// The first numbered invariant that does not hold; for the simulator, after every step.
  package var brokenInvariant: String? {
    // Mutating, so that the swarms are checked in place and not copied.
    mutating get {
      for place in swarms.indices {
        if let broken = NodeMachine.lend(&swarms[place], to: { $0.brokenInvariant }) {
          return broken
        }
      }
      return control.brokenInvariant
    }
  }
}
