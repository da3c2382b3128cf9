package import ControlCore
package import CausalClocks
package import CoreKit
package import Primitives
package import Records

/// The top-level state machine that a node and the simulator drive: the control plane, the
/// cluster's time, its members, and the swarms that the node hosts.
///
/// ```
/// connections, control log, time ─► control plane ── voters, version, relay routes ─► every swarm
///                                         ▲
///                                         └── announced members, final version ── `main`
/// ```
///
/// Members are announced in `main`, which every node hosts; so it shares its iterations with the
/// control plane.
///
/// Invariants:
/// - N1: an event in one swarm changes nothing in another, nor, unless it is `main`, in the control
///   plane and its time, except for the load that the node reports.
///
/// `SeveralSwarmsTests` checks N1.
package struct NodeMachine: ProtocolCore {
  let configuration: ControlPlaneConfiguration
  package internal(set) var control: ControlPlane
  package internal(set) var time: ClusterClock
  /// The hosted swarms by `SwarmIndex`.
  package internal(set) var swarms: [SwarmMachine]
  /// The next deadline, as of the end of the last iteration. Cached, since a non-mutating call
  /// copies the whole machine.
  package private(set) var nextDeadline: Instant?

  /// The swarms' view of the cluster.
  var cluster = ClusterView()
  /// The numbers of the swarms whose hosts the control state assigns, by `SwarmIndex`.
  var swarmNumbers = SortedMap<Int, SwarmNumber>()
  /// The control state revision last propagated to the swarms.
  var lastPropagated = (revision: UInt64(0), isCurrent: false)
  /// The time of the last load report, and the totals at that time.
  var lastLoadReport: (at: Instant, work: WriteTotals)?

  /// Creates the core of a node that hosts `main` from recovered state; throws if the stored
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
    propagateFromMain(at: now, into: &effects)
    control.versionAtStart = control.finalVersion
    updateMembers(at: now, into: &effects.control)
    updateVoters()
    notifySwarms(at: now, into: &effects)
  }

  /// Adds or replaces a hosted swarm, recovered from storage. The caller must then report its
  /// connected peers. With a `number` its hosts are those of the control state, otherwise all
  /// members.
  package mutating func host(
    _ swarm: SwarmMachine, as index: SwarmIndex, number: SwarmNumber? = nil, at now: Moment
  ) {
    var swarm = swarm
    let slot = Int(index.value)
    precondition(slot <= swarms.count, "swarm \(slot) of \(swarms.count)")
    precondition(swarm.node == configuration.node, "a swarm of another node")
    if index == .main { swarm.hasMembersChanged = true }
    var effects = SwarmEffects()
    swarmNumbers[slot] = number
    swarm.handle(.cluster(view(of: slot)), at: peekClock(at: now), into: &effects)
    if slot == swarms.count { swarms.append(swarm) } else { swarms[slot] = swarm }
  }

  /// Closes a hosted swarm until it is hosted again. Returns the outcomes of its pending writes.
  package mutating func close(_ index: SwarmIndex, at now: Moment) -> [SwarmNotice] {
    var effects = SwarmEffects()
    swarms[Int(index.value)].close(at: peekClock(at: now), into: &effects)
    return effects.notices
  }

  /// Lends a hosted swarm to `body` without copying it: passing an array element to a function
  /// copies it, while `inout` access is in place.
  package mutating func lend<Value>(
    _ index: SwarmIndex, to body: (borrowing SwarmMachine) -> Value
  ) -> Value {
    NodeMachine.lend(&swarms[Int(index.value)], to: body)
  }

  private static func lend<Value>(
    _ swarm: inout SwarmMachine, to body: (borrowing SwarmMachine) -> Value
  ) -> Value {
    body(swarm)
  }

  package mutating func handle(
    _ event: consuming NodeEvent, at host: Moment, into effects: inout NodeEffects
  ) {
    effects.grow(forSwarms: swarms.count)
    let now = event.advancesClock ? readClock(host, into: &effects) : peekClock(at: host)
    switch event {
    case .swarm(let index, let event):
      let slot = Int(index.value)
      swarms[slot].handle(event, at: now, into: &effects.swarms[slot])
      if index == .main { propagateFromMain(at: now, into: &effects) }
      return
    case .connected(let peer, let node):
      // The node may have restarted with a different clock.
      time.forget(node)
      swarms[0].handle(.connected(peer, node), at: now, into: &effects.swarms[0])
      control.connect(peer, node, at: now, into: &effects.control)
      control.processEffects(at: now, into: &effects.control)
    case .disconnected(let peer):
      effects.control.forget(peer)
      swarms[0].handle(.disconnected(peer), at: now, into: &effects.swarms[0])
      control.disconnect(peer, at: now)
      control.processEffects(at: now, into: &effects.control)
    case .control(let event):
      sampleClock(event, at: host)
      control.handle(event, at: now, into: &effects.control)
    case .deadline:
      // Most deadlines are the control plane's.
      if swarms[0].isDue(at: now) {
        swarms[0].handle(.deadline, at: now, into: &effects.swarms[0])
        propagateFromMain(at: now, into: &effects)
      }
      control.handleDeadline(at: now, into: &effects.control)
    case .turnEnded:
      if swarms[0].isDue(at: now) {
        swarms[0].handle(.turnEnded, at: now, into: &effects.swarms[0])
        propagateFromMain(at: now, into: &effects)
      }
      reportLoad(at: now)
      control.endTurn(at: now, into: &effects.control)
      propagateFromControl(at: now, into: &effects)
      updateDeadline()
      return
    }
    propagateFromControl(at: now, into: &effects)
  }

  private mutating func updateDeadline() {
    nextDeadline = swarms[0].nextDeadline
    if let due = control.nextDeadline { nextDeadline = min(due, nextDeadline ?? due) }
  }

  /// The first numbered invariant that does not hold; for the simulator, after every step.
  package var brokenInvariant: String? {
    // Mutating, so that the swarms are checked in place and not copied.
    mutating get {
      for slot in swarms.indices {
        if let broken = NodeMachine.lend(&swarms[slot], to: { $0.brokenInvariant }) {
          return broken
        }
      }
      return control.brokenInvariant
    }
  }
}
