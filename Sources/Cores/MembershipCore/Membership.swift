package import CoreKit
package import Primitives
package import Records

/// SWIM membership: failure detection, and dissemination of its results to all members.
///
/// Purpose: every member learns of a failure within seconds, message loss and busy nodes cause no
/// false positives, and views converge after a partition of any length. It only reports liveness:
/// the Raft log decides quorums and admission.
///
/// Design: SWIM (Das, Gupta and Motivala 2002). Each period, a node pings one member in shuffled
/// round-robin order. Without an ack, it asks three helpers to ping the member. Without any ack the
/// member is suspected, and is declared down unless it refutes with a higher incarnation. Updates
/// are piggybacked on these messages, each a few times per node. Lifeguard (Dadgar, Phillips and
/// Currey 2018): a node that gets neither acks nor nacks from helpers slows down (`health`); a
/// suspicion timeout shrinks as others confirm it; a suspect is notified first. As in memberlist
/// and foca, the reliable channel is tried before a suspicion, full states are exchanged
/// periodically, and down members are pinged indefinitely.
///
/// ```
///         no ack, or a crash hint                   not refuted in time
/// alive ────────────────────────────► suspect ─────────────────────────────► down ◄── start
///   ▲ ▲                                  │                                     │
///   │ └──────── higher incarnation ──────┘                                     │
///   ├───────────────────────── higher incarnation ─────────────────────────────┘
///   └─ higher incarnation ─ left ◄─ graceful leave      removed ◄─ set by the caller, final
/// ```
///
/// Deviations:
/// - Records are totally ordered by incarnation, then alive < suspect < down < left. A record is
///   thus the maximum of the received updates, in any order. SWIM's rules agree, except that here a
///   later suspicion also revives a down member.
/// - `health` scales suspicion timeouts as well as probes, and also rises on a message from a
///   suspect. That distinguishes message loss from a crash, after which nothing arrives.
/// - An expired suspicion restarts if the member was heard from since it began.
/// - Some members probe a suspect immediately, so that confirmations arrive early. All ping it over
///   the reliable channel in the first third of the timeout.
/// - A `down` update counts as a suspicion until the member has been suspected locally for two
///   periods (memberlist does so for exchanged states). Thus neither the other side of a healed
///   partition nor a Byzantine node can mark live members down.
/// - Queued updates are also gossiped separately to three members twice per period.
/// - A node that receives nothing for two seconds is partitioned, and suspects all members at once.
/// - A step that is late because the process was paused extends all suspicions by the delay.
///
/// Invariants:
/// - M1: an incarnation is announced only after it is reserved on disk, and exceeds those of all
///   earlier runs.
/// - M2: a member's (incarnation, state) never decreases while it is listed.
/// - M3: removal is final until the caller restores the node. A removed node gets no probes or
///   responses, and appears in no updates.
/// - M4: this node declares a member down on its own only after a full suspicion timeout without
///   contact.
/// - M5: a suspicion exists exactly while a member is suspected, with an accuser or a hint.
/// - M6: a probe round contains every live member exactly once.
/// - M7: queues, connections and members stay within `MembershipLimits`.
///
/// `RuleTests` and the simulator's `nobody-is-buried-alive` check M4.
package struct Membership: ProtocolCore {
  /// The node whose view this is.
  package let node: NodeID
  package let limits: MembershipLimits
  /// All other members, sorted by node.
  var entries: [MemberEntry] = []
  var connections: [NodeID] = []
  var random: Xoshiro256

  // Local member state.
  /// The announced incarnation. It is 0, and nothing is sent, until the first one is durable.
  var incarnation: UInt64 = 0
  var targetIncarnation: UInt64
  var durableIncarnation: UInt64
  var requestedIncarnation: UInt64
  var attributes: MemberAttributes
  var targetAttributes: MemberAttributes
  var load: UInt16 = 0
  var since = Instant.origin
  var hasLeft = false

  // Probing.
  var healthScore = 0
  var order: [NodeID] = []
  var orderPosition = 0
  /// Members to probe out of turn.
  var urgentTargets: [NodeID] = []
  var isUrgentTurn = false
  var probe: Probe?
  var nextProbe: Instant?
  /// Direct pings that timed out, kept so that late acks can measure a slow link.
  var overduePings: [(sequence: UInt64, node: NodeID, at: Instant)] = []
  var relays: [Relay] = []
  var nextSequence: UInt64 = 1
  /// The wall clock time to advertise to peers.
  var clockMilliseconds: UInt64 = 0
  var lastContact = Instant.origin

  // Dissemination.
  var queue: [QueuedUpdate] = []
  var nextOrder: UInt64 = 0
  var gossipDue: Instant?
  var lastGossip: Instant?
  var exchangeDue: Instant?

  var due: Instant?
  /// The time of the last change to the set of live members.
  package private(set) var stableSince = Instant.origin
  package internal(set) var counters = MembershipCounters()

  /// `persistedIncarnation` is the highest incarnation reserved on disk, or 0 for a new node.
  /// `seed` drives peer selection and probe order.
  package init(
    node: NodeID, attributes: MemberAttributes, persistedIncarnation: UInt64,
    limits: MembershipLimits = MembershipLimits(), seed: UInt64
  ) {
    precondition(
      persistedIncarnation < MembershipUpdate.incarnationMax / 2,
      "a disk cannot have reserved incarnation \(persistedIncarnation)")
    precondition(
      limits.incarnationReserve > 1 && limits.incarnationReserve <= 1 << 20,
      "\(limits.incarnationReserve) incarnations reserved at once")
    precondition(
      limits.incarnationJumpMax <= 1 << 40, "incarnations may jump by \(limits.incarnationJumpMax)")
    precondition(
      (0...16).contains(limits.confirmationsMax), "\(limits.confirmationsMax) confirmations")
    precondition((1...64).contains(limits.healthMax), "a health up to \(limits.healthMax)")
    self.node = node
    self.attributes = attributes
    self.limits = limits
    targetAttributes = attributes
    targetIncarnation = persistedIncarnation + 1
    durableIncarnation = persistedIncarnation
    requestedIncarnation = persistedIncarnation
    random = Xoshiro256(seed: seed, purpose: "membership")
  }

  package mutating func handle(
    _ event: consuming MembershipEvent, at now: Moment, into effects: inout MembershipEffects
  ) {
    clockMilliseconds = now.reportedMilliseconds
    let now = now.instant
    compensateForStall(at: now)
    switch event {
    case .setMembers(let members): setMembers(members, at: now)
    case .removed(let node): remove(node, at: now, into: &effects)
    case .restored(let node): restore(node, at: now, into: &effects)
    case .setAttributes(let attributes):
      targetAttributes = attributes
      if incarnation > 0 { raiseIncarnation(above: max(incarnation, targetIncarnation), at: now) }
    case .setLoad(let load): self.load = load
    case .connected(let peer): connect(peer, at: now, into: &effects)
    case .disconnected(let peer): disconnect(peer, at: now)
    case .silent(let peer): if order.contains(peer) { prioritizeProbe(peer) }
    case .crashHint(let peer): handleCrashHint(peer, at: now, into: &effects)
    case .refused(let peer, let attributes):
      if let index = index(of: peer) { entries[index].attributes = attributes }
    case .received(let message, let peer, let channel):
      receive(message, from: peer, over: channel, at: now, into: &effects)
    case .incarnationPersisted(let reserved):
      durableIncarnation = max(durableIncarnation, reserved)
      announceIncarnation(at: now, into: &effects)
    case .leave: leave(at: now, into: &effects)
    case .deadline: handleDeadline(at: now, into: &effects)
    }
    reserveIncarnations(into: &effects)
    due = earliestDeadline
  }

  package var nextDeadline: Instant? { due }

  private mutating func handleDeadline(at now: Instant, into effects: inout MembershipEffects) {
    guard isActive else { return }
    expireRelays(at: now, into: &effects)
    advanceProbe(at: now, into: &effects)
    reviewSuspicions(at: now, into: &effects)
    if let gossipDue, gossipDue <= now { gossipUpdates(at: now, into: &effects) }
    announceToDown(at: now, into: &effects)
    if let exchangeDue, exchangeDue <= now {
      self.exchangeDue = now + limits.exchangeInterval
      if let index = pickReachable(1, where: { _ in true }).first {
        exchange(with: index, wantsReply: true, into: &effects)
      }
    }
  }

  private var earliestDeadline: Instant? {
    guard isActive, !entries.isEmpty else { return nil }
    var next: Instant?
    func consider(_ instant: Instant?) {
      guard let instant else { return }
      next = next.map { min($0, instant) } ?? instant
    }
    consider(probeDeadline)
    consider(gossipDue)
    consider(exchangeDue)
    for relay in relays { consider(relay.due) }
    var timeouts: SuspicionTimeouts?
    for index in entries.indices {
      if let suspicion = entries[index].suspicion {
        let currentTimeouts = timeouts ?? suspicionTimeouts
        timeouts = currentTimeouts
        consider(currentTimeouts.deadline(of: suspicion))
      }
      if entries[index].needsAnnounce { consider(entries[index].announceDue) }
    }
    return next
  }

  /// Whether this node may send messages.
  var isActive: Bool { incarnation > 0 && !hasLeft }

  /// Returns the index of a node in `entries`.
  func index(of node: NodeID) -> Int? {
    let index = position(of: node)
    return index < entries.count && entries[index].node == node ? index : nil
  }

  /// Returns the first index whose node is not less than `node`.
  func position(of node: NodeID) -> Int {
    entries.indices.partitionPoint { entries[$0].node < node }
  }

  /// Sets a member's state, reports the change and updates the probe round.
  mutating func setState(
    _ state: MemberState, at index: Int, _ now: Instant, into effects: inout MembershipEffects
  ) {
    let entry = entries[index]
    precondition(entry.state != .removed, "M3: \(entry.node.key.short) was removed")
    if state != .suspect { entries[index].suspicion = nil }
    guard entry.state != state else { return }
    entries[index].state = state
    entries[index].since = now
    effects.changes.append(
      MembershipEffects.Change(
        node: entry.node, old: entry.state, new: state, incarnation: entry.incarnation))
    guard entry.state.isPresent != state.isPresent else { return }
    recordViewChange(at: now)
    if state.isPresent {
      enterRound(entry.node, at: now)
    } else {
      leaveRound(entry.node)
      entries[index].announceBackoff = limits.announceMin
      entries[index].announceDue = now + limits.announceMin
    }
  }

  /// Records a change to the set of live members.
  mutating func recordViewChange(at now: Instant) {
    stableSince = now
  }
}
