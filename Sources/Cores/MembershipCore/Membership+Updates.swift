internal import Primitives
internal import Records

/// Handling of incoming messages and their updates.
extension Membership {
  /// Handles a message from a sender that the connection has authenticated.
  mutating func receive(
    _ message: MembershipMessage, from sender: NodeID, over channel: MembershipChannel,
    at now: Instant, into effects: inout MembershipEffects
  ) {
    guard !hasLeft else { return }
    guard let index = index(of: sender), entries[index].state != .removed else {
      counters.nonMembers += 1
      return
    }
    recordContact(index, at: now)
    entries[index].load = message.load
    for update in message.updates {
      merge(update, from: index, at: now, into: &effects)
    }
    observeIncarnation(message.incarnation, of: index, at: now, into: &effects)
    guard isActive else { return }
    switch message.body {
    case .ping(let sequence, let target, let knownIncarnation):
      guard target == node else {
        counters.misdirected += 1
        send(
          .nack(sequence: sequence, reason: .wrongDestination), to: index, over: channel,
          into: &effects)
        return
      }
      send(
        .ack(sequence: sequence, target: node), to: index, over: channel,
        withOwnRecord: knownIncarnation != incarnation, into: &effects)
      return
    case .pingRequest(let sequence, let target, let knownIncarnation, let wait):
      guard target != node else {
        send(
          .ack(sequence: sequence, target: node), to: index, over: channel,
          withOwnRecord: knownIncarnation != incarnation, into: &effects)
        return
      }
      relay(
        sequence, to: target, knownIncarnation: knownIncarnation, waitMilliseconds: wait,
        for: index, at: now,
        into: &effects)
    case .ack(let sequence, let target):
      receiveAck(sequence, of: target, from: index, over: channel, at: now, into: &effects)
    case .nack(let sequence, let reason):
      receiveNack(sequence, reason, from: index, at: now, into: &effects)
    case .gossip: break
    case .exchange(let wantsReply):
      if wantsReply { replyToExchange(with: index, at: now, into: &effects) }
    }
    reconcile(index, at: now, into: &effects)
  }

  /// Records a message from a member. One from a suspect indicates message loss, so this node
  /// lengthens its timeouts.
  private mutating func recordContact(_ index: Int, at now: Instant) {
    entries[index].lastHeard = now
    lastContact = now
    if entries[index].suspicion?.isContradicted == false {
      entries[index].suspicion?.isContradicted = true
      adjustHealth(by: 1)
    }
  }

  /// Records the incarnation in a member's own message, which is authoritative.
  private mutating func observeIncarnation(
    _ incarnation: UInt64, of index: Int, at now: Instant, into effects: inout MembershipEffects
  ) {
    entries[index].hasStaleIncarnation = incarnation < entries[index].incarnation
    if incarnation > entries[index].incarnation {
      setAlive(index, incarnation, at: now, into: &effects)
    }
  }

  /// Pings a sender, at most once per period, to fetch its unknown attributes or to let it refute
  /// its record.
  private mutating func reconcile(
    _ index: Int, at now: Instant, into effects: inout MembershipEffects
  ) {
    let entry = entries[index]
    let isUpToDate =
      entry.state == .alive && !entry.hasStaleIncarnation
      && entry.attributesIncarnation == entry.incarnation
    guard !isUpToDate, entry.state != .removed else { return }
    if let reconciledAt = entry.reconciledAt, now.since(reconciledAt) < period { return }
    entries[index].reconciledAt = now
    send(.ping(entry, 0), to: index, over: .datagram, into: &effects)
  }

  /// Merges an update into the local view.
  private mutating func merge(
    _ update: MembershipUpdate, from sender: Int, at now: Instant,
    into effects: inout MembershipEffects
  ) {
    guard update.node != node else {
      refute(claim: update, at: now)
      return
    }
    guard let index = index(of: update.node), entries[index].state != .removed else {
      counters.nonMembers += 1
      return
    }
    let knownIncarnation = entries[index].incarnation
    let isSecondHand = index != sender
    if isSecondHand && update.incarnation > knownIncarnation + limits.incarnationJumpMax {
      counters.implausible += 1
      return
    }
    rebroadcastDeparture(index, to: update, at: now)
    switch update.claim {
    case .alive(let attributes):
      mergeAttributes(attributes, update.incarnation, of: index, at: now, into: &effects)
    case .suspect(let accuser):
      guard accuser != update.node, accuser == node || self.index(of: accuser) != nil else {
        counters.nonMembers += 1
        return
      }
      suspect(index, update.incarnation, by: accuser, at: now, into: &effects)
    case .down:
      mergeDown(update, of: index, from: sender, at: now, into: &effects)
    case .left:
      guard update.isNewer(than: entries[index]) else {
        counters.stale += 1
        return
      }
      entries[index].incarnation = update.incarnation
      setState(.left, at: index, now, into: &effects)
      enqueue(update, at: now)
    }
  }

  /// Merges a `down` update. A live member is marked down only after two periods of unrefuted local
  /// suspicion, and is suspected otherwise: it may have recovered, or be on this side of a
  /// partition.
  private mutating func mergeDown(
    _ update: MembershipUpdate, of index: Int, from sender: Int, at now: Instant,
    into effects: inout MembershipEffects
  ) {
    let entry = entries[index]
    let isCorroborated =
      entry.suspicion.map {
        $0.start + period * 2 <= now && update.incarnation == entry.incarnation
      }
      ?? false
    if entry.state.isPresent && !isCorroborated {
      suspect(index, update.incarnation, by: entries[sender].node, at: now, into: &effects)
    } else if update.isNewer(than: entry) {
      setDown(index, update.incarnation, at: now, into: &effects)
    } else {
      counters.stale += 1
    }
  }

  /// Disseminates again that a member is down or has left, if an update still reports it as live.
  private mutating func rebroadcastDeparture(
    _ index: Int, to update: MembershipUpdate, at now: Instant
  ) {
    let entry = entries[index]
    guard !entry.state.isPresent, update.state.isPresent,
      update.incarnation == entry.incarnation, let record = entry.record
    else { return }
    enqueue(record, at: now)
  }

  /// Merges a member's attributes. Even an outdated update can supply unknown addresses.
  private mutating func mergeAttributes(
    _ attributes: MemberAttributes, _ incarnation: UInt64, of index: Int, at now: Instant,
    into effects: inout MembershipEffects
  ) {
    guard incarnation > entries[index].attributesIncarnation else {
      counters.stale += 1
      return
    }
    let isNew = attributes != entries[index].attributes
    entries[index].attributes = attributes
    entries[index].attributesIncarnation = incarnation
    let oldState = entries[index].state
    if incarnation > entries[index].incarnation {
      setAlive(index, incarnation, at: now, into: &effects)
    }
    if incarnation == entries[index].incarnation, let record = entries[index].record {
      enqueue(record, at: now)
    }
    guard isNew, entries[index].state == oldState else { return }
    effects.changes.append(
      MembershipEffects.Change(
        node: entries[index].node, old: oldState, new: oldState,
        incarnation: entries[index].incarnation))
  }

  /// Marks a member as alive under a higher incarnation.
  private mutating func setAlive(
    _ index: Int, _ incarnation: UInt64, at now: Instant, into effects: inout MembershipEffects
  ) {
    precondition(
      incarnation > entries[index].incarnation,
      "M2: incarnation \(incarnation) after \(entries[index].incarnation)")
    if entries[index].state == .suspect { counters.suspicionsRefuted += 1 }
    entries[index].incarnation = incarnation
    entries[index].hasStaleIncarnation = false
    setState(.alive, at: index, now, into: &effects)
  }

  /// Refutes a claim about this node's current or a later incarnation.
  private mutating func refute(claim update: MembershipUpdate, at now: Instant) {
    guard incarnation > 0, update.incarnation >= incarnation else { return }
    if case .alive = update.claim, update.incarnation == incarnation { return }
    guard update.incarnation <= incarnation + limits.incarnationJumpMax else {
      counters.implausible += 1
      return
    }
    // A pending incarnation already refutes older claims.
    guard update.incarnation >= targetIncarnation else { return }
    counters.refutations += 1
    adjustHealth(by: 1)
    raiseIncarnation(above: update.incarnation, at: now)
  }
}

extension MembershipUpdate {
  /// Returns whether this update supersedes the entry in the order of M2.
  func isNewer(than entry: MemberEntry) -> Bool {
    incarnation != entry.incarnation
      ? incarnation > entry.incarnation : state.rawValue > entry.state.rawValue
  }
}
