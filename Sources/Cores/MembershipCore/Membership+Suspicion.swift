internal import Primitives
internal import Records

/// The suspicion mechanism.
extension Membership {
  /// The minimum suspicion timeout on a healthy node.
  var suspicionMin: TimeSpan {
    let size = UInt64(max(order.count + 1, 10))
    let logarithm = Scale.decimalLogarithm(size)
    // A suspicion travels to its subject and the refutation back, whatever the period is.
    let times = entries.compactMap(\.roundTrip.recent).sorted()
    let step = max(period, times.isEmpty ? .zero : times[(times.count - 1) / 2])
    return (step * limits.suspicionFactor).scaled(by: logarithm, over: 1_024)
  }

  /// The current suspicion timeouts.
  var suspicionTimeouts: SuspicionTimeouts {
    let expected = min(limits.confirmationsMax, entries.count { $0.state == .alive })
    return SuspicionTimeouts(
      minimum: suspicionMin, maxFactor: limits.suspicionMaxFactor, expectedCount: expected,
      health: healthFactor)
  }

  /// Suspects a member that failed a local probe, and notifies it over the reliable channel.
  mutating func accuse(_ index: Int, at now: Instant, into effects: inout MembershipEffects) {
    guard entries[index].state.isPresent else { return }
    suspect(index, entries[index].incarnation, by: node, at: now, into: &effects)
    send(.ping(entries[index], 0), to: index, over: .reliable, into: &effects)
  }

  /// Starts or confirms a suspicion of an incarnation, or ignores a stale one.
  mutating func suspect(
    _ index: Int, _ incarnation: UInt64, by accuser: NodeID, at now: Instant,
    into effects: inout MembershipEffects
  ) {
    let entry = entries[index]
    guard entry.state != .removed, incarnation > 0 else { return }
    let claim = MembershipUpdate(
      node: entry.node, incarnation: incarnation, claim: .suspect(by: accuser))
    if incarnation == entry.incarnation, var suspicion = entry.suspicion {
      guard suspicion.accusers.count <= limits.confirmationsMax,
        !suspicion.accusers.contains(accuser)
      else { return }
      suspicion.accusers.append(accuser)
      entries[index].suspicion = suspicion
      enqueue(claim, at: now)
      return
    }
    guard claim.isNewer(than: entry) else {
      counters.stale += 1
      return
    }
    counters.suspicions += 1
    entries[index].incarnation = incarnation
    entries[index].suspicion = Suspicion(start: now, accusers: [accuser])
    setState(.suspect, at: index, now, into: &effects)
    enqueue(claim, at: now)
    let size = UInt64(order.count + 1)
    if accuser != node, random.chance(Ratio(min(limits.checkers, size), in: size)) {
      prioritizeProbe(entry.node)
    }
  }

  /// Handles a report from a member's host that no process is listening.
  mutating func handleCrashHint(
    _ peer: NodeID, at now: Instant, into effects: inout MembershipEffects
  ) {
    guard let index = index(of: peer), entries[index].state.isPresent, isActive else { return }
    suspect(index, entries[index].incarnation, by: node, at: now, into: &effects)
    if let hasCrashHint = entries[index].suspicion?.hasCrashHint, !hasCrashHint {
      entries[index].suspicion?.hasCrashHint = true
      entries[index].suspicion?.start = now
    }
  }

  /// Pings suspects within the first third of their timeout, and resolves expired suspicions.
  mutating func reviewSuspicions(at now: Instant, into effects: inout MembershipEffects) {
    guard entries.contains(where: { $0.suspicion != nil }) else { return }
    let timeouts = suspicionTimeouts
    for index in entries.indices {
      guard var suspicion = entries[index].suspicion, timeouts.deadline(of: suspicion) <= now
      else { continue }
      if timeouts.end(of: suspicion) > now {
        entries[index].suspicion?.isChecked = true
        send(.ping(entries[index], 0), to: index, over: .reliable, into: &effects)
      } else if let lastHeard = entries[index].lastHeard, lastHeard > suspicion.start {
        counters.suspicionsHeld += 1
        suspicion.start = now
        suspicion.isChecked = false
        suspicion.isContradicted = false
        suspicion.hasCrashHint = false
        entries[index].suspicion = suspicion
      } else {
        counters.downs += 1
        setDown(index, entries[index].incarnation, at: now, into: &effects)
      }
    }
  }

  /// Marks a member as down and disseminates that.
  mutating func setDown(
    _ index: Int, _ incarnation: UInt64, at now: Instant, into effects: inout MembershipEffects
  ) {
    entries[index].incarnation = incarnation
    setState(.down, at: index, now, into: &effects)
    enqueue(
      MembershipUpdate(node: entries[index].node, incarnation: incarnation, claim: .down), at: now)
  }

  /// Pings down members indefinitely with exponential backoff, so that a live one can refute.
  mutating func announceToDown(at now: Instant, into effects: inout MembershipEffects) {
    let downCount = entries.count(where: \.needsAnnounce)
    guard downCount > 0 else { return }
    let backoffMax = min(
      max(limits.announceSoftMax, .seconds(UInt64(downCount))), limits.announceMax)
    for index in entries.indices
    where entries[index].needsAnnounce && entries[index].announceDue <= now {
      send(.ping(entries[index], 0), to: index, over: .reliable, into: &effects)
      // Jitter of 75 to 100 percent keeps nodes from sending in lockstep.
      let backoff = entries[index].announceBackoff
      let jitter = random.next(in: 768...1_024)
      entries[index].announceDue = now + backoff.scaled(by: jitter, over: 1_024)
      entries[index].announceBackoff = min(backoff * 2, backoffMax)
    }
  }

  /// Extends suspicions and cancels probes if this step is late: this node stalled, and acks may be
  /// waiting unread.
  mutating func compensateForStall(at now: Instant) {
    guard let due, now > due + limits.stallMin else { return }
    let delay = now.since(due)
    counters.stalls += 1
    adjustHealth(by: 1)
    for index in entries.indices {
      guard let suspicion = entries[index].suspicion else { continue }
      entries[index].suspicion?.start = min(suspicion.start + delay, now)
    }
    lastContact = min(lastContact + delay, now)
    overduePings.removeAll()
    relays.removeAll()
    if probe != nil {
      probe = nil
      nextProbe = now
    }
  }
}
