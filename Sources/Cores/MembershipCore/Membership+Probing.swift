internal import Primitives
internal import Records

/// Direct and indirect probes, including those on behalf of other nodes.
extension Membership {
  /// The protocol period: the interval between a healthy node's probes.
  var period: TimeSpan {
    let size = UInt64(order.count + 1)
    guard size > limits.periodMembers else { return limits.period }
    return min(limits.period.scaled(by: size, over: limits.periodMembers), limits.periodMax)
  }

  /// Lifeguard's local health multiplier for timeouts; at least 1.
  var healthFactor: UInt64 { UInt64(healthScore + 1) }

  /// Adjusts the local health score. Higher is less healthy.
  mutating func adjustHealth(by delta: Int) {
    healthScore = min(max(healthScore + delta, 0), limits.healthMax - 1)
  }

  // MARK: The order of probes

  /// Inserts a newly live member at a random index in the rest of the round.
  mutating func enterRound(_ member: NodeID, at now: Instant) {
    let slot = orderPosition + random.next(below: order.count - orderPosition + 1)
    order.insert(member, at: slot)
    // The member has no sample of this node's clock yet.
    prioritizeProbe(member)
    if nextProbe == nil && probe == nil { nextProbe = now }
  }

  /// Removes a member from the round.
  mutating func leaveRound(_ member: NodeID) {
    if let slot = order.firstIndex(of: member) {
      order.remove(at: slot)
      if slot < orderPosition { orderPosition -= 1 }
    }
    urgentTargets.removeAll { $0 == member }
    if probe?.target == member, probe?.phase != .acked { probe?.phase = .acked }
  }

  /// Queues a live member to be probed out of turn.
  mutating func prioritizeProbe(_ member: NodeID) {
    guard !urgentTargets.contains(member) else { return }
    guard urgentTargets.count < MembershipLimits.membersMax else {
      counters.overflows += 1
      return
    }
    urgentTargets.append(member)
  }

  private mutating func nextTarget() -> NodeID? {
    // Every other probe follows the round, so that urgent probes cannot starve a member.
    isUrgentTurn.toggle()
    if isUrgentTurn, !urgentTargets.isEmpty { return urgentTargets.removeFirst() }
    guard !order.isEmpty else { return nil }
    if orderPosition == order.count {
      random.shuffle(&order)
      orderPosition = 0
    }
    orderPosition += 1
    return order[orderPosition - 1]
  }

  // MARK: Local probes

  /// The next deadline of the current probe, or the start of the next one.
  var probeDeadline: Instant? {
    guard let probe else { return nextProbe }
    switch probe.phase {
    case .direct: return min(probe.indirectDue, probe.end)
    case .indirect: return probe.end
    case .acked: return probe.periodEnd
    }
  }

  /// Handles the probe deadlines that have passed.
  mutating func advanceProbe(at now: Instant, into effects: inout MembershipEffects) {
    if let probe, (probe.phase == .acked ? probe.periodEnd : probe.end) <= now {
      if probe.phase != .acked { failProbe(probe, at: now, into: &effects) }
      if !probe.isAckedDirectly, !probe.witnesses.isEmpty {
        effects.brokenLinks.append(.init(node: probe.target, relays: probe.witnesses))
      }
      self.probe = nil
      nextProbe = now
    }
    if let probe, probe.phase == .direct, probe.indirectDue <= now {
      startIndirectProbe(at: now, into: &effects)
    }
    if probe == nil, let nextProbe, nextProbe <= now { startProbe(at: now, into: &effects) }
  }

  private mutating func startProbe(at now: Instant, into effects: inout MembershipEffects) {
    nextProbe = nil
    guard let target = nextTarget(), let index = index(of: target) else { return }
    counters.probes += 1
    let entry = entries[index]
    let ackTimeout = entry.roundTrip.ackTimeout(limits) * healthFactor
    let wait = max(period * healthFactor, ackTimeout.scaled(by: 5, over: 2))
    let sequence = allocateSequence()
    probe = Probe(
      sequence: sequence, target: target, start: now,
      indirectDue: entry.isConnected ? now + ackTimeout : now, end: now + wait,
      periodEnd: now + period * healthFactor)
    if entry.isConnected {
      send(.ping(entry, sequence), to: index, over: .datagram, into: &effects)
    } else {
      startIndirectProbe(at: now, into: &effects)
    }
  }

  private mutating func startIndirectProbe(at now: Instant, into effects: inout MembershipEffects) {
    guard var probe, let index = index(of: probe.target) else { return }
    let target = probe.target
    let helpers = pickReachable(limits.helpersMax) { $0.state == .alive && $0.node != target }
    // Half of the remaining time, so that a nack can return in the other half.
    let wait = probe.end.since(now).nanoseconds / 2_000_000
    let milliseconds = UInt16(clamping: max(wait, 1))
    for helper in helpers {
      send(
        .pingRequest(
          sequence: probe.sequence, target: target,
          incarnation: entries[index].attributesIncarnation, waitMilliseconds: milliseconds),
        to: helper, over: .datagram, into: &effects)
    }
    send(.ping(entries[index], probe.sequence), to: index, over: .reliable, into: &effects)
    probe.phase = .indirect
    probe.helpers = helpers.map { entries[$0].node }
    probe.hadHelpers = !helpers.isEmpty
    self.probe = probe
    overduePings.append((probe.sequence, target, probe.start))
    if overduePings.count > 8 { overduePings.removeFirst() }
  }

  private mutating func failProbe(
    _ probe: Probe, at now: Instant, into effects: inout MembershipEffects
  ) {
    counters.probesFailed += 1
    // Every helper owes at least a nack, so missing ones suggest a local fault.
    adjustHealth(by: probe.hadHelpers ? probe.helpers.count : 1)
    guard let index = index(of: probe.target) else { return }
    accuse(index, at: now, into: &effects)
    if now.since(lastContact) >= limits.isolationTimeout {
      for index in entries.indices where entries[index].state == .alive {
        accuse(index, at: now, into: &effects)
      }
    }
  }

  /// Handles an ack for a local or relayed probe.
  mutating func receiveAck(
    _ sequence: UInt64, of target: NodeID, from index: Int, over channel: MembershipChannel,
    at now: Instant, into effects: inout MembershipEffects
  ) {
    let sender = entries[index].node
    if let slot = overduePings.firstIndex(where: { $0.sequence == sequence }),
      sender == target, channel == .datagram, overduePings[slot].node == sender
    {
      entries[index].roundTrip.record(now.since(overduePings[slot].at))
      overduePings.remove(at: slot)
      effects.hasRoundTripSample = true
    }
    if let probe, probe.sequence == sequence, probe.target == target {
      guard sender == target || probe.helpers.contains(sender) else { return }
      if sender == target {
        self.probe?.isAckedDirectly = true
        effects.hasRoundTripSample = true
      } else if !probe.witnesses.contains(sender) {
        self.probe?.witnesses.append(sender)
      }
      completeProbe(probe, from: index, over: channel, at: now)
    } else if let slot = relays.firstIndex(where: { $0.sequence == sequence }),
      relays[slot].target == sender, target == sender
    {
      let relay = relays.remove(at: slot)
      guard let requester = self.index(of: relay.requester) else { return }
      send(
        .ack(sequence: relay.requesterSequence, target: target), to: requester, over: .datagram,
        about: entries[index].incarnation == relay.knownIncarnation ? nil : index, into: &effects)
    } else if sequence != 0 {
      counters.unsolicited += 1
    }
  }

  private mutating func completeProbe(
    _ probe: Probe, from index: Int, over channel: MembershipChannel, at now: Instant
  ) {
    guard probe.phase != .acked else { return }
    if let target = self.index(of: probe.target) { entries[target].lastHeard = now }
    self.probe?.phase = .acked
    if probe.phase == .direct && channel == .datagram {
      entries[index].roundTrip.record(now.since(probe.start))
      adjustHealth(by: -1)
    } else {
      counters.probesRescued += 1
    }
  }

  /// Handles a nack from a helper, or from a node that received a misdirected ping.
  mutating func receiveNack(
    _ sequence: UInt64, _ reason: MembershipMessage.NackReason, from index: Int, at now: Instant,
    into effects: inout MembershipEffects
  ) {
    let sender = entries[index].node
    if reason == .wrongDestination { counters.misdirected += 1 }
    guard let probe, probe.sequence == sequence else { return }
    self.probe?.helpers.removeAll { $0 == sender }
    if sender == probe.target && probe.phase == .direct {
      startIndirectProbe(at: now, into: &effects)
    }
  }

  // MARK: Relayed probes

  /// Pings a member on behalf of another node.
  mutating func relay(
    _ sequence: UInt64, to target: NodeID, knownIncarnation targetIncarnation: UInt64,
    waitMilliseconds: UInt16,
    for requester: Int, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard let index = index(of: target), entries[index].state != .removed,
      entries[index].isConnected, relays.count < limits.relaysMax
    else {
      if relays.count >= limits.relaysMax { counters.overflows += 1 }
      send(
        .nack(sequence: sequence, reason: .unreachable), to: requester, over: .datagram,
        into: &effects)
      return
    }
    let localSequence = allocateSequence()
    relays.append(
      Relay(
        sequence: localSequence, target: target, requester: entries[requester].node,
        requesterSequence: sequence, knownIncarnation: targetIncarnation,
        due: now + .milliseconds(UInt64(max(waitMilliseconds, 1)))))
    send(.ping(entries[index], localSequence), to: index, over: .datagram, into: &effects)
  }

  /// Sends a nack for each relayed probe that has timed out.
  mutating func expireRelays(at now: Instant, into effects: inout MembershipEffects) {
    guard !relays.isEmpty else { return }
    for relay in relays where relay.due <= now {
      guard let requester = index(of: relay.requester) else { continue }
      send(
        .nack(sequence: relay.requesterSequence, reason: .noAnswer), to: requester,
        over: .datagram, into: &effects)
    }
    relays.removeAll { $0.due <= now }
  }
}

extension MembershipMessage.Body {
  /// Returns a direct ping for a member.
  static func ping(_ entry: MemberEntry, _ sequence: UInt64) -> MembershipMessage.Body {
    .ping(
      sequence: sequence, target: entry.node, incarnation: entry.attributesIncarnation)
  }
}
