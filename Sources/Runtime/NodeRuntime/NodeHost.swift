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
/// Each loop iteration feeds events to the machine. At its end the machine is notified and its
/// effects are performed: a swarm's by its `SwarmHost`, the control plane's here. Results from
/// other threads arrive through mailboxes.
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
  /// Set if the API uses TLS.
  var certificate: CertificateWatcher?
  private(set) var core: NodeMachine
  private var effects = NodeEffects()
  /// The previous effects buffer, kept to reuse its allocations.
  private var spareEffects = NodeEffects()
  private var timer: TimerToken?
  /// Whether the machine has had an event since the last iteration ended.
  private var hasStepped = true

  /// The connections to other nodes.
  private(set) lazy var links = PeerLinks(of: self)
  private(set) lazy var fleet = SwarmFleet(of: self)
  private(set) lazy var trust = OperatorTrust(of: self)
  private(set) lazy var memberDuties = MemberDuties(of: self)
  /// The swarms that have a core, `main` first.
  var swarms: [SwarmHost] = []
  private lazy var deallocator = BackgroundDeallocator(weightMax: 4)

  /// The requests that wait for the control plane or for `main`.
  let waits = PendingRequests()
  /// The control revision at which the swarms' inboxes were last checked.
  var inboxRevision: UInt64 = 0

  /// Writes waiting for space in the Raft storage queue, oldest first.
  var pendingControlWrites: [ControlWrite] = []
  /// Encodes the control state.
  var encoder: WorkerThread?

  /// The number of peer messages that violated the Raft protocol.
  var raftViolations: UInt64 = 0
  /// The time since which this node has known the current leader; `nil` while it knows none.
  var leaderKnownSince: Instant?

  /// The outstanding join tokens, by guest key.
  var guests = SortedMap<NodeID, Guest>()
  /// The guests whose join requests are being processed.
  var admissions: Set<NodeID> = []
  /// The reserved disk space, on which writes wait when the disk is full.
  var reserve: DiskReserve?
  /// Whether the disk is full, so that new writes are rejected.
  var isDiskFull: Bool { reserve?.isReleased == true }
  var logOutput: LogOutput?
  /// The service manager that started the node, if any.
  var service: ServiceNotifier?
  var healthMonitor = HealthMonitor()
  var usage = ProcessUsage()
  /// Called at the end of every loop iteration, after everything else.
  var onTurnEnd: (() -> Void)?
  /// The node's start in cluster time, in Unix milliseconds.
  let startedMilliseconds: UInt64
  /// The fatal error that is stopping the node; set once.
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
    startHealthChecks()
    loop.onTurnEnd { [unowned self] in endTurn() }
  }

  /// Both clocks at the start of this loop iteration.
  var moment: Moment { Moment(of: loop) }

  /// The cluster's time in milliseconds since 1970.
  var wallMilliseconds: UInt64 { core.time.time(at: moment) }

  func anchorClock(_ isAnchored: Bool) { core.anchorClock(isAnchored) }

  /// Reads the machine in place, whereas `core` returns a copy. `body` must not call the node.
  func withMachine<Output>(_ body: (borrowing NodeMachine) -> Output) -> Output {
    lend(&core, to: body)
  }

  /// Reads a swarm's machine in place, under the same rule.
  func withMachine<Output>(
    _ swarm: SwarmIndex, _ body: (borrowing SwarmMachine) -> Output
  ) -> Output {
    core.lend(swarm, to: body)
  }

  /// Passes one event to the machine. Its effects are performed at the end of the loop iteration.
  func step(_ event: consuming NodeEvent) {
    core.handle(event, at: moment, into: &effects)
    hasStepped = true
    loop.requestTurnEnd()
  }

  /// The swarms other than `main` that have work due. An idle swarm costs only this check per
  /// iteration.
  private var dueSwarms: [SwarmHost] {
    guard swarms.count > 1 else { return [] }
    let now = moment
    return swarms.dropFirst().filter { withMachine($0.index) { $0.isDue(at: now) } || !$0.isOpen }
  }

  /// Replaces a swarm's core.
  func install(_ machine: consuming SwarmMachine, as swarm: SwarmIndex, number: SwarmNumber?) {
    // Freeing the old core takes time proportional to its tables.
    var oldCore = Int(swarm.value) < core.swarms.count ? core.swarms[Int(swarm.value)] : nil
    core.host(machine, as: swarm, number: number, at: moment)
    deallocator.take(&oldCore, weight: 1)
    hasStepped = true
    loop.requestTurnEnd()
  }

  private func endTurn() {
    var rounds = 0
    // Most iterations of an idle node handle only ACKs, which the machine never sees. Effects can
    // produce new events; the bound only keeps an iteration finite.
    while hasStepped, rounds < 8, fatal == nil {
      hasStepped = false
      core.handle(.turnEnded, at: moment, into: &effects)
      let due = dueSwarms
      for swarm in due {
        core.handle(.swarm(swarm.index, .turnEnded), at: moment, into: &effects)
      }
      if perform(for: due) { hasStepped = true }
      rounds += 1
    }
    guard fatal == nil else { return }
    if hasStepped { loop.requestTurnEnd() }
    links.pauseBundles(links.swarm.isBacklogged)
    let now = moment.instant
    var deadline = core.nextDeadline?.nanoseconds ?? .max
    for swarm in swarms {
      // Poll before expiring: a result may arrive in the iteration in which its deadline passes.
      swarm.waits.poll()
      swarm.waits.advance(to: now)
    }
    // A separate pass, since completing a wait can start one in another swarm.
    for swarm in swarms {
      deadline = min(deadline, swarm.waits.nextDeadline?.nanoseconds ?? .max)
      if swarm.index != .main {
        let due = withMachine(swarm.index) { $0.nextDeadline }.map {
          $0 + fleet.timerSlack(of: swarm, at: now)
        }
        deadline = min(deadline, due?.nanoseconds ?? .max)
      }
    }
    if deadline != .max, let timer { loop.arm(timer, at: deadline) }
    onTurnEnd?()
  }

  /// Performs the machine's effects. Returns true if that fed it new events. A failed node emits
  /// nothing more.
  private func perform(for due: [SwarmHost]) -> Bool {
    swap(&spareEffects, &effects)
    defer { spareEffects.removeAll(inSwarms: due.map { Int($0.index.value) }) }
    return lend(&spareEffects) { perform($0, for: due) }
  }

  private func perform(_ batch: borrowing NodeEffects, for due: [SwarmHost]) -> Bool {
    var hasEvents = perform(batch.swarms[0], for: main)
    for swarm in due {
      hasEvents = perform(batch.swarms[Int(swarm.index.value)], for: swarm) || hasEvents
    }
    guard fatal == nil else { return false }
    // Reconcile before sending the replies, so that a client's next request sees the effects of its
    // command.
    fleet.reconcile()
    trust.adoptPolicy()
    perform(batch.control)
    if batch.isClockSkewed != nil { fleet.main.checkHealth(force: true) }
    return hasEvents
  }

  private func perform(_ effects: SwarmEffects, for swarm: SwarmHost) -> Bool {
    if swarms.count > 1, let bundles = effects.batch?.bundles, !bundles.isEmpty {
      fleet.recordWrite(
        bytes: bundles.reduce(0) { $0 + Int($1.header.bodyByteCount) }, in: swarm.index)
    }
    return swarm.perform(effects)
  }

  /// Stops the node: nothing is acknowledged from here on.
  func fail(_ reason: String) {
    guard fatal == nil else { return }
    fatal = reason
    logger.logCondition(.stopping, reason)
    loop.stop()
  }

  /// Stops a swarm's core, and returns the outcomes of the pending writes.
  func close(_ swarm: SwarmIndex) -> [SwarmNotice] { core.close(swarm, at: moment) }

  /// Acts on a change of `main`, which also stores the members' addresses and the join tokens.
  func mainDid(_ change: SwarmChange) {
    switch change {
    case .changeMembers: links.reconcileMembers()
    case .fail(let reason): fail(reason)
    case .raiseCondition, .close: break
    case .reopen:
      links.reconcileMembers()
      announceSelf()
      // A snapshot replaces the database with the join tokens. If this write is rejected, a restart
      // loses them.
      if !guests.isEmpty { _ = storeGuests() }
    }
  }
}
