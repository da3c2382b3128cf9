internal import SwarmBackend
internal import ControlCore
internal import AgentService
internal import CausalClocks
internal import Configuration
internal import ControlService
internal import ControlStorage
internal import CoreKit
internal import NodeCore
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import ServiceNotices
internal import SwarmRuntime
internal import Telemetry

/// The I/O shell of a `NodeMachine`, on one event loop thread. `NodeRuntime` owns the process, its
/// listeners, peer connections and control plane, and hosts the swarms.
///
/// A turn of the loop gathers events in the machine; at its end the machine is told so, and what it
/// asks for is done: for a swarm by its `SwarmHost`, for the control plane here. What other threads
/// find out comes back through mailboxes.
///
/// ```
/// QUIC ─► PeerLinks ─┬─► SwarmHost: verifier, storage, execution ─┐
/// HTTP ──────────────┘                                            ├─► machine ─► all of them
///                      NodeHost: control log's disk, time ────────┘
/// ```
final class NodeHost {
  let configuration: NodeConfiguration
  let loop: EventLoop
  let logger: Logger
  let controlStorage: ControlStorage
  /// Set if the node is encrypted.
  var keyRotator: KeyRotator?
  private(set) var core: NodeMachine
  private var effects = NodeEffects()
  /// What was asked for last, kept for its memory.
  private var spareEffects = NodeEffects()
  private var timer: TimerToken?
  /// Whether the machine has had an event since its last turn ended.
  private var hasStepped = true

  /// The connections to other nodes.
  private(set) lazy var links = PeerLinks(of: self)
  private(set) lazy var fleet = SwarmFleet(of: self)
  /// The swarms that have a core, `main` first.
  var swarms: [SwarmHost] = []
  private lazy var deallocator = BackgroundDeallocator(weightMax: 4)

  /// The requests that wait for the control plane or for `main`.
  let waits = PendingRequests()

  // The control plane.
  /// Steps that the control log's storage had no room for, oldest first.
  var controlWritesHeld: [ControlWrite] = []
  /// Encodes the control state.
  var encoder: WorkerThread?

  /// Messages of members that break the rules of the control log.
  var controlBreaches: UInt64 = 0
  /// Since when this node knows the present leader; `nil` while it knows none.
  var ledSince: Instant?

  /// Tickets that are out.
  var guests = SortedMap<NodeID, Guest>()
  /// Where writes wait when the disk is full.
  var reserve: DiskReserve?
  /// Whether the disk is full, so that nothing new is taken.
  var isDiskFull: Bool { reserve?.isReleased == true }
  /// Where the log goes.
  var logOutput: LogOutput?
  /// Who has started the node as a service.
  var service: ServiceNotifier?
  /// What keeps the node from serving as it should.
  var watch = TroubleWatch()
  /// What the process takes of its host.
  var usage = ProcessUsage()
  /// Called at the end of every turn, after everything else.
  var onTurnEnd: (() -> Void)?
  /// When the node started, in milliseconds since 1970 of the cluster's time.
  let startedMilliseconds: UInt64
  /// Why the node must stop; set once.
  private(set) var fatal: String?

  init(
    configuration: NodeConfiguration, loop: EventLoop, logger: Logger,
    controlStorage: ControlStorage, core: NodeMachine
  ) {
    self.configuration = configuration
    self.loop = loop
    self.logger = logger
    self.controlStorage = controlStorage
    self.core = core
    startedMilliseconds = core.time.time(at: Moment(of: loop))
  }

  /// The host of the swarm that every node hosts.
  var main: SwarmHost { swarms[0] }

  /// Starts timers and hooks; the transport's own hook must come after, to flush what is sent here.
  func start() {
    timer = loop.makeTimer { [unowned self] in
      step(.deadline)
      for swarm in dueSwarms { swarm.step(.deadline) }
    }
    watchTroubles()
    loop.onTurnEnd { [unowned self] in endTurn() }
  }

  /// Both clocks at the start of this turn.
  var moment: Moment { Moment(of: loop) }

  /// The cluster's time in milliseconds since 1970.
  var wallMilliseconds: UInt64 { core.time.time(at: moment) }

  /// Asks the machine in its place: what `core` gives away is a copy. The question may ask the node
  /// for nothing else.
  func ask<Answer>(_ question: (borrowing NodeMachine) -> Answer) -> Answer {
    lend(&core, to: question)
  }

  /// Asks the machine's part of a swarm in its place, in the same way.
  func ask<Answer>(
    _ swarm: SwarmIndex, _ question: (borrowing SwarmMachine) -> Answer
  ) -> Answer {
    core.lend(swarm, to: question)
  }

  /// Gives the machine one event; what it asks for is done at the end of the turn.
  func step(_ event: consuming NodeEvent) {
    core.handle(event, at: moment, into: &effects)
    hasStepped = true
    loop.requestTurnEnd()
  }

  /// The swarms besides `main` that have something to do; an idle one costs a turn only this test.
  private var dueSwarms: [SwarmHost] {
    guard swarms.count > 1 else { return [] }
    let now = moment
    return swarms.dropFirst().filter { ask($0.index) { $0.isDue(at: now) } || !$0.isOpen }
  }

  /// Gives a swarm a new core.
  func place(_ machine: consuming SwarmMachine, as swarm: SwarmIndex, number: SwarmNumber?) {
    // Freeing the earlier core takes as long as its tables are large.
    var earlier = Int(swarm.value) < core.swarms.count ? core.swarms[Int(swarm.value)] : nil
    core.host(machine, as: swarm, number: number, at: moment)
    deallocator.take(&earlier, weight: 1)
    hasStepped = true
    loop.requestTurnEnd()
  }

  private func endTurn() {
    var rounds = 0
    // Most turns of an idle node are acknowledgements of packets, which the machine never sees.
    // Doing what it asks can make events; the bound only keeps a turn finite.
    while hasStepped, rounds < 8, fatal == nil {
      hasStepped = false
      core.handle(.turnEnded, at: moment, into: &effects)
      let due = dueSwarms
      for swarm in due {
        core.handle(.swarm(swarm.index, .turnEnded), at: moment, into: &effects)
      }
      if carryOut(for: due) { hasStepped = true }
      rounds += 1
    }
    guard fatal == nil else { return }
    if hasStepped { loop.requestTurnEnd() }
    links.pauseBundles(links.swarm.isBacklogged)
    links.askNames()
    let now = moment.instant
    var deadline = core.nextDeadline?.nanoseconds ?? .max
    for swarm in swarms {
      // First what came: a turn may bring it when the time for it is just over.
      swarm.waits.poll()
      swarm.waits.advance(to: now)
    }
    // Apart, since the end of a wait can begin one in another swarm.
    for swarm in swarms {
      deadline = min(deadline, swarm.waits.nextDeadline?.nanoseconds ?? .max)
      if swarm.index != .main {
        let due = ask(swarm.index) { $0.nextDeadline }.map {
          $0 + fleet.timerSlack(of: swarm, at: now)
        }
        deadline = min(deadline, due?.nanoseconds ?? .max)
      }
    }
    if deadline != .max, let timer { loop.arm(timer, at: deadline) }
    onTurnEnd?()
  }

  /// Does what the machine asked for; true when that gave it new events. Once the node has failed
  /// nothing leaves it any more.
  private func carryOut(for due: [SwarmHost]) -> Bool {
    swap(&spareEffects, &effects)
    defer { spareEffects.removeAll(inSwarms: due.map { Int($0.index.value) }) }
    return lend(&spareEffects) { carryOut($0, for: due) }
  }

  private func carryOut(_ asked: borrowing NodeEffects, for due: [SwarmHost]) -> Bool {
    var hasEvents = carryOut(asked.swarms[0], for: main)
    for swarm in due {
      hasEvents = carryOut(asked.swarms[Int(swarm.index.value)], for: swarm) || hasEvents
    }
    guard fatal == nil else { return false }
    // Before the replies, so that a client's next request finds what its command has changed.
    fleet.follow()
    carryOut(asked.control)
    if asked.isClockSkewed != nil { fleet.main.lookForTroubles(atOnce: true) }
    return hasEvents
  }

  private func carryOut(_ effects: SwarmEffects, for swarm: SwarmHost) -> Bool {
    if swarms.count > 1, let bundles = effects.batch?.bundles, !bundles.isEmpty {
      fleet.noteWritten(
        bytes: bundles.reduce(0) { $0 + Int($1.header.bodyByteCount) }, in: swarm.index)
    }
    return swarm.carryOut(effects)
  }

  /// Stops the node: nothing is acknowledged from here on.
  func fail(_ reason: String) {
    guard fatal == nil else { return }
    fatal = reason
    logger.tell(.stopping, reason)
    loop.stop()
  }

  /// Stops a swarm's core, and returns the outcomes of the writes that waited.
  func close(_ swarm: SwarmIndex) -> [SwarmNotice] { core.close(swarm, at: moment) }

  /// Acts on a change of `main`, which also stores the members' addresses and the join tokens.
  func mainDid(_ change: SwarmChange) {
    switch change {
    case .changeMembers: links.followMembers()
    case .fail(let reason): fail(reason)
    case .findTrouble, .close: break
    case .reopen:
      links.followMembers()
      announceSelf()
      // A snapshot replaces the database that holds them. If this is refused, a restart loses them.
      if !guests.isEmpty { _ = storeGuests() }
    }
  }
}
