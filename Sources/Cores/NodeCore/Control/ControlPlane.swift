package import ControlCore
package import CoordinatorCore
package import CoreKit
package import MembershipCore
package import Primitives
package import RaftCore
package import Records

/// The control plane of a node: failure detection, leader election and the replicated control
/// state.
///
/// It composes membership (SWIM), Raft, the state machine that Raft replicates, and the
/// coordinator, and adds what none of them can do alone:
///
/// - Any node accepts commands. Each gets a sequence number in the node's session, goes to the
///   leader, and comes back with the log, which every member applies; a command whose leader is
///   lost is sent to the next one, and the state's sessions ensure that it is applied once (Lee,
///   Park, Kejriwal, Matsushita and Ousterhout, "Implementing linearizability at large scale and
///   low latency", 2015).
/// - The leader expires leases and reconciles the voters with the desired roles: new nodes join as
///   learners, learners that have caught up are promoted, and an incarnation that lost its disk is
///   replaced.
/// - Crash hints reach both failure detectors.
///
/// ```
/// submit ─► pending ─► proposed here, or forwarded to the leader ─► committed ─► applied ─► result
///              │  ▲                 │ leader lost, refused, timed out
///              │  └─────────────────┘
///              └─ deadline ─► unknown (it may be in a log) or unavailable (it is in none)
/// ```
///
/// Invariants:
/// - C1: every request gets exactly one reply.
/// - C2: `unavailable` and `overloaded` are returned only for commands that no log can hold.
/// - C3: the state is that of the applied prefix of the log, and nothing else.
/// - C4: steps are numbered without gaps; nothing that depends on one is sent before it is durable.
///
/// The simulator checks C1 (`requests-are-answered-once`) and C4 (`said-is-durable`).
/// `ControlPlaneTests` checks C2.
package struct ControlPlane: Sendable {
  let configuration: ControlPlaneConfiguration
  /// This node's Raft identity in its current incarnation.
  package let member: RaftMember
  package internal(set) var raft: Raft
  /// The state machine that Raft replicates.
  package internal(set) var state: ControlState
  /// The SWIM failure detector.
  package internal(set) var membership: Membership
  package internal(set) var coordinator: Coordinator
  /// The eligible members, initial and announced, ascending.
  var knownMembers: [KnownMember] = []
  var peers: [ControlPeer] = []
  /// The round-trip time to a majority of the voters, to which timeouts adapt.
  package internal(set) var roundTrip = TimeSpan.zero
  /// The round-trip time to each live peer that was measured, by which distant leaders are skipped.
  var peerRoundTrips = SortedMap<NodeID, TimeSpan>()

  // Commands.
  var session: ControlSession
  var sessionRandom: Xoshiro256
  var nextSequence: UInt64 = 1
  var pending = SortedMap<UInt64, PendingCommand>()
  /// A lower bound on the deadlines and retry times of pending commands.
  var commandsDue: Instant?
  /// The leader and term to which pending commands were sent last.
  var sentTo: (leader: RaftID, term: UInt64)?
  /// Forwarded commands proposed in this iteration, by request number.
  var forwarded = SortedMap<UInt64, (peer: PeerIndex, sequence: UInt64)>()

  // Reads.
  var reads = SortedMap<UInt64, PendingRead>()
  var nextRequestNumber: UInt64 = 1
  /// A lower bound on the deadlines and retry times of pending reads.
  var readsDue: Instant?
  /// The last time that this node knew it had applied every committed entry.
  var freshAt: Instant?
  var leaderContactAt: Instant?
  /// The leader in Raft's last notice.
  var lastLeader: NodeID?

  // Leader state.
  var leases = LeaseTimers()
  /// The timeouts of lock waits.
  var waits = Deadlines<ControlWait>()
  var keyAges = IdempotencyKeyAges()
  var reconcileDue: Instant?
  /// Whether a configuration change awaits Raft's response.
  var isReconfiguring = false
  /// The voters of the next configuration change, and the time they were chosen.
  var proposedVoters: (voters: [RaftID], since: Instant)?

  /// The highest protocol version that every member supports.
  package internal(set) var commonVersion: UInt16 = 0
  /// The protocol version of the final state.
  var finalVersion: UInt16 = 0
  /// The value of `finalVersion` at startup.
  var versionAtStart: UInt16 = 0

  // Steps: numbered disk writes.
  var nextStep: UInt64 = 1
  /// Steps that were emitted and are not yet durable.
  var stepsInFlight: [StepInFlight] = []
  /// The time since which the disk has completed no step; `nil` if none is in flight.
  var diskPendingSince: Instant?
  var pendingIncarnation: UInt64?

  // Reused between steps to avoid allocation.
  var raftEffects = RaftEffects()
  var spareRaftEffects = RaftEffects()
  var membershipEffects = MembershipEffects()
  var coordinatorEffects = CoordinatorEffects()
  var stateNotices: [ControlNotice] = []
  /// Bytes of own bundles per second, as last reported to the coordinator.
  var demand: UInt64 = 0
  /// Whether the coordinator's inputs have changed.
  var isViewStale = true
  /// Whether voters or members have changed since the owner last checked.
  var hasMembersChanged = false
  package internal(set) var counters = ControlPlaneCounters()

  /// Creates the control plane from recovered state; throws if that cannot be read.
  ///
  /// An incarnation other than 0 has no configuration until a leader adds it.
  package init(
    _ configuration: ControlPlaneConfiguration, recovery: ControlRecovery, at now: Moment
  ) throws {
    self.configuration = configuration
    member = RaftMember(node: configuration.node, incarnation: recovery.raftIncarnation)
    state = ControlState(
      founders: configuration.founders, protocolVersion: configuration.initialVersion)
    raft = try Raft(
      node: configuration.node, settings: configuration.raft, recovery: recovery,
      bootstrap: recovery.raftIncarnation == 0 ? configuration.bootstrap : nil)
    membership = Membership(
      node: configuration.node, attributes: configuration.attributes,
      persistedIncarnation: recovery.incarnation, limits: configuration.membership,
      seed: configuration.seed)
    coordinator = Coordinator(
      node: configuration.node, settings: configuration.coordinator, at: now)
    sessionRandom = Xoshiro256(seed: configuration.seed, purpose: "sessions")
    session = ControlSession(
      number: max(1, sessionRandom.next()), openedAt: recovery.snapshot?.metadata.index ?? 0)
  }
}

extension ControlPlane {
  mutating func handle(
    _ event: consuming ControlPlaneEvent, at now: Moment, into effects: inout ControlPlaneEffects
  ) {
    switch event {
    case .submit(let request, let operation, let key, let deadline):
      let missing = votersMissing(for: operation, at: now)
      if missing.isEmpty {
        submit(request, operation, idempotencyKey: key, deadline: deadline, at: now, into: &effects)
      } else {
        effects.replies.append((request, .votersMissing(missing)))
      }
    case .read(let request, let query, let level, let deadline):
      read(request, query, level, deadline: deadline, at: now, into: &effects)
    case .received(let message, let peer, let isDatagram):
      receive(message, from: peer, isDatagram: isDatagram, at: now, into: &effects)
    case .refused(let peer):
      suspect(peer, at: now)
    case .persisted(let sequence):
      markPersisted(through: sequence, at: now)
    case .snapshotEncoded(let snapshot):
      raft.handle(.snapshotTaken(snapshot), at: now, into: &raftEffects)
    case .transferLeadership(let node):
      // No closure: capturing `raft` during a step would copy the whole control plane.
      var successor: RaftID?
      if let node { successor = raft.configuration.members(of: node).first?.id }
      raft.handle(.transferLeadership(successor), at: now, into: &raftEffects)
    case .leaving:
      raft.handle(.transferLeadership(nil), at: now, into: &raftEffects)
      membership.handle(.leave, at: now, into: &membershipEffects)
    }
    processEffects(at: now, into: &effects)
  }

  /// Performs the effects that the cores have emitted since the last step.
  mutating func processEffects(at now: Moment, into effects: inout ControlPlaneEffects) {
    processRaftEffects(at: now, into: &effects)
    processMembershipEffects(at: now, into: &effects)
    updateCoordinator(at: now)
    processCoordinatorEffects(into: &effects)
  }

  mutating func handleDeadline(at now: Moment, into effects: inout ControlPlaneEffects) {
    if let due = raft.nextDeadline, due <= now.instant {
      raft.handle(.deadline, at: now, into: &raftEffects)
    }
    if let due = membership.nextDeadline, due <= now.instant {
      membership.handle(.deadline, at: now, into: &membershipEffects)
    }
    if let due = coordinator.nextDeadline, due <= now.instant {
      coordinator.handle(.deadline, at: now, into: &coordinatorEffects)
    }
    processRaftEffects(at: now, into: &effects)
    expireCommands(at: now, into: &effects)
    expireReads(at: now, into: &effects)
    expireLeases(at: now, into: &effects)
    expireWaits(at: now, into: &effects)
    expireIdempotencyKeys(at: now, into: &effects)
    reconcile(at: now, into: &effects)
    processEffects(at: now, into: &effects)
  }

  mutating func endTurn(at now: Moment, into effects: inout ControlPlaneEffects) {
    raft.handle(.turnEnded, at: now, into: &raftEffects)
    processEffects(at: now, into: &effects)
    flushIncarnation(into: &effects)
    if diskPendingSince == nil, !stepsInFlight.isEmpty { diskPendingSince = now.instant }
  }

  /// The next instant at which to call `handleDeadline`.
  package var nextDeadline: Instant? {
    var next = earliest(raft.nextDeadline, membership.nextDeadline)
    next = earliest(next, coordinator.nextDeadline)
    next = earliest(next, earliest(commandsDue, readsDue))
    if raft.role == .leader {
      next = earliest(next, earliest(leases.nextDue, reconcileDue))
      next = earliest(next, earliest(waits.nextDue, keyAges.nextDue))
    }
    return next
  }

  private func earliest(_ one: Instant?, _ other: Instant?) -> Instant? {
    guard let one else { return other }
    guard let other else { return one }
    return min(one, other)
  }

  /// The first numbered invariant that does not hold; for the simulator, after every step.
  package var brokenInvariant: String? {
    // Not chained with `??`, whose autoclosure would copy the whole value.
    if let broken = raft.brokenInvariant { return broken }
    if let broken = membership.brokenInvariant { return broken }
    if let broken = coordinator.brokenInvariant { return broken }
    if state.appliedIndex > raft.applied {
      return "C3: the state is at \(state.appliedIndex), the log at \(raft.applied)"
    }
    if pending.count > configuration.commandsMax { return "\(pending.count) commands pending" }
    for pair in zip(stepsInFlight, stepsInFlight.dropFirst())
    where pair.0.sequence + 1 != pair.1.sequence {
      return "C4: step \(pair.1.sequence) after \(pair.0.sequence)"
    }
    return nil
  }
}

/// The control plane's state of a peer.
struct ControlPeer: Sendable {
  let node: NodeID
  var isConnected = false
  /// The Raft identity from the peer's handshake on this connection.
  var member: RaftMember?

  init(node: NodeID) {
    self.node = node
  }
}

/// A step that is being persisted, with the data to acknowledge it to the cores.
struct StepInFlight: Sendable {
  let sequence: UInt64
  /// The last Raft write that it contains.
  let raft: UInt64?
  /// The incarnation that it reserves.
  let incarnation: UInt64?
}
